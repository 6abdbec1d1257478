package local_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/stream"
)

// Enumerators that fail, as for missing topics, are tried again only after the delay of the restart strategy. Two of them use up one attempt.
func TestEnumeratorWaitsForDelay(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	job, restart, begun := stream.NewJob("missing"), scheduler.DefaultRestartConfig(), time.Now()
	restart.Type, restart.Attempts, restart.Delay, restart.SameFailures = scheduler.FixedDelay, 3, 200, 0
	for range 2 {
		stream.From[int64](job, brokenSource{memory.Source([]int64{1}, nil)}, stream.NoWatermarks[int64]()).To(blackhole.Sink[int64]())
	}
	_, err := local.Run(ctx, job, local.Config{CheckpointInterval: time.Second, Restart: &restart})
	if took := time.Since(begun); err == nil || !strings.Contains(err.Error(), "no splits") || took < 500*time.Millisecond {
		t.Errorf("three restarts took %v: %v", took, err)
	}
}
