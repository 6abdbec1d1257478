package pebbledb

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A compaction holds a block of each sublevel, so their number bounds its memory.
func TestWideValuesKeepL0Shallow(t *testing.T) {
	for name, c := range map[string]struct {
		size    int
		shallow bool
	}{"narrow": {2 << 10, false}, "wide": {128 << 10, true}, "huge": {maxFound, true}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const writes = 4 * compactedSublevels
				d, deepest := open(t, tiny(t, vfs.NewMem(), "state")), 0
				d.compacted = func(*tableFile) { time.Sleep(time.Second) }
				value := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, c.size) }
				for i := range writes {
					must(t, d.Put(keyOf(0, 0), value(i)))
					must(t, d.await(d.last))
					deepest = max(deepest, int(d.db.Metrics().Levels[0].Sublevels))
				}
				if shallow := deepest <= 2*compactedSublevels; shallow != c.shallow {
					t.Errorf("L0 had %d sublevels after %d writes", deepest, writes)
				}
				if got, err := get(d, keyOf(0, 0)); err != nil || got != string(value(writes-1)) {
					t.Errorf("read %d bytes that are not the last value: %v", len(got), err)
				}
			})
		})
	}
}

func TestAHugeValueLeavesNoBuffers(t *testing.T) {
	d, value := open(t, tiny(t, vfs.NewMem(), "state")), make([]byte, 2*maxFound)
	must(t, d.Put(keyOf(0, 0), value))
	if held := d.buffered + d.flushing; held != 0 {
		t.Errorf("the write buffers hold %d bytes", held)
	}
	if got, err := get(d, keyOf(0, 0)); err != nil || got != string(value) {
		t.Fatalf("read %d bytes that are not the value: %v", len(got), err)
	}
	must(t, d.Work())
	if held := cap(d.direct.raw) + cap(d.direct.plain); held > maxFound {
		t.Errorf("the read buffers hold %d bytes", held)
	}
}
