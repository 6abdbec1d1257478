package fraud

import (
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
)

func testConfig(t *testing.T) Config { return Config{Events: 30_000, Cards: 100, Output: t.TempDir()} }

func start(t *testing.T, c Config, cfg local.Config) *local.Execution {
	t.Helper()
	job, err := Build(c)
	if err != nil {
		t.Fatal(err)
	}
	x, err := local.Start(job, cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.Close)
	return x
}

func finish(t *testing.T, c Config, x *local.Execution) {
	t.Helper()
	if _, err := x.Wait(); err != nil {
		t.Fatal(err)
	}
	if verdict, err := Verify(c); err != nil || strings.Contains(verdict, " 0 ") {
		t.Fatal(verdict, err)
	}
}

func TestFlagged(t *testing.T) {
	for _, parallelism := range []int{1, 4} {
		c := testConfig(t)
		finish(t, c, start(t, c, local.Config{Parallelism: parallelism}))
	}
}

// Partial matches survive the death of a subtask and two rescales, on the heap and on disk.
func TestKillAndRescale(t *testing.T) {
	for _, backend := range []string{"", "pebble", "runs"} {
		if testing.Short() && backend == "runs" {
			continue
		}
		c := testConfig(t)
		c.Rate = 1000 // slow, until the job resumes for the last time
		cfg := local.Config{Parallelism: 4, CheckpointDir: t.TempDir(), CheckpointInterval: 20 * time.Millisecond}
		if backend != "" {
			cfg.StateBackend, cfg.StateDir, cfg.StateMemory = backend, t.TempDir(), 16<<20
		}
		x := start(t, c, cfg)
		awaitCheckpoints(t, x)
		actors := x.Actors()
		x.Kill(actors[len(actors)-1])
		awaitCheckpoints(t, x)
		if err := x.Rescale(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		awaitCheckpoints(t, x)
		x.Stop()
		if _, err := x.Wait(); err != nil || x.Status().Restarts == 0 {
			t.Fatalf("backend %q: %+v, %v: want a stop after a restart", backend, x.Status(), err)
		}
		c.Rate, cfg.Parallelism, cfg.Restore = 0, 3, "latest"
		finish(t, c, start(t, c, cfg))
	}
}

// awaitCheckpoints waits until three more checkpoints have completed.
func awaitCheckpoints(t *testing.T, x *local.Execution) {
	t.Helper()
	newest := func() (id int64) {
		for _, s := range x.Checkpoints() {
			if s.Completed {
				id = max(id, int64(s.ID))
			}
		}
		return id
	}
	before := newest()
	wait.During(t, x, "there are three more checkpoints", func() bool { return newest() >= before+3 })
}
