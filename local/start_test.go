package local_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// A restored timer is due at once, and emits more than its outputs can queue. If it fired while its consumer was still opening, it
// would wait for credit, and its subtask would never learn that the region has started.
func TestLargeOutputOfARestoredTimer(t *testing.T) { bubble.Test(t, testLargeOutputOfARestoredTimer) }

func testLargeOutputOfARestoredTimer(t *testing.T) {
	const emitted = 200_000
	var received atomic.Int64
	config := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: time.Minute}
	runBriefly := func() {
		job := stream.NewJob("timer")
		numbers := stream.From(job, generator.New(0, func(n int64, v *int64) flow.Time { *v = n; return 0 }, generator.Rate(1)),
			stream.NoWatermarks[int64]())
		keyed := stream.KeyBy(numbers, func(v *int64) int64 { return *v })
		fired := stream.ProcessKeyed(keyed, func() stream.KeyedProcessSpec[int64, int64, int64] {
			return stream.KeyedProcessSpec[int64, int64, int64]{
				Process: func(c *stream.KeyedContext[int64, int64], v *int64) {
					if *v == 0 {
						c.RegisterProcessingTimer(stream.Time(time.Now().Add(time.Minute).UnixMilli()))
					}
				},
				OnTimer: func(c *stream.TimerContext[int64, int64], _ stream.Time) {
					for n := range int64(emitted) {
						c.Emit(n)
					}
				},
			}
		})
		stream.Process(fired.Rebalance(), func() stream.ProcessSpec[int64, int64] {
			return stream.ProcessSpec[int64, int64]{
				Open:    func(*stream.OpenContext) error { wait.Elapse(time.Second); return nil }, // longer than the other subtask,
				Process: func(*stream.ProcessContext[int64], *int64) { received.Add(1) },
			}
		}).To(blackhole.Sink[int64]())
		x, err := local.Start(job, config)
		if err != nil {
			t.Fatal(err)
		}
		defer x.Close()
		wait.Elapse(10 * time.Second) // for all records, in virtual time
		x.Stop()
		select {
		case <-x.Done():
		case <-time.After(10 * time.Second):
			t.Fatalf("the job does not stop; %d records have arrived", received.Load())
		}
	}
	runBriefly()
	wait.Elapse(time.Minute) // until the timer is due
	config.Restore = "latest"
	if runBriefly(); received.Load() != emitted {
		t.Errorf("%d of %d records have arrived", received.Load(), emitted)
	}
}
