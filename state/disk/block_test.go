package disk

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/sstable/rowblk"
)

// Released checkpoints have blocks that Pebble's writer made.
func TestBlocksEqualPebbles(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	some := func() []byte {
		b := make([]byte, rng.IntN(1<<rng.IntN(10)))
		for i := range b {
			b[i] = byte(rng.IntN(2))
		}
		return b
	}
	ours, theirs := blockWriter{}, rowblk.Writer{RestartInterval: restartInterval}
	var r blockReader
	for range 500 {
		var keys, values [][]byte
		for range 1 + rng.IntN(40) {
			keys, values = append(keys, some()), append(values, some())
		}
		slices.SortFunc(keys, bytes.Compare)
		keys = slices.CompactFunc(keys, bytes.Equal)
		for i, key := range keys {
			ours.add(key, values[i])
			must(t, theirs.AddRaw(key, values[i]))
		}
		size, block := ours.size(), ours.finish()
		if !bytes.Equal(block, theirs.Finish()) || size != len(block) || !r.open(block) {
			t.Fatalf("the block of %q differs", keys)
		}
		for _, key := range append(slices.Clone(keys), some(), some()) {
			at, _ := slices.BinarySearchFunc(keys, key, bytes.Compare)
			for ok := r.seek(key); ok; ok = r.next() {
				if r.key == nil || !bytes.Equal(r.key, keys[at]) || !bytes.Equal(r.value, values[at]) {
					t.Fatalf("from %q on, entry %d is %q", key, at, r.key)
				}
				at++
			}
			if at != len(keys) {
				t.Fatalf("from %q on, the entries end after %d of %d", key, at, len(keys))
			}
		}
	}
}
