package batch_test

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/stream"
)

type batchItem struct {
	Key  int
	IDs  []int
	Name string // the key as text; decoded strings refer to their buffers
}

func batchKey(v *batchItem) int { return v.Key }

// batchItems has n items. Half of them have key 0, and the others keys that are their odd ids plus shift.
func batchItems(job *stream.Job, n, shift int) stream.Stream[batchItem] {
	items := make([]batchItem, n)
	for i := range items {
		items[i] = batchItem{i % 2 * (i + shift), []int{i}, fmt.Sprint(i % 2 * (i + shift))}
	}
	return stream.From(job, memory.Source(items, nil, memory.Splits(5), memory.Pull()), stream.NoWatermarks[batchItem]())
}

func filesBelow(t *testing.T, dir string) (names []string) {
	err := filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// All batch operators are right without any memory, with a hot key, and with both kinds of shuffles.
func TestBatchOperatorsSpill(t *testing.T) {
	const n = 10_000
	for _, blocking := range []bool{false, true} {
		job, dir := stream.NewJob("batch"), filepath.Join(t.TempDir(), "spill")
		cfg := local.Config{Parallelism: 3, StateMemory: 1, SpillDir: dir}
		if blocking {
			job.UseBlockingShuffles()
			cfg.Slots = 1
		}
		items := batchItems(job, n, 0)
		sorted, reduced, joined := memory.Collect[batchItem](), memory.Collect[batchItem](), memory.Collect[string]()
		stream.SortPartition(items, func(a, b *batchItem) int { return cmp.Compare(b.IDs[0], a.IDs[0]) }, stream.Parallelism(1)).
			To(sorted, stream.Parallelism(1))
		stream.BatchReduce(stream.KeyBy(items, batchKey), func(acc, v *batchItem) { acc.IDs = append(acc.IDs, v.IDs...) }).To(reduced)
		others := stream.KeyBy(stream.BatchDistinct(stream.KeyBy(batchItems(job, n, n/2), batchKey)), batchKey)
		stream.BatchJoin(others, stream.KeyBy(items, batchKey), stream.FullOuter, func(l, r *batchItem, out *stream.Collector[string]) {
			out.Emit(fmt.Sprint(l != nil, r != nil))
		}).To(joined)
		if _, err := local.Run(t.Context(), job, cfg); err != nil {
			t.Fatal(err)
		}
		if got := sorted.Values(); len(got) != n || !slices.IsSortedFunc(got, func(a, b batchItem) int { return b.IDs[0] - a.IDs[0] }) {
			t.Errorf("blocking=%v: %d items are not in order", blocking, len(got))
		}
		if slices.ContainsFunc(append(sorted.Values(), reduced.Values()...), func(v batchItem) bool { return v.Name != fmt.Sprint(v.Key) }) {
			t.Errorf("blocking=%v: a string was overwritten", blocking)
		}
		groups, ids := reduced.Values(), map[int]int{}
		for _, g := range groups {
			for _, id := range g.IDs {
				ids[id]++
			}
		}
		if len(groups) != n/2+1 || len(ids) != n || ids[0] != 1 {
			t.Errorf("blocking=%v: %d groups with %d ids", blocking, len(groups), len(ids))
		}
		kinds := map[string]int{}
		for _, kind := range joined.Values() {
			kinds[kind]++
		}
		if got, want := fmt.Sprint(kinds), "map[false true:2500 true false:2500 true true:7500]"; got != want {
			t.Errorf("blocking=%v: the join has %s, want %s", blocking, got, want)
		}
		if left := filesBelow(t, dir); len(left) > 0 { // the directory exists only if something was spilled
			t.Errorf("blocking=%v: %v are left", blocking, left)
		}
	}
}

// Each stage fails once. With blocking shuffles that repeats one subtask, and otherwise all. The stages number their records in
// the order of arrival and deal them out in turn, which has made retries in Spark lose records (apache/spark#20393).
func TestBatchJobFailsOver(t *testing.T) {
	const n, stages, width = 3000, 3, 4
	for _, blocking := range []bool{false, true} {
		job, dir := stream.NewJob("failing"), t.TempDir()
		restart := scheduler.RestartConfig{Type: scheduler.FixedDelay, Attempts: 10, Delay: 1}
		cfg := local.Config{Parallelism: width, CheckpointDir: dir, CheckpointInterval: time.Millisecond, Restart: &restart}
		if blocking {
			job.UseBlockingShuffles()
			cfg.Slots = 2
		}
		var calls [stages]atomic.Int64
		items, sink := batchItems(job, n, 0), memory.Collect[batchItem]()
		for stage := range stages {
			items = stream.MapPartition(items.Rebalance(), func(all iter.Seq[*batchItem], out *stream.Collector[batchItem]) {
				fails := calls[stage].Add(1) == 2
				for v := range all {
					out.EmitRef(v)
				}
				if fails {
					out.Fail(os.ErrDeadlineExceeded)
				}
			})
		}
		items.To(sink)
		result, err := local.Run(t.Context(), job, cfg)
		if err != nil {
			t.Fatal(err)
		}
		got := sink.Sorted(func(a, b batchItem) int { return a.IDs[0] - b.IDs[0] })
		if len(slices.CompactFunc(got, func(a, b batchItem) bool { return a.IDs[0] == b.IDs[0] })) != n || len(got) != n {
			t.Errorf("blocking=%v: %d records, want each of %d once", blocking, len(got), n)
		}
		if result.Status.Completed != 1 || result.Status.Restarts == 0 {
			t.Errorf("blocking=%v: %d checkpoints, %d restarts", blocking, result.Status.Completed, result.Status.Restarts)
		}
		for stage := range calls {
			if got := calls[stage].Load(); blocking && got != width+1 {
				t.Errorf("stage %d has run %d subtasks, want %d", stage, got, width+1)
			}
		}
		if left := strings.Join(filesBelow(t, dir), " "); strings.Contains(left, "shuffle") {
			t.Errorf("left: %s", left)
		}
	}
}

// A batch job refuses what needs a checkpoint, and Stop cancels it.
func TestBatchJobTakesNoSavepoint(t *testing.T) {
	job, dir, running := stream.NewJob("endless-group"), t.TempDir(), make(chan struct{})
	job.UseBlockingShuffles()
	announce := sync.OnceFunc(func() { close(running) })
	stream.MapPartition(batchItems(job, 10, 0).Rebalance(), func(all iter.Seq[*batchItem], _ *stream.Collector[int]) {
		for {
			for range all { // which is interrupted when the job ends
				announce()
			}
		}
	}).To(memory.Collect[int]())
	x, err := local.Start(job, local.Config{CheckpointDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	<-running
	_, savepoint := x.Savepoint(context.Background(), "savepoints")
	_, stop := x.StopWithSavepoint(context.Background(), "savepoints", false)
	for _, err := range []error{savepoint, stop, x.Rescale(context.Background(), 2)} {
		if err == nil || !strings.Contains(err.Error(), "a batch job") {
			t.Errorf("got %v", err)
		}
	}
	x.Stop()
	if result, _ := x.Wait(); result.State != scheduler.Cancelled || len(filesBelow(t, dir)) > 0 {
		t.Errorf("the job is %v, and has left %v", result.State, filesBelow(t, dir))
	}
}

func TestBatchJobNeedsBoundedSources(t *testing.T) {
	job := stream.NewJob("endless")
	endless := generator.New(0, func(int64, *batchItem) stream.Time { return 0 })
	numbers := stream.From(job, endless, stream.NoWatermarks[batchItem](), stream.Name("numbers"))
	stream.BatchDistinct(stream.KeyBy(numbers, batchKey)).To(memory.Collect[batchItem]())
	if _, err := job.Build(); err == nil || !strings.Contains(err.Error(), "must be bounded, and numbers is not") {
		t.Errorf("got %v", err)
	}
}
