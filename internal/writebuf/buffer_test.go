package writebuf

import (
	"encoding/binary"
	"testing"
)

// A buffer that is larger than the pooled sizes must still grow geometrically.
func TestGrowthIsAmortized(t *testing.T) {
	var b Buffer
	var key []byte
	value, growths := make([]byte, 4000), 0
	for i := uint64(0); b.Size() < 40<<20; i++ {
		key = binary.BigEndian.AppendUint64(key[:0], i)
		if b.Add(key, Value, value) > 0 {
			growths++
		}
		if growths > 24 {
			t.Fatalf("%d bytes were copied %d times", b.Size(), growths)
		}
	}
	if v := b.Get(key); v == nil || len(v.Value()) != len(value) {
		t.Error("the last write is not found")
	}
}
