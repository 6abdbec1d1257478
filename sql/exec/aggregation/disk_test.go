package aggregation

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

const diskKeys, diskMemory = 5000, 64 << 10

// onDisk runs a test with whole snapshots, with incremental and with native ones.
func onDisk(t *testing.T, test func(t *testing.T, s ot.Setup)) {
	for _, kind := range []string{"whole", "incremental", "native"} {
		t.Run(kind, func(t *testing.T) {
			test(t, ot.Setup{Disk: true, Incremental: kind == "incremental", Native: kind == "native", Kept: true, Memory: diskMemory, MaxParallelism: 8, Start: 10_000})
		})
	}
}

func pushKeys(h *ot.Harness, format string) {
	for k := range diskKeys {
		ot.Push(h, 0, exectest.Inserted(fmt.Sprintf(format, k)), 0)
	}
}

// expectKeys checks that the output has one row for each key.
func expectKeys(t *testing.T, h *ot.Harness, format string) {
	t.Helper()
	got, rows := map[string]bool{}, ot.Take[exectest.Change](h, 0)
	for _, r := range rows {
		got[fmt.Sprint(r)] = true
	}
	for k := range diskKeys {
		if want := fmt.Sprint(exectest.Inserted(fmt.Sprintf(format, k))); !got[want] || len(rows) != diskKeys {
			t.Fatalf("%d rows, %q among them: %v", len(rows), want, got[want])
		}
	}
}

// A changed query finds its aggregates by name, also for keys that are restored straight to disk.
func TestAggregatesChangePlacesOnDisk(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Datetime, exectest.Integer, exectest.Integer}
	result := ts
	a, b := exectest.SumOf(2, false), exectest.SumOf(3, false)
	a.Name, b.Name = "a", "b"
	query := func(aggregates ...opspec.Aggregate) func() operators.Operator {
		return func() operators.Operator {
			spec := opspec.GroupSpec{Types: ts, Keys: []int{0, 1}, Aggregates: aggregates, DueColumn: 1, Early: 1}
			return exectest.ByRow(NewGroup(spec), result, ts)
		}
	}
	onDisk(t, func(t *testing.T, s ot.Setup) {
		s.New = query(a, b)
		h := ot.Open(t, s)
		pushKeys(h, "%d 100 1 20")
		s.New = query(b, a)
		h = exectest.Restart(t, exectest.Restart(t, h, s), s)
		h.Watermark(0, 100)
		expectKeys(t, h, "%d 100 20 1")
	})
}

// The timers of a time to live are on disk too, and fire after a restore.
func TestTimeToLiveOnDisk(t *testing.T) {
	ts := []types.Type{exectest.Text}
	onDisk(t, func(t *testing.T, s ot.Setup) {
		s.New = func() operators.Operator {
			return exectest.ByRow(NewSetOp(opspec.SetSpec{Kind: opspec.Distinct, Types: ts, TTL: 800}), ts, ts)
		}
		h := ot.Open(t, s)
		pushKeys(h, "%040d")
		h = exectest.Restart(t, h, s)
		pushKeys(h, "%040d")
		if len(ot.Take[exectest.Change](h, 0)) > 0 {
			t.Error("keys were forgotten before their time")
		}
		if size := h.StateSize(); size.Memory > 2*diskMemory || size.Disk < 2*40*diskKeys {
			t.Errorf("%d bytes are in memory and %d on disk", size.Memory, size.Disk)
		}
		h.Clock(11_200)
		pushKeys(h, "%040d")
		expectKeys(t, h, "%040d")
	})
}

// rewritten restores an operator from a copy of its file, as package savepoint makes one.
type rewritten struct{ operators.Operator }

func (r rewritten) Open(ctx *operators.Context) error {
	var snap state.Snapshot
	var out bytes.Buffer
	snap.Add(func(w *state.SnapshotWriter) error {
		return ctx.Restore.Own.CopyTo(w, func(*state.Section) bool { return true })
	})
	size, _, err := snap.WriteFile(&out)
	if err != nil {
		return err
	}
	f, err := state.OpenSnapshot("copy", bytes.NewReader(out.Bytes()), size)
	if err != nil {
		return err
	}
	ctx.Restore.Own, ctx.Restore.Files = f, []*state.SnapshotFile{f}
	return r.Operator.Open(ctx)
}

// A savepoint that is rewritten from a checkpoint has no runs and no timer snapshots. All windows still fire.
func TestWindowsFireAfterACheckpointIsRewritten(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Datetime, exectest.Integer}
	query := func() operators.Operator {
		sums := []opspec.Aggregate{exectest.SumOf(2, false)}
		return exectest.ByRow(NewGroup(opspec.GroupSpec{Types: ts, Keys: []int{0, 1}, Aggregates: sums, DueColumn: 1, Early: 1}), ts, ts)
	}
	onDisk(t, func(t *testing.T, s ot.Setup) {
		s.New = query
		h := ot.Open(t, s)
		pushKeys(h, "%d 100 1")
		s.New = func() operators.Operator { return rewritten{query()} }
		h = exectest.Restart(t, h, s)
		h.Watermark(0, 100)
		expectKeys(t, h, "%d 100 1")
	})
}
