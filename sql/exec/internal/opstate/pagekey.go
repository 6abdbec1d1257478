package opstate

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// pageSuffix is the length of the suffix that turns an operator's key into that of a page: one of the further entries over
// which a large key is spread. The suffix is a big-endian integer.
const pageSuffix = 8

// SplitPageKey splits the key of a page into the operator's key and the suffix.
func SplitPageKey(k string) (key string, suffix uint64) {
	at := max(len(k)-pageSuffix, 0)
	for i := at; i < len(k); i++ {
		suffix = suffix<<8 | uint64(k[i])
	}
	return k[:at], suffix
}

// PageHash hashes the key of a page. Checkpoints depend on this function, so it must not change.
//
// The upper 32 bits select the key group. They are those of the operator's key, so a key's pages stay with the key
// when the job is rescaled. The lower 32 bits scramble the suffix. Each step of that is reversible, so two pages of one
// key get different hashes.
func PageHash(k *string) uint64 {
	key, suffix := SplitPageKey(*k)
	h := flow.HashString(key)
	low := (uint32(h) + uint32(suffix)) * 0x9e3779b1
	low = (low ^ low>>16) * 0x85ebca6b
	return h>>32<<32 | uint64(low^low>>15)
}

// PageKey is the key codec of a table of pages: that of ordinary packed keys, but hashed by PageHash.
var PageKey = func() codec.Key[string] {
	k := PackedKey
	k.Hash = PageHash
	k.HashAll = func(keys []string, out []uint64) {
		for i := range keys {
			out[i] = PageHash(&keys[i])
		}
	}
	return k
}()
