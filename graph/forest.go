package graph

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/iterate/superstep"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/stream"
)

// Limits of a subtask's forest.
const (
	// maxForestEntries is the number of hashed vertices, and of trees, at which a forest starts again. For IDs of 8 bytes, its
	// table then has 128 MiB.
	maxForestEntries = 1 << 22
	// denseIDs is the bound below which an integer ID indexes an array, of at most 64 MiB, instead of being hashed.
	denseIDs = 1 << 24
	// fetchedEdges is the number of edges whose cells are fetched together. They must fit into the first-level cache.
	fetchedEdges = 128
	// shortcutSize is the number of vertices from which a tree gets a link to its smallest one.
	shortcutSize = 64
)

// spanningForest replaces edges by fewer ones, without values, that have the same vertices and the same components. Each subtask
// keeps a union-find structure, drops the edges within one of its trees, and links the roots for all others. So a long path becomes a
// shallow tree. The structure is in no checkpoint: without it, edges are only passed on that could have been dropped.
func spanningForest[K comparable, E any](edges stream.Stream[Edge[K, E]]) stream.Stream[Edge[K, E]] {
	keys := superstep.KeysOf[K]()
	return stream.AddOperator[Edge[K, E]]("spanning-forest", []stream.OperatorInput{stream.AsOperatorInput(edges, nil)},
		func(n *jobgraph.Node) {
			n.New = func() operators.Operator { return &forest[K, E]{keys: keys, limit: maxForestEntries} }
			n.Check = func() error { return keys.Err }
			n.NoChainBefore = true // it is several times faster on batches
		})
}

// forest is the operator of spanningForest. Each vertex has a cell with the number of its tree, or of one that this has absorbed, or 0
// if it is new.
type forest[K comparable, E any] struct {
	operators.Stateless
	in    operators.Input[Edge[K, E]]
	out   operators.Output[Edge[K, E]]
	keys  *superstep.Keys[K]
	limit int

	dense   []uint32        // cells by ID
	slots   []forestSlot[K] // a hash table of the other cells, at most half full
	hashed  int
	trees   []tree[K] // trees[0] is unused
	link    Edge[K, E]
	fetched uint32 // keeps the compiler from dropping fetch
}

type forestSlot[K comparable] struct {
	id   K
	cell uint32
	used bool
}

type tree[K comparable] struct {
	root, smallest K
	parent, size   uint32 // parent is 0 until another tree absorbs it
}

func (f *forest[K, E]) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&f.in}, []operators.OutputPort{&f.out}
}

func (f *forest[K, E]) Open(*operators.Context) error {
	f.out.Next()
	f.in.Record = f.add
	f.in.Many = func(edges []Edge[K, E], times []flow.Time) {
		for i := range edges {
			if i%fetchedEdges == 0 {
				f.fetch(edges[i:min(len(edges), i+fetchedEdges)])
			}
			f.add(&edges[i], times[i])
		}
	}
	return nil
}

// fetch brings the cells of some edges into the cache. The misses of this short loop overlap, and those of add would not.
func (f *forest[K, E]) fetch(edges []Edge[K, E]) {
	dense, slots, sum := f.dense, f.slots, uint32(0)
	for i := range 2 * len(edges) {
		id := edges[i/2].From
		if i%2 == 1 {
			id = edges[i/2].To
		}
		if word := f.keys.Word(id); word < uint64(len(dense)) {
			sum += dense[word]
		} else if len(slots) > 0 {
			sum += slots[f.keys.Hash(id)&uint64(len(slots)-1)].cell
		}
	}
	f.fetched = sum
}

// Finish links the root of each large tree to its smallest vertex, so that its label need not spread more than once. It frees the
// memory before the iteration needs its own.
func (f *forest[K, E]) Finish() bool {
	for _, t := range f.trees {
		if t.parent == 0 && t.size >= shortcutSize && t.root != t.smallest {
			f.link.From, f.link.To = t.root, t.smallest
			f.out.Emit(&f.link, flow.MinTime)
		}
	}
	f.dense, f.slots, f.trees, f.hashed = nil, nil, nil, 0
	return true
}

func (f *forest[K, E]) add(e *Edge[K, E], t flow.Time) {
	a, b := f.keys.Word(e.From), f.keys.Word(e.To)
	if n := uint64(len(f.dense)); a < n && b < n && f.dense[a] == f.dense[b] && f.dense[a] != 0 {
		return
	}
	f.makeRoom(a, b)
	from, to := f.cell(e.From, a), f.cell(e.To, b)
	known := *from != 0
	large, small := f.top(from, e.From), f.top(to, e.To)
	if large == small && known {
		return
	}
	if f.trees[large].size < f.trees[small].size {
		large, small = small, large
	}
	f.link.From, f.link.To = f.trees[large].root, f.trees[small].root
	if large != small { // else it is a loop at a new vertex
		winner, loser := &f.trees[large], &f.trees[small]
		if loser.parent, winner.size = large, winner.size+loser.size; f.keys.Compare(loser.smallest, winner.smallest) < 0 {
			winner.smallest = loser.smallest
		}
		if *from, *to = large, large; loser.size == 1 && int(small) == len(f.trees)-1 {
			f.trees = f.trees[:small] // no cell refers to it
		}
	}
	f.out.Emit(&f.link, t)
}

// makeRoom makes sure that no cell moves while those of two vertices, with these words, are looked up.
func (f *forest[K, E]) makeRoom(a, b uint64) {
	if len(f.trees) == 0 || max(f.hashed, len(f.trees))+2 > f.limit {
		clear(f.dense)
		clear(f.slots)
		f.hashed, f.trees = 0, append(f.trees[:0], tree[K]{})
	}
	for _, word := range [...]uint64{a, b} {
		for word < denseIDs && word >= uint64(len(f.dense)) {
			old := f.dense
			f.dense = make([]uint32, max(64, 2*len(old)))
			copy(f.dense, old)
		}
	}
	if old := f.slots; 2*(f.hashed+2) > len(old) {
		f.slots = make([]forestSlot[K], max(64, 2*len(old)))
		for _, s := range old {
			if s.used {
				*f.slot(s.id) = s
			}
		}
	}
}

func (f *forest[K, E]) cell(id K, word uint64) *uint32 {
	if word < denseIDs {
		return &f.dense[word]
	}
	s := f.slot(id)
	if !s.used {
		s.id, s.used = id, true
		f.hashed++
	}
	return &s.cell
}

// slot returns the slot that has id, or the empty one where it belongs.
func (f *forest[K, E]) slot(id K) *forestSlot[K] {
	for hash, mask := f.keys.Hash(id), uint64(len(f.slots)-1); ; hash++ {
		if s := &f.slots[hash&mask]; !s.used || s.id == id {
			return s
		}
	}
}

// top returns the largest tree that contains the vertex of a cell. A new vertex gets a tree of its own.
func (f *forest[K, E]) top(cell *uint32, id K) uint32 {
	if *cell == 0 {
		*cell, f.trees = uint32(len(f.trees)), append(f.trees, tree[K]{root: id, smallest: id, size: 1})
	}
	first := *cell
	for f.trees[*cell].parent != 0 {
		*cell = f.trees[*cell].parent
	}
	if first != *cell { // shortens the way for the tree's other vertices
		f.trees[first].parent = *cell
	}
	return *cell
}

// Account implements operators.Accountable.
func (*forest[K, E]) Account() (flow.Outcome, string) {
	return flow.Merged, "merged into the components of the graph"
}
