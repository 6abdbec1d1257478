package aggregation

import (
	"iter"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// PERCENTILE, and FIRST_VALUE and LAST_VALUE under retraction, cannot tell before a batch which values it will need. A large accumulator
// of theirs therefore moves all values to a tree, and works on that (aggregate.Pageable). The tree's number is the aggregate's index.

// groupPaging has those trees of a GROUP BY.
type groupPaging struct {
	trees    *overflow.Store
	pageable []int // the indexes of the aggregates; nil if no group can have a tree
	attached []attachment
}

// attachment is a paged accumulator of the current batch.
type attachment struct {
	acc   aggregate.Pageable
	tree  overflow.Tree
	group *groupState
}

// valueTree implements aggregate.Tree.
type valueTree struct{ overflow.Tree }

func (t valueTree) Ascend(from string) iter.Seq2[string, int64]   { return pairs(t.From(from)) }
func (t valueTree) Descend(below string) iter.Seq2[string, int64] { return pairs(t.Below(below)) }

func pairs(entries iter.Seq[overflow.Entry]) iter.Seq2[string, int64] {
	return func(yield func(string, int64) bool) {
		entries(func(e overflow.Entry) bool { return yield(e.Key, e.N) })
	}
}

func (g *groupAggregate) pageable(v *groupState, i int) aggregate.Pageable {
	return g.aggs.Specs[i].Func.Pageable(unsafe.Add(v.accs, g.aggs.Offsets[i]))
}

// openPaging restores the trees. They return to their groups if the query now has other aggregates, or cannot have trees.
func (g *groupAggregate) openPaging(written []int, unchanged bool) (err error) {
	p := &g.paging
	for i, a := range g.aggs.Specs {
		if a.Func != nil && a.Func.Pageable != nil {
			p.pageable = append(p.pageable, i)
		}
	}
	if unchanged && p.pageable == nil {
		return nil
	}
	p.trees, err = overflow.Open(g.ctx, "groups.values")
	if err != nil || unchanged && g.canPage() {
		return err
	}
	for _, t := range p.trees.Trees() {
		if i := written[t.Number]; slices.Contains(p.pageable, i) {
			v, _ := g.table.GetOrCreate(t.Owner)
			g.pageable(v, i).PageIn(valueTree{t})
		}
		t.Drop()
		g.ctx.State().Trim()
	}
	if !g.canPage() {
		p.pageable = nil
	}
	return nil
}

// attachTrees prepares the paged accumulators of the current batch for its rows.
func (g *groupAggregate) attachTrees() {
	p := &g.paging
	for _, i := range p.pageable {
		for k, v := range g.groups {
			acc := g.pageable(v, i)
			if _, paged := acc.Size(); paged {
				t := p.trees.Tree(g.batchKeys.Keys[k], i)
				acc.Attach(valueTree{t})
				p.attached = append(p.attached, attachment{acc, t, v})
			}
		}
	}
}

// detachTrees follows a batch, and moves the values of its accumulators to where they now belong.
func (g *groupAggregate) detachTrees() {
	p := &g.paging
	for _, a := range p.attached {
		a.acc.Detach()
		if g.pageable(a.group, a.tree.Number) != a.acc { // the group has lost its last row, and was restarted
			a.tree.Drop()
		}
	}
	clear(p.attached)
	p.attached = p.attached[:0]
	for _, i := range p.pageable {
		for k, v := range g.groups {
			acc := g.pageable(v, i)
			size, paged := acc.Size()
			if !paged && size <= g.overflow.limit {
				continue
			}
			t := p.trees.Tree(g.batchKeys.Keys[k], i)
			inMemory := size == 0 || v.header().Rows == 0 || g.overflow.traffic.Busy(t, int(g.batchKeys.Counts[k]), size, paged)
			if inMemory && paged {
				acc.PageIn(valueTree{t})
				t.Drop()
			} else if !inMemory && !paged {
				w := overflow.Writer{Tree: t}
				acc.PageOut(w.Set)
				w.Flush()
			}
		}
	}
}

// expireGroup removes a group whose time to live is over, with its trees.
func (g *groupAggregate) expireGroup(key string) {
	for _, i := range g.paging.pageable {
		if _, paged := g.pageable(g.table.Find(key), i).Size(); paged {
			g.paging.trees.Tree(key, i).Drop()
		}
	}
	g.table.Remove(key)
}
