package aggregation

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// This file is overflow.go for the sets of DISTINCT under a time to live. The number of a tree's entry then has the stamp of its value:
// the time of its last row. A value in the accumulator has a stamp that is at least as recent.
//
// An entry whose stamp has expired counts as absent, so results do not depend on when it is removed. A sweep does that once in each step
// of the time to live, and is spread over the group's batches. A set has an accum.Sweep while it has a tree.

// minSwept is by how many entries each batch of a group advances its sweeps. Tests lower it.
var minSwept = 1 << 12

// sweptPerRow more for each row let a sweep outrun new values.
const sweptPerRow = 8

func numberOfStamp(at flow.Time) int64 { return int64(at)<<1 | 1 }

func stampOf(n int64) flow.Time { return flow.Time(n >> 1) }

// putStamped returns an entry to its accumulator, unless it has expired or the accumulator has that value.
func (g *groupAggregate) putStamped(c countingAggregate, v *groupState, e overflow.Entry) {
	s := g.aggs.Stamps(v.accs, c.index)
	if _, cached := c.sets.Stamp(&s.Stamps, e.Key); !cached && stampOf(e.N) > g.ttl.ExpiredUntil(v.header().LastAccess) {
		c.Put(c.in(v), e.Key, 1)
		c.sets.SetStamp(&s.Stamps, e.Key, stampOf(e.N))
	}
}

// dissolveStampedTrees is dissolveTrees for the trees with stamps. The restored job may have no time to live.
func (g *groupAggregate) dissolveStampedTrees(written []int) {
	for _, t := range g.overflow.stamped.Trees() {
		v, _ := g.table.GetOrCreate(t.Owner)
		for _, c := range g.overflow.counting {
			if c.index != written[t.Number] {
				continue
			}
			s := g.aggs.Stamps(v.accs, c.index)
			for e := range t.From("") {
				if s == nil {
					c.Put(c.in(v), e.Key, 1)
				} else {
					g.putStamped(c, v, e)
				}
			}
			if s != nil {
				s.Sweep = nil
			}
		}
		t.Drop()
		g.ctx.State().Trim()
	}
}

// loadStamped is loadCounts.
func (g *groupAggregate) loadStamped(rows []int32) {
	o := &g.overflow
	for _, c := range o.counting {
		paged := func(v *groupState) bool { return g.aggs.Stamps(v.accs, c.index).Sweep != nil }
		if !slices.ContainsFunc(g.groups, paged) {
			continue
		}
		for i, k := range g.batchKeys.KeyOfRow {
			v := g.groups[k]
			if !paged(v) {
				continue
			}
			if key, missing := c.Missing(c.in(v), g.aggs.Args[c.index], int(rows[i])); missing {
				if n := o.stamped.Tree(g.batchKeys.Keys[k], c.index).Get(key); n != 0 {
					g.putStamped(c, v, overflow.Entry{Key: key, N: n})
				}
			}
		}
	}
}

// pageOutStamped is pageOutCounts. It also advances the sweeps of the batch's groups.
func (g *groupAggregate) pageOutStamped() {
	o := &g.overflow
	for k, v := range g.groups {
		small := o.staysInMemory(v)
		for _, c := range o.counting {
			s := g.aggs.Stamps(v.accs, c.index)
			if s.Sweep == nil && small {
				continue
			}
			t, now := o.stamped.Tree(g.batchKeys.Keys[k], c.index), v.header().LastAccess
			if g.setIsDue(c, k, t, s.Sweep != nil) {
				moveStamped(c, v, s, t)
			}
			if s.Sweep != nil && (s.Sweep.From != "" || s.Sweep.Began < now) {
				sweep(t, s.Sweep, now, g.ttl.ExpiredUntil(now), minSwept+sweptPerRow*int(g.batchKeys.Counts[k]))
				if t.Empty() {
					s.Sweep = nil
				}
			}
		}
	}
}

// moveStamped empties a set into its tree.
func moveStamped(c countingAggregate, v *groupState, s *accum.Stamps, t overflow.Tree) {
	w, now := overflow.Writer{Tree: t}, v.header().LastAccess
	c.TakeAll(c.in(v), func(key string, _ int64) {
		at, ok := c.sets.Stamp(&s.Stamps, key)
		if !ok { // it was restored from a job without a time to live
			at = now
		}
		w.Set(strings.Clone(key), numberOfStamp(at))
	})
	w.Flush()
	s.Ints, s.Strings = nil, nil
	if s.Sweep == nil && !t.Empty() {
		s.Sweep = &accum.Sweep{Began: now}
	}
}

// sweep starts or continues a sweep, and removes those of the next n entries whose stamp is at most until.
func sweep(t overflow.Tree, s *accum.Sweep, now, until flow.Time, n int) {
	if s.From == "" {
		s.Began = now
	}
	w, next := overflow.Writer{Tree: t}, ""
	for e := range t.From(s.From) {
		if n--; n < 0 {
			next = strings.Clone(e.Key)
			break
		}
		if stampOf(e.N) <= until {
			w.Set(e.Key, 0)
		}
	}
	w.Flush()
	s.From = next
}

// dropStampedTrees is for a group that has expired.
func (g *groupAggregate) dropStampedTrees(key string) {
	for _, c := range g.overflow.counting {
		if g.aggs.Stamps(g.table.Find(key).accs, c.index).Sweep != nil {
			g.overflow.stamped.Tree(key, c.index).Drop()
		}
	}
}
