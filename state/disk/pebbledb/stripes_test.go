package pebbledb

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/flow"
)

func TestALargeTableIsCutIntoStripes(t *testing.T) {
	const keys = 1000
	d, m := open(t, tiny(t, vfs.NewMem(), "state")), plain{}
	key := func(i int) []byte { return binary.BigEndian.AppendUint64([]byte{0, 0}, flow.HashUint64(uint64(i))) }
	write := func(n int, value string) {
		for i := range n {
			m[string(key(i))] = value
			must(t, d.Put(key(i), []byte(value)))
		}
	}
	write(keys, "first")
	settle(t, d)
	d.measure()
	write(keys, "compacted")
	settle(t, d)
	write(100, "ingested")
	expect(t, d.Scan, m, first, firstEnd)
	levels, err := d.db.SSTables()
	must(t, err)
	stripes := map[string]bool{}
	for _, level := range levels {
		for _, s := range level {
			end := d.stripeEnd(s.Smallest.UserKey)
			if stripes[string(end)] = true; bytes.Compare(s.Largest.UserKey, end) >= 0 {
				t.Errorf("an sstable from %x to %x crosses %x", s.Smallest.UserKey, s.Largest.UserKey, end)
			}
		}
	}
	if len(stripes) < 4 || len(stripes) > maxStripes {
		t.Errorf("%d stripes", len(stripes))
	}
}
