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
	// last is the time of the last row that was emitted. Without a Rowtime it is the number of rows to which the state was
	// pruned, or MinTime if it has all.
	last flow.Time
	rows []rowdata.SortedRow
}

var sortCodec = opstate.Codec[sortState]{
	Encode: func(buf []byte, v *sortState) []byte {
		return rowdata.AppendSortedRows(rowdata.AppendInt(buf, int64(v.last)), v.rows)
	},
	Decode: func(d *rowdata.Decoder, v *sortState) { *v = sortState{flow.Time(d.Int()), rowdata.ReadSortedRows(d)} },
}

type sorter struct {
	spec      opspec.SortSpec
	in        operators.Input[column.Batch]
	out       exec.Out
	ctx       *operators.Context
	all       []int
	order     rowdata.SortKey
	table     *opstate.Table[sortState]
	emit      *rowdata.Builder
	rows      rowstore.SortBuffer[rowdata.SortedRow] // all that wait; the table has them at checkpoints only
	retracted map[rowdata.SortedRow]int              // how many of them were taken away
	unit      int64
	last      flow.Time // see sorting

	shrinkAt int    // number of rows at which shrink is called next
	cutoff   string // rows from this order on are beyond the limit; empty while that is not known
}

// NewSort returns an operator as spec says.
func NewSort(spec opspec.SortSpec) operators.Operator {
	return &sorter{spec: spec, out: exec.Out{Form: rowdata.FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (o *sorter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *sorter) Open(ctx *operators.Context) (err error) {
	o.ctx, o.last, o.all = ctx, flow.MinTime, rowdata.UpTo(len(o.spec.Types))
	o.retracted = map[rowdata.SortedRow]int{}
	o.order = rowdata.NewSortKey(o.spec.By, o.spec.Types)
	next := o.out.Next()
	o.emit = rowdata.NewBuilder(o.spec.Types, func(b *column.Batch) { next(b, flow.MinTime) })
	if o.spec.Rowtime >= 0 {
		o.unit = rowdata.MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	c := sortCodec
	c.Name = "sort2:" + o.out.Form.Fingerprint()
	if o.table, err = opstate.OpenTable(ctx, "rows", c); err != nil {
		return err
	}
	o.table.ForEach(func(_ string, v *sortState) { o.rows.Recent, o.last = append(o.rows.Recent, v.rows...), v.last })
	if s := o.spec; s.Rowtime < 0 && o.last != flow.MinTime && (!s.AppendOnly || s.Limit < 0 || s.Limit > int(o.last)-s.Skip) {
		return connectors.Permanent(fmt.Errorf("the state of ORDER BY holds only the first %d rows, and this query needs more: "+
			"restore its previous LIMIT and OFFSET, or run it from scratch", int64(o.last)))
	}
	o.in.Record = o.batch
	return nil
}

func (o *sorter) batch(b *column.Batch, _ flow.Time) {
	var buf []byte
	for _, i := range rowdata.RowsOf(b) {
		if o.spec.Rowtime >= 0 && flow.Time(rowdata.FloorDiv(b.Columns[o.spec.Rowtime].Ints[i], o.unit)) <= o.last {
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
	if o.spec.Rowtime < 0 && o.rows.Len() >= o.shrinkAt {
		o.shrink()
		o.shrinkAt = 2*o.rows.Len() + column.BatchRows
	}
}

// shrink drops the rows that were retracted, and those that are known to be beyond the limit.
func (o *sorter) shrink() {
	o.cancel()
	rows, end := o.rows.Recent, o.spec.Skip+o.spec.Limit
	if !o.spec.AppendOnly || o.spec.Limit < 0 || end < 0 || len(rows) <= end {
		return
	}
	slices.SortStableFunc(rows, rowdata.CompareSortedRows)
	o.cutoff, o.last = rows[max(end-1, 0)].SortKey, flow.Time(end)
	o.rows.Recent = slices.Delete(rows, end, len(rows))
}

// Watermark implements operators.Operator.
func (o *sorter) Watermark(w flow.Watermark) bool {
	if o.spec.Rowtime < 0 && w.Time != flow.MaxTime || o.rows.Len() == 0 {
		return true
	}
	o.settle()
	due := o.rows.TakeDue(rowdata.CompareSortedRows, func(r rowdata.SortedRow) bool { return o.spec.Rowtime < 0 || o.timeOf(r) <= w.Time })
	n := len(due)
	if n > 0 && o.spec.Rowtime >= 0 {
		o.last = o.timeOf(due[n-1])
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

// cancel removes the rows that were retracted. Retractions whose rows have not arrived stay.
func (o *sorter) cancel() {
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

// settle is cancel that forgets the remaining retractions.
func (o *sorter) settle() {
	o.cancel()
	clear(o.retracted)
}

// ProcessingTime implements operators.Operator.
func (o *sorter) ProcessingTime(flow.Time) bool { return true }

// Finish implements operators.Operator.
func (o *sorter) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *sorter) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.settle()
	v, _ := o.table.GetOrCreate("")
	v.rows, v.last = slices.Clone(o.rows.All()), o.last
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *sorter) Close() error { return nil }
