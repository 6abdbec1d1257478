package disk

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

// version is what was written for a key: a kind, and then the value.
type version []byte

const (
	kindTombstone = iota
	kindValue
)

func (v version) deleted() bool { return v[0] == kindTombstone }
func (v version) value() []byte { return v[1:len(v):len(v)] }

// buffer is the writes to a partition that are in no run yet.
type buffer struct {
	// data is entries in the order of their writes: the lengths of key and version as uvarints, the key, the version.
	data []byte
	n    int
	// slots is a hash table of offsets in data, plus 1. Only look-ups fill it: many buffers are flushed before there is one.
	slots   []uint32
	frozen  bool // an upload may read data, which therefore is not used again
	indexed int  // bytes of data that are in slots
}

// spare has the memory of earlier buffers, by the binary logarithm of its size. Without it, each byte that is written would make two of garbage.
var spare [21]sync.Pool

func allocate(size int) []byte {
	class := bits.Len(uint(size - 1))
	if class >= len(spare) {
		return make([]byte, 0, size)
	}
	if b, ok := spare[class].Get().(*[]byte); ok {
		return (*b)[:0]
	}
	return make([]byte, 0, 1<<class)
}

// release empties b, and gives its memory to later buffers.
func (b *buffer) release() {
	if class, data := bits.Len(uint(cap(b.data)-1)), b.data; class < len(spare) && !b.frozen {
		spare[class].Put(&data)
	}
	*b = buffer{}
}

func (b *buffer) empty() bool { return b.n == 0 }

// add returns by how many bytes the buffer's memory has grown.
func (b *buffer) add(key []byte, kind byte, value []byte) (grown int) {
	had := cap(b.data)
	if need := len(b.data) + len(key) + len(value) + 2*binary.MaxVarintLen32 + 1; need > had {
		old := *b
		b.data, b.frozen = append(allocate(need), old.data...), false
		old.release()
	}
	d := binary.AppendUvarint(binary.AppendUvarint(b.data, uint64(len(key))), uint64(len(value)+1))
	b.data = append(append(append(d, key...), kind), value...)
	b.n++
	return cap(b.data) - had
}

func (b *buffer) entry(at int) (key []byte, v version, next int) {
	keyLen, n := binary.Uvarint(b.data[at:])
	versionLen, m := binary.Uvarint(b.data[at+n:])
	at += n + m
	mid := at + int(keyLen)
	next = mid + int(versionLen)
	return b.data[at:mid], b.data[mid:next], next
}

// get is the newest version of key, or nil.
func (b *buffer) get(key []byte) version {
	if b.empty() {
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
func (b *buffer) find(key []byte) (*uint32, version) {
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

// abbreviate is the first 8 bytes of a key, as a number that sorts as they do.
func abbreviate(key []byte) uint64 {
	if len(key) >= 8 {
		return binary.BigEndian.Uint64(key)
	}
	var padded [8]byte
	copy(padded[:], key)
	return binary.BigEndian.Uint64(padded[:])
}

// sorted visits the newest version of each key, in the order of the keys. It returns order, which is memory for it to work in.
//
// It sorts numbers, which is several times as fast as sorting keys: 32 bits in which the keys differ, above the offset of the entry.
func (b *buffer) sorted(order []uint64, visit func(key []byte, v version)) []uint64 {
	order = order[:0]
	least, most := uint64(math.MaxUint64), uint64(0)
	for at := 0; at < len(b.data); {
		key, _, next := b.entry(at)
		x := abbreviate(key)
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
