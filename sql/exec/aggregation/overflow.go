package aggregation

import (
	"math"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// DISTINCT counts each of its values. Under retraction, so do MIN and MAX, and FIRST_VALUE and LAST_VALUE with an ORDER BY.
// When such an accumulator grows large, its counts move to a tree of package overflow, which has the aggregate's index as its number. The
// accumulator is then a write-back cache: a value's count returns to it before a batch changes that count.

// overflowMark in GroupHeader.LastAccess marks a group that has a tree. The field is otherwise unused without a time to live.
const overflowMark flow.Time = -2

// overflowTag precedes the stored accumulators of such a group. It is no valid length, so earlier releases refuse the state. It is
// written twice if release 0.5, which expects it once, would ignore the tree of an aggregate.
const overflowTag = "\xff\xff\xff\xff"

func (v *groupState) overflows() bool { return marksOverflow(v.header().LastAccess) }

func marksOverflow(lastAccess flow.Time) bool {
	return lastAccess == overflowMark || lastAccess == overflowMark+changedMark
}

// appendOverflowTag reads only what is constant, since a snapshot calls it on another goroutine.
func (g *groupAggregate) appendOverflowTag(buf []byte) []byte {
	if slices.ContainsFunc(g.aggs.Specs, func(a opspec.Aggregate) bool { return a.Func.Counting != aggregate.CountsValues }) {
		buf = append(buf, overflowTag...)
	}
	return append(buf, overflowTag...)
}

// canPage reports whether each row is added to its group in keyed state, which is never merged.
func (g *groupAggregate) canPage() bool { return !g.hasWindows() && !g.spec.AtEnd && !g.spec.Partials }

// cacheShare divides the limit of a group that has a tree, because each checkpoint after a change writes its caches whole.
const cacheShare = 8

// groupOverflow has the trees of a GROUP BY.
type groupOverflow struct {
	trees    *overflow.Store
	stamped  *overflow.Store     // takes its place with a time to live: see stamped.go
	counting []countingAggregate // nil if no group can have a tree
	limit    int
	traffic  overflow.Traffic
	setLimits
}

// countingAggregate is an aggregate that counts its values.
type countingAggregate struct {
	aggregate.Counts
	index  int
	offset uintptr
	sets   aggregate.Sets // nil unless the aggregate has aggregate.CountsOnce
}

func (c countingAggregate) in(v *groupState) unsafe.Pointer { return unsafe.Add(v.accs, c.offset) }

// weight is how much a row counts towards a busy group. A checkpoint writes a set many times faster than a map of counts. For such a map,
// a batch without retractions does not count, so that a table is paged while it fills, and not by its first small change.
func (c countingAggregate) weight(batchRetracts bool) int {
	const setWeight = 32
	switch {
	case c.sets != nil:
		return setWeight
	case batchRetracts:
		return 1
	}
	return 0
}

// openOverflow restores the trees. They follow their aggregates to other positions, and return to their groups if the query has gained or
// lost a time to live, or cannot have trees.
func (g *groupAggregate) openOverflow() error {
	o, expires, onlySets := &g.overflow, g.spec.TTL > 0, true
	for i, a := range g.aggs.Specs {
		if a.Func != nil && a.Func.NewCounts != nil {
			c := countingAggregate{Counts: a.Func.NewCounts(), index: i, offset: g.aggs.Offsets[i]}
			c.sets, _ = c.Counts.(aggregate.Sets)
			o.counting, onlySets = append(o.counting, c), onlySets && c.sets != nil
		}
	}
	written, err := groupstate.WrittenAggregates(g.ctx, &g.aggs)
	unchanged := slices.Equal(written, rowdata.UpTo(len(g.aggs.Specs)))
	o.limit = overflow.Limit(g.ctx)
	if err == nil {
		err = g.openPaging(written, unchanged)
	}
	if err != nil || unchanged && o.counting == nil {
		return err
	}
	if o.trees, err = overflow.Open(g.ctx, "groups.pages"); err != nil {
		return err
	}
	usable := o.counting != nil && g.canPage() && (!expires || onlySets)
	if !usable || expires {
		g.dissolveTrees(written)
	} else if !unchanged {
		o.trees.Renumber(written)
	}
	if !unchanged || onlySets {
		if o.stamped, err = overflow.Open(g.ctx, "groups.stamped"); err != nil {
			return err
		}
		if !usable || !expires {
			g.dissolveStampedTrees(written)
		} else if !unchanged {
			o.stamped.Renumber(written)
		}
	}
	if usable {
		g.limitSets()
	} else {
		o.counting = nil
	}
	return nil
}

// dissolveTrees moves all counts to their accumulators. written is as in accum.Aggregator.
func (g *groupAggregate) dissolveTrees(written []int) {
	for _, t := range g.overflow.trees.Trees() {
		v, _ := g.table.GetOrCreate(t.Owner)
		v.header().LastAccess = 0
		for _, c := range g.overflow.counting {
			if c.index == written[t.Number] {
				for e := range t.From("") {
					c.Put(c.in(v), e.Key, e.N)
				}
			}
		}
		t.Drop()
		g.ctx.State().Trim()
	}
}

// loadCounts moves the counts that the current batch needs to their accumulators.
func (g *groupAggregate) loadCounts(rows []int32) {
	o := &g.overflow
	if g.spec.TTL > 0 {
		g.loadStamped(rows)
		return
	}
	if o.counting == nil || !slices.ContainsFunc(g.groups, (*groupState).overflows) {
		return
	}
	for _, c := range o.counting {
		for i, k := range g.batchKeys.KeyOfRow {
			if v := g.groups[k]; v.overflows() {
				if key, missing := c.Missing(c.in(v), g.aggs.Args[c.index], int(rows[i])); missing {
					c.load(v, o.trees.Tree(g.batchKeys.Keys[k], c.index), key)
				}
			}
		}
		for k, v := range g.groups {
			if v.overflows() && c.Ranked() {
				c.loadNextBest(v, o.trees.Tree(g.batchKeys.Keys[k], c.index))
			}
		}
	}
}

func (c countingAggregate) load(v *groupState, t overflow.Tree, key string) {
	var n int64
	if c.sets != nil {
		n = t.Get(key)
	} else {
		n = t.Set(key, 0)
	}
	if n != 0 {
		c.Put(c.in(v), key, n)
	}
}

// loadNextBest loads the best value of a tree that no longer has those of the batch. The batch cannot retract it, so no other value of
// the tree can become the result.
func (c countingAggregate) loadNextBest(v *groupState, t overflow.Tree) {
	for e := range t.Drain {
		c.Put(c.in(v), e.Key, e.N)
		if e.N > 0 {
			return
		}
	}
}

// fewValues never make a group worth a tree, however wide they are.
const fewValues = 1 << 8

// staysInMemory is a quick test that a group without trees needs none. It runs for each group of each batch.
func (o *groupOverflow) staysInMemory(v *groupState) bool {
	if o.limit == math.MaxInt || v.header().Rows == 0 {
		return true
	}
	for i := range o.counting {
		if c := &o.counting[i]; c.Len(unsafe.Add(v.accs, c.offset)) > min(o.limit, fewValues) {
			return false
		}
	}
	return true
}

// pageOutCounts empties the accumulators of the current batch that have grown too large, and updates the marks of their groups.
func (g *groupAggregate) pageOutCounts(ops []operators.Op) {
	o := &g.overflow
	if o.counting == nil {
		return
	}
	if g.spec.TTL > 0 {
		g.pageOutStamped()
		return
	}
	retracts := slices.ContainsFunc(ops, operators.Op.Retracts)
	for k, v := range g.groups {
		had, has := v.overflows(), false
		if !had && o.staysInMemory(v) {
			continue
		}
		limit := o.limit
		if had {
			limit /= cacheShare
		}
		for _, c := range o.counting {
			t, large := o.trees.Tree(g.batchKeys.Keys[k], c.index), c.Len(c.in(v)) > limit
			var due bool
			if c.sets != nil && !g.spec.FeedsTables {
				due = g.setIsDue(c, k, t, had)
			} else if had || large {
				due = !o.traffic.Busy(t, c.weight(retracts)*int(g.batchKeys.Counts[k]), c.Len(c.in(v)), had) && large
			}
			if due {
				w := overflow.Writer{Tree: t}
				c.TakeAll(c.in(v), func(key string, n int64) { w.Set(strings.Clone(key), n) })
				w.Flush()
			}
			has = has || (had || due) && !t.Empty()
		}
		if has && !had {
			v.header().LastAccess = min(v.header().LastAccess, 0) + overflowMark // an earlier time to live may have left a time
		} else if had && !has {
			v.header().LastAccess -= overflowMark
		}
	}
}

// clearTrees is for group k of the batch when it has lost its last row. Its trees have counts only if the input has retracted rows
// that it never inserted.
func (g *groupAggregate) clearTrees(k int32) {
	if v := g.groups[k]; v.overflows() {
		for _, c := range g.overflow.counting {
			g.overflow.trees.Tree(g.batchKeys.Keys[k], c.index).Clear()
		}
		v.header().LastAccess = 0
	}
}
