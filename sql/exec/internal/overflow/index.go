package overflow

import (
	"iter"
	"slices"
	"sort"
	"strings"
)

// Index is a sorted set of keys that may be added in any order. Its owner must call Store.Flush before each snapshot.
//
// Each key is in exactly one place: the queue of new keys (queue.go), one of the sorted runs (runs.go), or the main tree. An index
// that has had few new keys at a time, or ascending ones, has no runs, and is stored as just that tree.
type Index struct{ main Tree }

// Index returns an index of a key, which is empty if it does not exist. Its number is that of a tree, and is below 256.
func (s *Store) Index(key string, number int) Index { return Index{s.Tree(key, number)} }

// search prepares n searches, and returns the runs in which they must look besides the main tree.
func (x Index) search(n int) []run {
	x.settle()
	runs := x.runs()
	if len(runs) == 0 {
		return nil
	}
	return x.payForSearches(runs, n*len(runs))
}

// From returns the keys at or above key, in ascending order. The loop may trim the state, but must not use the index.
func (x Index) From(key string) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		runs := x.search(1)
		if len(runs) == 0 {
			x.main.From(key)(yield)
			return
		}
		for c := range inOrder(whole(append(x.treesOf(runs), x.main)), key) {
			if !yield(c.Entry) {
				return
			}
		}
	}
}

// First returns the lowest key that begins with prefix, or the zero Entry.
func (x Index) First(prefix string) (first Entry) {
	for _, r := range x.search(1) {
		first = lower(first, x.tree(r.slot).First(prefix))
	}
	return lower(first, x.main.First(prefix))
}

func lower(a, b Entry) Entry {
	if a.N == 0 || b.N != 0 && b.Key < a.Key {
		return b
	}
	return a
}

// Last returns the highest key, or the zero Entry.
func (x Index) Last() Entry {
	runs := x.search(1)
	last := x.main.Last()
	for _, r := range runs {
		if e := x.tree(r.slot).Last(); last.N == 0 || e.Key > last.Key {
			last = e
		}
	}
	return last
}

// RemoveAll removes ascending, distinct keys, whose entries have the number 0. It overwrites that slice, and may trim the table of pages.
func (x Index) RemoveAll(removals []Entry) {
	if len(removals) == 0 {
		return
	}
	runs := x.search(len(removals))
	var found []Entry
	for _, t := range x.treesOf(runs) {
		found = found[:0]
		removals = slices.DeleteFunc(removals, func(e Entry) bool {
			t.store.Trim()
			if t.Get(e.Key) == 0 {
				return false
			}
			found = append(found, e)
			return true
		})
		t.SetAll(found)
		if len(found) > 0 && t.Empty() {
			x.forgetEmptyRuns()
		}
	}
	x.main.SetAll(removals)
}

// Drop removes all keys, within the memory budget.
func (x Index) Drop() {
	x.takeQueue()
	for _, t := range x.treesOf(x.runs()) {
		t.Drop()
	}
	x.setRuns(nil)
	x.main.Drop()
}

// cursor is a position in one of several ranges.
type cursor struct {
	Entry
	tree int    // its place among those ranges
	rest string // the encoded entries that follow in the leaf
}

// inOrder returns the entries of several ranges at or above key, in ascending order.
func inOrder(ranges []Range, key string) iter.Seq[cursor] {
	return func(yield func(cursor) bool) {
		cursors := make([]cursor, 0, len(ranges)) // in descending order
		push := func(tree int, entries string) {
			if entries == "" {
				return
			}
			if e, next := entryAt(entries, 0); strings.HasPrefix(e.Key, ranges[tree].Prefix) {
				e.Key = e.Key[len(ranges[tree].Prefix):]
				at := sort.Search(len(cursors), func(i int) bool { return cursors[i].Key < e.Key })
				cursors = slices.Insert(cursors, at, cursor{e, tree, entries[next:]})
			}
		}
		for i, r := range ranges {
			push(i, r.Tree.leafFrom(rootPage, r.Prefix+key))
		}
		for len(cursors) > 0 {
			c := cursors[len(cursors)-1]
			if !yield(c) {
				return
			}
			if r := &ranges[c.tree]; c.rest == "" {
				c.rest = r.Tree.leafFrom(rootPage, r.Prefix+c.Key+"\x00")
			}
			cursors = cursors[:len(cursors)-1]
			push(c.tree, c.rest)
		}
	}
}
