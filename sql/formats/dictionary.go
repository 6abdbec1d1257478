package formats

import "encoding/binary"

const (
	// longestInterned is the most bytes of a string in a dictionary: two words, less a byte for its length.
	longestInterned = 15
	// A dictionary has 1<<dictionaryBits slots, and is given up when half of them are not enough.
	dictionaryBits = 6
)

// dictionary interns the short strings of a column that has few, such as a status or a country. They then take no new
// memory, stay in the processor's caches, and compare equal by their address. In state they keep no other string alive.
type dictionary struct {
	slots *[1 << dictionaryBits]internedString // open addressing; nil before the first string, and when off
	used  int
	off   bool // the column has too many strings
}

type internedString struct {
	low, high uint64 // the bytes, padded with zeros; the last is the length plus 1, so high is 0 only in a free slot
	text      string
}

// intern returns the first n bytes of b as a string. n is at most longestInterned, and d must not be off.
func (d *dictionary) intern(b *[32]byte, n int) string {
	if d.slots == nil {
		d.slots = new([1 << dictionaryBits]internedString)
	}
	low := binary.LittleEndian.Uint64(b[:]) & (1<<uint(8*n) - 1)
	high := binary.LittleEndian.Uint64(b[8:])&(1<<uint(8*max(n-8, 0))-1) | uint64(n+1)<<56
	const golden = 0x9e3779b97f4a7c15
	for at := (low*golden + high) * golden >> (64 - dictionaryBits); ; at++ {
		slot := &d.slots[at%uint64(len(d.slots))]
		if slot.low == low && slot.high == high {
			return slot.text
		}
		if slot.high == 0 {
			*slot = internedString{low, high, string(b[:n])}
			d.used++
			if d.used > len(d.slots)/2 {
				d.slots, d.off = nil, true
			}
			return slot.text
		}
	}
}
