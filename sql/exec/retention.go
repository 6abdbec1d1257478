package exec

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/opspec"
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
	Keeps, Advice string
	// IgnoresTTL says that table.exec.state.ttl does not remove that.
	IgnoresTTL bool
}

// Retainer is implemented by every operator of a streaming job that has keyed state. Retention may be called before
// Open.
type Retainer interface{ Retention() Retention }

const (
	AdviceTTL         = "SET 'table.exec.state.ttl'"
	AdviceTTLOrWindow = AdviceTTL + ", or use a window"
)

// RetainedByTTL is the retention of state that only a time to live removes.
func RetainedByTTL(ttl flow.Time, keeps, cure string) Retention {
	if ttl > 0 {
		return Retention{Bound: BoundByTTL}
	}
	return Retention{Bound: Unbounded, Keeps: keeps, Advice: cure}
}

// RetainedDespiteTTL is the retention of state that no time to live removes.
func RetainedDespiteTTL(keeps, cure string) Retention {
	return Retention{Bound: Unbounded, Keeps: keeps, Advice: cure, IgnoresTTL: true}
}

// KeptValues names the values that some aggregates keep; "" if none does.
func KeptValues(all []opspec.Aggregate, keeps func(opspec.Aggregate) bool) string {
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
