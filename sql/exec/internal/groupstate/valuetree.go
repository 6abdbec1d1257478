package groupstate

import (
	"iter"
	"slices"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// ValueTree implements aggregate.Tree.
type ValueTree struct{ overflow.Tree }

// Ascend implements aggregate.Tree.
func (t ValueTree) Ascend(from string) iter.Seq2[string, int64] { return pairs(t.From(from)) }

// Descend implements aggregate.Tree.
func (t ValueTree) Descend(below string) iter.Seq2[string, int64] { return pairs(t.Below(below)) }

// AddAll implements aggregate.Tree.
func (t ValueTree) AddAll(keys []string, counts []int64) {
	changes := make([]overflow.Entry, 0, len(keys))
	for e := range t.FirstOfEach(slices.Values(keys)) {
		i := len(changes)
		if e.Key != keys[i] {
			e.N = 0
		}
		changes, counts[i] = append(changes, overflow.Entry{Key: keys[i], N: e.N + counts[i]}), e.N
	}
	t.SetAll(changes)
}

func pairs(entries iter.Seq[overflow.Entry]) iter.Seq2[string, int64] {
	return func(yield func(string, int64) bool) {
		entries(func(e overflow.Entry) bool { return yield(e.Key, e.N) })
	}
}

// ValueRange implements aggregate.Tree with a part of a tree.
type ValueRange struct{ overflow.Range }

// Ascend implements aggregate.Tree.
func (r ValueRange) Ascend(from string) iter.Seq2[string, int64] { return pairs(r.From(from)) }

// Descend implements aggregate.Tree.
func (r ValueRange) Descend(below string) iter.Seq2[string, int64] { return pairs(r.Below(below)) }

// AddAll implements aggregate.Tree.
func (r ValueRange) AddAll(keys []string, counts []int64) {
	prefixed := make([]string, len(keys))
	for i, key := range keys {
		prefixed[i] = r.Prefix + key
	}
	ValueTree{r.Tree}.AddAll(prefixed, counts)
}
