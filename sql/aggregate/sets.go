package aggregate

import (
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// Sets is implemented by the Counts of a function with CountsOnce. A key is that of Counts.
type Sets interface {
	// Bytes returns the memory of a set, without its stamps.
	Bytes(acc unsafe.Pointer) int
	// EncodingCost is how long encoding a value takes, relative to an integer.
	EncodingCost() int
	// Stamp returns the time of the last row with a key, if there is one.
	Stamp(s *Stamps, key string) (at flow.Time, ok bool)
	SetStamp(s *Stamps, key string, at flow.Time)
}

const slotBytes = 8

func (*seenCounts) Bytes(acc unsafe.Pointer) int { return slotBytes * len((*Seen)(acc).Slots) }

func (*seenCounts) EncodingCost() int { return 1 }

func (*seenCounts) Stamp(s *Stamps, key string) (flow.Time, bool) {
	at, ok := s.Ints[intAt(key)]
	return at, ok
}

func (*seenCounts) SetStamp(s *Stamps, key string, at flow.Time) { s.ints()[intAt(key)] = at }

func (*keySetCounts) Bytes(acc unsafe.Pointer) int {
	s := (*keySet)(acc)
	return slotBytes*len(s.slots) + len(s.keys)
}

// EncodingCost is higher because the keys are sorted.
func (*keySetCounts) EncodingCost() int { return 4 }

func (*keySetCounts) Stamp(s *Stamps, key string) (flow.Time, bool) {
	at, ok := s.Strings[key]
	return at, ok
}

func (*keySetCounts) SetStamp(s *Stamps, key string, at flow.Time) {
	s.strings()[strings.Clone(key)] = at
}
