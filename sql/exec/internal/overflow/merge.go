package overflow

import (
	"sort"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

// SetAll is Set for entries with ascending, distinct keys. It writes each page once. It may trim the table of pages.
func (t Tree) SetAll(changes []Entry) {
	if len(changes) > 0 {
		t.merge(rootPage, changes)
	}
}

// merge applies sorted changes to the subtree of page id. If that page splits, siblings are the encoded entries for the
// new pages, which the parent must insert after its entry for id. If the page is deleted, emptied tells the parent to
// remove that entry.
func (t Tree) merge(id int64, changes []Entry) (siblings []byte, emptied bool) {
	p := t.read(id)
	if p.level == 0 {
		t.store.Trim()
		t.store.leafBuf = mergeLeaf(t.store.leafBuf[:0], p.entries, changes)
		if string(t.store.leafBuf) == p.entries { // a checkpoint need not write it again
			return nil, false
		}
		return t.writeParts(id, 0, t.store.leafBuf), len(t.store.leafBuf) == 0
	}
	var merged []byte
	copied := 0 // merged replaces p.entries up to this offset
	for len(changes) > 0 {
		child, from, to := p.search(changes[0].Key)
		n := len(changes)
		if to < len(p.entries) {
			next, _ := entryAt(p.entries, to)
			n = sort.Search(n, func(i int) bool { return changes[i].Key >= next.Key })
		}
		added, gone := t.merge(child.N, changes[:n])
		if gone {
			merged, copied = append(merged, p.entries[copied:from]...), to
		} else if added != nil {
			merged, copied = append(append(merged, p.entries[copied:to]...), added...), to
		}
		changes = changes[n:]
	}
	if copied == 0 {
		return nil, false
	}
	merged = append(merged, p.entries[copied:]...)
	return t.writeParts(id, p.level, merged), len(merged) == 0
}

// mergeLeaf appends to buf the encoded entries of a leaf, with the changes applied. A change with the number 0 removes
// its key.
func mergeLeaf(buf []byte, entries string, changes []Entry) []byte {
	rest := page{entries: entries}
	for _, e := range changes {
		found, from, to := rest.search(e.Key)
		buf = append(buf, rest.entries[:from]...)
		if found.Key != e.Key {
			to = from
		}
		rest.entries = rest.entries[to:]
		if e.N != 0 {
			buf = appendEntry(buf, e)
		}
	}
	return append(buf, rest.entries...)
}

// writeParts stores entries in page id, and in as many new pages as they need. It returns the parent's entries for the
// new pages.
//
// The root must keep its id, and has no parent. So if its entries do not fit, they all move to new pages, and the root
// becomes their parent, one level higher.
func (t Tree) writeParts(id, level int64, entries []byte) (siblings []byte) {
	end, bound := firstPart(rowdata.View(entries), level)
	grows := id == rootPage && end < len(entries)
	if grows {
		id = t.Serial()
		siblings = appendEntry(siblings, Entry{N: id})
	}
	t.write(id, level, string(entries[:end]))
	for entries = entries[end:]; len(entries) > 0; entries = entries[end:] {
		id = t.Serial()
		siblings = appendEntry(siblings, Entry{bound, id})
		end, bound = firstPart(rowdata.View(entries), level)
		t.write(id, level, string(entries[:end]))
	}
	if grows {
		return t.writeParts(rootPage, level+1, siblings)
	}
	return siblings
}

// fillPercent is how full the parts of a divided page are. Insertions in random order leave about as much room. After a bulk load of full
// pages, each change would split a leaf and its parents.
const fillPercent = 70

// wideEntries is how many entries a page takes even if they exceed PageBytes, up to wideEntries times that size. With
// fewer, a scan of large entries would read the disk for nearly each one.
const wideEntries = 8

// firstPart divides encoded entries about evenly among pages. It returns the offset at which the first page ends, and a
// lower bound of the keys after it, for the parent's entry. A remainder of less than half that page's size stays in the
// page.
func firstPart(entries string, level int64) (end int, bound string) {
	if len(entries) <= PageBytes {
		return len(entries), ""
	}
	size := len(entries) / (len(entries)/(PageBytes*fillPercent/100) + 1)
	var before Entry
	for n := 0; end < len(entries); n++ {
		e, next := entryAt(entries, end)
		full := end >= size && n >= wideEntries || end >= wideEntries*PageBytes && n >= 2
		switch {
		case !full || len(entries)-end < end/2:
			before, end = e, next
		case level == 0:
			return end, shortestAbove(before.Key, e.Key)
		default:
			return end, e.Key
		}
	}
	return end, ""
}
