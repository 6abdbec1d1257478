package batch

import (
	"errors"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// blockingOperator is embedded by operators that collect one input in scratch space, and emit at its end.
type blockingOperator struct {
	operators.Stateless
	in     operators.Input[column.Batch]
	out    exec.Out
	space  workspace
	emit   func(b *column.Batch)
	finish func() // nil after it was called
}

// open passes each batch to add, and calls finish at the end of the input.
func (o *blockingOperator) open(ctx *operators.Context, add func(b *column.Batch), finish func()) {
	next := o.out.Emitter()
	o.space.Space = ctx.OpenScratch()
	o.finish = finish
	o.emit = func(b *column.Batch) {
		o.space.Check()
		next(b)
	}
	o.in.Record = func(b *column.Batch, _ flow.Time) {
		if o.finish == nil {
			ctx.Fail(errors.New("rows have arrived after the final watermark"))
		}
		add(b)
	}
}

// Ports implements operators.Operator.
func (o *blockingOperator) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Watermark implements operators.Operator.
func (o *blockingOperator) Watermark(w flow.Watermark) bool {
	finish := o.finish
	if w.Time == flow.MaxTime && finish != nil {
		o.finish = nil
		finish()
		_ = o.space.Close() // nothing is read from the file any more
	}
	return true
}

// Snapshot implements operators.Operator. A batch operator stores nothing, and refuses a checkpoint before its input
// ends.
func (o *blockingOperator) Snapshot(_ *state.Snapshot, b flow.Barrier) error {
	return operators.BatchSnapshot(b)
}

// Close implements operators.Operator.
func (o *blockingOperator) Close() error { return o.space.Close() }

// rowRanges calls visit with the row numbers 0 to n-1, a batch at a time. visit may change the slice.
func rowRanges(n int, visit func(rows []int32)) {
	rows := make([]int32, min(n, column.BatchRows))
	for from := 0; from < n; from += len(rows) {
		rows = rows[:min(len(rows), n-from)]
		for i := range rows {
			rows[i] = int32(from + i)
		}
		visit(rows)
	}
}

// copiedBytes is about the most bytes of strings that are copied in one step. The rows of a join may share one large string.
const copiedBytes = 1 << 20

// chunkRows returns how many rows of b are copied in one step.
func chunkRows(b *column.Batch) int {
	return min(1+copiedBytes/(1+b.TextBytesPerRow()), column.BatchRows)
}

// rowChunks calls visit with the rows of b, at most chunkRows at a time.
func rowChunks(b *column.Batch, visit func(rows []int32)) {
	for rows := range slices.Chunk(rowdata.RowsOf(b), chunkRows(b)) {
		visit(rows)
	}
}

// eachPartitioned visits sorted records whose keys start with a packed partition key, of the form key. index is the
// record's position in its partition, from 0.
func eachPartitioned(sorted *scratch.Cursor[scratch.Record], key rowdata.Form, visit func(index int, r scratch.Record)) {
	partition, index := "", 0
	for r, ok := sorted.Next(); ok; r, ok = sorted.Next() {
		if index == 0 || !strings.HasPrefix(r.Key(), partition) {
			// A new partition begins. Its key is the prefix up to the end of the last key column.
			partition, index = r.Key()[:key.Offset(r.Key(), len(key))], 0
		}
		visit(index, r)
		index++
	}
}
