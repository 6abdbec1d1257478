package batch

import (
	"math/bits"
	"reflect"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

const (
	// slabGroups is the number of groups whose accumulators are allocated together.
	slabGroups = column.BatchRows
	// maxGroups limits the groups of one groupTable, so that it has fewer than 2^32 slots. A slot stores only 32 bits of
	// its hash, and these must be enough to find its new position when the table grows.
	maxGroups = 1 << 30
	// stringHeaderBytes is the size of a string without its contents.
	stringHeaderBytes = 16
)

// groupTable is a hash table that numbers groups in order of appearance, and holds their keys and accumulators. The
// accumulators of a group are one value of groupType, which is known only at run time. They are allocated in slabs that
// never move, and are passed around as unsafe pointers.
type groupTable struct {
	form      rowdata.Form     // the physical types of the key
	columns   []int            // the key columns of the input
	groupType reflect.Type     // the type of a group's accumulators
	n         int              // the number of groups
	keys      []column.Column  // row g has the key of group g
	textBytes int64            // the memory of the strings in keys
	slabs     []unsafe.Pointer // each has the accumulators of slabGroups groups
	// slots is an open-addressing table. A slot holds the upper 32 bits of a hash, and the number of a group plus 1.
	slots []uint64
	shift uint // hash >> shift is the first slot to try

	// Scratch memory of find.
	hashes  []uint64
	groups  []int32 // the result
	fresh   []int32 // the rows that start a new group
	unequal []int32 // the indexes into rows at which the hash led to a group with another key
}

// find returns the group of each of rows. It adds groups if insert is set, and otherwise returns -1 for rows without
// one. It matches by hash first, then compares the keys column by column, and repeats the lookup only where they
// differ.
func (t *groupTable) find(b *column.Batch, rows []int32, insert bool) []int32 {
	t.groups = rowdata.Resize(t.groups, len(rows))
	if len(t.form) == 0 { // without a key, all rows are in group 0
		clear(t.groups)
		if t.n == 0 {
			t.add(b, rows[:1])
		}
		return t.groups
	}
	if insert {
		t.grow(t.n + len(rows))
	}
	t.hashes = hashKeys(t.hashes, t.form, b, t.columns, rows)
	t.fresh = t.fresh[:0]
	t.unequal = t.unequal[:0]
	// shift is below 64. The mask tells the compiler so, which then omits its check for larger shifts.
	slots, groups, shift := t.slots, t.groups, t.shift&63
	for i, h := range t.hashes {
		at := h >> shift
		for slots[at] != 0 && slots[at]>>32 != h>>32 {
			at = (at + 1) & uint64(len(slots)-1)
		}
		if slots[at] == 0 && insert {
			t.fresh = append(t.fresh, rows[i])
			slots[at] = h>>32<<32 | uint64(t.n+len(t.fresh)) // the group that add creates below
		}
		// If the slot is empty, assume group 0. The comparison below then fails, and findOne returns -1.
		groups[i] = max(0, int32(slots[at])-1)
	}
	t.add(b, t.fresh)
	for k, p := range t.form {
		t.unequal = appendUnequal(t.unequal, &b.Columns[t.columns[k]], &t.keys[k], p, rows, groups)
	}
	for _, i := range t.unequal {
		groups[i] = t.findOne(b, rows[i:i+1], t.hashes[i], insert)
	}
	return groups
}

// findOne is find for a single row, and compares keys while it probes.
func (t *groupTable) findOne(b *column.Batch, row []int32, h uint64, insert bool) int32 {
	at := h >> (t.shift & 63) // the mask only saves a check, as in find
	for ; t.slots[at] != 0; at = (at + 1) & uint64(len(t.slots)-1) {
		group := int32(t.slots[at]) - 1
		equal := t.slots[at]>>32 == h>>32
		for k := 0; equal && k < len(t.form); k++ {
			equal = rowdata.EqualValues(&b.Columns[t.columns[k]], &t.keys[k], t.form[k], row[0], group)
		}
		if equal {
			return group
		}
	}
	if !insert {
		return -1
	}
	t.add(b, row)
	t.slots[at] = h>>32<<32 | uint64(t.n)
	return int32(t.n - 1)
}

// add appends a group for each of rows.
func (t *groupTable) add(b *column.Batch, rows []int32) {
	for k, p := range t.form {
		c := &t.keys[k]
		c.Gather(p, t.n, &b.Columns[t.columns[k]], rows)
		if p != types.Texts {
			continue
		}
		texts, size := c.Texts[t.n:], 0
		for _, s := range texts {
			size += len(s)
		}
		var copies strings.Builder // the input's strings may keep much larger buffers alive
		copies.Grow(size)
		for i, s := range texts {
			copies.WriteString(s)
			texts[i] = copies.String()[copies.Len()-len(s):]
		}
		t.textBytes += int64(size + stringHeaderBytes*len(texts))
	}
	t.n += len(rows)
	for len(t.slabs)*slabGroups < t.n {
		size := slabGroups
		if len(t.form) == 0 {
			size = 1
		}
		t.slabs = append(t.slabs, reflect.MakeSlice(reflect.SliceOf(t.groupType), size, size).UnsafePointer())
	}
}

// grow makes room for n groups in slots, which is kept at most two thirds full.
func (t *groupTable) grow(n int) {
	if n+n/2 < len(t.slots) {
		return
	}
	old := t.slots
	width := bits.Len(uint(n + n/2))
	t.slots = make([]uint64, 1<<width)
	t.shift = uint(64 - width)
	for _, slot := range old {
		if slot == 0 {
			continue
		}
		at := slot >> t.shift
		for t.slots[at] != 0 {
			at = (at + 1) & uint64(len(t.slots)-1)
		}
		t.slots[at] = slot
	}
}

// accumulators returns the accumulators of the given groups, reusing the memory of to.
func (t *groupTable) accumulators(to []unsafe.Pointer, groups []int32) []unsafe.Pointer {
	to = rowdata.Resize(to, len(groups))
	size, slabs := t.groupType.Size(), t.slabs
	for i, g := range groups {
		to[i] = unsafe.Add(slabs[uint32(g)/slabGroups], uintptr(uint32(g)%slabGroups)*size)
	}
	return to
}
