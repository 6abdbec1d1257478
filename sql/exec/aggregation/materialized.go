package aggregation

import (
	"encoding/binary"
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// textRoom is the bytes that a row's strings are expected to take, beyond eight for each.
const textRoom = 16

// MaterializedGroupSpec describes a GROUP BY whose groups are the rows of a materialized table.
type MaterializedGroupSpec struct {
	// Group has no windows and no time to live. Readers fetch the accumulators with each row, so these should be small.
	Group opspec.GroupSpec
	// Calcs turn the result of a group into its row, or drop it.
	Calcs []opspec.CalcSpec
	// Sink has the keys of Group as its Upserts, in the same order.
	Sink opspec.SinkSpec
	// Description is that of the GROUP BY.
	Description exec.Description
}

// materializedGroup is group and store in one operator. One entry of StoreState has a group's row and its accumulators, so an update
// costs one lookup, and a checkpoint writes each key once.
type materializedGroup struct {
	*groupAggregate
	stored MaterializedGroupSpec
	run    *opspec.Runtime
	apply  func(results *column.Batch) // computes Calcs, and calls keep
	checks func(*column.Batch) (*column.Batch, error)
	form   rowdata.Form
	all    []int
	// A group has the slice of its row at rowAt, and room for a row of a usual size at roomAt, which saves an allocation and a cache miss.
	rowAt, roomAt uintptr
	room          int
	// resets says that a group must start anew when its last row is retracted, because its sums may not return to zero.
	resets bool

	live []int32 // the distinct keys of the batch that have rows
	buf  []byte
}

// NewMaterializedGroup returns an operator as spec says. It has no output.
func NewMaterializedGroup(spec MaterializedGroupSpec) operators.Operator {
	o := &materializedGroup{groupAggregate: &groupAggregate{spec: spec.Group}, stored: spec, form: rowdata.FormOf(spec.Sink.Types...), all: rowdata.UpTo(len(spec.Sink.Types))}
	o.out.Form, o.checks = rowdata.FormOf(o.result()...), exec.SinkCheck(spec.Sink)
	o.resets = spec.Group.Changes && slices.ContainsFunc(spec.Group.Aggregates, func(a opspec.Aggregate) bool { return a.Func.Inexact() })
	exec.Describe(o.groupAggregate, spec.Description)
	return o
}

// Ports implements operators.Operator.
func (o *materializedGroup) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, nil
}

// Open implements operators.Operator.
func (o *materializedGroup) Open(ctx *operators.Context) (err error) {
	o.prepare(ctx)
	o.emit, o.in.Record = func(*column.Batch) {}, o.batch
	o.room, o.rowAt = 8*(len(o.form)+1), o.aggs.Extend(reflect.TypeFor[[]byte]())
	if slices.Contains(o.form, types.Texts) {
		o.room += textRoom
	}
	o.roomAt = o.aggs.Extend(reflect.ArrayOf(o.room, reflect.TypeFor[byte]()))
	o.run = opspec.NewRuntime(ctx)
	o.run.SetWatermark(ctx.RestoredWatermark)
	o.apply = o.keep
	for i := range slices.Backward(o.stored.Calcs) {
		o.apply = exec.GuardCalc(&o.stored.Calcs[i], o.run, o.apply).Run
	}
	name := "storedgroup1:" + o.aggs.Fingerprint() + "," + matview.StoreFormat(o.stored.Sink.Types, o.stored.Sink.Upserts)
	o.table, err = opstate.OpenTable(ctx, matview.StoreState, opstate.Codec[groupState]{Name: name, Encode: o.appendEntry, Decode: o.readEntry})
	return err
}

// row is the packed row of a group. It is empty if a filter drops the group.
func (o *materializedGroup) row(v *groupState) *[]byte { return (*[]byte)(unsafe.Add(v.accs, o.rowAt)) }

func (o *materializedGroup) setRow(v *groupState, packed []byte) {
	row := o.row(v)
	if *row == nil {
		*row = unsafe.Slice((*byte)(unsafe.Add(v.accs, o.roomAt)), o.room)[:0]
	}
	*row = (*row)[:0]
	*row = append(*row, packed...)
}

// appendEntry writes the value that rowOfEntry describes.
func (o *materializedGroup) appendEntry(buf []byte, v *groupState) []byte {
	buf = rowdata.AppendText(slices.Grow(buf, 2*o.room), rowdata.View(*o.row(v)))
	from := len(buf)
	buf = o.aggs.Append(rowdata.AppendInt(buf, v.header().Rows), v.accs)
	var size [binary.MaxVarintLen64]byte
	return slices.Insert(buf, from, rowdata.AppendInt(size[:0], int64(from-len(buf)))...)
}

func (o *materializedGroup) readEntry(d *rowdata.Decoder, v *groupState) {
	row, _, n := d.Bytes(), d.Int(), d.Int()
	v.accs = o.aggs.Read(d)
	v.header().Rows = n
	o.setRow(v, row)
}

func (o *materializedGroup) batch(b *column.Batch, _ flow.Time) {
	rows := rowdata.RowsOf(b)
	if len(rows) == 0 {
		return
	}
	o.find(b, rows)
	o.aggs.SetInput(b)
	if o.resets {
		o.update(b, rows)
		o.flush(b)
	} else {
		o.add(b, rows, o.batchKeys.KeyOfRow)
	}
	o.apply(o.results(b))
	o.table.RemoveEmpty(func(v *groupState) bool { return v.header().Rows == 0 })
}

// results clears the rows of the groups of b, sets live, and returns the results of those groups.
func (o *materializedGroup) results(b *column.Batch) *column.Batch {
	o.live, o.resultGroups, o.rows = o.live[:0], o.resultGroups[:0], o.rows[:0]
	for k, v := range o.groups {
		o.setRow(v, nil)
		if v.header().Rows > 0 {
			o.live, o.resultGroups, o.rows = append(o.live, int32(k)), append(o.resultGroups, v.accs), append(o.rows, o.batchKeys.FirstRow[k])
		}
	}
	out := &o.batchOut
	for k, at := range o.spec.Keys {
		rowdata.Gather(&out.Columns[k], &b.Columns[at], o.key[k], o.rows)
	}
	o.aggs.Results(o.resultGroups, out.Columns[len(o.key):])
	out.N, out.Ops = len(o.live), nil
	return out
}

// keep sets the rows of some live groups.
func (o *materializedGroup) keep(b *column.Batch) {
	b, err := o.checks(b)
	if err != nil {
		o.ctx.Fail(err)
	}
	if b == nil {
		return
	}
	for _, i := range rowdata.RowsOf(b) {
		o.buf = o.form.Append(o.buf[:0], b, o.all, int(i))
		o.setRow(o.groups[o.live[i]], o.buf)
	}
}

// Watermark implements operators.Operator.
func (o *materializedGroup) Watermark(w flow.Watermark) bool {
	o.run.SetWatermark(w.Time)
	return true
}

// ProcessingTime implements operators.Operator.
func (o *materializedGroup) ProcessingTime(flow.Time) bool { return true }

// Snapshot implements operators.Operator.
func (o *materializedGroup) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}
