package logical

// This file has the properties of a node's output that are positions of its columns: the window columns, the unique
// keys, and the distributions, which are the sets of columns by which the rows are already hash-partitioned.
//
// A projection moves and drops columns, so it must translate these positions. Its mapping (Node.Mapping) has, for each
// output column, the input column that it copies, or -1 if it is computed. For SELECT c, a + 1, a over the columns
// (a, b, c), the mapping is [2, -1, 0].

import (
	"slices"
	"time"
)

// Windows locates the columns that a window table function has added.
type Windows struct {
	// The positions of window_start, window_end and window_time; -1 for a column that a projection has dropped.
	Start, End, Time int
	// Zone is the time zone of the window bounds; nil if the time attribute has none.
	Zone *time.Location
	// Proctime says that the windows are in processing time.
	Proctime bool
}

// complete reports whether both bounds are there, so that the window of each row is known. w may be nil.
func (w *Windows) complete() bool { return w != nil && w.Start >= 0 && w.End >= 0 }

// within reports whether both bounds are among some columns. w may be nil.
func (w *Windows) within(columns []int) bool {
	return w.complete() && slices.Contains(columns, w.Start) && slices.Contains(columns, w.End)
}

// UniqueBy reports whether no two rows of n are equal in the columns of key: that is, key contains a unique key of n.
func UniqueBy(n *Node, key []int) bool {
	return slices.ContainsFunc(n.UniqueKeys, func(unique []int) bool { return ContainsAll(key, unique) })
}

// project sets the mapping of a filter, a projection or an alias, and derives its properties from those of its input.
func (n *Node) project(in *Node, mapping []int) {
	n.Mapping = mapping
	if in.Windows != nil {
		w := *in.Windows
		w.Start, w.End, w.Time = MapColumn(mapping, w.Start), MapColumn(mapping, w.End), MapColumn(mapping, w.Time)
		n.Windows = &w
	}
	n.UniqueKeys = MapColumnSets(mapping, in.UniqueKeys)
	n.Distributions = MapColumnSets(mapping, in.Distributions)
}

// MapColumn returns the position of an input column after a projection with the given Node.Mapping. It returns -1
// if the projection drops the column, or if column is -1.
func MapColumn(mapping []int, column int) int {
	if column < 0 {
		return -1
	}
	return slices.Index(mapping, column)
}

// MapColumnSets applies MapColumn to sets of columns. It omits each set of which the projection drops a column.
func MapColumnSets(mapping []int, sets [][]int) (kept [][]int) {
	for _, set := range sets {
		mapped := make([]int, len(set))
		for i, c := range set {
			mapped[i] = MapColumn(mapping, c)
		}
		if !slices.Contains(mapped, -1) {
			kept = append(kept, mapped)
		}
	}
	return kept
}

// sameColumn reports whether columns a and b of n are the same column, or are both copies of one column upstream,
// as in SELECT x AS a, x AS b.
func (n *Node) sameColumn(a, b int) bool {
	if a == b {
		return true
	}
	if n.Mapping == nil || n.Mapping[a] < 0 || n.Mapping[b] < 0 {
		return false
	}
	return n.Inputs[0].sameColumn(n.Mapping[a], n.Mapping[b])
}
