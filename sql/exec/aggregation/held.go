package aggregation

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// With spec.HoldsChanges, the changelog of a GROUP BY waits for the next barrier, and each group then has one change. A join downstream
// repeats that change for all partners of the group. While a materialized table fills, it would otherwise do so for each batch.

// maxHeldBytes bounds the changes that wait, which are outside the memory budget of state.
const maxHeldBytes = 16 << 20

// heldChanges has the changes that wait. It is empty at each snapshot.
type heldChanges struct {
	out             *rowdata.Builder
	key             rowdata.Form
	keys, allFields []int // columns of the result
	groups          opstate.NetChanges
	traced          bool // the next changes are those of a traced row, and do not wait
	keyBuf, rowBuf  []byte
}

// holdChanges puts heldChanges between the operator and its output.
func (g *groupAggregate) holdChanges() {
	g.held = &heldChanges{
		out: rowdata.NewBuilder(g.resultTypes(), g.emit), key: g.key,
		keys: rowdata.UpTo(len(g.key)), allFields: rowdata.UpTo(len(g.out.Form)),
	}
	g.emit = g.held.add
}

func (h *heldChanges) add(b *column.Batch) {
	for i := range b.N {
		c := opstate.NetChange{Key: h.keyOf(b, i)}
		h.rowBuf = h.out.Form.Append(h.rowBuf[:0], b, h.allFields, i)
		if b.Op(i).Retracts() {
			c.Before = rowdata.View(h.rowBuf)
		} else {
			c.After = string(h.rowBuf)
		}
		h.groups.Add(c)
	}
	if h.traced {
		h.traced = false
		for i := range b.N {
			h.emit(h.groups.Take(h.keyOf(b, i)))
		}
		h.out.Flush()
	}
	if h.groups.Bytes() >= maxHeldBytes {
		h.emitAll()
	}
}

// keyOf returns the key of row i of a batch of changes. It is valid until the next call.
func (h *heldChanges) keyOf(b *column.Batch, i int) string {
	h.keyBuf = h.key.Append(h.keyBuf[:0], b, h.keys, i)
	return rowdata.View(h.keyBuf)
}

func (h *heldChanges) emit(c opstate.NetChange) {
	switch {
	case c.Before == c.After:
	case c.Before == "":
		h.emitRow(operators.Insert, c.After)
	case c.After == "":
		h.emitRow(operators.Delete, c.Before)
	default:
		h.emitRow(operators.UpdateBefore, c.Before)
		h.emitRow(operators.UpdateAfter, c.After)
	}
}

func (h *heldChanges) emitRow(op operators.Op, row string) {
	h.out.AddPacked(0, h.out.Form, row)
	h.out.EndRow(op)
}

func (h *heldChanges) emitAll() {
	h.groups.Release(h.emit)
	h.out.Flush()
}

// EmitDeferred implements operators.Deferrer.
func (g *groupAggregate) EmitDeferred() {
	g.applyBacklogs(true)
	if g.held != nil {
		g.held.emitAll()
	}
}
