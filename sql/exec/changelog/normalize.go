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

type lastRow struct {
	row        string
	lastAccess flow.Time
}

type normalizer struct {
	spec  opspec.NormalizeSpec
	in    operators.Input[column.Batch]
	out   exec.Out
	ctx   *operators.Context
	table *opstate.Table[lastRow]
	ttl   opstate.TTL

	upserts, deletes exec.Out
	emit             [opspec.NormalizeOutputs]*rowdata.Builder // nil for an output that is not read
	replays          bool                                      // an earlier attempt may have processed the same input
	key              rowdata.Form
	all              []int
	buf              []byte
}

// NewNormalizer returns an operator that makes a changelog of all ops: what goes is taken back as it was.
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
	o.ctx, o.replays = ctx, ctx.Restore != nil || ctx.Attempt > 1
	for i, out := range []*exec.Out{&o.out, &o.upserts, &o.deletes} {
		if o.spec.Outputs[i] || o.spec.Outputs == [opspec.NormalizeOutputs]bool{} && i == opspec.ChangelogOutput {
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
	o.key, o.all, o.in.Record = rowdata.Project(o.out.Form, o.spec.Key), rowdata.UpTo(len(o.spec.Types)), o.batch
	return nil
}

func (o *normalizer) batch(b *column.Batch, _ flow.Time) {
	now := o.ttl.Now()
	o.table.ReadAhead(b, o.key, o.spec.Key)
	for _, i := range rowdata.RowsOf(b) {
		op := b.Op(int(i))
		if op == operators.UpdateBefore {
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
		switch row := string(o.buf); {
		case fresh && op == operators.UpdateAfter && (o.spec.MarksInserts || o.spec.TTL > 0):
			v.row = row
			o.put(opspec.ChangelogOutput, operators.Insert, row)
			o.put(opspec.UpsertsOutput, operators.UpdateAfter, row)
		case fresh:
			v.row = row
			o.change(operators.Insert, row)
		case v.row != row:
			o.change(operators.UpdateBefore, v.row)
			o.put(opspec.ChangelogOutput, operators.UpdateAfter, row)
			o.put(opspec.UpsertsOutput, operators.Insert, row)
			v.row = row
		}
	}
	for _, out := range o.emit {
		if out != nil {
			out.Flush()
		}
	}
}

func (o *normalizer) put(output int, op operators.Op, row string) {
	if out := o.emit[output]; out != nil {
		out.Packed(op, row)
	}
}

func (o *normalizer) change(op operators.Op, row string) {
	o.put(opspec.ChangelogOutput, op, row)
	o.put(opspec.UpsertsOutput, op, row)
}

// delete handles the Delete in row i. stored is the row of its key; empty if there is none.
func (o *normalizer) delete(stored string, b *column.Batch, i int32) {
	if stored == "" {
		row := string(o.out.Form.Append(o.buf[:0], b, o.all, int(i)))
		o.put(opspec.UpsertsOutput, operators.Delete, row)
		o.put(opspec.DeletesOutput, operators.Delete, row)
		return
	}
	o.put(opspec.ChangelogOutput, operators.Delete, stored)
	if o.replays {
		o.put(opspec.DeletesOutput, operators.Delete, stored)
	}
	if o.replays && o.spec.Filtered {
		o.put(opspec.UpsertsOutput, operators.Delete, stored)
	} else {
		o.put(opspec.UpsertsOutput, operators.UpdateBefore, stored)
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
