package disk

import (
	"encoding/binary"

	"github.com/weirstream/weir/flow"
)

// filter is a split block Bloom filter: a key sets two bits in each word of one block. A nil filter has all keys.
//
// Pebble's filter hashes the key anew for each run, and reads two cache lines with a branch for each bit. Here a test is one read without a branch,
// so the cache misses of many tests overlap.
type filter []filterBlock

type filterBlock [4]uint64

const (
	filterBlockBytes = 32
	// keysPerBlock gives a key 10 bits: 1.2 of a hundred absent keys look as if they were there.
	keysPerBlock = 25
)

// signature is what a key is to any filter.
type signature struct {
	bits  filterBlock
	place uint32
}

// signatureOf is the signature of a key whose flow.HashBytes is hash. Checkpoints have filters, so this never changes.
func signatureOf(hash uint64) signature {
	x := flow.HashUint64(hash)
	two := func(x uint64) uint64 { return 1<<(x&31) | 1<<32<<(x>>5&31) }
	return signature{filterBlock{two(x), two(x >> 10), two(x >> 20), two(x >> 30)}, uint32(hash >> 32)}
}

// newFilter makes the filter of at least one key.
func newFilter(hashes []uint64) filter {
	f := make(filter, (len(hashes)+keysPerBlock-1)/keysPerBlock)
	for _, h := range hashes {
		s := signatureOf(h)
		b := f.block(&s)
		for i, bits := range &s.bits {
			b[i] |= bits
		}
	}
	return f
}

// allKeys is the block of a nil filter.
var allKeys = filterBlock{^uint64(0), ^uint64(0), ^uint64(0), ^uint64(0)}

// block is the block that decides about a key. It is not read yet.
func (f filter) block(s *signature) *filterBlock {
	if len(f) == 0 {
		return &allKeys
	}
	return &f[uint64(s.place)*uint64(len(f))>>32]
}

func (b *filterBlock) has(s *signature) bool {
	return s.bits[0]&^b[0]|s.bits[1]&^b[1]|s.bits[2]&^b[2]|s.bits[3]&^b[3] == 0
}

func (f filter) appendTo(b []byte) []byte {
	for i := range f {
		for _, word := range &f[i] {
			b = binary.LittleEndian.AppendUint64(b, word)
		}
	}
	return b
}

// parseFilter reads what appendTo has written.
func parseFilter(b []byte) filter {
	f := make(filter, len(b)/filterBlockBytes)
	for i := range f {
		for k := range f[i] {
			f[i][k], b = binary.LittleEndian.Uint64(b), b[8:]
		}
	}
	return f
}
