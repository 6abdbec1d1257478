package overflow

import (
	"iter"
	"slices"
)

// Get returns the number of a key, or 0.
func (t Tree) Get(key string) int64 {
	p := t.read(rootPage)
	for {
		e, _, _ := p.search(key)
		switch {
		case p.level > 0:
			p = t.read(e.N)
		case e.Key == key:
			return e.N
		default:
			return 0
		}
	}
}

// From returns the entries at or above key, in ascending order.
//
// The loop may trim the state, and may change the tree. It then sees each entry that it has not changed exactly once. It may miss its own
// changes of entries that it has yet to reach.
func (t Tree) From(key string) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for entries := t.leafFrom(rootPage, key); entries != ""; {
			var e Entry
			for at := 0; at < len(entries); {
				e, at = entryAt(entries, at)
				if !yield(e) {
					return
				}
			}
			entries = t.leafFrom(rootPage, e.Key+"\x00")
		}
	}
}

// FirstOfEach returns, for each of some ascending keys, the first entry at or above it. Neighbours share the search for their leaf.
func (t Tree) FirstOfEach(keys iter.Seq[string]) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		var leaf page
		for key := range keys {
			e, from, _ := leaf.search(key)
			if e.N == 0 {
				leaf.entries = t.leafFrom(rootPage, key)
				e, from, _ = leaf.search(key)
			}
			leaf.entries = leaf.entries[from:]
			if !yield(e) {
				return
			}
		}
	}
}

// leafFrom returns the first encoded entry at or above key in a subtree, and the rest of its leaf.
func (t Tree) leafFrom(id int64, key string) string {
	p := t.read(id)
	e, from, next := p.search(key)
	if p.level == 0 {
		return p.entries[from:]
	}
	if found := t.leafFrom(e.N, key); found != "" || next == len(p.entries) {
		return found
	}
	e, _ = entryAt(p.entries, next)
	return t.leafFrom(e.N, key)
}

// Below returns the entries below key, in descending order. The loop may do the same as that of From.
func (t Tree) Below(key string) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for entries := t.leafBelow(rootPage, key); len(entries) > 0; entries = t.leafBelow(rootPage, entries[0].Key) {
			for _, e := range slices.Backward(entries) {
				if !yield(e) {
					return
				}
			}
		}
	}
}

// leafBelow returns the entries below key from the last leaf of a subtree that has any.
func (t Tree) leafBelow(id int64, key string) (entries []Entry) {
	p := t.read(id)
	for at := 0; at < len(p.entries); {
		e, next := entryAt(p.entries, at)
		if e.Key >= key && (p.level == 0 || at > 0) {
			break
		}
		entries, at = append(entries, e), next
	}
	if p.level == 0 {
		return entries
	}
	for _, child := range slices.Backward(entries) {
		if found := t.leafBelow(child.N, key); len(found) > 0 {
			return found
		}
	}
	return nil
}

// Last returns the highest entry, or the zero Entry.
func (t Tree) Last() Entry {
	for p := t.read(rootPage); ; {
		var e Entry
		for at := 0; at < len(p.entries); {
			e, at = entryAt(p.entries, at)
		}
		if p.level == 0 {
			return e
		}
		p = t.read(e.N)
	}
}
