package join

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// retryingConn repeats the lookups that found no rows. The keys of a batch share one delay, and results keep their
// order.
type retryingConn struct {
	opspec.LookupConn
	retry            opspec.LookupRetry
	keyForm, rowForm []types.Physical // the column types of the keys, and of the external table
}

// Find implements opspec.LookupConn. It collects the results of all attempts, and only then calls found for each key.
func (c retryingConn) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	results := make([]column.Batch, keys.N)
	pending, indexes := keys, rowdata.UpTo(keys.N) // indexes[i] is the row in keys of row i of pending
	for retries := 0; len(indexes) > 0; retries++ {
		var missing []int32
		if err := c.LookupConn.Find(pending, func(i int, rows *column.Batch) {
			if len(rowdata.RowsOf(rows)) == 0 {
				missing = append(missing, int32(indexes[i]))
				return
			}
			results[indexes[i]].Gather(c.rowForm, rows, rowdata.RowsOf(rows))
		}); err != nil {
			return err
		}
		if len(missing) == 0 || retries == c.retry.Attempts { // Attempts does not count the first lookup
			break
		}
		elapsed := make(chan struct{})
		timeservice.Wall{}.AfterFunc(c.retry.Delay, func() { close(elapsed) })
		<-elapsed
		pending, indexes = &column.Batch{}, indexes[:0]
		pending.Gather(c.keyForm, keys, missing)
		for _, i := range missing {
			indexes = append(indexes, int(i))
		}
	}
	for i := range results {
		found(i, &results[i])
	}
	return nil
}
