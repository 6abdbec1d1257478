package matview

import (
	"slices"
	"sort"
	"strings"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

// nodeBytes is the size above which a node is split. A changed entry makes the next checkpoint write its whole leaf.
const nodeBytes = 4 << 10

// item is an entry of a leaf, which has no child, or a pointer in an inner node. There key is a lower bound of the child's
// entries, except in the first item, which also takes all smaller ones.
type item struct {
	key   string
	child int64
}

// decodeNode returns the items of a page. They share its memory.
func decodeNode(page string) []item {
	n, page := cutInt(page)
	items := make([]item, n)
	for i := range items {
		size, width := rowdata.Uvarint(page)
		size /= 2 // it was written with a sign
		items[i].key, page = page[width:width+size], page[width+size:]
		child, width := rowdata.Uvarint(page)
		items[i].child, page = int64(child/2), page[width:]
	}
	return items
}

func appendNode(buf []byte, items []item) []byte {
	buf = rowdata.AppendInt(buf, int64(len(items)))
	for _, it := range items {
		buf = rowdata.AppendInt(rowdata.AppendText(buf, it.key), it.child)
	}
	return buf
}

func isLeaf(items []item) bool { return len(items) == 0 || items[0].child == 0 }

// treeHeader describes the tree of one subtask.
type treeHeader struct {
	root    int64 // 0 if the tree is empty
	last    int64 // the highest number of a page so far
	entries int64
}

func (h *treeHeader) fields() []*int64 { return []*int64{&h.root, &h.last, &h.entries} }

// edit adds an entry to a tree, or removes it.
type edit struct {
	entry  string
	remove bool
}

// btree is a set of strings in a B+ tree. Edits are applied in sorted batches, so each page is rewritten once for a batch.
// Nodes are deleted when they are empty, and are not merged before.
type btree struct {
	pages
	treeHeader
	buf     []byte
	visited int // pages
}

// apply makes edits, no two of which have the same entry. It trims the subtask's state.
func (t *btree) apply(edits []edit) {
	slices.SortFunc(edits, func(a, b edit) int { return strings.Compare(a.entry, b.entry) })
	level := t.editNode(t.root, edits)
	for len(level) > 1 {
		level = t.write(0, level)
	}
	t.root = 0
	for len(level) == 1 && !isLeaf(level) { // a root with one child is replaced by that
		if t.root != 0 {
			t.remove(t.root)
		}
		t.root = level[0].child
		level = decodeNode(t.get(t.root))
	}
}

// editNode applies sorted edits to a subtree, and returns pointers to the nodes that replace its root. id is 0 for an empty one.
func (t *btree) editNode(id int64, edits []edit) []item {
	t.visited++
	if t.visited%pagesPerTrim == 0 {
		t.ctx.State().Trim()
	}
	var old []item
	if id != 0 {
		old = decodeNode(t.get(id))
	}
	if isLeaf(old) {
		return t.write(id, t.merge(old, edits))
	}
	items := make([]item, 0, len(old)+1)
	for i, it := range old {
		n := len(edits)
		if i+1 < len(old) {
			n = sort.Search(n, func(k int) bool { return edits[k].entry >= old[i+1].key })
		}
		if n == 0 {
			items = append(items, it)
		} else if parts := t.editNode(it.child, edits[:n]); len(parts) > 0 {
			parts[0].key = it.key
			items = append(items, parts...)
		}
		edits = edits[n:]
	}
	if slices.Equal(items, old) {
		return []item{{child: id}}
	}
	return t.write(id, items)
}

// merge returns the entries of a leaf after sorted edits.
func (t *btree) merge(old []item, edits []edit) []item {
	items := make([]item, 0, len(old)+len(edits))
	t.entries -= int64(len(old))
	for _, e := range edits {
		n, found := slices.BinarySearchFunc(old, e.entry, func(it item, entry string) int { return strings.Compare(it.key, entry) })
		items, old = append(items, old[:n]...), old[n:]
		if found {
			old = old[1:]
		}
		if !e.remove {
			items = append(items, item{key: e.entry})
		}
	}
	items = append(items, old...)
	t.entries += int64(len(items))
	return items
}

// write stores items in nodes of similar size, and returns pointers to those. The first reuses the page id, unless that is 0.
func (t *btree) write(id int64, items []item) (pointers []item) {
	if len(items) == 0 && id != 0 {
		t.remove(id)
	}
	total := 0
	for _, it := range items {
		total += len(it.key)
	}
	for share := total/(total/nodeBytes+1) + 1; len(items) > 0; id = 0 {
		n := 0
		for size := 0; n < len(items) && (size < share || n < 2); n++ { // with two items, each level is shorter than the one below
			size += len(items[n].key)
		}
		if id == 0 {
			t.last++
			id = t.last
		}
		t.buf = appendNode(t.buf[:0], items[:n])
		t.put(id, t.buf)
		pointers, items = append(pointers, item{strings.Clone(items[0].key), id}), items[n:]
	}
	return pointers
}

// treeCursor reads a range of a stored tree in order.
type treeCursor struct {
	node     func(id int64) ([]item, error)
	from, to string // to is excluded, and "" stands for the end
	reverse  bool
	stack    [][]item // for each level, the items in the range that have not been visited
	entry    string   // the current one; "" after the last
}

// advance moves to the next entry.
func (c *treeCursor) advance() error {
	for c.entry = ""; len(c.stack) > 0; {
		top := len(c.stack) - 1
		if len(c.stack[top]) == 0 {
			c.stack = c.stack[:top]
			continue
		}
		left := c.stack[top]
		next, rest := left[0], left[1:]
		if c.reverse {
			next, rest = left[len(left)-1], left[:len(left)-1]
		}
		c.stack[top] = rest
		if next.child == 0 {
			c.entry = next.key
			return nil
		}
		items, err := c.node(next.child)
		if err != nil {
			return err
		}
		c.stack = append(c.stack, c.clip(items))
	}
	return nil
}

// clip returns the items of a node that may have entries in the range.
func (c *treeCursor) clip(items []item) []item {
	unbounded := 1 // the first key of an inner node says nothing
	if isLeaf(items) {
		unbounded = 0
	}
	keys := items[unbounded:]
	first := sort.Search(len(keys), func(i int) bool { return keys[i].key >= c.from })
	end := sort.Search(len(keys), func(i int) bool { return c.to != "" && keys[i].key >= c.to })
	return items[first:max(first, end+unbounded)]
}
