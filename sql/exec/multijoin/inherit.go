package multijoin

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// This file takes over the rows of the join that an earlier version of the query had, which may have other inputs, columns and keys.
//
// The first rounds take no input. Each ends by reading some of the predecessor's rows, and sends them to the subtasks of their new keys.
// The next round inserts them. No barrier passes meanwhile, so a checkpoint has all rows under one of the two UIDs.

// inheritedPages is how many pages are read between two checks of a round's limits.
const inheritedPages = 8

// inheritance is the progress of a subtask through the rows of the predecessor.
type inheritance struct {
	opspec.Predecessor
	unread   []inheritedTable
	position int // in the first of them
}

// inheritedTable has rows of one input of the predecessor, and heirs are the inputs that get them.
type inheritedTable struct {
	*buckets
	format *rowFormat
	heirs  []opspec.Heir
}

// Inheriting makes a result of New take over the rows that its checkpoint has of a predecessor, if there are any. It returns the operator.
func Inheriting(join operators.Operator, from opspec.Predecessor) operators.Operator {
	o := join.(*operator)
	o.inheritance, o.received = &inheritance{Predecessor: from}, 1 // it counts as a row, so that watermarks wait for it
	return o
}

func (o *operator) openPredecessor() error {
	h := o.inheritance
	if h == nil {
		return nil
	}
	earlier := *o.ctx // its state is in no snapshot
	earlier.UID = h.UID
	inputs := New(opspec.MultiJoinSpec{Inputs: h.Inputs}).(*operator).inputs
	// Children precede their parents, which spares a replay most padding and dead ends.
	slices.SortFunc(inputs, func(a, b *input) int { return cmp.Compare(b.rank, a.rank) })
	for _, in := range inputs {
		heirs := slices.DeleteFunc(slices.Clone(h.Heirs), func(heir opspec.Heir) bool { return heir.From != in.number })
		if len(heirs) == 0 {
			continue
		}
		if err := in.open(&earlier, in.number == len(inputs)-1); err != nil {
			return err
		}
		for _, x := range in.indexes {
			x.locators.table.Rows.Reset()
		}
		for _, b := range in.rowTables() {
			h.unread = append(h.unread, inheritedTable{b, in.format, heirs})
		}
	}
	return nil
}

// sendInherited reads the rows for the next round.
func (o *operator) sendInherited() {
	h := o.inheritance
	if h == nil {
		return
	}
	o.own.inheriting = len(h.unread) > 0
	for o.budget = min(stepBudget, maxRoundRows); o.budget > 0 && len(h.unread) > 0; o.trim(inheritedPages) {
		t, done := h.unread[0], false
		h.position, done = t.table.Read(h.position, inheritedPages, func(_ *uint64, p *page) bool {
			o.inheritPage(t, p.entries)
			return true
		})
		if done {
			t.table.Rows.Reset()
			h.unread, h.position = h.unread[1:], 0
		}
	}
}

func (o *operator) inheritPage(t inheritedTable, entries string) {
	for entries != "" {
		stored, count, rest := t.next(entries)
		entries = rest
		for _, heir := range t.heirs {
			in := o.inputs[heir.To]
			o.buf = in.format.convert(o.buf[:0], stored, t.format, heir.Columns)
			o.budget -= 1 + len(o.buf)*maxRoundRows/maxRoundBytes
			if row := o.memory.add(o.buf); !hasNull(row, in.required) {
				o.sendRow(moveInherit, in.sides[0], move{row: row, count: count})
			}
		}
	}
}

// takeInherited makes the rows that the previous round has read the insertions of this one.
func (o *operator) takeInherited() {
	for _, in := range o.inputs {
		d, queue := &in.delta[insertion], &in.sides[0].moves[moveInherit]
		for _, m := range *queue {
			d.changes = append(d.changes, change{m.row, m.hash, insertion, m.count})
		}
		o.tolerate((len(o.inputs) - 2) * len(*queue))
		o.queuedMoves, *queue = o.queuedMoves-len(*queue), nil
	}
}
