package join

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// retryingConn looks keys without rows up again. The keys of a batch wait together, and keep their order.
type retryingConn struct {
	opspec.LookupConn
	retry       opspec.LookupRetry
	keys, found []types.Physical
}

func (c retryingConn) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	results := make([]column.Batch, keys.N)
	asked, places := keys, rowdata.UpTo(keys.N)
	for attempt := 0; len(places) > 0; attempt++ {
		var missing []int32
		if err := c.LookupConn.Find(asked, func(i int, rows *column.Batch) {
			if len(rowdata.RowsOf(rows)) == 0 {
				missing = append(missing, int32(places[i]))
				return
			}
			results[places[i]].Gather(c.found, rows, rowdata.RowsOf(rows))
		}); err != nil {
			return err
		}
		if len(missing) == 0 || attempt == c.retry.Attempts {
			break
		}
		over := make(chan struct{})
		timeservice.Wall{}.AfterFunc(c.retry.Delay, func() { close(over) })
		<-over
		asked, places = &column.Batch{}, places[:0]
		asked.Gather(c.keys, keys, missing)
		for _, i := range missing {
			places = append(places, int(i))
		}
	}
	for i := range results {
		found(i, &results[i])
	}
	return nil
}
