package rank

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// sortState is the state of a sorter.
type sortState struct {
	// progress is sorter.lastEmitted in a sort by event time, and sorter.keptRows in a sort of bounded input.
	progress int64
	rows     []rowdata.SortedRow
}

var sortCodec = opstate.Codec[sortState]{
	Encode: func(buf []byte, v *sortState) []byte {
		return rowdata.AppendSortedRows(rowdata.AppendInt(buf, v.progress), v.rows)
	},
	Decode: func(d *rowdata.Decoder, v *sortState) { *v = sortState{d.Int(), rowdata.ReadSortedRows(d)} },
}

// sorter is the streaming ORDER BY. It buffers rows in memory. If the order begins with the event time, it emits rows
// as the watermark passes them. Otherwise the input must be bounded, and it emits all rows at the end, applying OFFSET
// (spec.Skip) and LIMIT. A negative spec.Limit means no limit.
type sorter struct {
	spec      opspec.SortSpec
	in        operators.Input[column.Batch]
	out       exec.Out
	ctx       *operators.Context
	all       []int // the indexes of all columns
	order     rowdata.SortKeyEncoder
	table     *opstate.Table[sortState]
	emit      *rowdata.Builder
	rows      rowstore.SortBuffer[rowdata.SortedRow] // the buffered rows; copied to the table at each checkpoint
	retracted map[rowdata.SortedRow]int              // retractions not yet applied to rows, with their counts
	unit      int64                                  // units of the Rowtime column per millisecond

	// Only for a sort by event time.
	lastEmitted flow.Time // the time of the last row emitted; rows up to that time are late

	// Only for a sort of bounded input. keptRows is the number of rows that were kept when the others were dropped as
	// beyond the LIMIT, or nothingDropped. A restore uses it to refuse a query that needs more rows.
	keptRows int64
	shrinkAt int    // the number of rows at which shrink is called next
	cutoff   string // rows with this sort key or a greater one are beyond the limit; empty while unknown
}

// nothingDropped is the value of sorter.keptRows while no row was dropped. It is stored in checkpoints.
const nothingDropped = int64(flow.MinTime)

// NewSort returns a streaming ORDER BY, which must run at a parallelism of 1.
func NewSort(spec opspec.SortSpec) operators.Operator {
	return &sorter{spec: spec, out: exec.Out{Form: rowdata.FormOf(spec.Types...)}}
}

// byEventTime reports whether the order begins with the event time column, spec.Rowtime.
func (o *sorter) byEventTime() bool { return o.spec.Rowtime >= 0 }

// Ports implements operators.Operator.
func (o *sorter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator. It restores the buffered rows from the table, whose only key is the empty string.
func (o *sorter) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	o.lastEmitted, o.keptRows = flow.MinTime, nothingDropped
	o.all = rowdata.UpTo(len(o.spec.Types))
	o.retracted = map[rowdata.SortedRow]int{}
	o.order = rowdata.NewSortKeyEncoder(o.spec.By, o.spec.Types)
	next := o.out.Next()
	o.emit = rowdata.NewBuilder(o.spec.Types, func(b *column.Batch) { next(b, flow.MinTime) })
	if o.byEventTime() {
		o.unit = rowdata.MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	c := sortCodec
	c.Name = "sort2:" + o.out.Form.Fingerprint()
	if o.table, err = opstate.OpenTable(ctx, "rows", c); err != nil {
		return err
	}
	o.table.ForEach(func(_ string, v *sortState) {
		o.rows.Recent = append(o.rows.Recent, v.rows...)
		if o.byEventTime() {
			o.lastEmitted = flow.Time(v.progress)
		} else {
			o.keptRows = v.progress
		}
	})
	s := o.spec
	pruned := o.keptRows != nothingDropped
	if pruned && (!s.AppendOnly || s.Limit < 0 || s.Limit > int(o.keptRows)-s.Skip) {
		return connectors.Permanent(fmt.Errorf("the state of ORDER BY holds only the first %d rows, and this query needs more: "+
			"restore its previous LIMIT and OFFSET, or run it from scratch", o.keptRows))
	}
	o.in.Record = o.processBatch
	return nil
}

// processBatch buffers the inserted rows, except for those that are late or beyond the limit. It only counts
// retractions, which are applied later in bulk.
func (o *sorter) processBatch(b *column.Batch, _ flow.Time) {
	var buf []byte
	for _, i := range rowdata.RowsOf(b) {
		if o.byEventTime() && flow.Time(rowdata.FloorDiv(b.Columns[o.spec.Rowtime].Ints[i], o.unit)) <= o.lastEmitted {
			o.ctx.Counters.LateDropped.Add(1)
			continue
		}
		buf = o.order.Append(buf[:0], b, int(i))
		if o.cutoff != "" && string(buf) >= o.cutoff {
			continue
		}
		r := rowdata.SortedRow{SortKey: string(buf)}
		buf = o.out.Form.Append(buf[:0], b, o.all, int(i))
		r.Row = string(buf)
		if b.Ops == nil || !b.Ops[i].Retracts() {
			o.rows.Add(r)
			continue
		}
		o.retracted[r]++
	}
	if !o.byEventTime() && o.rows.Len() >= o.shrinkAt {
		o.shrink()
		o.shrinkAt = 2*o.rows.Len() + column.BatchRows
	}
}

// shrink drops the rows that were retracted, and those that are known to be beyond the limit.
func (o *sorter) shrink() {
	o.applyRetractions()
	// The buffer moves rows out of its unsorted list, Recent, only in TakeDue. A sort of bounded input calls that only
	// at the end, so Recent still has all rows.
	rows := o.rows.Recent
	end := o.spec.Skip + o.spec.Limit // the number of rows that the result needs
	// With retractions, any row may still move within the limit. A negative end is an overflow.
	if !o.spec.AppendOnly || o.spec.Limit < 0 || end < 0 || len(rows) <= end {
		return
	}
	slices.SortStableFunc(rows, rowdata.CompareSortedRows)
	o.cutoff = rows[max(end-1, 0)].SortKey
	o.keptRows = int64(end)
	o.rows.Recent = slices.Delete(rows, end, len(rows))
}

// Watermark implements operators.Operator. It emits the rows that are due, in order.
func (o *sorter) Watermark(w flow.Watermark) bool {
	if !o.byEventTime() && w.Time != flow.MaxTime || o.rows.Len() == 0 {
		return true
	}
	o.finishRetractions()
	due := o.rows.TakeDue(rowdata.CompareSortedRows, func(r rowdata.SortedRow) bool { return !o.byEventTime() || o.timeOf(r) <= w.Time })
	n := len(due)
	if n > 0 && o.byEventTime() {
		o.lastEmitted = o.timeOf(due[n-1])
	}
	if o.spec.Skip > 0 {
		due = due[min(o.spec.Skip, n):]
	}
	if o.spec.Limit >= 0 {
		due = due[:min(o.spec.Limit, len(due))]
	}
	for _, r := range due {
		o.emit.Packed(operators.Insert, r.Row)
	}
	o.emit.Flush()
	return true
}

func (o *sorter) timeOf(r rowdata.SortedRow) flow.Time {
	return flow.Time(rowdata.FloorDiv(o.out.Form.Int(r.Row, o.spec.Rowtime), o.unit))
}

// applyRetractions removes the rows that were retracted. Retractions whose rows have not arrived are kept.
func (o *sorter) applyRetractions() {
	if len(o.retracted) == 0 {
		return
	}
	o.rows = rowstore.SortBuffer[rowdata.SortedRow]{Recent: slices.DeleteFunc(o.rows.All(), func(r rowdata.SortedRow) bool {
		n := o.retracted[r]
		if n > 1 {
			o.retracted[r] = n - 1
		} else if n == 1 {
			delete(o.retracted, r)
		}
		return n > 0
	})}
}

// finishRetractions is applyRetractions that also discards the retractions without a row.
func (o *sorter) finishRetractions() {
	o.applyRetractions()
	clear(o.retracted)
}

// ProcessingTime implements operators.Operator.
func (o *sorter) ProcessingTime(flow.Time) bool { return true }

// Finish implements operators.Operator.
func (o *sorter) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *sorter) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.finishRetractions()
	v, _ := o.table.GetOrCreate("")
	v.rows, v.progress = slices.Clone(o.rows.All()), o.keptRows
	if o.byEventTime() {
		v.progress = int64(o.lastEmitted)
	}
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *sorter) Close() error { return nil }
