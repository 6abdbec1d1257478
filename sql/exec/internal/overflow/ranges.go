package overflow

import (
	"encoding/binary"
	"iter"
	"strings"
)

// Range is the entries of a tree whose keys have a prefix. Its methods take and return keys without that prefix. Ranges let any number of
// sessions or panes of one key share a tree.
type Range struct {
	Tree   Tree
	Prefix string
}

// Range returns the range with a number. Those with different numbers do not overlap.
func (t Tree) Range(number int64) Range {
	return Range{t, string(binary.AppendUvarint(make([]byte, 0, binary.MaxVarintLen64), uint64(number)))}
}

// Get is Tree.Get.
func (r Range) Get(key string) int64 { return r.Tree.Get(r.Prefix + key) }

// Set is Tree.Set.
func (r Range) Set(key string, n int64) int64 { return r.Tree.Set(r.Prefix+key, n) }

// From is Tree.From. It may trim the table of pages.
func (r Range) From(key string) iter.Seq[Entry] { return r.within(r.Tree.From(r.Prefix + key)) }

// Below is Tree.Below. It may trim the table of pages.
func (r Range) Below(key string) iter.Seq[Entry] { return r.within(r.Tree.Below(r.Prefix + key)) }

func (r Range) within(entries iter.Seq[Entry]) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for e := range entries {
			key, inside := strings.CutPrefix(e.Key, r.Prefix)
			if !inside || !yield(Entry{key, e.N}) {
				return
			}
			r.Tree.Trim()
		}
	}
}

// Drop removes all entries, within the memory budget.
func (r Range) Drop() {
	if strings.HasPrefix(r.Tree.First("").Key, r.Prefix) && strings.HasPrefix(r.Tree.Last().Key, r.Prefix) {
		r.Tree.Drop()
		return
	}
	w := Writer{Tree: r.Tree}
	for e := range r.From("") {
		w.Set(r.Prefix+e.Key, 0)
	}
	w.Flush()
}

// Union returns each key of some ranges once, in ascending order, with the sum of its numbers. Those must be positive. The loop may change
// other ranges of the same trees. Union may trim the table of pages.
func Union(ranges []Range) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		var sum Entry
		for c := range inOrder(ranges, "") {
			if sum.N != 0 && sum.Key != c.Key {
				if !yield(sum) {
					return
				}
				sum.N = 0
			}
			sum = Entry{c.Key, sum.N + c.N}
			ranges[c.tree].Tree.Trim()
		}
		if sum.N != 0 {
			yield(sum)
		}
	}
}

// whole returns a range with all entries of each tree.
func whole(trees []Tree) []Range {
	ranges := make([]Range, len(trees))
	for i, t := range trees {
		ranges[i].Tree = t
	}
	return ranges
}
