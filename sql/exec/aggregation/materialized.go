package aggregation

import (
	"encoding/binary"
	"reflect"
	"slices"
	"strings"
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

// inlineTextBytes is the expected size of a row's strings, in addition to eight bytes for each column.
const inlineTextBytes = 16

// MaterializedGroupSpec describes a GROUP BY whose groups are the rows of a materialized table.
type MaterializedGroupSpec struct {
	// Group has no windows and no time to live. Readers fetch the accumulators with each row, so these should be small.
	Group opspec.GroupSpec
	// Calcs turn the result of a group into its row, or drop it.
	Calcs []opspec.CalcSpec
	// Sink describes the table. Its primary key, Sink.Upserts, is the keys of Group in the same order.
	Sink opspec.SinkSpec
	// Description names the keys and aggregates of the GROUP BY, so that stored state can be printed.
	Description exec.Description
	// Basis is that of Revisable. Meanings identify the aggregates among those of a query with the same Basis.
	Basis    string
	Meanings []string
}

// materializedGroup fuses a GROUP BY with the store of a materialized table. One entry of matview.StoreState holds a
// group's row and its accumulators, so an update costs one lookup, and a checkpoint writes each key once.
//
// For each batch it updates the accumulators, computes the results of the affected groups, passes these through Calcs
// and the constraints of the table, and stores what remains as the rows of those groups.
type materializedGroup struct {
	*groupAggregate
	tableSpec MaterializedGroupSpec
	run       *opspec.Runtime
	apply     func(results *column.Batch)                // computes Calcs, and passes their output to storeRows
	checks    func(*column.Batch) (*column.Batch, error) // the sink's checks
	form      rowdata.Form                               // of the table's rows
	all       []int                                      // the indexes of the table's columns
	// The accumulators of a group are extended by two fields: the slice of its packed row at rowOffset, and inlineSize
	// bytes at inlineOffset. A row of typical size fits into those, which saves an allocation and a cache miss.
	rowOffset, inlineOffset uintptr
	inlineSize              int
	// A third field, at roundOffset, has the tracker's round in which the group was last touched. It is not stored.
	roundOffset uintptr
	// resets is set if a group needs fresh accumulators when its last row is retracted, because inexact sums may not
	// return to zero.
	resets bool

	live []int32 // the indexes in groups of those that have rows
	buf  []byte

	tracker *matview.Tracker
	changes *matview.Publisher
	before  []string // the rows of groups before the current batch, if the table has readers
	earlier []string // see Revisable.Inherit
}

// NewMaterializedGroup returns a GROUP BY that stores its results as a materialized table. Its outputs are those of a
// matview.Publisher.
func NewMaterializedGroup(spec MaterializedGroupSpec) operators.Operator {
	o := &materializedGroup{
		groupAggregate: &groupAggregate{spec: spec.Group},
		tableSpec:      spec,
		form:           rowdata.FormOf(spec.Sink.Types...),
		all:            rowdata.UpTo(len(spec.Sink.Types)),
		changes:        matview.NewPublisher(spec.Sink),
	}
	o.out.Form = rowdata.FormOf(o.resultTypes()...)
	o.checks = exec.SinkCheck(spec.Sink)
	o.resets = spec.Group.Updating && slices.ContainsFunc(spec.Group.Aggregates, func(a opspec.Aggregate) bool { return a.Func.Inexact() })
	exec.Describe(o.groupAggregate, spec.Description)
	return o
}

// Ports implements operators.Operator.
func (o *materializedGroup) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, o.changes.Ports()
}

// Open implements operators.Operator. It adds the row's fields to the layout of a group, chains the Calcs, and opens
// the table's state in place of that of a plain GROUP BY.
func (o *materializedGroup) Open(ctx *operators.Context) (err error) {
	o.prepare(ctx)
	o.emit = func(*column.Batch) {} // nobody reads the changelog
	o.in.Record = o.processBatch
	o.inlineSize = 8 * (len(o.form) + 1) // eight bytes for each column, and eight for the null bits
	o.roundOffset = o.aggs.Extend(reflect.TypeFor[uint64]())
	o.rowOffset = o.aggs.Extend(reflect.TypeFor[[]byte]())
	if slices.Contains(o.form, types.Texts) {
		o.inlineSize += inlineTextBytes
	}
	o.inlineOffset = o.aggs.Extend(reflect.ArrayOf(o.inlineSize, reflect.TypeFor[byte]()))
	o.run = opspec.NewRuntime(ctx)
	o.run.SetWatermark(ctx.RestoredWatermark)
	o.apply = o.storeRows
	// Each Calc passes its output to the next, and the last one to storeRows.
	for i := range slices.Backward(o.tableSpec.Calcs) {
		o.apply = exec.GuardCalc(&o.tableSpec.Calcs[i], o.run, o.apply).Run
	}
	name := "storedgroup1:" + o.aggs.Fingerprint() + "," + matview.StoreFormat(o.tableSpec.Sink.Types, o.tableSpec.Sink.Upserts)
	codec := opstate.Codec[groupState]{Name: name, Encode: o.appendEntry, Decode: o.readEntry}
	o.table, err = opstate.OpenTable(ctx, matview.StoreState, codec)
	if err != nil {
		return err
	}
	for _, uid := range o.earlier {
		if err := o.inherit(uid); err != nil {
			return err
		}
	}
	rowOf := func(_ string, v *groupState) (string, int64) { return string(*o.row(v)), int64(min(len(*o.row(v)), 1)) }
	if o.tracker, err = matview.OpenTracker(ctx, o.tableSpec.Sink, o.table, rowOf); err != nil {
		return err
	}
	return matview.OpenPublisher(o.changes, ctx, o.table, rowOf)
}

// touchGroups tells the tracker of the batch's groups, unless it knows them.
func (o *materializedGroup) touchGroups() {
	round := o.tracker.Round()
	if round == 0 {
		return
	}
	for k, v := range o.groups {
		if last := (*uint64)(unsafe.Add(v.accs, o.roundOffset)); *last != round {
			*last = round
			row := rowdata.View(*o.row(v))
			o.tracker.Touch(o.batchKeys.Keys[k], row, int64(min(len(row), 1)))
		}
	}
}

// EmitDeferred implements operators.Deferrer.
func (o *materializedGroup) EmitDeferred() { o.changes.EmitDeferred() }

// Blocked implements operators.Blocker.
func (o *materializedGroup) Blocked() bool { return o.changes.Blocked() }

// row returns the packed row of a group. It is empty if a filter drops the group.
func (o *materializedGroup) row(v *groupState) *[]byte {
	return (*[]byte)(unsafe.Add(v.accs, o.rowOffset))
}

// setRow copies a packed row into a group. The copy is in the group's inline bytes until a row outgrows them.
func (o *materializedGroup) setRow(v *groupState, packed []byte) {
	row := o.row(v)
	if *row == nil {
		*row = unsafe.Slice((*byte)(unsafe.Add(v.accs, o.inlineOffset)), o.inlineSize)[:0]
	}
	*row = (*row)[:0]
	*row = append(*row, packed...)
}

// appendEntry encodes a group as an entry of matview.StoreState: the packed row, the negated size of the rest, the
// number of input rows, and the accumulators. A plain entry has a positive count of copies after its row, so the
// negative size tells readers of the table to skip the rest.
func (o *materializedGroup) appendEntry(buf []byte, v *groupState) []byte {
	buf = rowdata.AppendText(slices.Grow(buf, 2*o.inlineSize), rowdata.View(*o.row(v)))
	from := len(buf)
	buf = o.aggs.Append(rowdata.AppendInt(buf, v.header().Rows), v.accs)
	var size [binary.MaxVarintLen64]byte
	return slices.Insert(buf, from, rowdata.AppendInt(size[:0], int64(from-len(buf)))...)
}

// readEntry decodes what appendEntry has written.
func (o *materializedGroup) readEntry(d *rowdata.Decoder, v *groupState) {
	row, _, n := d.Bytes(), d.Int(), d.Int() // the size of the rest is not needed here
	v.accs = o.aggs.Read(d)
	v.header().Rows = n
	o.setRow(v, row)
}

func (o *materializedGroup) processBatch(b *column.Batch, _ flow.Time) {
	rows := rowdata.RowsOf(b)
	if len(rows) == 0 {
		return
	}
	o.loadGroups(b, rows)
	o.touchGroups()
	if o.changes.HasReaders() {
		o.before = o.before[:0]
		for _, v := range o.groups {
			o.before = append(o.before, string(*o.row(v)))
		}
	}
	if o.run.FailedRows != nil {
		o.retractErrors(b)
	}
	o.aggs.SetInput(b)
	if o.resets {
		// The path that computes a changelog also resets the accumulators. flush discards that changelog.
		o.update(b, rows)
		o.flush(b)
	} else {
		o.accumulate(b, rows, o.batchKeys.KeyOfRow)
	}
	o.apply(o.liveResults(b, o.spec.Keys))
	for k, before := range o.before {
		o.changes.Replace(o.batchKeys.Keys[k], before, string(*o.row(o.groups[k])))
	}
	o.changes.Flush()
	o.table.RemoveEmpty(func(v *groupState) bool { return v.header().Rows == 0 })
	o.tracker.EndBatch()
}

// liveResults clears the stored rows of the batch's groups. It sets live to the groups that still have input rows, and
// returns their results. keys are the columns of b with their keys.
func (o *materializedGroup) liveResults(b *column.Batch, keys []int) *column.Batch {
	for _, v := range o.groups {
		o.setRow(v, nil)
	}
	return o.rowlessResults(b, keys)
}

// retractErrors passes retractions of the batch's groups through Calcs, before the groups change. Only those without a row can have failed.
func (o *materializedGroup) retractErrors(b *column.Batch) {
	old := o.rowlessResults(b, o.spec.Keys)
	if old.N > 0 {
		old.Ops = slices.Repeat([]operators.Op{operators.Delete}, old.N)
		o.apply(old)
	}
}

// rowlessResults returns the results of the batch's groups that have input rows but no stored row, and sets live to them.
func (o *materializedGroup) rowlessResults(b *column.Batch, keys []int) *column.Batch {
	o.live = o.live[:0]
	o.resultGroups = o.resultGroups[:0]
	o.rows = o.rows[:0]
	for k, v := range o.groups {
		if v.header().Rows > 0 && len(*o.row(v)) == 0 {
			o.live = append(o.live, int32(k))
			o.resultGroups = append(o.resultGroups, v.accs)
			o.rows = append(o.rows, o.batchKeys.FirstRow[k])
		}
	}
	out := &o.batchOut
	for k, at := range keys {
		rowdata.Gather(&out.Columns[k], &b.Columns[at], o.key[k], o.rows)
	}
	o.aggs.Results(o.resultGroups, out.Columns[len(o.key):])
	out.N, out.Ops = len(o.live), nil
	return out
}

// storeRows stores the output of Calcs. A filter only deselects rows of a batch and does not move them, so row i of b
// still belongs to group live[i].
func (o *materializedGroup) storeRows(b *column.Batch) {
	if b.Ops != nil { // from retractErrors
		return
	}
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
	o.run.SetWatermark(w.Time) // for CURRENT_WATERMARK in Calcs
	return o.changes.Watermark(w)
}

// ProcessingTime implements operators.Operator.
func (o *materializedGroup) ProcessingTime(flow.Time) bool {
	done := o.changes.Backfill()
	if done {
		o.tracker.Build()
	}
	return done
}

// Snapshot implements operators.Operator.
func (o *materializedGroup) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	o.tracker.Seal(b)
	o.changes.Snapshot(s)
	s.AddBytes(o.ctx.Section(meaningsState, state.Task, meaningsFormat), []byte(strings.Join(o.tableSpec.Meanings, " ")))
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}
