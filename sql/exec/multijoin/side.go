package multijoin

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/state/keyed"
)

// This file says which partners a row needs in order to have a result, and whether they are there. waiting.go uses that to keep
// rows without results out of the join.
//
// A side is one join key of one input. In refund JOIN purchase JOIN rate, purchase has two sides: its id and its
// currency. A side needs another if the joins equate their keys, and a row of the first has no result without a row of
// the second. Here purchase.id needs refund.purchase, and purchase.currency needs rate.currency. An inner join gives
// each of its sides a need for the other, whereas the left side of a left join does not need the right one.
//
// A row of a needed side with the same key is a partner. Presence is tested by the hash of the key alone. A collision
// therefore only keeps a row in the join that could have waited.

// side is one of the keys on which an input is joined. The rows of several sides meet in the subtask of a hash if the joins
// equate their keys.
type side struct {
	number int // among all sides of the join
	input  *input
	// columns and key are those of the key.
	columns []int
	key     key
	index   *index // nil for the key by which the rows are stored
	// needs are the sides of which each result of a row has a row with the same key, and neededBy is the reverse.
	needs, neededBy []*side
	// waiting has the rows that lack one of those partners, by the hash of key. It is nil if needs is empty.
	waiting *buckets
	// hasWaited says that waiting has had a row since the subtask opened. store may not know whether it still has one.
	hasWaited bool
	store     *keyed.Store
	// A pair (rejected.go) has an extra side, for the rows that have failed its condition. That side has isRejected set,
	// and only waiting rows. The ordinary side of the same input and key lists it in rejected.
	rejected   []*side
	isRejected bool
	// misses is by how much the inserted rows without a partner outweigh the partners. See sparse.go.
	misses int64

	// The rest lasts for one round.
	moves [moveKinds][]move
	held  heldRows
	// arrivals and touched together have the hashes for which the round brings a row to the side. touched is true for a
	// hash whose waiting rows have been released. Most rounds never look a hash up, so announced hashes are collected in
	// arrivals, and only isChanged moves them to the map.
	arrivals []uint32
	touched  map[uint32]bool
}

// sideSet has a bit for each side.
type sideSet uint64

// maxSides is the size of a sideSet. A join of 32 inputs has at most 63 sides apart from those of its pairs, which are optional.
const maxSides = 64

func (set sideSet) has(s *side) bool { return set>>s.number&1 != 0 }

func (set sideSet) hasAny(sides []*side) bool { return slices.ContainsFunc(sides, set.has) }

// newSides creates the sides of all inputs, and returns them by their numbers.
func newSides(inputs []*input) (all []*side) {
	for _, in := range inputs {
		in.sides = []*side{{input: in, columns: in.Keys, key: in.key}}
		for _, x := range in.indexes {
			in.sides = append(in.sides, &side{input: in, columns: x.columns, key: x.key, index: x})
		}
		all = append(all, in.sides...)
	}
	for i, s := range all {
		s.number = i
		for _, other := range all {
			if other != s && other.topmost(inputs) == s.topmost(inputs) && s.input.implies(other.input, inputs) {
				s.needs, other.neededBy = append(s.needs, other), append(other.neededBy, s)
			}
		}
		if s.needs != nil {
			s.input.guarded = append(s.input.guarded, s)
		}
	}
	for _, in := range inputs {
		slices.SortStableFunc(in.guarded, func(a, b *side) int { return cmp.Compare(a.needs[0].input.number, b.needs[0].input.number) })
	}
	return all
}

// sideOn returns the side of a key on which the input is joined.
func (in *input) sideOn(columns []int) *side {
	return in.sides[1+slices.Index(in.indexes, in.indexOn(columns))]
}

// topmost returns the side nearest to the root that the joins equate with s.
func (s *side) topmost(inputs []*input) *side {
	for s.index == nil && s.input.Parent != opspec.NoParent {
		s = inputs[s.input.Parent].sideOn(s.input.ParentKeys)
	}
	return s
}

// implies reports whether a result that has a row of in also has a row of other, and not its padding.
func (in *input) implies(other *input, inputs []*input) bool {
	for in != other && in.Parent != opspec.NoParent {
		in = inputs[in.Parent]
	}
	return in == other || !other.Outer
}

// active returns the table in which the paths find the rows of the side.
func (s *side) active() *buckets {
	if s.index != nil {
		return s.index.locators
	}
	return s.input.rows
}

// mayHaveWaiting reports whether this subtask may have waiting rows of the side. It reads none.
func (s *side) mayHaveWaiting() bool {
	return s.hasWaited && s.store.MayHaveKeys(s.waiting.table.Rows)
}

// wait adds the row of a move to the waiting rows.
func (s *side) wait(m move) {
	s.waiting.add(m.hash, m.row, m.count, m.arrival, 0)
	s.hasWaited = true
}

// hasWaiting reports whether rows with a hash wait at the side, or are held there.
func (s *side) hasWaiting(hash uint32) bool {
	return s.held.last[hash] > 0 || s.mayHaveWaiting() && s.waiting.has(hash)
}

// isPresent reports whether the side has a row with a hash at any time of the round, other than rows that wait at another key or are
// rejected. An index keeps the locators of retracted rows until the round ends.
func (s *side) isPresent(hash uint32) bool {
	isReleased := func(r *side) bool { return r.touched[hash] }
	return s.active().has(hash) || s.hasWaiting(hash) || s.isChanged(hash) || slices.ContainsFunc(s.rejected, isReleased)
}

// isChanged reports whether the round brings or releases a row with a hash. Without an index, retractions count too.
func (s *side) isChanged(hash uint32) bool {
	if s.index == nil && s.input.delta[retraction].hasBucket(hash) {
		return true
	}
	for _, h := range s.arrivals {
		s.touch(h, s.touched[h])
	}
	s.arrivals = s.arrivals[:0]
	_, ok := s.touched[hash]
	return ok
}

func (s *side) touch(hash uint32, released bool) {
	if s.touched == nil {
		s.touched = map[uint32]bool{}
	}
	s.touched[hash] = released
}

// lacksPartner reports whether some side that s needs has no row with the hash so far. A rejected row counts as a
// partner here, because it may pass the condition together with a new row of s.
func (s *side) lacksPartner(hash uint32) bool {
	return slices.ContainsFunc(s.needs, func(other *side) bool {
		return !other.isPresent(hash) && !slices.ContainsFunc(other.rejected, func(r *side) bool { return r.hasWaiting(hash) })
	})
}

// mayEvict reports whether the stored rows of the side with a hash have no results in this round, and may start to
// wait. It is false if their only partners are rejected rows that fill several pages, because the return of an evicted
// row would release all of those.
func (s *side) mayEvict(hash uint32) bool {
	hasMany := func(r *side) bool { return r.mayHaveWaiting() && r.waiting.read(hash, 0).pages > 0 }
	return slices.ContainsFunc(s.needs, func(other *side) bool {
		return !other.isPresent(hash) && !slices.ContainsFunc(other.rejected, hasMany)
	})
}

// heldRows has the changed rows of a round that lack a partner so far. The partner may still arrive in the same round,
// so they are held in memory, and not yet stored as waiting rows. The rows of each hash form a linked list, the newest
// first.
type heldRows struct {
	// moves has a count of 0 for a row that has been released.
	moves []move
	// last has for each hash the position of its last row plus 1, and previous has that of the row before each.
	last     map[uint32]int32
	previous []int32
}

func (h *heldRows) add(m move) {
	if h.last == nil {
		h.last = map[uint32]int32{}
	}
	h.moves, h.previous = append(h.moves, m), append(h.previous, h.last[m.hash])
	h.last[m.hash] = int32(len(h.moves))
}

// take removes the rows of a hash, and calls visit for each.
func (h *heldRows) take(hash uint32, visit func(move)) {
	for at := h.last[hash]; at > 0; at = h.previous[at-1] {
		visit(h.moves[at-1])
		h.moves[at-1].count = 0
	}
	delete(h.last, hash)
}

func (h *heldRows) reset() {
	clear(h.moves)
	clear(h.last)
	h.moves, h.previous = h.moves[:0], h.previous[:0]
}
