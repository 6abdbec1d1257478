package accum

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// runningResults has the result after each row of a batch, for the aggregates that run in a worker. Without it, rowByRow would call
// the worker twice for each run of different keys, which with few keys is nearly each row.
type runningResults struct {
	Results []column.Column // by aggregate; empty between batches
	Next    int             // the row whose result is asked for next
	Rows    []int32         // 0, 1, 2 and so on: column.All allocates for more than a full batch
	Counts  []int64
}

func HasRunningResults(s opspec.Aggregate) bool {
	return s.Func != nil && s.Func.Running != nil && s.Filter < 0
}

func (a *Aggregator) usesRunningResults(i int) bool {
	return len(a.Running.Results) > 0 && HasRunningResults(a.Specs[i])
}
