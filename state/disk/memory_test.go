package disk_test

import (
	"math"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
)

// TestBudgetIsHeld writes four times the budget. What is alive on Go's heap must stay below 90 % of it, and Go's memory limit must be set. The test
// runs in a process of its own, and looks after collections only: resident memory depends on the machine, and `make bench-state` has it.
func TestBudgetIsHeld(t *testing.T) {
	const child, budget = "WEIR_TEST_BUDGET", 32 << 20
	if testing.Short() {
		t.Skip("it writes 128 MiB")
	}
	if os.Getenv(child) == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^TestBudgetIsHeld$")
		cmd.Env = []string{child + "=" + t.TempDir()} // without GOGC and GOMEMLIMIT
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	alive := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // empties pools
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	heapgoal.Set()
	before := alive()
	store, err := disk.Open(os.Getenv(child), budget)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	cold, key := store.Subtask(), keyFor[int64](t)
	defer cold.Close()
	table := state.NewKeyedTable(key, codec.MustFor[[63]int64](), all, groups)
	table.Rows.Cool(cold)
	most := int64(0)
	for k := range int64(4 * budget / 512) {
		table.Upsert(key.Hash(&k), &k)
		if cold.MakeRoom(); k%10_000 == 0 {
			most = max(most, alive()-before)
		}
	}
	if most > budget*9/10 || most < budget/2 {
		t.Errorf("up to %d bytes were alive, with a budget of %d", most, budget)
	}
	if limit := debug.SetMemoryLimit(-1); limit < budget || limit == math.MaxInt64 {
		t.Errorf("Go's memory limit is %d", limit)
	}
}
