package aggregation

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// This file is overflow.go under a time to live. A second tree then has the stamp of each value: the time of its last row. The set of a
// DISTINCT over append-only input needs no counts, so it has only that tree. It also keeps the entries that return to its accumulator,
// where their stamps are at least as recent.
//
// An entry whose stamp has expired counts as absent, so results do not depend on when it is removed. A sweep does that once in each step
// of the time to live, and is spread over the group's batches. An accumulator has an accum.Sweep while it has trees.

// minSwept is by how many entries each batch of a group advances its sweeps. Tests lower it.
var minSwept = 1 << 12

const (
	// sweptPerRow more for each row let a sweep outrun new values.
	sweptPerRow = 8
	// stampBytes is about what the stamp of a value takes, besides a second copy of the value.
	stampBytes = 32
	// stampCost is aggregate.Sets.EncodingCost for a stamp, which is in a map.
	stampCost = 8
)

func numberOfStamp(at flow.Time) int64 { return int64(at)<<1 | 1 }

func stampOf(n int64) flow.Time { return flow.Time(n >> 1) }

// stampedCounts is one accumulator of one group, with its trees.
type stampedCounts struct {
	countingAggregate
	*accum.Stamps
	group          *groupState
	counts, stamps overflow.Tree
	until          flow.Time // the latest stamp that has expired
}

func (g *groupAggregate) stampedCounts(c countingAggregate, key string, v *groupState) stampedCounts {
	o, until := &g.overflow, flow.MinTime
	if c.expires {
		until = g.ttl.ExpiredUntil(v.header().LastAccess)
	}
	return stampedCounts{c, g.aggs.Stamps(v.accs, c.index), v, o.trees.Tree(key, c.index), o.stamped.Tree(key, c.index), until}
}

// loadStamped is loadCounts.
func (g *groupAggregate) loadStamped(rows []int32, ops []operators.Op) {
	for _, c := range g.overflow.counting {
		paged := func(v *groupState) bool { return g.aggs.Stamps(v.accs, c.index).Sweep != nil }
		if !slices.ContainsFunc(g.groups, paged) {
			continue
		}
		for i, k := range g.batchKeys.KeyOfRow {
			v := g.groups[k]
			if !paged(v) {
				continue
			}
			key, missing := c.Missing(c.in(v), g.aggs.Args[c.index], int(rows[i]))
			if !missing {
				continue
			}
			s := g.stampedCounts(c, g.batchKeys.Keys[k], v)
			// The retraction of a value that MIN or MAX lacks is set off against the rows that have expired, so those must all be counted.
			if !s.load(key) && c.Ranked() && ops != nil && ops[rows[i]].Retracts() {
				s.finishSweeps()
			}
		}
		for k, v := range g.groups {
			if c.Ranked() && paged(v) {
				g.stampedCounts(c, g.batchKeys.Keys[k], v).loadNextBest()
			}
		}
	}
}

// load returns the entry of a key to the accumulator, and reports whether there was one that has not expired.
func (s stampedCounts) load(key string) bool {
	if s.sets != nil {
		stamp := s.stamps.Get(key)
		return stamp != 0 && s.put(key, 1, stampOf(stamp))
	}
	n := s.counts.Set(key, 0)
	return n != 0 && s.put(key, n, stampOf(s.stamps.Set(key, 0)))
}

// loadNextBest is countingAggregate.loadNextBest, which also passes over the values that have expired.
func (s stampedCounts) loadNextBest() {
	for e := range s.counts.Drain {
		if s.put(e.Key, e.N, stampOf(s.stamps.Set(e.Key, 0))) && e.N > 0 {
			return
		}
	}
}

// put returns an entry to its accumulator, unless it has expired. It reports which.
func (s stampedCounts) put(key string, n int64, stamp flow.Time) bool {
	if stamp <= s.until {
		s.forget(n)
		return false
	}
	s.Put(s.in(s.group), key, n)
	if s.expires {
		s.SetStamp(&s.Stamps.Stamps, key, stamp)
	}
	return true
}

// forget notes that a value with n rows has expired.
func (s stampedCounts) forget(n int64) {
	if s.Ranked() {
		s.Forgotten += max(0, n)
	}
}

// pageOutStamped is pageOutCounts. It also advances the sweeps of the batch's groups.
func (g *groupAggregate) pageOutStamped(batchRetracts bool) {
	for k, v := range g.groups {
		small := g.overflow.staysInMemory(v)
		for _, c := range g.overflow.counting {
			if small && g.aggs.Stamps(v.accs, c.index).Sweep == nil {
				continue
			}
			s := g.stampedCounts(c, g.batchKeys.Keys[k], v)
			if g.isDue(c, k, s.stamps, s.Sweep != nil, batchRetracts) {
				s.pageOut()
				g.overflow.hadStamps = true
			}
			if s.sweepIsDue() {
				s.sweep(minSwept + sweptPerRow*int(g.batchKeys.Counts[k]))
			}
			if s.Sweep != nil && s.stamps.Empty() {
				s.Sweep = nil
			}
		}
	}
}

// pageOut empties the accumulator into its trees. A value that has no stamp stays, until the next step gives it one: it has been the
// result of a MIN or MAX, which does not expire.
func (s stampedCounts) pageOut() {
	counts, stamps, acc := overflow.Writer{Tree: s.counts}, overflow.Writer{Tree: s.stamps}, s.in(s.group)
	var unstamped []overflow.Entry
	s.TakeAll(acc, func(key string, n int64) {
		key = strings.Clone(key)
		at, ok := s.TakeStamp(&s.Stamps.Stamps, key)
		if !ok && s.expires {
			unstamped = append(unstamped, overflow.Entry{Key: key, N: n})
			return
		}
		stamps.Set(key, numberOfStamp(at))
		if s.sets == nil {
			counts.Set(key, n)
		}
	})
	counts.Flush()
	stamps.Flush()
	for _, e := range unstamped {
		s.Put(acc, e.Key, e.N)
	}
	s.Shrink()
	if s.Sweep == nil {
		s.Sweep = &accum.Sweep{Began: s.group.lastAccess()}
	}
}

// sweepIsDue reports whether the trees may have entries that have expired.
func (s stampedCounts) sweepIsDue() bool {
	return s.Sweep != nil && s.expires && (s.Sweep.From != "" || s.Sweep.Began < s.group.lastAccess())
}

func (s stampedCounts) finishSweeps() {
	for s.sweepIsDue() {
		s.sweep(minSwept)
	}
}

// sweep starts or continues a sweep, and removes those of the next n entries that have expired.
func (s stampedCounts) sweep(n int) {
	if s.Sweep.From == "" {
		s.Sweep.Began = s.group.lastAccess()
	}
	counts, stamps, next := overflow.Writer{Tree: s.counts}, overflow.Writer{Tree: s.stamps}, ""
	for e := range s.stamps.From(s.Sweep.From) {
		if n--; n < 0 {
			next = strings.Clone(e.Key)
			break
		}
		s.stamps.Trim()
		s.counts.Trim()
		if stampOf(e.N) > s.until {
			continue
		}
		stamps.Set(e.Key, 0)
		if s.sets == nil {
			s.forget(s.counts.Get(e.Key))
			counts.Set(e.Key, 0)
		}
	}
	counts.Flush()
	stamps.Flush()
	s.Sweep.From = next
}
