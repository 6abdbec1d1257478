package join

import "github.com/weirstream/weir/internal/prefetch"

// This file prefetches the rows of keys, which the lookup of those keys has not loaded.

// keysAhead is how many keys before its turn a key is prefetched.
const keysAhead = 4

// prefetchKeys prefetches what a row of side s needs for values[from:to], as far as those exist, and returns the first
// key that is left. With retractions it also needs the newest rows of its own side.
func (j *symmetricJoin) prefetchKeys(s int, values []*joinState, from, to int, retractions bool) int {
	for ; from < min(to, len(values)); from++ {
		v := values[from]
		if !j.spec.Windows {
			j.side[1-s].layout.Prefetch(&v.sides[1-s].List)
		}
		if retractions {
			j.side[s].layout.PrefetchLast(&v.sides[s].List)
		}
		j.side[s].layout.PrefetchAppend(&v.sides[s].List)
	}
	return from
}

// prefetchExpiring prefetches the rows that fireTimers scans.
func (j *symmetricJoin) prefetchExpiring(v *joinState) {
	for s := range v.sides {
		j.side[s].layout.Prefetch(&v.sides[s].List)
	}
}

// prefetchLists prefetches the parts of the lists of rows that a timer reads first.
func (v *temporalState) prefetchLists() {
	prefetch.Slice(v.waiting.Front())
	prefetch.Slice(v.versions)
}

// prefetchRows follows prefetchLists, and prefetches the rows that are likely to be joined.
func (v *temporalState) prefetchRows() {
	for _, r := range v.waiting.Front() {
		prefetch.String(r.row)
	}
	if len(v.versions) > 0 {
		prefetch.String(v.versions[0].row)
	}
}
