package changelog

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// stabilizer has the state and the time to live of an upsertMaterializer, but emits every row.
type stabilizer struct{ upsertMaterializer }

// NewStabilizer returns an operator that retracts each row with the values that it was inserted with. It runs upstream of a join or a
// Top-N, which find a retracted row by all of its columns, when some of those are non-deterministic. Of spec it uses Types, Key, Volatile
// and TTL.
func NewStabilizer(spec opspec.MaterializerSpec) operators.Operator {
	return &stabilizer{upsertMaterializer{spec: spec, out: exec.Out{Form: rowdata.FormOf(spec.Types...)}}}
}

// Open implements operators.Operator.
func (o *stabilizer) Open(ctx *operators.Context) error {
	err := o.upsertMaterializer.Open(ctx)
	o.in.Record = o.stabilize
	return err
}

// stabilize stores each inserted row, and replaces each retraction by the stored row that it is for.
func (o *stabilizer) stabilize(b *column.Batch, _ flow.Time) {
	now := o.ttl.Now()
	for _, i := range rowdata.RowsOf(b) {
		op := b.Op(int(i))
		key := o.pack(o.key, b, o.spec.Key, i)
		row := o.pack(o.out.Form, b, o.all, i)
		v, _ := o.table.GetOrCreate(key)
		if !op.Retracts() {
			v.Add(row, now)
		} else if at := o.findRetracted(v, row); at >= 0 {
			row = v.Rows[at]
			v.Remove(at)
		}
		o.renewOrRemove(key, v, now)
		o.emit.Packed(op, row)
	}
	o.emit.Flush()
}
