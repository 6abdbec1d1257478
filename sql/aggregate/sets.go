package aggregate

import "unsafe"

// Sets is implemented by the Counts of a function with CountsOnce.
type Sets interface {
	// Bytes returns the memory of a set, without its stamps.
	Bytes(acc unsafe.Pointer) int
	// EncodingCost is how long encoding a value takes, relative to an integer.
	EncodingCost() int
}

const slotBytes = 8

func (*seenCounts) Bytes(acc unsafe.Pointer) int { return slotBytes * len((*Seen)(acc).Slots) }

func (*seenCounts) EncodingCost() int { return 1 }

func (*keySetCounts) Bytes(acc unsafe.Pointer) int {
	s := (*keySet)(acc)
	return slotBytes*len(s.slots) + len(s.keys)
}

// EncodingCost is higher because the keys are sorted.
func (*keySetCounts) EncodingCost() int { return 4 }
