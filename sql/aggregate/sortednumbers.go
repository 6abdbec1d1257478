package aggregate

import (
	"slices"
	"sort"
)

// sortedNumbers is an ordered set, in chunks of which none is empty.
type sortedNumbers [][]int64

// chunkNumbers is the length of a new chunk. One of twice that length is split.
const chunkNumbers = 256

func newSortedNumbers(ascending []int64) sortedNumbers {
	return slices.Collect(slices.Chunk(ascending, chunkNumbers))
}

// find returns where v is, or belongs. The set must not be empty.
func (s sortedNumbers) find(v int64) (chunk, at int, found bool) {
	chunk = sort.Search(len(s)-1, func(k int) bool { return s[k+1][0] > v })
	at, found = slices.BinarySearch(s[chunk], v)
	return chunk, at, found
}

// toggle removes v if the set has it, and adds it otherwise.
func (s *sortedNumbers) toggle(v int64) {
	if len(*s) == 0 {
		*s = sortedNumbers{{v}}
		return
	}
	k, at, found := s.find(v)
	switch chunk := (*s)[k]; {
	case found && len(chunk) == 1:
		*s = slices.Delete(*s, k, k+1)
	case found:
		(*s)[k] = slices.Delete(chunk, at, at+1)
	case len(chunk)+1 < 2*chunkNumbers:
		(*s)[k] = slices.Insert(chunk, at, v)
	default:
		*s = slices.Replace(*s, k, k+1, newSortedNumbers(slices.Insert(chunk, at, v))...)
	}
}

// walk yields the numbers from v on, in the direction of step, which is 1 or -1.
func (s sortedNumbers) walk(v int64, step int, yield func(int64) bool) {
	if len(s) == 0 {
		return
	}
	k, at, found := s.find(v)
	if step < 0 && !found {
		at--
	}
	for ; ; at += step {
		if at < 0 && k > 0 {
			k, at = k-1, len(s[k-1])-1
		} else if at == len(s[k]) && k+1 < len(s) {
			k, at = k+1, 0
		}
		if at < 0 || at == len(s[k]) || !yield(s[k][at]) {
			return
		}
	}
}
