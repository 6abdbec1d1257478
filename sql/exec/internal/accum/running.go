package accum

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// runningResults has the result after each row of a batch, for the aggregates that run in a worker. Without it, a GROUP
// BY that emits a result for each row would call the worker twice for each run of different keys, which with few keys
// is nearly each row.
type runningResults struct {
	Results []column.Column // by aggregate; empty between batches
	Next    int             // the row whose result is asked for next
	Rows    []int32         // 0, 1, 2 and so on: column.All allocates for more than a full batch
	Counts  []int64
}

// HasRunningResults reports whether an aggregate can compute its result after each row of a batch in one call.
func HasRunningResults(s opspec.Aggregate) bool {
	return s.Func != nil && s.Func.Running != nil && s.Filter < 0
}

// usesRunningResults reports whether the results of aggregate i for the current batch are in Running. Add then skips
// it.
func (a *Aggregator) usesRunningResults(i int) bool {
	return len(a.Running.Results) > 0 && HasRunningResults(a.Specs[i])
}
