package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// MirrorSpec describes a materialized table that a job follows. Key is nil if it has none.
type MirrorSpec struct {
	Types []types.Type
	Key   []int
}

type mirror struct {
	operators.Stateless
	spec  MirrorSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	table *table[string]
	keys  *StoredKeys
	emit  *Builder
}

// NewMirror returns the operator that derives the changelog of a materialized table. Each input row is the number of a
// bucket, by which it is partitioned, and all stored rows of that bucket. The operator emits how they differ from those
// in its state. So a source may repeat a bucket, or skip versions of it, and each change still takes effect once.
func NewMirror(spec MirrorSpec) operators.Operator {
	return &mirror{spec: spec, out: Out{Form: FormOf(spec.Types...)}, keys: NewStoredKeys(spec.Types, spec.Key)}
}

// Ports implements operators.Operator.
func (o *mirror) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *mirror) Open(ctx *operators.Context) (err error) {
	o.ctx, o.in.Record, o.emit = ctx, o.batch, NewBuilder(o.spec.Types, o.out.emitter())
	o.table, err = openTable(ctx, "buckets", coding[string]{
		name:   "mirror1:" + StoreFormat(o.spec.Types, o.spec.Key),
		append: func(buf []byte, v *string) []byte { return appendText(buf, *v) },
		read:   func(d *decoder, v *string) { *v = d.text() },
	})
	return err
}

func (o *mirror) batch(b *column.Batch, _ flow.Time) {
	for _, i := range rowsOf(b) {
		bucket, rows := string(Form{types.Ints}.Append(nil, b, []int{0}, int(i))), []byte(b.Columns[1].Texts[i])
		v, _ := o.table.at(bucket)
		old := []byte(*v)
		if *v = string(rows); len(rows) == 0 {
			o.table.drop(bucket)
		}
		o.compare(old, rows)
	}
	o.emit.Flush()
}

func (o *mirror) compare(old, now []byte) {
	read := func(one []byte) keptRow { d := decoder{buf: one}; return keptRow{d.text(), d.int()} }
	had := map[string]keptRow{}
	o.keys.Each(old, func(key, one []byte) { had[string(key)] = read(one) })
	o.keys.Each(now, func(key, one []byte) {
		before, after := had[string(key)], read(one)
		if delete(had, string(key)); before.copies > 0 && before.row != after.row {
			o.emit.Packed(operators.UpdateBefore, before.row)
			o.emit.Packed(operators.UpdateAfter, after.row)
		}
		o.add(after.row, after.copies-before.copies)
	})
	o.keys.Each(old, func(key, _ []byte) { gone := had[string(key)]; o.add(gone.row, -gone.copies) })
}

// add inserts copies of a row, or deletes them if their number is negative.
func (o *mirror) add(row string, copies int64) {
	for range copies {
		o.emit.Packed(operators.Insert, row)
	}
	for range -copies {
		o.emit.Packed(operators.Delete, row)
	}
}

// Snapshot implements operators.Operator.
func (o *mirror) Snapshot(s *state.Snapshot, _ flow.Barrier) error { return o.ctx.State().Snapshot(s) }
