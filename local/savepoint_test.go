package local_test

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/stream"
)

func TestBadSavepointTargetLeavesTheJobRunning(t *testing.T) {
	job := stream.NewJob("saved")
	numbers := generator.New(1<<40, func(n int64, v *int64) stream.Time { *v = n; return stream.Time(n) }, generator.Rate(10))
	stream.From(job, numbers, stream.Monotonous[int64]()).To(memory.Collect[int64]())
	x, err := local.Start(job, local.Config{CheckpointDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	wait.During(t, x, "the job runs", func() bool { return x.Status().State == scheduler.Running })
	for _, target := range []string{t.TempDir(), "../beside", "s3://bucket/savepoints"} {
		_, saveErr := x.Savepoint(t.Context(), target)
		_, stopErr := x.StopWithSavepoint(t.Context(), target, false)
		for _, err := range []error{saveErr, stopErr} {
			if err == nil || !strings.Contains(err.Error(), "below the checkpoint directory") {
				t.Fatalf("%s: %v", target, err)
			}
		}
	}
	if _, err := x.StopWithSavepoint(t.Context(), "savepoints", false); err != nil {
		t.Error(err)
	}
}
