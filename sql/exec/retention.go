package exec

import (
	"math"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
)

// This file has the one declaration of what bounds the state of each streaming operator. EXPLAIN prints it, a session
// warns by it, and the tests of sql/statebounds check it against the state that the operator really keeps.

// Bound is what makes an operator forget its input, although ever new keys and values arrive and none is retracted.
type Bound string

// The bounds, as EXPLAIN prints them.
const (
	Unbounded        Bound = "none"
	BoundByWindow    Bound = "window"
	BoundByWatermark Bound = "watermark"
	// BoundByClock is an interval of processing time.
	BoundByClock Bound = "processing time"
	BoundByTTL   Bound = "ttl"
	// BoundBySize is state of a fixed size, such as that of a COUNT without GROUP BY.
	BoundBySize Bound = "fixed size"
	// BoundByFunction is state that a user's function manages.
	BoundByFunction Bound = "function"
)

// Retention says what bounds the state of an operator.
type Retention struct {
	Bound Bound
	// Keeps is what an Unbounded operator keeps, and Cure what the user can do about it.
	Keeps, Cure string
	// IgnoresTTL says that table.exec.state.ttl does not remove that.
	IgnoresTTL bool
}

// Retainer is implemented by every operator of a streaming job that has keyed state. Retention may be called before
// Open.
type Retainer interface{ Retention() Retention }

const (
	setTTL      = "SET 'table.exec.state.ttl'"
	setOrWindow = setTTL + ", or use a window"
)

// byTTL is the retention of state that only a time to live removes.
func byTTL(ttl flow.Time, keeps, cure string) Retention {
	if ttl > 0 {
		return Retention{Bound: BoundByTTL}
	}
	return Retention{Bound: Unbounded, Keeps: keeps, Cure: cure}
}

// despiteTTL is the retention of state that no time to live removes.
func despiteTTL(keeps, cure string) Retention {
	return Retention{Bound: Unbounded, Keeps: keeps, Cure: cure, IgnoresTTL: true}
}

// valuesOf names the values that some aggregates keep; "" if none does.
func valuesOf(all []Aggregate, keeps func(Aggregate) bool) string {
	var names []string
	for _, a := range all {
		if name, _, _ := strings.Cut(a.Name, "("); keeps(a) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if names == nil {
		return ""
	}
	return "every value of " + strings.Join(names, " and ")
}

func (s Aggregate) collects() bool { return s.Func != nil && s.Func.Collects }

// Retention implements Retainer.
func (g *group) Retention() Retention {
	s := &g.spec
	collected, values := valuesOf(s.Aggregates, Aggregate.collects), valuesOf(s.Aggregates, Aggregate.hasValues)
	switch {
	case s.Due >= 0:
		return Retention{Bound: BoundByWindow}
	case collected != "":
		return despiteTTL(collected+" in a group that keeps getting rows", "use a window")
	case len(s.Keys) > 0:
		return byTTL(s.TTL, "every group", setOrWindow)
	case values != "":
		return byTTL(s.TTL, values, setOrWindow)
	}
	return Retention{Bound: BoundBySize}
}

// Retention implements Retainer.
func (g *remoteGroup) Retention() Retention { return g.inner.Retention() }

// Retention implements Retainer.
func (*store) Retention() Retention {
	return despiteTTL("every row of the materialized table", "make the query retract old rows, as a top-N does")
}

// Retention implements Retainer.
func (*storedGroup) Retention() Retention { return new(store).Retention() }

// Retention implements Retainer.
func (*mirror) Retention() Retention {
	return despiteTTL("every row of the materialized table that it reads", "use a lookup join, which keeps no rows")
}

// Retention implements Retainer.
func (*panes) Retention() Retention { return Retention{Bound: BoundByWindow} }

// Retention implements Retainer.
func (*sessions) Retention() Retention { return Retention{Bound: BoundByWindow} }

// Retention implements Retainer.
func (j *join) Retention() Retention {
	const cure = setTTL + ", or join within a time interval"
	switch s := &j.spec; {
	case s.Windows:
		return Retention{Bound: BoundByWindow}
	case s.Interval && s.Clock:
		return Retention{Bound: BoundByClock}
	case s.Interval:
		return Retention{Bound: BoundByWatermark}
	case s.Left.TTL > 0:
		return byTTL(s.Right.TTL, "every row of its right input", cure)
	case s.Right.TTL > 0:
		return byTTL(0, "every row of its left input", cure)
	}
	return byTTL(0, "every row of both inputs", cure)
}

// Retention implements Retainer.
func (o *temporal) Retention() Retention {
	if o.spec.Right.TTL > 0 {
		return Retention{Bound: BoundByTTL}
	}
	return despiteTTL("the last version of every key until it is deleted", "give the versioned table a STATE_TTL hint")
}

// Retention implements Retainer.
func (r *rank) Retention() Retention {
	switch s := &r.spec; {
	case s.Due >= 0 && !s.Remember:
		return Retention{Bound: BoundByWindow}
	case s.End == math.MaxInt:
		return despiteTTL("every row", "add a LIMIT")
	case s.Changes:
		return byTTL(s.TTL, "every row until it is retracted", setTTL)
	case len(s.Partition) > 0:
		return byTTL(s.TTL, "every key", setOrWindow)
	}
	return Retention{Bound: BoundBySize}
}

// Retention implements Retainer.
func (o *over) Retention() Retention {
	s := &o.spec
	values := valuesOf(s.Aggregates, func(a Aggregate) bool { return a.collects() || a.hasValues() })
	switch {
	case s.Time == ByChange:
		return despiteTTL("every row of a partition that keeps getting rows", "order append-only input by a time attribute")
	case s.EndsWithRange() && s.Time == ByArrival:
		return Retention{Bound: BoundByClock}
	case s.EndsWithRange():
		return Retention{Bound: BoundByWatermark}
	case s.Preceding < 0 && values != "":
		return despiteTTL(values+" in a partition that keeps getting rows", "limit the frame with PRECEDING")
	case len(s.Partition) > 0:
		return byTTL(s.TTL, "every partition", setTTL+", or use a RANGE of time")
	}
	return Retention{Bound: BoundBySize}
}

// Retention implements Retainer.
func (m *match) Retention() Retention {
	switch {
	case m.spec.Within == 0:
		return despiteTTL("every partial match", "add WITHIN to the pattern")
	case m.spec.Clock:
		return Retention{Bound: BoundByClock}
	}
	return Retention{Bound: BoundByWatermark}
}

// Retention implements Retainer.
func (o *sorter) Retention() Retention {
	if o.spec.Rowtime >= 0 {
		return Retention{Bound: BoundByWatermark}
	}
	return despiteTTL("every row", "order by event time")
}

// Retention implements Retainer.
func (o *setop) Retention() Retention { return byTTL(o.spec.TTL, "every distinct row", setTTL) }

// Retention implements Retainer.
func (o *normalize) Retention() Retention {
	return byTTL(o.spec.TTL, "every key until it is deleted", setTTL)
}

// Retention implements Retainer.
func (o *last) Retention() Retention {
	return byTTL(o.spec.TTL, "every row until it is retracted", setTTL)
}

// Retention implements Retainer.
func (o *single) Retention() Retention {
	if len(o.spec.Key) == 0 {
		return Retention{Bound: BoundBySize}
	}
	return byTTL(o.spec.TTL, "every key", setTTL)
}

// Retention implements Retainer.
func (o *lookup) Retention() Retention {
	if o.spec.Remember == nil {
		return Retention{Bound: BoundBySize}
	}
	return byTTL(o.spec.TTL, "every row until it is retracted", setTTL)
}

// Retention implements Retainer.
func (*process) Retention() Retention { return Retention{Bound: BoundByFunction} }
