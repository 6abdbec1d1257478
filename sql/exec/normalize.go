package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// NormalizeSpec describes a table whose rows come by primary key: each takes the place of the one before, and a Delete needs no more than
// the key.
type NormalizeSpec struct {
	Types []types.Type
	Key   []int
	TTL   flow.Time
	// Upserts says that the input has no UpdateBefore.
	Upserts bool
	// MarksInserts says that the first row of a key is an Insert.
	MarksInserts bool
	// Filtered says that a reader of UpsertsOutput drops rows by columns outside the key.
	Filtered bool
	// Outputs says which outputs are read. If none is set, ChangelogOutput is.
	Outputs [NormalizeOutputs]bool
}

// The outputs of a normalize operator.
//
// A sink may have a row that the state lacks: the source began at its latest offset, the state expired or was dropped, or the row was
// written after the checkpoint that the job restored. The delete of such a row cannot be a retraction, so it is passed on by key. After a
// restore every delete is, because the lost attempt may have written a version of the row that this one filters out or finds no match for.
const (
	// ChangelogOutput has inserts, and retractions of the rows as they were inserted.
	ChangelogOutput = iota
	// UpsertsOutput is for UpsertCalcSpec. It is the changelog with UpdateBefore for every retraction, and Delete for a delete by key.
	// UpdateAfter is only for a row whose earlier version the state may have missed or lost; all others are Insert.
	UpsertsOutput
	// DeletesOutput has only the deletes by key.
	DeletesOutput
	// NormalizeOutputs is the number of outputs.
	NormalizeOutputs
)

type lastRow struct {
	row  string
	seen flow.Time
}

type normalize struct {
	spec  NormalizeSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	table *table[lastRow]
	ttl   expiry

	upserts, deletes Out
	emit             [NormalizeOutputs]*Builder // nil for an output that is not read
	replays          bool                       // an earlier attempt may have processed the same input
	key              Form
	all              []int
	buf              []byte
}

// NewNormalize returns an operator that makes a changelog of all ops: what goes is taken back as it was.
func NewNormalize(spec NormalizeSpec) operators.Operator {
	form := FormOf(spec.Types...)
	return &normalize{spec: spec, out: Out{Form: form}, upserts: Out{Form: form}, deletes: Out{Form: form}}
}

// Ports implements operators.Operator.
func (o *normalize) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out, &o.upserts, &o.deletes}
}

// Open implements operators.Operator.
func (o *normalize) Open(ctx *operators.Context) (err error) {
	o.ctx, o.replays = ctx, ctx.Restore != nil || ctx.Attempt > 1
	for i, out := range []*Out{&o.out, &o.upserts, &o.deletes} {
		if o.spec.Outputs[i] || o.spec.Outputs == [NormalizeOutputs]bool{} && i == ChangelogOutput {
			o.emit[i] = NewBuilder(o.spec.Types, out.emitter())
		}
	}
	o.table, err = openTable(ctx, "rows", o.coding())
	if err != nil {
		return err
	}
	o.ttl.open(ctx, o.spec.TTL)
	err = o.table.openIndexes(ctx, nil, func(key string, v *lastRow) { o.ttl.restored(key, v.seen) }, o.ttl.keys)
	if err != nil {
		return err
	}
	o.ttl.arm()
	o.key, o.all, o.in.Record = pick(o.out.Form, o.spec.Key), upTo(len(o.spec.Types)), o.batch
	return nil
}

func (o *normalize) batch(b *column.Batch, _ flow.Time) {
	now := o.ttl.now()
	o.table.readAhead(b, o.key, o.spec.Key)
	for _, i := range rowsOf(b) {
		op := b.Op(int(i))
		if op == operators.UpdateBefore {
			continue
		}
		o.buf = o.key.Append(o.buf[:0], b, o.spec.Key, int(i))
		k := string(o.buf)
		v, fresh := o.table.at(k)
		if op == operators.Delete {
			o.delete(v.row, b, i)
			o.table.drop(k)
			continue
		}
		o.ttl.renew(k, &v.seen, now)
		o.buf = o.out.Form.Append(o.buf[:0], b, o.all, int(i))
		switch row := string(o.buf); {
		case fresh && op == operators.UpdateAfter && (o.spec.MarksInserts || o.spec.TTL > 0):
			v.row = row
			o.put(ChangelogOutput, operators.Insert, row)
			o.put(UpsertsOutput, operators.UpdateAfter, row)
		case fresh:
			v.row = row
			o.change(operators.Insert, row)
		case v.row != row:
			o.change(operators.UpdateBefore, v.row)
			o.put(ChangelogOutput, operators.UpdateAfter, row)
			o.put(UpsertsOutput, operators.Insert, row)
			v.row = row
		}
	}
	for _, out := range o.emit {
		if out != nil {
			out.Flush()
		}
	}
}

func (o *normalize) put(output int, op operators.Op, row string) {
	if out := o.emit[output]; out != nil {
		out.Packed(op, row)
	}
}

func (o *normalize) change(op operators.Op, row string) {
	o.put(ChangelogOutput, op, row)
	o.put(UpsertsOutput, op, row)
}

// delete handles the Delete in row i. stored is the row of its key; empty if there is none.
func (o *normalize) delete(stored string, b *column.Batch, i int32) {
	if stored == "" {
		row := string(o.out.Form.Append(o.buf[:0], b, o.all, int(i)))
		o.put(UpsertsOutput, operators.Delete, row)
		o.put(DeletesOutput, operators.Delete, row)
		return
	}
	o.put(ChangelogOutput, operators.Delete, stored)
	if o.replays {
		o.put(DeletesOutput, operators.Delete, stored)
	}
	if o.replays && o.spec.Filtered {
		o.put(UpsertsOutput, operators.Delete, stored)
	} else {
		o.put(UpsertsOutput, operators.UpdateBefore, stored)
	}
}

func (o *normalize) coding() coding[lastRow] {
	return coding[lastRow]{
		name:   "last1:" + o.out.Form.fingerprint(),
		append: func(buf []byte, v *lastRow) []byte { return appendInt(appendText(buf, v.row), int64(v.seen)) },
		read:   func(d *decoder, v *lastRow) { *v = lastRow{d.text(), flow.Time(d.int())} },
	}
}

// Watermark implements operators.Operator.
func (o *normalize) Watermark(flow.Watermark) bool { return true }

// ProcessingTime implements operators.Operator.
func (o *normalize) ProcessingTime(now flow.Time) bool {
	expireKeys(&o.ttl, now, o.table, func(v *lastRow) flow.Time { return v.seen })
	return true
}

// Finish implements operators.Operator.
func (o *normalize) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *normalize) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.snapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *normalize) Close() error { return nil }
