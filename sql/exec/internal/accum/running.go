package accum

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// runningResults has the result after each row of a batch, for the aggregates that run in a worker. A streaming GROUP
// BY emits a result for each row, which would take calls of the worker for nearly every row. Instead the operator
// passes the whole batch to Func.Running in one call, and stores the results here. Aggregator.Results then copies them
// from here.
type runningResults struct {
	Results []column.Column // a column for each aggregate, with a value for each row; empty between batches
	Next    int             // the row whose result is asked for next
	Rows    []int32         // 0, 1, 2 and so on for all rows; slices of it select results
	Counts  []int64         // the operator's scratch memory: the number of rows in each group
}

// HasRunningResults reports whether an aggregate can compute its result after each row of a batch in one call. It must
// have no FILTER clause.
func HasRunningResults(s opspec.Aggregate) bool {
	return s.Func != nil && s.Func.Running != nil && s.Filter < 0
}

// usesRunningResults reports whether the results of aggregate i for the current batch are in Running. Add then skips
// it.
func (a *Aggregator) usesRunningResults(i int) bool {
	return len(a.Running.Results) > 0 && HasRunningResults(a.Specs[i])
}
