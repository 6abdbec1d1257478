package aggregation

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// With spec.HoldsChanges, the changelog of a GROUP BY waits for the next barrier, and each group then has one change. A join downstream
// repeats that change for all partners of the group. While a materialized table fills, it would otherwise do so for each batch.

const (
	// maxHeldBytes bounds the changes that wait, which are outside the memory budget of state.
	maxHeldBytes = 16 << 20
	// heldGroupBytes is the overhead of a group that waits.
	heldGroupBytes = 96
)

// heldChanges has the changes that wait. It is empty at each snapshot.
type heldChanges struct {
	out             *rowdata.Builder
	key             rowdata.Form
	keys, allFields []int // columns of the result
	groups          []heldGroup
	positions       map[string]int // in groups, by key
	bytes           int
	traced          bool // the next changes are those of a traced row, and do not wait
	buf             []byte
}

// heldGroup has two packed results of a group: the one that is downstream, and the current one. "" stands for none.
type heldGroup struct{ emitted, current string }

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
		group, isNew := h.groupOf(b, i)
		if !b.Op(i).Retracts() {
			h.bytes -= len(group.current)
			group.current = h.pack(b, i)
		} else if isNew {
			group.emitted = h.pack(b, i)
		} else {
			h.bytes -= len(group.current)
			group.current = ""
		}
	}
	if h.traced {
		h.traced = false
		for i := range b.N {
			group, _ := h.groupOf(b, i)
			h.emit(group)
		}
		h.out.Flush()
	}
	if h.bytes >= maxHeldBytes {
		h.emitAll()
	}
}

// groupOf returns the entry for row i of a batch of changes. It is valid until the next call.
func (h *heldChanges) groupOf(b *column.Batch, i int) (group *heldGroup, isNew bool) {
	h.buf = h.key.Append(h.buf[:0], b, h.keys, i)
	at, known := h.positions[string(h.buf)]
	if !known {
		if h.positions == nil {
			h.positions = map[string]int{}
		}
		at = len(h.groups)
		h.groups, h.positions[string(h.buf)] = append(h.groups, heldGroup{}), at
		h.bytes += len(h.buf) + heldGroupBytes
	}
	return &h.groups[at], !known
}

func (h *heldChanges) pack(b *column.Batch, i int) string {
	h.buf = h.out.Form.Append(h.buf[:0], b, h.allFields, i)
	h.bytes += len(h.buf)
	return string(h.buf)
}

func (h *heldChanges) emit(g *heldGroup) {
	switch {
	case g.emitted == g.current:
	case g.emitted == "":
		h.emitRow(operators.Insert, g.current)
	case g.current == "":
		h.emitRow(operators.Delete, g.emitted)
	default:
		h.emitRow(operators.UpdateBefore, g.emitted)
		h.emitRow(operators.UpdateAfter, g.current)
	}
	g.emitted = g.current
}

func (h *heldChanges) emitRow(op operators.Op, row string) {
	h.out.AddPacked(0, h.out.Form, row)
	h.out.EndRow(op)
}

func (h *heldChanges) emitAll() {
	for i := range h.groups {
		h.emit(&h.groups[i])
	}
	h.out.Flush()
	h.groups, h.positions, h.bytes = nil, nil, 0
}

// EmitDeferred implements operators.Deferrer.
func (g *groupAggregate) EmitDeferred() {
	if g.held != nil {
		g.held.emitAll()
	}
}
