package local_test

import (
	"context"
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// What belongs to a job can be collected when that has ended, however many more a process goes on to run.
func TestMemoryAfterTheEnd(t *testing.T) {
	run := func() weak.Pointer[[1 << 20]byte] {
		kept := new([1 << 20]byte)
		job := stream.NewJob("keeper")
		stream.From(job, memory.Source([]int{1, 2, 3}, nil), stream.NoWatermarks[int]()).To(blackhole.Sink[int]())
		_, err := local.Run(context.Background(), job, local.Config{CheckpointInterval: time.Hour, Events: func(actors.Event) { kept[0]++ }})
		if err != nil {
			t.Fatal(err)
		}
		return weak.Make(kept)
	}
	held := run()
	wait.Until(t, "the job that has ended leaves memory", func() bool {
		runtime.GC()
		return held.Value() == nil
	})
}

// The last checkpoint of a job that has finished has state for the next run alone: where none can come, it has none.
func TestLastCheckpoint(t *testing.T) {
	const keys = 10_000
	size := func(dir string) int64 {
		job := stream.NewJob("counts")
		scattered := func(n int64, v *int64) stream.Time { *v = n * 0x5851f42d4c957f2d; return 0 } // so that it does not compress
		in := stream.From(job, generator.New(keys, scattered), stream.NoWatermarks[int64]())
		stream.KeyBy(in, func(v *int64) int64 { return *v }).Reduce(func(acc, v *int64) { *acc += *v }).To(blackhole.Sink[int64]())
		r, err := local.Run(context.Background(), job, local.Config{CheckpointDir: dir})
		if err != nil {
			t.Fatal(err)
		}
		if !r.Status.Last.Completed {
			t.Fatalf("the last checkpoint: %v", r.Status.Last)
		}
		return r.Status.Last.Bytes
	}
	if kept, gone := size(t.TempDir()), size(""); kept < 8*keys || gone > keys {
		t.Errorf("%d bytes for a next run, %d for none", kept, gone)
	}
}
