package failedrows

import (
	"encoding/binary"
	"maps"
	"math/bits"
	"slices"

	"github.com/weirstream/weir/flow"
)

const (
	// A message is added to one cell in each of several layers. With three, two messages share all their cells once in 14,000 cases.
	layers = 3
	// Each layer takes layerBits of a message's hash. slotBits of them select one of eight slots, and the trailing zeros of the
	// others a level. So each level gets half as many messages as the one below.
	layerBits, slotBits = 32, 3
	wordBytes           = 4
)

// Set is a multiset of error messages. Its count is exact, and it can almost always return one of its messages. The zero Set is empty.
//
// Millions of rows may fail while a table fills, and any one of them may remain, so neither all messages nor the first few can be kept.
// A Set is an L0 sampler: it has the sums of the messages in some cells, whose number grows with the logarithm of the count. At some
// level a cell has a single message. Sums also make it irrelevant which subtask gets the retraction of a row.
type Set struct {
	count int64
	cells map[uint64]cell
}

// cell is the element-wise sum of some messages. Each message contributes a count of 1, its hash, its length, and then its text in words
// of four bytes. If all messages of a cell are equal, dividing by the count restores the text, and the hash confirms it. Trailing zeros
// are trimmed, so a cell is empty once its messages are removed.
type cell []int64

const (
	countField = iota
	hashField
	lengthField
	firstWord
)

// Count returns the number of messages.
func (s *Set) Count() int64 { return s.count }

// Add adds copies of a message, or removes some if copies is negative.
func (s *Set) Add(message string, copies int64) {
	hash := flow.HashString(message)
	added := cell{countField: copies, hashField: copies * int64(hash), lengthField: copies * int64(len(message))}
	for at := 0; at < len(message); at += wordBytes {
		var word [wordBytes]byte
		copy(word[:], message[at:])
		added = append(added, copies*int64(binary.LittleEndian.Uint32(word[:])))
	}
	s.count += copies
	for layer := range uint64(layers) {
		own := flow.HashString(string(binary.LittleEndian.AppendUint64([]byte{byte(layer)}, hash))) >> (64 - layerBits)
		level, slot := uint64(bits.TrailingZeros64(own>>slotBits)), own%(1<<slotBits)
		s.addTo((level*layers+layer)<<slotBits|slot, added)
	}
}

func (s *Set) addTo(place uint64, added cell) {
	c := s.cells[place]
	c = append(c, make(cell, max(0, len(added)-len(c)))...)
	for i, n := range added {
		c[i] += n
	}
	for len(c) > 0 && c[len(c)-1] == 0 {
		c = c[:len(c)-1]
	}
	if len(c) == 0 {
		delete(s.cells, place)
		return
	}
	if s.cells == nil {
		s.cells = map[uint64]cell{}
	}
	s.cells[place] = c
}

// Example returns one of the messages, or "" if it finds none. Equal sets return the same.
func (s *Set) Example() string {
	for _, place := range slices.Sorted(maps.Keys(s.cells)) {
		if message := s.cells[place].only(); message != "" {
			return message
		}
	}
	return ""
}

// only returns the message of a cell that has nothing but copies of it, and otherwise "".
func (c cell) only() string {
	if len(c) <= firstWord || c[countField] <= 0 {
		return ""
	}
	copies := c[countField]
	var text []byte
	for _, sum := range c[firstWord:] {
		text = binary.LittleEndian.AppendUint32(text, uint32(sum/copies))
	}
	message := string(text[:min(max(c[lengthField]/copies, 0), int64(len(text)))])
	if copies*int64(flow.HashString(message)) != c[hashField] {
		return ""
	}
	return message
}
