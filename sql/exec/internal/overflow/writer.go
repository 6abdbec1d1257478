package overflow

// writerPages is how many pages of keys a Writer collects before it applies them.
const writerPages = 64

// Writer is Tree.Set for many keys. It rewrites a page only once for a run of ascending keys. The tree may lack the changes until Flush.
type Writer struct {
	Tree    Tree
	pending []Entry
	bytes   int
}

// Set gives a key a number, or removes it with 0. The key must stay valid until Flush.
func (w *Writer) Set(key string, n int64) {
	if k := len(w.pending); k > 0 && (key <= w.pending[k-1].Key || w.bytes >= writerPages*PageBytes) {
		w.Flush()
		w.Tree.store.Trim()
	}
	w.pending, w.bytes = append(w.pending, Entry{key, n}), w.bytes+len(key)
}

// Replace removes one entry, and adds another that has the same neighbors. A reader of the tree always finds exactly one of the two.
func (w *Writer) Replace(old string, e Entry) {
	low, high := Entry{Key: old}, e
	if old > e.Key {
		low, high = high, low
	}
	w.Set(low.Key, low.N)
	w.pending, w.bytes = append(w.pending, high), w.bytes+len(high.Key)
}

// Flush applies the pending changes.
func (w *Writer) Flush() {
	if len(w.pending) == 0 {
		return
	}
	w.Tree.SetAll(w.pending)
	clear(w.pending)
	w.pending, w.bytes = w.pending[:0], 0
}

// Drop removes all entries, a page at a time and within the memory budget.
func (t Tree) Drop() { t.dropSubtree(rootPage) }

func (t Tree) dropSubtree(id int64) {
	p := t.read(id)
	for at := 0; p.level > 0 && at < len(p.entries); {
		var child Entry
		child, at = entryAt(p.entries, at)
		t.dropSubtree(child.N)
	}
	t.write(id, 0, "")
	t.store.Trim()
}
