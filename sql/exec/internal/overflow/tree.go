package overflow

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// Tree is a sorted map from strings to numbers, as a B+ tree. Pages are deleted when they are empty, and are not merged before.
// It copies the keys that it is given, and those that it returns stay valid.
type Tree struct {
	store  *Store
	Owner  string // the operator's key
	Number int
}

// keyOf returns the hash and the key of a page, which is valid until the next call.
func (t Tree) keyOf(id int64) (uint64, *string) {
	s := t.store
	s.keyBuf = binary.BigEndian.AppendUint64(append(s.keyBuf[:0], t.Owner...), uint64(t.Number)<<pageBits|uint64(id))
	s.key = rowdata.View(s.keyBuf)
	return opstate.PageHash(&s.key), &s.key
}

func (t Tree) read(id int64) page {
	t.store.Visits++
	if p := t.store.pages.Get(t.keyOf(id)); p != nil {
		return *p
	}
	if id != rootPage {
		t.store.fail(fmt.Errorf("%w: a page of a large key is missing", state.ErrDamaged))
	}
	return page{}
}

func (t Tree) write(id, level int64, entries string) {
	if entries == "" {
		t.store.pages.Delete(t.keyOf(id))
		return
	}
	p, _ := t.store.pages.Upsert(t.keyOf(id))
	p.setEntries(level, entries)
}

// Empty reports whether the tree has no entry.
func (t Tree) Empty() bool { return t.read(rootPage).entries == "" }

// Serial returns a positive number above all that it has returned since the tree was last empty. An entry must be added after it.
func (t Tree) Serial() int64 {
	root, _ := t.store.pages.Upsert(t.keyOf(rootPage))
	root.serial++
	return root.serial
}

// First returns the lowest entry whose key begins with prefix, or the zero Entry.
func (t Tree) First(prefix string) Entry {
	if entries := t.leafFrom(rootPage, prefix); entries != "" {
		if e, _ := entryAt(entries, 0); strings.HasPrefix(e.Key, prefix) {
			return e
		}
	}
	return Entry{}
}

// Drain removes entries from the lowest on, and passes each to yield after its removal.
func (t Tree) Drain(yield func(Entry) bool) {
	for e := t.First(""); e.N != 0; e = t.First("") {
		t.Set(e.Key, 0)
		if !yield(e) {
			return
		}
	}
}

// Clear removes all entries.
func (t Tree) Clear() { t.Drain(func(Entry) bool { return true }) }

// Set gives a key a number, or removes it with 0. It returns the previous number, or 0.
func (t Tree) Set(key string, n int64) int64 { return t.set(rootPage, Entry{key, n}).old }

// outcome is the effect of a change on a subtree.
type outcome struct {
	old     int64
	emptied bool
	sibling Entry // points to the upper half of its root, if that was split
}

func (t Tree) set(id int64, e Entry) (o outcome) {
	p := t.read(id)
	found, from, to := p.search(e.Key) // e, unless its number is 0, is to replace the bytes between these offsets
	if p.level > 0 {
		o = t.set(found.N, e)
		if !o.emptied && o.sibling.N == 0 {
			return o
		} else if !o.emptied {
			from = to
		}
		e = o.sibling
	} else {
		if found.Key == e.Key {
			o.old = found.N
		} else {
			to = from
		}
		if o.old == e.N {
			return o
		}
	}
	p.entries = p.entries[:from] + t.encode(e) + p.entries[to:]
	return outcome{o.old, p.entries == "", t.writeOrSplit(id, p)}
}

func (t Tree) encode(e Entry) string {
	if e.N == 0 {
		return ""
	}
	t.store.entryBuf = appendEntry(t.store.entryBuf[:0], e)
	return string(t.store.entryBuf)
}

// writeOrSplit stores a changed page. It returns the entry that its parent must add, if any. The root keeps its number when it splits.
func (t Tree) writeOrSplit(id int64, p page) (sibling Entry) {
	at := 0
	if len(p.entries) > PageBytes {
		at, sibling.Key = p.middle()
	}
	if at == 0 {
		t.write(id, p.level, p.entries)
		return Entry{}
	}
	sibling.N = t.Serial()
	t.write(sibling.N, p.level, strings.Clone(p.entries[at:]))
	if id == rootPage {
		id = t.Serial()
		t.write(rootPage, p.level+1, t.encode(Entry{N: id})+t.encode(sibling))
	}
	t.write(id, p.level, strings.Clone(p.entries[:at]))
	return sibling
}
