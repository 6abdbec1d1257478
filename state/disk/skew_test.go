package disk_test

import (
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
)

// TestOneLargeKeyGroup has nearly all keys in one key group, which alone is four times the budget. It must leave memory in pieces, or all others would wait.
func TestOneLargeKeyGroup(t *testing.T) {
	const budget, rowBytes, batch = 8 << 20, 128, 256
	store, err := disk.Open(filepath.Join(t.TempDir(), "state"), budget)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	cold, key := store.Subtask(), keyFor[int64](t)
	defer cold.Close()
	table := state.NewKeyedTable(key, codec.MustFor[[15]int64](), all, groups)
	table.Rows.Cool(cold)
	table.Rows.Name("op", "rows")
	var n int
	var written, mostAtOnce, mostMemory int64
	for k := int64(0); n < 4*budget/rowBytes; k++ {
		if flow.KeyGroup(key.Hash(&k), groups) != 1 && k%1000 != 0 {
			continue
		}
		table.Upsert(key.Hash(&k), &k)
		if n++; n%batch == 0 {
			cold.MakeRoom()
			r := cold.Readings()[0]
			written, mostAtOnce, mostMemory = r.Disk+r.Pending, max(mostAtOnce, r.Disk+r.Pending-written), max(mostMemory, r.Memory)
		}
	}
	if mostAtOnce > budget/8 || mostMemory > budget*3/4 || table.Rows.Count() != n {
		t.Errorf("up to %d bytes were written between two batches, and %d were in memory; %d of %d keys are there", mostAtOnce, mostMemory, table.Rows.Count(), n)
	}
}
