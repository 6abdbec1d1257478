package aggregation

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// This file moves the values of a large accumulator out of its group's entry, so that a checkpoint writes only the
// pages that have changed. It serves PERCENTILE, and FIRST_VALUE and LAST_VALUE under retraction. Unlike the aggregates
// of overflow.go, these cannot tell before a batch which values they will need, so they cache none and work directly on
// the tree.
//
// An accumulator (aggregate.Pageable) is paged while all its values are in an overflow.Tree, which is a sorted map in
// keyed state. The tree's owner is the group's key, and its number is the aggregate's index. A paged accumulator takes
// rows only while it is attached to its tree, so each batch runs between attachTrees and detachTrees.

// groupPaging holds the trees of the paged accumulators of one GROUP BY operator.
type groupPaging struct {
	trees    *overflow.Store
	pageable []int // the indexes of the aggregates; nil if no group can have a tree
	attached []attachment
	traffic  overflow.Traffic
	backlogs backlogs
}

// attachment is a paged accumulator that is attached to its tree for the current batch.
type attachment struct {
	acc   aggregate.Pageable
	tree  overflow.Tree
	group *groupState
}

// pageable returns the accumulator of aggregate i in a group. That aggregate must be one of paging.pageable.
func (g *groupAggregate) pageable(v *groupState, i int) aggregate.Pageable {
	return g.aggs.Specs[i].Func.Pageable(unsafe.Add(v.accs, g.aggs.Offsets[i]))
}

// openPaging finds the aggregates that can be paged, and opens their restored trees. written maps each aggregate's
// index in the restored state to its index in the current query, and unchanged says that this map is the identity.
//
// The trees follow their aggregates if the operator can page. Otherwise each tree is dropped, after its values have
// returned to their accumulator if the query still has that aggregate.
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
	if g.canPage() {
		p.trees.Renumber(written)
		return nil
	}
	for _, t := range p.trees.Trees() {
		if i := written[t.Number]; slices.Contains(p.pageable, i) {
			v, _ := g.table.GetOrCreate(t.Owner)
			g.pageable(v, i).PageIn(groupstate.ValueTree{Tree: t})
		}
		t.Drop()
		g.ctx.State().Trim()
	}
	p.pageable = nil
	return nil
}

// attachTrees attaches each paged accumulator of the current batch's groups to its tree. It must be called before the
// batch's rows are accumulated.
func (g *groupAggregate) attachTrees() {
	p := &g.paging
	for _, i := range p.pageable {
		for k, v := range g.groups {
			acc := g.pageable(v, i)
			if _, paged := acc.Size(); paged {
				t := p.trees.Tree(g.batchKeys.Keys[k], i)
				acc.Attach(groupstate.ValueTree{Tree: t})
				p.attached = append(p.attached, attachment{acc, t, v})
				g.postpone(acc, t, int(g.batchKeys.Counts[k]))
			}
		}
	}
}

// detachTrees undoes attachTrees after a batch, and then decides for each accumulator of the batch where its values
// belong.
//
// An accumulator is paged out once it has more values than the limit. It stays in memory, or returns there, if it or
// its group is empty, or if it changes so often that a tree would cost more than it saves (overflow.Traffic). Falling
// below the limit alone does not bring it back.
func (g *groupAggregate) detachTrees() {
	p := &g.paging
	for _, a := range p.attached {
		a.acc.Detach()
		if g.pageable(a.group, a.tree.Number) != a.acc { // the group has lost its last row, and was restarted
			a.tree.Drop()
			delete(p.backlogs.of, a.tree)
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
			if p.backlogs.of[t] != nil { // taking it in would change a result that is already recorded
				continue
			}
			inMemory := size == 0 || v.header().Rows == 0 || p.traffic.Busy(t, int(g.batchKeys.Counts[k]), size, paged)
			if inMemory && paged {
				acc.PageIn(groupstate.ValueTree{Tree: t})
				t.Drop()
			} else if !inMemory && !paged {
				w := overflow.Writer{Tree: t}
				acc.PageOut(w.Set)
				w.Flush()
			}
		}
	}
}

// dropTrees drops all trees of a group that is about to be removed.
func (g *groupAggregate) dropTrees(key string, v *groupState) {
	for _, i := range g.paging.pageable {
		if _, paged := g.pageable(v, i).Size(); paged {
			g.paging.trees.Tree(key, i).Drop()
		}
	}
	g.dropCounts(key, v)
}

// expireGroup removes a group whose time to live is over, with its trees.
func (g *groupAggregate) expireGroup(key string) {
	g.dropTrees(key, g.table.Find(key))
	if g.conflicts != nil {
		g.conflicts.Note(key, false)
	}
	g.table.Remove(key)
}
