package changelog

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// stabilizer repairs retractions whose non-deterministic columns differ from those of the inserted row:
//
//	input            output
//	+I (1, 10:00)    +I (1, 10:00)
//	-D (1, 10:05)    -D (1, 10:00)
//
// It embeds an upsertMaterializer for its state, which is all unretracted rows of each key, and for its time to live.
// But where a materializer emits only one row of each key, a stabilizer passes on every change.
type stabilizer struct{ upsertMaterializer }

// NewStabilizer returns an operator that retracts each row with the values that it was inserted with. A join or a Top-N
// finds a retracted row by all of its columns, so it needs a stabilizer upstream if some columns are non-deterministic.
// spec.Volatile marks those columns. Of the rest of spec, only Types, Key and TTL are used.
func NewStabilizer(spec opspec.MaterializerSpec) operators.Operator {
	return &stabilizer{upsertMaterializer{spec: spec, out: exec.Out{Form: rowdata.FormOf(spec.Types...)}}}
}

// Open implements operators.Operator. It opens the materializer's state, and replaces its handler of input rows.
func (o *stabilizer) Open(ctx *operators.Context) error {
	err := o.upsertMaterializer.Open(ctx)
	o.in.Record = o.stabilize
	return err
}

// stabilize stores each inserted row. It replaces each retraction by the stored row that equals it, apart from the
// non-deterministic columns. If there is no such row, the retraction passes unchanged.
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
