package order

import (
	"iter"
	"slices"
	"sort"
)

// Sort is slices.SortFunc.
func Sort[S ~[]E, E any](s S, compare func(a, b E) int) {
	sort.Slice(s, func(i, j int) bool { return compare(s[i], s[j]) < 0 })
}

// Stable is slices.SortStableFunc.
func Stable[S ~[]E, E any](s S, compare func(a, b E) int) {
	sort.SliceStable(s, func(i, j int) bool { return compare(s[i], s[j]) < 0 })
}

// Sorted is slices.SortedFunc.
func Sorted[E any](all iter.Seq[E], compare func(a, b E) int) []E {
	s := slices.Collect(all)
	Sort(s, compare)
	return s
}
