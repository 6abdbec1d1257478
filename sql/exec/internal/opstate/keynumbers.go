package opstate

import (
	"hash/maphash"

	"github.com/weirstream/weir/internal/slicepool"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// KeyNumbers numbers distinct keys from 0, in the order of their arrival. It serves sets that grow until they are dropped as a whole, for
// which it makes far less garbage than a map. The zero value is empty.
type KeyNumbers struct {
	keys []string
	// slots is a hash table with open addressing. A slot has 32 bits of a key's hash above its number plus 1, or is 0.
	slots []uint64
	chunk []byte // has the latest copies, and is never overwritten
}

var (
	keySeed    = maphash.MakeSeed()
	spareKeys  slicepool.Pool[string]
	spareSlots slicepool.Pool[uint64]
)

// Key returns the key that has a number.
func (n *KeyNumbers) Key(number int) string { return n.keys[number] }

// Find returns the number of a key, and whether it has one.
func (n *KeyNumbers) Find(key string) (number int, found bool) {
	if len(n.keys) == 0 {
		return 0, false
	}
	slot := *n.slotOf(key, maphash.String(keySeed, key)>>32)
	return int(uint32(slot)) - 1, slot != 0
}

// Add returns the number of a key, and whether it is new. It copies a new key.
func (n *KeyNumbers) Add(key string) (number int, added bool) {
	if 2*len(n.keys) >= len(n.slots) {
		n.grow()
	}
	hash := maphash.String(keySeed, key) >> 32
	slot := n.slotOf(key, hash)
	if *slot != 0 {
		return int(uint32(*slot)) - 1, false
	}
	number = len(n.keys)
	n.keys = spareKeys.Extend(n.keys, 1)
	n.keys[number], *slot = n.Copy(key), hash<<32|uint64(len(n.keys))
	return number, true
}

// slotOf returns the slot that has a key, or else the free one where it belongs.
func (n *KeyNumbers) slotOf(key string, hash uint64) *uint64 {
	for at := hash; ; at++ {
		slot := &n.slots[at&uint64(len(n.slots)-1)]
		if *slot == 0 || *slot>>32 == hash && n.keys[uint32(*slot)-1] == key {
			return slot
		}
	}
}

func (n *KeyNumbers) grow() {
	const firstSlots = 16
	old := n.slots
	n.slots = spareSlots.Get(max(2*len(old), firstSlots))
	clear(n.slots)
	mask := uint64(len(n.slots) - 1)
	for _, slot := range old {
		if slot == 0 {
			continue
		}
		at := slot >> 32 & mask
		for n.slots[at] != 0 {
			at = (at + 1) & mask
		}
		n.slots[at] = slot
	}
	spareSlots.Put(old)
}

// Copy returns a copy of s that shares an allocation with the keys. It stays valid after Reset.
func (n *KeyNumbers) Copy(s string) string {
	const minChunk, maxChunk = 256, 16 << 10
	if s == "" {
		return ""
	}
	if len(s) > cap(n.chunk)-len(n.chunk) {
		n.chunk = make([]byte, 0, max(len(s), min(2*cap(n.chunk), maxChunk), minChunk))
	}
	n.chunk = append(n.chunk, s...)
	return rowdata.View(n.chunk[len(n.chunk)-len(s):])
}

// Reset removes all keys, and keeps no memory.
func (n *KeyNumbers) Reset() {
	clear(n.keys)
	spareKeys.Put(n.keys)
	spareSlots.Put(n.slots)
	*n = KeyNumbers{}
}
