package multijoin

import (
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file evicts the rows that have a partner, but fail a condition together with it. They wait until that partner
// changes. See "Waiting rows" in doc.go.
//
// For example, in line JOIN purchase ON line.purchase = purchase.id AND line.shipped > purchase.due, each line has one
// purchase. A line that was shipped in time has no result, whatever the other inputs have, yet each change of a further
// input, such as its product, would visit it. It is evicted in these steps:
//
//   - note records the line and the purchase of each result, before the join's condition is applied.
//   - judge counts the results that the condition drops as dead ends. Once the tolerance is used up, it evaluates the
//     terms of the condition that read only those two inputs.
//   - reject sends each line that fails them to the subtask of its purchase. That subtask evicts the line if the
//     purchase is its only partner, and does not change in this round (isOnlyRow).

// pair is an inner join of two inputs, of which one is unique on the join key. A row of the other input, which is the
// one that may be rejected, therefore normally has one partner.
type pair struct {
	// rejected has the rows that have failed the condition. It is a further side on their key, and needs only the partner's side.
	rejected *side
	// condition is nil unless the join's condition has terms that read no other inputs.
	condition opspec.Filter
	// rows has a row and its partner for each result of the current batch. They are empty if the change came from one of the two.
	rows [][2]string
}

// newPairs finds the pairs of a join, and appends to sides one for the rejected rows of each. The pairs depend only on
// the keys and not on the conditions, so that a query with an edited condition still finds its rejected rows after a
// restore.
func newPairs(inputs []*input, sides []*side) (pairs []*pair, all []*side) {
	for _, child := range inputs {
		if child.Parent == opspec.NoParent || child.Outer || len(sides) == maxSides {
			continue
		}
		many, one := inputs[child.Parent].sideOn(child.ParentKeys), child.sides[0]
		if !child.Unique {
			many, one = one, many
		}
		if one.index != nil || !one.input.Unique {
			continue
		}
		s := &side{number: len(sides), input: many.input, columns: many.columns, key: many.key, needs: []*side{one}, isRejected: true}
		one.neededBy, many.rejected, s.input.guarded = append(one.neededBy, s), append(many.rejected, s), append(s.input.guarded, s)
		pairs, sides = append(pairs, &pair{rejected: s}), append(sides, s)
	}
	return pairs, sides
}

// openPairs compiles the conditions of the pairs, and forgets those without one. It releases all restored rows that a condition has
// rejected, since the query may have had another condition then.
func (o *operator) openPairs() {
	for _, p := range o.pairs {
		s := p.rejected
		if o.spec.PairCondition != nil {
			if condition := o.spec.PairCondition(s.input.number, s.needs[0].input.number); condition != nil {
				p.condition = condition(opspec.NewRuntime(o.ctx))
			}
		}
		for at, done := 0, !s.mayHaveWaiting(); !done; {
			at, done = s.waiting.table.Read(at, releaseRows, func(k *uint64, _ *page) bool {
				if hash := uint32(*k >> 32); *k == pageKey(hash, 0) {
					s.touch(hash, true)
					o.releases = append(o.releases, release{hash, uint8(s.number)})
				}
				return true
			})
		}
	}
	o.pairs = slices.DeleteFunc(o.pairs, func(p *pair) bool { return p.condition == nil })
}

// note records the two rows of the pair in a complete tuple of a path.
func (p *pair) note(on *path, tuple []string) {
	var rows [2]string
	if many, one := on.slots[p.rejected.input.number], on.slots[p.rejected.needs[0].input.number]; many > 0 && one > 0 {
		rows = [2]string{tuple[many], tuple[one]}
	}
	p.rows = append(p.rows, rows)
}

// judge is called for each batch of results, of which passed have met the join's condition. It counts the others as
// dead ends, and starts to reject rows once the subtask has used up its tolerance.
func (o *operator) judge(passed int) {
	all := &o.result.all
	dropped := all.N - passed
	o.tolerate(passed)
	o.countDeadEnds(dropped, o.result.retracts)
	for _, p := range o.pairs {
		switch {
		case o.tolerance > 0 || dropped == 0:
		case o.knowsArrivals:
			o.reject(p, p.condition(all, rowdata.RowsOf(all)))
		default:
			o.stuck = true // the next round then exchanges its announcements first
		}
		clear(p.rows)
		p.rows = p.rows[:0]
	}
}

// reject proposes to evict the rows of the current batch that fail the condition of a pair. kept lists the others, in order.
func (o *operator) reject(p *pair, kept []int32) {
	for i, rows := range p.rows {
		if len(kept) > 0 && int(kept[0]) == i {
			kept = kept[1:]
		} else if rows[0] != "" {
			hash := p.rejected.input.format.hash(rows[0], p.rejected.key)
			o.sendMove(moveReject, p.rejected, hash, move{row: rows[0] + rows[1], count: int64(len(rows[0]))})
		}
	}
}

// isOnlyRow reports whether a side without an index has one row with a hash, which is row, throughout the round.
func (s *side) isOnlyRow(hash uint32, row string) bool {
	entries := s.input.rows.read(hash, 0).entries
	if entries == "" || s.isChanged(hash) {
		return false
	}
	first, _, rest := s.input.rows.next(entries)
	return first == row && rest == ""
}
