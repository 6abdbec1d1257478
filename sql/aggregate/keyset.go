package aggregate

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// keySet is a set of packed keys. It has no pointer for each key, so it costs the garbage collector nothing. It is stored as a Bag
// whose counts are 1.
type keySet struct {
	// slots is an open hash table whose length is a power of two. A slot has the upper half of a key's hash, and the position of the key
	// in keys plus 1. A free one is 0.
	slots []uint64
	keys  []byte // each after its length, as a uvarint
	n     int
}

// maxKeyBytes is the most that a slot can address. A checkpoint has the same limit for one accumulator.
const maxKeyBytes = math.MaxUint32 - 1

func hashKey(key []byte) uint32 {
	return uint32(flow.HashString(unsafe.String(unsafe.SliceData(key), len(key))) >> 32)
}

func (s *keySet) home(hash uint32) int { return int(hash) & (len(s.slots) - 1) }

// keyAt returns the key at a position, and the position of the next one.
func (s *keySet) keyAt(at int) (key []byte, next int) {
	size, w := uint64(s.keys[at]), 1
	if size >= 0x80 {
		size, w = binary.Uvarint(s.keys[at:])
	}
	next = at + w + int(size)
	return s.keys[at+w : next], next
}

// all yields the keys in the order in which they were added.
func (s *keySet) all(yield func(key []byte) bool) {
	for at := 0; at < len(s.keys); {
		var key []byte
		if key, at = s.keyAt(at); !yield(key) {
			return
		}
	}
}

// slot returns the slot that has a key, or the free one where it belongs. The table must not be empty.
func (s *keySet) slot(key []byte, hash uint32) *uint64 {
	for at := s.home(hash); ; at = (at + 1) & (len(s.slots) - 1) {
		slot := &s.slots[at]
		if *slot == 0 {
			return slot
		}
		if uint32(*slot>>32) == hash {
			if there, _ := s.keyAt(int(uint32(*slot)) - 1); bytes.Equal(there, key) {
				return slot
			}
		}
	}
}

// likely returns the position of the first key with a hash, without reading any key.
func (s *keySet) likely(hash uint32) (at int, ok bool) {
	for i := s.home(hash); s.n > 0 && s.slots[i] != 0; i = (i + 1) & (len(s.slots) - 1) {
		if uint32(s.slots[i]>>32) == hash {
			return int(uint32(s.slots[i])) - 1, true
		}
	}
	return 0, false
}

func (s *keySet) has(key []byte) bool { return s.n > 0 && *s.slot(key, hashKey(key)) != 0 }

// add copies a key into the set, and reports whether it is new.
func (s *keySet) add(key []byte, hash uint32) bool {
	_, fresh := s.insert(key, hash)
	return fresh
}

// insert is add that also returns the position of the key.
func (s *keySet) insert(key []byte, hash uint32) (at int, fresh bool) {
	if s.n >= len(s.slots)/4*3 {
		s.grow()
	}
	slot := s.slot(key, hash)
	if *slot != 0 {
		return int(uint32(*slot)) - 1, false
	}
	if uint64(len(s.keys)) > maxKeyBytes {
		fail("the distinct values of one group exceed 4 GiB: group by a hash bucket of the value first, and add up the results")
	}
	if need := len(key) + binary.MaxVarintLen32 + runIndexBytes; cap(s.keys)-len(s.keys) < need {
		s.keys = slices.Grow(s.keys, max(need, len(s.keys))) // append alone grows large slices by a quarter
	}
	at = len(s.keys)
	*slot = uint64(hash)<<32 | uint64(at+1)
	s.keys = append(binary.AppendUvarint(s.keys, uint64(len(key))), key...)
	s.n++
	return at, true
}

func (s *keySet) grow() {
	old := s.slots
	s.slots = make([]uint64, max(minSlots, 2*len(old)))
	for _, slot := range old {
		if slot == 0 {
			continue
		}
		at := s.home(uint32(slot >> 32))
		for s.slots[at] != 0 {
			at = (at + 1) & (len(s.slots) - 1)
		}
		s.slots[at] = slot
	}
}

// deleteFunc removes the keys for which drop is true, and frees their memory.
func (s *keySet) deleteFunc(drop func(key []byte) bool) {
	var left keySet
	for key := range s.all {
		if !drop(key) {
			left.add(key, hashKey(key))
		}
	}
	*s = left
}

// keySetCodec writes the bytes that package codec writes for a Bag.
type keySetCodec struct{}

var countCodec = codec.MustFor[int64]()

func (keySetCodec) Append(buf []byte, s *keySet) ([]byte, error) {
	if s.n == 0 {
		return append(buf, 0), nil
	}
	one, err := countCodec.Append(nil, new(int64(1)))
	entries := make([][]byte, 0, s.n)
	for at := 0; at < len(s.keys); {
		_, next := s.keyAt(at)
		entries, at = append(entries, s.keys[at:next]), next
	}
	slices.SortFunc(entries, bytes.Compare)
	buf = binary.AppendUvarint(buf, uint64(s.n)+1)
	for _, e := range entries {
		buf = append(append(buf, e...), one...)
	}
	return buf, err
}

func (keySetCodec) Read(buf []byte, s *keySet) (_ []byte, err error) {
	*s = keySet{}
	n, w := binary.Uvarint(buf)
	if w <= 0 {
		return nil, state.ErrDamaged
	}
	count := new(int64)
	for buf = buf[w:]; n > 1; n-- {
		size, w := binary.Uvarint(buf)
		if w <= 0 || size > uint64(len(buf)-w) {
			return nil, state.ErrDamaged
		}
		key := buf[w:][:size]
		if buf, err = countCodec.Read(buf[w+len(key):], count); err != nil {
			return nil, err
		}
		if *count > 0 {
			s.add(key, hashKey(key))
		}
	}
	return buf, nil
}
