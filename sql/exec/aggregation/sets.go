package aggregation

import (
	"math"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/state/keyed"
)

// This file decides when the set of a DISTINCT over append-only input moves to its tree. A set in memory is many times faster, so
// it stays there until it takes too much of the budget, or until checkpoints have written it whole several times for a few rows. The
// same rule empties the cache of a set that has a tree. Materialized tables follow overflow.Traffic instead, to be paged once filled.

const (
	// hugeValuesPerSet is an eighth of the memory budget.
	hugeValuesPerSet = 8
	// maxGroupBytes keeps all sets of a group well below the size limit of a stored value.
	maxGroupBytes = 512 << 20
	// stampBytes is about what the stamp of a value takes, besides a second copy of the value.
	stampBytes = 32
	// stampCost is aggregate.Sets.EncodingCost for a stamp, which is in a map.
	stampCost = 8
)

// hugeBytes is a variable so that tests can lower it.
var hugeBytes = (*keyed.Store).HugeValue

// setLimits is the part of groupOverflow for such sets.
type setLimits struct {
	maxSetBytes int
	rewrites    overflow.Rewrites
}

func (g *groupAggregate) limitSets() {
	o := &g.overflow
	o.maxSetBytes = math.MaxInt
	if o.limit < math.MaxInt {
		o.maxSetBytes = min(hugeBytes(g.ctx.State()), maxGroupBytes/hugeValuesPerSet/len(o.counting)) * hugeValuesPerSet
	}
}

// setIsDue reports whether a set of group k of the current batch is to be emptied into t. paged says that the group has trees.
func (g *groupAggregate) setIsDue(c countingAggregate, k int, t overflow.Tree, paged bool) bool {
	o, acc := &g.overflow, c.in(g.groups[k])
	size, bytes, limit, cost := c.Len(acc), c.sets.Bytes(acc), o.limit, 0
	if g.spec.TTL > 0 {
		bytes, cost = 2*bytes+stampBytes*size, stampCost
	}
	if paged {
		limit /= cacheShare
	}
	return bytes >= o.maxSetBytes || size > limit && o.rewrites.Due(t, int(g.batchKeys.Counts[k]), size, cost+c.sets.EncodingCost())
}
