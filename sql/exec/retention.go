package exec

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// Bound is what limits the state of an operator whose input has ever new keys and values, and retracts none.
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

// Retention declares what bounds the state of a streaming operator. It is the only such declaration: EXPLAIN prints it,
// a session warns by it, and the tests of sql/statebounds check it against the state that the operator really keeps.
type Retention struct {
	Bound Bound
	// Keeps names what an Unbounded operator keeps, and Advice what the user can do about it.
	Keeps, Advice string
	// IgnoresTTL is set if table.exec.state.ttl does not remove that state.
	IgnoresTTL bool
}

// Retainer is implemented by every operator of a streaming job that has keyed state. Retention may be called before
// Open.
type Retainer interface{ Retention() Retention }

// Common values of Retention.Advice.
const (
	AdviceTTL         = "SET 'table.exec.state.ttl'"
	AdviceTTLOrWindow = AdviceTTL + ", or use a window"
)

// RetainedByTTL is the retention of state that only a time to live removes.
func RetainedByTTL(ttl flow.Time, keeps, advice string) Retention {
	if ttl > 0 {
		return Retention{Bound: BoundByTTL}
	}
	return Retention{Bound: Unbounded, Keeps: keeps, Advice: advice}
}

// RetainedDespiteTTL is the retention of state that no time to live removes.
func RetainedDespiteTTL(keeps, advice string) Retention {
	return Retention{Bound: Unbounded, Keeps: keeps, Advice: advice, IgnoresTTL: true}
}

// KeptValues returns a text for Retention.Keeps, such as "every value of MIN and MAX", that names the aggregates for
// which keeps is true. It returns "" if there are none.
func KeptValues(all []opspec.Aggregate, keeps func(opspec.Aggregate) bool) string {
	var names []string
	for _, a := range all {
		name, _, _ := strings.Cut(a.Name, "(")
		if keeps(a) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if names == nil {
		return ""
	}
	return "every value of " + strings.Join(names, " and ")
}
