package writebuf

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"sync"

	"github.com/weirstream/weir/flow"
)

// Version is what was written for a key: a kind, and then the value.
type Version []byte

// The kinds of a Version. Checkpoints contain these numbers.
const (
	Tombstone = 0
	Value     = 1
)

// Deleted reports whether v is a tombstone.
func (v Version) Deleted() bool { return v[0] == Tombstone }

// Value returns v without its kind.
func (v Version) Value() []byte { return v[1:len(v):len(v)] }

// Buffer holds writes that are in no file yet. The zero Buffer is empty.
type Buffer struct {
	// data is entries in the order of their writes: the lengths of key and version as uvarints, the key, the version.
	data []byte
	n    int
	// slots is a hash table of offsets in data, plus 1. Only look-ups fill it: many buffers are flushed before there is one.
	slots   []uint32
	frozen  bool // another goroutine may read data, which therefore is not reused
	indexed int  // bytes of data that are in slots
}

// Len is the number of writes.
func (b *Buffer) Len() int { return b.n }

// Size is the bytes of all writes.
func (b *Buffer) Size() int { return len(b.data) }

// Cap is the bytes allocated for writes.
func (b *Buffer) Cap() int { return cap(b.data) }

// Freeze returns the writes so far, for another goroutine. b may still be written to.
func (b *Buffer) Freeze() Buffer {
	b.frozen = true
	return Buffer{data: b.data, n: b.n}
}

// Reset empties b and keeps its memory. It must not have been frozen.
func (b *Buffer) Reset() {
	clear(b.slots)
	b.data, b.n, b.indexed = b.data[:0], 0, 0
}

// spare has the memory of earlier buffers, by the binary logarithm of its size. Without it, each byte that is written would make two of garbage.
var spare [25]sync.Pool

func allocate(size int) []byte {
	class := bits.Len(uint(size - 1))
	if class >= len(spare) {
		return make([]byte, 0, size+size/4) // without room to spare, each write would copy the buffer
	}
	if b, ok := spare[class].Get().(*[]byte); ok {
		return (*b)[:0]
	}
	return make([]byte, 0, 1<<class)
}

// Release empties b, and gives its memory to later buffers.
func (b *Buffer) Release() {
	if class, data := bits.Len(uint(cap(b.data)-1)), b.data; class < len(spare) && !b.frozen {
		spare[class].Put(&data)
	}
	*b = Buffer{}
}

// Empty reports whether b has no writes.
func (b *Buffer) Empty() bool { return b.n == 0 }

// Add appends a write, and returns by how many bytes the buffer's memory has grown.
func (b *Buffer) Add(key []byte, kind byte, value []byte) (grown int) {
	had := cap(b.data)
	if need := len(b.data) + len(key) + len(value) + 2*binary.MaxVarintLen32 + 1; need > had {
		old := *b
		b.data, b.frozen = append(allocate(need), old.data...), false
		old.Release()
	}
	d := binary.AppendUvarint(binary.AppendUvarint(b.data, uint64(len(key))), uint64(len(value)+1))
	b.data = append(append(append(d, key...), kind), value...)
	b.n++
	return cap(b.data) - had
}

func (b *Buffer) entry(at int) (key []byte, v Version, next int) {
	keyLen, n := binary.Uvarint(b.data[at:])
	versionLen, m := binary.Uvarint(b.data[at+n:])
	at += n + m
	mid := at + int(keyLen)
	next = mid + int(versionLen)
	return b.data[at:mid], b.data[mid:next], next
}

// Get is the newest version of key, or nil.
func (b *Buffer) Get(key []byte) Version {
	if b.Empty() {
		return nil
	}
	if 4*b.n > 3*len(b.slots) {
		b.slots, b.indexed = make([]uint32, 2<<bits.Len(uint(b.n))), 0
	}
	for b.indexed < len(b.data) {
		k, _, next := b.entry(b.indexed)
		slot, _ := b.find(k)
		*slot, b.indexed = uint32(b.indexed+1), next
	}
	_, v := b.find(key)
	return v
}

// find is the slot of key and its version, or a free slot and nil.
func (b *Buffer) find(key []byte) (*uint32, Version) {
	for i := flow.HashBytes(key); ; i++ {
		slot := &b.slots[i&uint64(len(b.slots)-1)]
		if *slot == 0 {
			return slot, nil
		}
		if k, v, _ := b.entry(int(*slot - 1)); bytes.Equal(k, key) {
			return slot, v
		}
	}
}

// Abbreviate is the first 8 bytes of a key, as a number that sorts as they do.
func Abbreviate(key []byte) uint64 {
	if len(key) >= 8 {
		return binary.BigEndian.Uint64(key)
	}
	var padded [8]byte
	copy(padded[:], key)
	return binary.BigEndian.Uint64(padded[:])
}

// Sorted visits the newest version of each key, in the order of the keys. It returns order, which is memory for it to work in.
//
// It sorts numbers, which is several times as fast as sorting keys: 32 bits in which the keys differ, above the offset of the entry.
func (b *Buffer) Sorted(order []uint64, visit func(key []byte, v Version)) []uint64 {
	order = slices.Grow(order[:0], b.n)
	least, most := uint64(math.MaxUint64), uint64(0)
	for at := 0; at < len(b.data); {
		key, _, next := b.entry(at)
		x := Abbreviate(key)
		order, least, most, at = append(order, x), min(least, x), max(most, x), next
	}
	shift, at := bits.LeadingZeros64(most-least), 0
	for i, x := range order {
		order[i] = (x-least)<<shift&^math.MaxUint32 | uint64(at)
		_, _, at = b.entry(at)
	}
	slices.Sort(order)
	keyOf := func(x uint64) []byte {
		key, _, _ := b.entry(int(uint32(x)))
		return key
	}
	for rest := order; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n]>>32 == rest[0]>>32 {
			n++
		}
		if n > 1 {
			slices.SortFunc(rest[:n], func(x, y uint64) int { return cmp.Or(bytes.Compare(keyOf(x), keyOf(y)), cmp.Compare(x, y)) })
		}
		for i, x := range rest[:n] {
			if key, v, _ := b.entry(int(uint32(x))); i == n-1 || !bytes.Equal(key, keyOf(rest[i+1])) {
				visit(key, v)
			}
		}
		rest = rest[n:]
	}
	return order
}
