package overflow

import (
	"math"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state/keyed"
)

const (
	// hugeValuesPerSet is an eighth of the memory budget.
	hugeValuesPerSet = 8
	// maxKeyBytes keeps all sets of a key well below the size limit of a stored value.
	maxKeyBytes = 512 << 20
	// CacheShare divides the limit of a key that has a tree, because each checkpoint after a change writes its caches whole.
	CacheShare = 8
)

// MaxSetBytes returns the memory of a set that must move to its tree, if a key has n sets. Tests replace it.
var MaxSetBytes = func(s *keyed.Store, n int) int {
	return min(s.HugeValue(), maxKeyBytes/hugeValuesPerSet/n) * hugeValuesPerSet
}

// Sets decides when a set of distinct values over append-only input moves to its tree. A set in memory is many times faster, so it
// stays there until it takes too much of the budget, or until checkpoints have written it whole several times for a few rows. The same
// rule empties the cache of a set that has a tree.
type Sets struct {
	Rewrites
	limit, maxBytes int
}

// NewSets is for an operator that has n sets for each key, and at least one.
func NewSets(ctx *operators.Context, n int) Sets {
	s := Sets{limit: Limit(ctx), maxBytes: math.MaxInt}
	if s.limit < math.MaxInt {
		s.maxBytes = MaxSetBytes(ctx.State(), n)
	}
	return s
}

// SetSize describes the part of a set that is in memory.
type SetSize struct {
	Values, Bytes int
	ValueCost     int  // of encoding a value, relative to an integer
	Paged         bool // its key has a tree
}

// IsDue counts the changes of a set, and reports whether to empty it into t now.
func (s *Sets) IsDue(t Tree, changes int, size SetSize) bool {
	limit := s.limit
	if size.Paged {
		limit /= CacheShare
	}
	return size.Bytes >= s.maxBytes || size.Values > limit && s.Due(t, changes, size.Values, size.ValueCost)
}
