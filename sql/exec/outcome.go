package exec

import (
	"cmp"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// This file says why an operator has emitted nothing for a traced row.

// Notes of spans that several operators share.
const (
	DroppedForNull     = "filtered: it has NULL in a NOT NULL column"
	NullJoinKey        = "filtered: its join key is NULL, which matches nothing"
	RetractedUnmatched = "the retracted row had no result"
)

// FilteredBy is the outcome of a row that does not meet a condition, which is "" if its text is unknown.
func FilteredBy(condition string) (flow.Outcome, string) {
	return flow.Filtered, "filtered by " + cmp.Or(condition, "a condition of the query")
}

// Trace implements operators.Traceable.
func (c *calc) Trace(*operators.Tracer, int, any, flow.Time) { c.run.Unmet = "" }

// Account implements operators.Accountable.
func (c *calc) Account() (flow.Outcome, string) { return FilteredBy(c.run.Unmet) }

// Unwritten implements operators.FilteringWriter.
func (w *enforcingWriter) Unwritten() string {
	if w.dropped {
		return DroppedForNull
	}
	return ""
}

// Account implements operators.Accountable.
func (*unnest) Account() (flow.Outcome, string) {
	return flow.Consumed, "it expands to no rows"
}
