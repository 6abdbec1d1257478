package changelog

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// lastRow is the state of a key: its current row, packed.
type lastRow struct {
	row        string
	lastAccess flow.Time
}

// normalizer turns upserts into a changelog, by storing the last row of each key.
//
// A sink may have a row that this state lacks, for example because the state has expired. The delete of such a row
// cannot become a retraction, but must still reach the sink. It is passed on as a "delete by key". So there are three
// outputs, of which a plan reads those that it needs:
//   - ChangelogOutput has inserts, and retractions of the rows as they were inserted.
//   - UpsertsOutput has both the changelog and the deletes by key, which it tells apart by their ops. UpdateBefore is
//     any retraction, and Delete is a delete by key. UpdateAfter is a row whose earlier version the state may have
//     missed, and Insert is any other row.
//   - DeletesOutput has only the deletes by key.
type normalizer struct {
	spec  opspec.NormalizeSpec
	in    operators.Input[column.Batch]
	out   exec.Out // opspec.ChangelogOutput
	ctx   *operators.Context
	table *opstate.Table[lastRow]
	ttl   opstate.TTL

	upserts, deletes exec.Out                                  // opspec.UpsertsOutput and opspec.DeletesOutput
	emit             [opspec.NormalizeOutputs]*rowdata.Builder // nil for an output that is not read
	replays          bool                                      // an earlier attempt may have processed the same input
	key              rowdata.Form
	all              []int // the indexes of all columns
	buf              []byte
}

// NewNormalizer returns the equivalent of Flink's ChangelogNormalize. It retracts each replaced or deleted row with the
// values that it was inserted with.
func NewNormalizer(spec opspec.NormalizeSpec) operators.Operator {
	form := rowdata.FormOf(spec.Types...)
	return &normalizer{spec: spec, out: exec.Out{Form: form}, upserts: exec.Out{Form: form}, deletes: exec.Out{Form: form}}
}

// Ports implements operators.Operator.
func (o *normalizer) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out, &o.upserts, &o.deletes}
}

// Open implements operators.Operator.
func (o *normalizer) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	o.replays = opspec.MayReplay(ctx)
	unspecified := o.spec.Outputs == [opspec.NormalizeOutputs]bool{} // then only the changelog is read
	for i, out := range []*exec.Out{&o.out, &o.upserts, &o.deletes} {
		if o.spec.Outputs[i] || unspecified && i == opspec.ChangelogOutput {
			o.emit[i] = rowdata.NewBuilder(o.spec.Types, out.Emitter())
		}
	}
	o.table, err = opstate.OpenTable(ctx, "rows", o.codec())
	if err != nil {
		return err
	}
	o.ttl.Open(ctx, o.spec.TTL)
	err = o.table.RestoreTimers(ctx, nil, func(key string, v *lastRow) { o.ttl.Restored(key, v.lastAccess) }, o.ttl.Timers)
	if err != nil {
		return err
	}
	o.ttl.ScheduleWakeUp()
	o.key = rowdata.Project(o.out.Form, o.spec.Key)
	o.all = rowdata.UpTo(len(o.spec.Types))
	o.in.Record = o.processBatch
	return nil
}

func (o *normalizer) processBatch(b *column.Batch, _ flow.Time) {
	now := o.ttl.Now()
	o.table.ReadAhead(b, o.key, o.spec.Key)
	for _, i := range rowdata.RowsOf(b) {
		op := b.Op(int(i))
		if op == operators.UpdateBefore { // the stored row is retracted instead, when its replacement arrives
			continue
		}
		o.buf = o.key.Append(o.buf[:0], b, o.spec.Key, int(i))
		k := string(o.buf)
		v, fresh := o.table.GetOrCreate(k)
		if op == operators.Delete {
			o.delete(v.row, b, i)
			o.table.Remove(k)
			continue
		}
		o.ttl.Renew(k, &v.lastAccess, now)
		o.buf = o.out.Form.Append(o.buf[:0], b, o.all, int(i))
		row := string(o.buf)
		switch {
		// An update of an unknown key. If the source marks the first row of a key as an Insert, the state has missed an
		// earlier version. With a time to live, that version may have expired.
		case fresh && op == operators.UpdateAfter && (o.spec.MarksInserts || o.spec.TTL > 0):
			v.row = row
			o.emitTo(opspec.ChangelogOutput, operators.Insert, row)
			o.emitTo(opspec.UpsertsOutput, operators.UpdateAfter, row)
		case fresh:
			v.row = row
			o.emitToBoth(operators.Insert, row)
		case v.row != row:
			o.emitToBoth(operators.UpdateBefore, v.row)
			o.emitTo(opspec.ChangelogOutput, operators.UpdateAfter, row)
			o.emitTo(opspec.UpsertsOutput, operators.Insert, row)
			v.row = row
		}
	}
	for _, out := range o.emit {
		if out != nil {
			out.Flush()
		}
	}
}

// emitTo emits a packed row to one output, if that is read.
func (o *normalizer) emitTo(output int, op operators.Op, row string) {
	if out := o.emit[output]; out != nil {
		out.Packed(op, row)
	}
}

// emitToBoth emits a packed row to the changelog and to the upserts.
func (o *normalizer) emitToBoth(op operators.Op, row string) {
	o.emitTo(opspec.ChangelogOutput, op, row)
	o.emitTo(opspec.UpsertsOutput, op, row)
}

// delete handles the Delete in row i. stored is the row of its key. If it is empty, there is only a delete by key.
//
// After a restart, the delete of a known row is also passed on by key. The failed attempt may have written a version of
// the row to the sink that this attempt filters out downstream, so that the retraction would not reach the sink.
func (o *normalizer) delete(stored string, b *column.Batch, i int32) {
	if stored == "" {
		row := string(o.out.Form.Append(o.buf[:0], b, o.all, int(i)))
		o.emitTo(opspec.UpsertsOutput, operators.Delete, row)
		o.emitTo(opspec.DeletesOutput, operators.Delete, row)
		return
	}
	o.emitTo(opspec.ChangelogOutput, operators.Delete, stored)
	if o.replays || o.spec.AllDeletes {
		o.emitTo(opspec.DeletesOutput, operators.Delete, stored)
	}
	if o.replays && o.spec.Filtered { // the reader of the upserts filters rows by columns outside the key
		o.emitTo(opspec.UpsertsOutput, operators.Delete, stored)
	} else {
		o.emitTo(opspec.UpsertsOutput, operators.UpdateBefore, stored)
	}
}

func (o *normalizer) codec() opstate.Codec[lastRow] {
	return opstate.Codec[lastRow]{
		Name: "last1:" + o.out.Form.Fingerprint(),
		Encode: func(buf []byte, v *lastRow) []byte {
			return rowdata.AppendInt(rowdata.AppendText(buf, v.row), int64(v.lastAccess))
		},
		Decode: func(d *rowdata.Decoder, v *lastRow) { *v = lastRow{d.Text(), flow.Time(d.Int())} },
	}
}

// Watermark implements operators.Operator.
func (o *normalizer) Watermark(flow.Watermark) bool { return true }

// ProcessingTime implements operators.Operator.
func (o *normalizer) ProcessingTime(now flow.Time) bool {
	opstate.ExpireKeys(&o.ttl, now, o.table, func(v *lastRow) flow.Time { return v.lastAccess })
	return true
}

// Finish implements operators.Operator.
func (o *normalizer) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *normalizer) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *normalizer) Close() error { return nil }
