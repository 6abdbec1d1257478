package disk_test

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/stream"
)

// slowDown has wait called before each read and write of either backend, in the stores that are opened during the test.
func slowDown(t *testing.T, wait func()) {
	fast := vfs.Default
	t.Cleanup(func() { vfs.Default = fast })
	vfs.Default = errorfs.Wrap(fast, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileReadAt || op.Kind == errorfs.OpFileWriteAt {
			wait()
		}
		return nil
	}))
}

const slowKeys, slowRounds = 8000, 3

// startSums starts a job whose state is twice its memory. It emits the sum of each key's numbers after the last round.
func startSums(t *testing.T, every checkpoint.Config) (*local.Execution, *memory.Collector[[2]int64]) {
	job, out := stream.NewJob("slow"), memory.Collect[[2]int64]()
	in := stream.From(job, generator.New(slowKeys*slowRounds, func(n int64, v *int64) stream.Time { *v = n; return 0 }), stream.NoWatermarks[int64]())
	sums := stream.Fold(stream.KeyBy(in, func(v *int64) int64 { return *v % slowKeys }),
		stream.Aggregate[int64, [128]int64]{Add: func(acc *[128]int64, v *int64) { acc[0], acc[1] = acc[0]+1, acc[1]+*v }},
		func(key int64, acc *[128]int64) [3]int64 { return [3]int64{key, acc[0], acc[1]} }, stream.Name("sums"))
	stream.Map(sums.Filter(func(v *[3]int64) bool { return v[1] == slowRounds }), func(v *[3]int64) [2]int64 { return [2]int64{v[0], v[2]} }).To(out)
	never := scheduler.DefaultRestartConfig()
	never.Type = scheduler.NoRestart
	x, err := local.Start(job, local.Config{Checkpointing: &every, Restart: &never, StateDir: t.TempDir(), StateMemory: disk.MinBudget})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.Close)
	return x, out
}

func hasEnded(s scheduler.State) bool { return s == scheduler.Finished || s == scheduler.Failed }

// A disk that pauses for longer than the interval of checkpoints only slows the job down.
func TestSlowDisk(t *testing.T) {
	var accesses atomic.Int64
	slowDown(t, func() {
		if accesses.Add(1)%1000 == 1 {
			wait.Elapse(30 * time.Millisecond) // the disk pauses
		}
	})
	every := checkpoint.DefaultConfig()
	every.Interval, every.Incremental = checkpoint.MinInterval, true
	x, out := startSums(t, every)
	wait.Until(t, "the job ends", func() bool { return hasEnded(x.Status().State) })
	if _, err := x.Wait(); err != nil || len(out.Values()) != slowKeys || accesses.Load() == 0 {
		t.Fatalf("%d sums after %d accesses: %v", len(out.Values()), accesses.Load(), err)
	}
	for _, v := range out.Values() {
		if want := slowRounds*v[0] + slowKeys*slowRounds*(slowRounds-1)/2; v[1] != want {
			t.Fatalf("key %d has %d, want %d", v[0], v[1], want)
		}
	}
}

// A disk that does not answer fails the job when a checkpoint expires.
func TestStalledDisk(t *testing.T) {
	answers := make(chan struct{})
	answer := sync.OnceFunc(func() { close(answers) })
	defer answer()
	slowDown(t, func() { <-answers })
	every := checkpoint.DefaultConfig()
	every.Interval, every.Timeout, every.Tolerable = checkpoint.MinInterval, 300, 0
	x, _ := startSums(t, every)
	wait.Until(t, "the job fails", func() bool { return x.Status().State == scheduler.Failing || hasEnded(x.Status().State) })
	answer()
	wait.Until(t, "the job ends", func() bool { return hasEnded(x.Status().State) })
	_, err := x.Wait()
	if err == nil || !strings.Contains(err.Error(), "expired after 300 ms, waiting for") {
		t.Error(err)
	}
}
