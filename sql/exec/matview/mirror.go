package matview

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// mirror keeps a copy of a materialized table, bucket by bucket, and emits the changes to that copy. The contents of a
// bucket are "stored rows": a sequence of packed rows, each with its length and its number of copies.
type mirror struct {
	operators.Stateless
	spec  opspec.MirrorSpec
	in    operators.Input[column.Batch]
	out   exec.Out
	ctx   *operators.Context
	table *opstate.Table[string] // the stored rows of each bucket, by its packed number
	keys  *StoredKeys            // iterates over stored rows, with the key of each
	emit  *rowdata.Builder
}

// NewMirror returns the operator that derives the changelog of a materialized table. Each input row is the number of a
// bucket, by which it is partitioned, and all stored rows of that bucket. The operator emits how they differ from those
// in its state. So a source may repeat a bucket, or skip versions of it, and each change still takes effect once.
func NewMirror(spec opspec.MirrorSpec) operators.Operator {
	return &mirror{spec: spec, out: exec.Out{Form: rowdata.FormOf(spec.Types...)}, keys: NewStoredKeys(spec.Types, spec.Key)}
}

// Ports implements operators.Operator.
func (o *mirror) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *mirror) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	o.in.Record = o.processBatch
	o.emit = rowdata.NewBuilder(o.spec.Types, o.out.Emitter())
	o.table, err = opstate.OpenTable(ctx, "buckets", opstate.Codec[string]{
		Name:   "mirror1:" + StoreFormat(o.spec.Types, o.spec.Key),
		Encode: func(buf []byte, v *string) []byte { return rowdata.AppendText(buf, *v) },
		Decode: func(d *rowdata.Decoder, v *string) { *v = d.Text() },
	})
	return err
}

// processBatch replaces the copy of each bucket in b, and emits the difference.
func (o *mirror) processBatch(b *column.Batch, _ flow.Time) {
	const bucketColumn, rowsColumn = 0, 1
	for _, i := range rowdata.RowsOf(b) {
		bucket := string(rowdata.Form{types.Ints}.Append(nil, b, []int{bucketColumn}, int(i)))
		rows := []byte(b.Columns[rowsColumn].Texts[i])
		v, _ := o.table.GetOrCreate(bucket)
		old := []byte(*v)
		*v = string(rows)
		if len(rows) == 0 {
			o.table.Remove(bucket)
		}
		o.emitDifference(old, rows)
	}
	o.emit.Flush()
}

// emitDifference emits the changes that turn the stored rows old into current.
func (o *mirror) emitDifference(old, current []byte) {
	read := func(encoded []byte) storedRow {
		d := rowdata.Decoder{Buf: encoded}
		return storedRow{row: d.Text(), copies: d.Int()}
	}
	oldRows := map[string]storedRow{}
	o.keys.Each(old, func(key, encoded []byte) { oldRows[string(key)] = read(encoded) })
	o.keys.Each(current, func(key, encoded []byte) {
		before, after := oldRows[string(key)], read(encoded)
		delete(oldRows, string(key))
		if before.copies > 0 && before.row != after.row { // only with a primary key, where a row has one copy
			o.emit.Packed(operators.UpdateBefore, before.row)
			o.emit.Packed(operators.UpdateAfter, after.row)
		}
		o.emitCopies(after.row, after.copies-before.copies)
	})
	// The keys left in oldRows were removed. Iterating over old, and not the map, keeps the order deterministic.
	o.keys.Each(old, func(key, _ []byte) {
		removed := oldRows[string(key)] // zero if current has the key
		o.emitCopies(removed.row, -removed.copies)
	})
}

// emitCopies inserts copies of a row, or deletes them if their number is negative.
func (o *mirror) emitCopies(row string, copies int64) {
	for range copies {
		o.emit.Packed(operators.Insert, row)
	}
	for range -copies {
		o.emit.Packed(operators.Delete, row)
	}
}

// Snapshot implements operators.Operator.
func (o *mirror) Snapshot(s *state.Snapshot, _ flow.Barrier) error { return o.ctx.State().Snapshot(s) }
