package disk

import (
	"bytes"
	"encoding/binary"
	"sort"
)

// A block has the layout of Pebble's row blocks. Each entry is three uvarints (the length of the prefix shared with the previous key,
// of the rest of the key, and of the value), then those bytes. Every restartInterval entries a key is written whole. The offsets
// of these restarts and their count follow the entries, as little-endian uint32.

// blockWriter builds blocks, one after the other.
type blockWriter struct {
	data, last []byte
	restarts   []uint32
	entries    int
}

// add takes an entry whose key is behind all that were added.
func (w *blockWriter) add(key, value []byte) {
	shared := 0
	if w.entries%restartInterval == 0 {
		w.restarts = append(w.restarts, uint32(len(w.data)))
	} else {
		for n := min(len(key), len(w.last)); shared < n && key[shared] == w.last[shared]; {
			shared++
		}
	}
	for _, n := range [...]int{shared, len(key) - shared, len(value)} {
		w.data = binary.AppendUvarint(w.data, uint64(n))
	}
	w.data, w.last = append(append(w.data, key[shared:]...), value...), append(w.last[:0], key...)
	w.entries++
}

// size is what finish would return, in bytes.
func (w *blockWriter) size() int { return len(w.data) + 4*len(w.restarts) + 4 }

// finish returns a block that has an entry at least. It is valid until the next add.
func (w *blockWriter) finish() []byte {
	block := w.data
	for _, offset := range w.restarts {
		block = binary.LittleEndian.AppendUint32(block, offset)
	}
	block = binary.LittleEndian.AppendUint32(block, uint32(len(w.restarts)))
	w.data, w.restarts, w.entries = block[:0], w.restarts[:0], 0
	return block
}

// blockReader reads a block whose checksum was verified.
type blockReader struct {
	entries, restarts []byte
	at                int // of the next entry
	key, value        []byte
}

// open goes before the first entry of a block. It returns false unless that has restarts.
func (r *blockReader) open(block []byte) bool {
	end := len(block) - 4
	if end < 0 {
		return false
	}
	size := 4 * int64(binary.LittleEndian.Uint32(block[end:]))
	if size == 0 || size > int64(end) {
		return false
	}
	r.entries, r.restarts, r.at = block[:end-int(size)], block[end-int(size):end], 0
	if r.key == nil {
		r.key = make([]byte, 0, 64) // an empty key must not be nil
	}
	return true
}

// header decodes the lengths of the entry at an offset, and returns where its key's bytes begin.
func (r *blockReader) header(at int) (shared, own, value, next int) {
	if h := r.entries[at : at+3]; h[0]|h[1]|h[2] < 0x80 {
		return int(h[0]), int(h[1]), int(h[2]), at + 3
	}
	var lengths [3]int
	for i := range lengths {
		n, size := binary.Uvarint(r.entries[at:])
		lengths[i], at = int(n), at+size
	}
	return lengths[0], lengths[1], lengths[2], at
}

// shortKey, in bytes, is enough for a hash and two numbers.
const shortKey = 32

// next goes to the following entry, if there is one.
func (r *blockReader) next() bool {
	if r.at == len(r.entries) {
		return false
	}
	if e := r.entries[r.at:]; len(e) >= 3+shortKey && e[0]|e[2] < 0x80 && e[1] <= shortKey && int(e[0])+shortKey <= cap(r.key) {
		// A copy of a fixed size needs no call.
		shared, value := int(e[0]), 3+int(e[1])
		end, key := value+int(e[2]), r.key[shared:shared+shortKey]
		*(*[16]byte)(key), *(*[16]byte)(key[16:]) = [16]byte(e[3:]), [16]byte(e[19:])
		r.key = r.key[:shared+int(e[1])]
		r.value, r.at = e[value:end:end], r.at+end
		return true
	}
	shared, own, value, at := r.header(r.at)
	r.key, r.at = append(r.key[:shared], r.entries[at:at+own]...), at+own+value
	r.value = r.entries[at+own : r.at : r.at]
	return true
}

// seek goes to the first entry from key on, if there is one.
func (r *blockReader) seek(key []byte) bool {
	restart := func(i int) int { return int(binary.LittleEndian.Uint32(r.restarts[4*i:])) }
	r.at = restart(sort.Search(len(r.restarts)/4-1, func(i int) bool {
		_, own, _, at := r.header(restart(i + 1))
		return bytes.Compare(r.entries[at:at+own], key) > 0
	}))
	for r.next() {
		if bytes.Compare(r.key, key) >= 0 {
			return true
		}
	}
	return false
}
