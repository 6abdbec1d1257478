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
// With one, the mark lasts only until the group's next row.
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
	isNew := func(a opspec.Aggregate) bool { return a.Func.Counting != aggregate.CountsValues }
	if g.hasWindows() || slices.ContainsFunc(g.aggs.Specs, isNew) {
		buf = append(buf, overflowTag...)
	}
	return append(buf, overflowTag...)
}

// canPage reports whether each row is added to its group in keyed state, which is never merged.
func (g *groupAggregate) canPage() bool { return !g.spec.AtEnd && !g.spec.Partials }

// groupOverflow has the trees of a GROUP BY.
type groupOverflow struct {
	trees    *overflow.Store
	stamped  *overflow.Store     // the times of their values under a time to live: see stamped.go
	counting []countingAggregate // nil if no group can have a tree
	limit    int
	traffic  overflow.Traffic
	sets     overflow.Sets
	// hadStamps says that stamped has had a tree, possibly before a restore.
	hadStamps bool
}

// countingAggregate is an aggregate that counts its values.
type countingAggregate struct {
	aggregate.Counts
	index   int
	offset  uintptr
	sets    aggregate.Sets // nil unless the aggregate has aggregate.CountsOnce
	expires bool           // a time to live applies to its single values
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

// openOverflow restores the trees. They follow their aggregates to other positions, and return to their groups if the query cannot have
// trees.
func (g *groupAggregate) openOverflow() error {
	o := &g.overflow
	for i, a := range g.aggs.Specs {
		if a.Func != nil && a.Func.NewCounts != nil {
			c := countingAggregate{Counts: a.Func.NewCounts(), index: i, offset: g.aggs.Offsets[i], expires: a.HasValues()}
			c.sets, _ = c.Counts.(aggregate.Sets)
			o.counting = append(o.counting, c)
		}
	}
	written, err := groupstate.WrittenAggregates(g.ctx, &g.aggs)
	unchanged := slices.Equal(written, rowdata.UpTo(len(g.aggs.Specs)))
	o.limit, o.sets = overflow.Limit(g.ctx), overflow.NewSets(g.ctx, max(1, len(o.counting)))
	if err == nil {
		err = g.openPaging(written, unchanged)
	}
	if err != nil || unchanged && o.counting == nil {
		return err
	}
	if o.trees, err = overflow.Open(g.ctx, "groups.pages"); err != nil {
		return err
	}
	if o.stamped, err = overflow.Open(g.ctx, "groups.stamped"); err != nil {
		return err
	}
	if !unchanged {
		o.trees.Renumber(written)
		o.stamped.Renumber(written)
	}
	if err := g.sweepRestored(); err != nil {
		return err
	}
	if g.spec.TTL == 0 || !g.canPage() {
		g.removeStamps()
	}
	if !g.canPage() {
		g.dissolveTrees()
		o.counting = nil
	}
	return nil
}

// countingAt returns the counting aggregate to which a tree belongs.
func (o *groupOverflow) countingAt(t overflow.Tree) countingAggregate {
	return o.counting[slices.IndexFunc(o.counting, func(c countingAggregate) bool { return c.index == t.Number })]
}

// dissolveTrees moves all counts to their accumulators.
func (g *groupAggregate) dissolveTrees() {
	for _, t := range g.overflow.trees.Trees() {
		v, _ := g.table.GetOrCreate(t.Owner)
		v.header().LastAccess = 0
		c := g.overflow.countingAt(t)
		for e := range t.From("") {
			c.Put(c.in(v), e.Key, e.N)
		}
		t.Drop()
		g.ctx.State().Trim()
	}
}

// loadCounts moves the counts that the current batch needs to their accumulators.
func (g *groupAggregate) loadCounts(rows []int32, ops []operators.Op) {
	o := &g.overflow
	if g.spec.TTL > 0 {
		g.loadStamped(rows, ops)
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
	retracts := slices.ContainsFunc(ops, operators.Op.Retracts)
	if g.spec.TTL > 0 {
		g.pageOutStamped(retracts)
		return
	}
	for k, v := range g.groups {
		had, has := v.overflows(), false
		if !had && o.staysInMemory(v) {
			continue
		}
		for _, c := range o.counting {
			t := o.trees.Tree(g.batchKeys.Keys[k], c.index)
			due := g.isDue(c, k, t, had, retracts)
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

// isDue reports whether an accumulator of group k of the current batch is to be emptied into t. paged says that the group has trees.
// The sets of a materialized table follow overflow.Traffic, so that they are paged once the table is filled.
func (g *groupAggregate) isDue(c countingAggregate, k int, t overflow.Tree, paged, batchRetracts bool) bool {
	o, acc, rows := &g.overflow, c.in(g.groups[k]), int(g.batchKeys.Counts[k])
	size := c.Len(acc)
	if c.sets != nil && (!g.spec.FeedsTables || g.spec.TTL > 0) {
		set := overflow.SetSize{Values: size, Bytes: c.sets.Bytes(acc), ValueCost: c.sets.EncodingCost(), Paged: paged}
		if g.spec.TTL > 0 {
			set.Bytes, set.ValueCost = 2*set.Bytes+stampBytes*size, set.ValueCost+stampCost
		}
		return o.sets.IsDue(t, rows, set)
	}
	large := size > o.limit || paged && size > o.limit/overflow.CacheShare
	return (paged || large) && !o.traffic.Busy(t, c.weight(batchRetracts)*rows, size, paged) && large
}

// dropCounts drops the trees of a group's counting aggregates. One that has lost its last row has counts there only if the input has
// retracted rows that it never inserted, or that have expired. It only reads v, which a snapshot may be encoding.
func (g *groupAggregate) dropCounts(key string, v *groupState) {
	o := &g.overflow
	for _, c := range o.counting {
		if s := g.aggs.Stamps(v.accs, c.index); s != nil && s.Sweep != nil {
			o.stamped.Tree(key, c.index).Drop()
		} else if !v.overflows() {
			continue
		}
		o.trees.Tree(key, c.index).Drop()
	}
}
