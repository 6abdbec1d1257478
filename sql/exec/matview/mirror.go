package matview

import (
	"cmp"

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
// in its state. So a source may repeat a bucket, or skip versions of it, and each change still takes effect once. In place of
// all rows, it may send one of Patches.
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
		var old []byte
		if v := o.table.Find(bucket); v != nil {
			old = []byte(*v)
		}
		if len(rows) > 0 && rows[0] == patchMark {
			rows = o.applyPatch(old, rows[1:])
		} else {
			o.emitDifference(old, rows)
		}
		v, _ := o.table.GetOrCreate(bucket)
		*v = string(rows)
		if len(rows) == 0 {
			o.table.Remove(bucket)
		}
	}
	o.emit.Flush()
}

// emitDifference emits the changes that turn the stored rows old into current.
func (o *mirror) emitDifference(old, current []byte) {
	read := func(encoded []byte) storedRow { return readStoredRow(&rowdata.Decoder{Buf: encoded}) }
	oldRows := map[string]storedRow{}
	o.keys.Each(old, func(key, encoded []byte) { oldRows[string(key)] = read(encoded) })
	o.keys.Each(current, func(key, encoded []byte) {
		emitChange(oldRows[string(key)], read(encoded), o.emit.Packed)
		delete(oldRows, string(key))
	})
	// The keys left in oldRows were removed. Iterating over old, and not the map, keeps the order deterministic.
	o.keys.Each(old, func(key, _ []byte) { emitChange(oldRows[string(key)], storedRow{}, o.emit.Packed) })
}

// patchMark begins a patch. Stored rows begin with a length, which is never 0.
const patchMark = 0

// Patches turns the changes of a LogReader into input for a mirror, by bucket. A patch has the last row of each changed key,
// without copies if it was deleted. So it does no harm if the mirror already has some of the changes.
func (k *StoredKeys) Patches(changes []byte) map[int][]byte {
	var rows []byte
	for d := (rowdata.Decoder{Buf: changes}); len(d.Buf) > 0 && !d.Damaged; {
		before, after := readStoredRow(&d), readStoredRow(&d)
		rows = appendRowEntry(rows, &storedRow{cmp.Or(after.row, before.row), after.copies})
	}
	last, patches := map[string][]byte{}, map[int][]byte{}
	k.Each(rows, func(key, encoded []byte) { last[string(key)] = encoded })
	k.Each(rows, func(key, _ []byte) {
		bucket := flow.KeyGroup(flow.HashBytes(key), StoreBuckets)
		if patches[bucket] == nil {
			patches[bucket] = []byte{patchMark}
		}
		patches[bucket] = append(patches[bucket], last[string(key)]...)
		delete(last, string(key))
	})
	return patches
}

// applyPatch emits the changes that a patch makes to the stored rows of a bucket, and returns the new ones.
func (o *mirror) applyPatch(old, patch []byte) (rows []byte) {
	var replaced, added []byte
	patched := map[string]bool{}
	o.keys.Each(patch, func(key, encoded []byte) {
		patched[string(key)] = true
		if readStoredRow(&rowdata.Decoder{Buf: encoded}).copies > 0 {
			added = append(added, encoded...)
		}
	})
	o.keys.Each(old, func(key, encoded []byte) {
		if patched[string(key)] {
			replaced = append(replaced, encoded...)
		} else {
			rows = append(rows, encoded...)
		}
	})
	o.emitDifference(replaced, added)
	return append(rows, added...)
}

// Snapshot implements operators.Operator.
func (o *mirror) Snapshot(s *state.Snapshot, _ flow.Barrier) error { return o.ctx.State().Snapshot(s) }
