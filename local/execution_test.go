package local_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/stream"
)

func TestMain(m *testing.M) {
	// Proto.Actor's throttle of dead letters ends with the process only.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/asynkron/protoactor-go/actor.NewThrottle.func1.1"))
}

// goldens are jobs whose output is known: computed by plain loops.
var goldens = []struct {
	name  string
	count int64 // of events
	job   func(dir string, count int64, rate float64) *stream.Job
	want  func(count int64) []string
	got   func(t *testing.T, dir string) []string
}{
	{"windows", 60_000, windowJob, plainTotals, committed},
	{"tables", 20_000, tablesJob, plainTables, rowsLeft},
}

func TestGoldenRunThrough(t *testing.T) {
	for _, g := range goldens {
		want := g.want(g.count)
		for _, p := range []int{1, 2, 3} {
			for _, plain := range []bool{false, true} {
				if testing.Short() && plain != (p == 2) {
					continue
				}
				t.Run(fmt.Sprintf("%s,parallelism=%d,chaining=%v", g.name, p, !plain), func(t *testing.T) {
					dir := t.TempDir()
					r, err := local.Run(context.Background(), g.job(dir, g.count, 0), local.Config{
						Parallelism: p, CheckpointInterval: 20 * time.Millisecond, DisableChaining: plain,
					})
					if err != nil || r.State != scheduler.Finished {
						t.Fatal(r, err)
					}
					mustEqual(t, g.got(t, dir), want)
				})
			}
		}
	}
}

// TestGoldenStopAndRestore stops a job at a checkpoint and goes on from it at another parallelism.
func TestGoldenStopAndRestore(t *testing.T) {
	t.Parallel()
	for _, g := range goldens {
		want := g.want(g.count)
		for _, p := range []int{1, 2, 3} {
			t.Run(fmt.Sprint(g.name, ",restored at ", p), func(t *testing.T) {
				t.Parallel()
				dir, chk := t.TempDir(), t.TempDir()
				rate, begun := float64(g.count)/30, time.Now() // it would take 30 s, and is stopped long before
				x, err := local.Start(g.job(dir, g.count, rate), local.Config{Parallelism: 2, CheckpointDir: chk, CheckpointInterval: 20 * time.Millisecond})
				if err != nil {
					t.Fatal(err)
				}
				wait.During(t, x, "a window has ended", func() bool { return x.Status().Completed >= 3 && time.Since(begun) > 2*time.Second })
				x.Stop()
				r, err := x.Wait()
				x.Close()
				if err != nil || r.State != scheduler.Stopped {
					t.Fatal(r, err)
				}
				if before := g.got(t, dir); slices.Equal(before, want) {
					t.Fatalf("the stop left %d of %d lines: it was not in the middle", len(before), len(want))
				}
				r, err = local.Run(context.Background(), g.job(dir, g.count, 0), local.Config{Parallelism: p, CheckpointDir: chk, Restore: "latest"})
				if err != nil || r.State != scheduler.Finished {
					t.Fatal(r, err)
				}
				mustEqual(t, g.got(t, dir), want)
			})
		}
	}
}

// TestGoldenOnDisk has hardly any memory for state. The job is cancelled, and goes on from an incremental checkpoint at another parallelism.
func TestGoldenOnDisk(t *testing.T) {
	for _, g := range goldens {
		t.Run(g.name, func(t *testing.T) {
			dir, every := t.TempDir(), checkpoint.DefaultConfig()
			every.Interval, every.MinPause, every.Incremental = 20, 0, true
			cfg := local.Config{Parallelism: 2, CheckpointDir: t.TempDir(), Checkpointing: &every, StateDir: t.TempDir()}
			for _, rate := range []float64{float64(g.count) / 60, 0} { // the first run would take a minute
				x, err := local.Start(g.job(dir, g.count, rate), cfg)
				if err != nil {
					t.Fatal(err)
				}
				if x.LimitState(4 << 10); rate > 0 {
					wait.During(t, x, "the job is that far", func() bool { return x.Status().Completed >= 6 })
					x.Cancel()
				}
				r, err := x.Wait()
				if x.Close(); err != nil {
					t.Fatal(r, err)
				}
				cfg.Parallelism, cfg.Restore = 3, "latest"
			}
			mustEqual(t, g.got(t, dir), g.want(g.count))
		})
	}
}

func TestDamagedCheckpoint(t *testing.T) {
	const count = 60_000
	dir, chk := t.TempDir(), t.TempDir()
	x, err := local.Start(windowJob(dir, count, 3_000), local.Config{Parallelism: 2, CheckpointDir: chk, CheckpointInterval: 50 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	wait.During(t, x, "the job is that far", func() bool { return x.Status().Completed >= 3 })
	x.Cancel()
	if r, err := x.Wait(); err != nil || r.State != scheduler.Cancelled {
		t.Fatal(r, err)
	}
	x.Close()
	newest := fmt.Sprint(x.Status().Last.ID)
	states, err := filepath.Glob(filepath.Join(chk, "windows", newest, "*.state"))
	if err != nil || len(states) == 0 {
		t.Fatal(states, err)
	}
	b, err := os.ReadFile(states[0])
	if err != nil {
		t.Fatal(err)
	}
	b[len(b)/2] ^= 1
	if err := os.WriteFile(states[0], b, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = local.Start(windowJob(dir, count, 0), local.Config{CheckpointDir: chk, Restore: "latest", FailOnDamage: true})
	if err == nil || !strings.Contains(err.Error(), filepath.Base(states[0])) {
		t.Fatalf("with FailOnDamage: %v", err)
	}
	x, err = local.Start(windowJob(dir, count, 0), local.Config{Parallelism: 1, CheckpointDir: chk, Restore: "latest"})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	if notes := strings.Join(x.Notes(), "\n"); !strings.Contains(notes, newest+": ") || !strings.Contains(notes, "using chk-") {
		t.Errorf("notes do not tell of the damage: %q", notes)
	}
	if r, err := x.Wait(); err != nil || r.State != scheduler.Finished {
		t.Fatal(r, err)
	}
}

func TestBadStart(t *testing.T) {
	other := t.TempDir()
	if err := os.MkdirAll(filepath.Join(other, "somejob", "chk-1"), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(other, "somejob", "chk-1", "manifest.json"), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name string
		cfg  local.Config
		want string
	}{
		{"parallelism", local.Config{Parallelism: -1}, "parallelism -1"},
		{"above key groups", local.Config{Parallelism: 1000}, "above its maximum of 128"},
		{"restore without a directory", local.Config{Restore: "latest"}, "needs the directory"},
		{"nothing to restore", local.Config{Restore: "latest", CheckpointDir: t.TempDir()}, "start without restoring"},
		{"directory of another job", local.Config{CheckpointDir: other}, "holds checkpoints of job somejob"},
		{"directory within that", local.Config{CheckpointDir: filepath.Join(other, "somejob")}, "give its parent directory"},
	} {
		t.Run(c.name, func(t *testing.T) {
			x, err := local.Start(windowJob(t.TempDir(), 10, 0), c.cfg)
			if err == nil {
				x.Close()
				t.Fatal("no error")
			}
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v\ndoes not say %q", err, c.want)
			}
		})
	}
}

// TestFailureForGood: a failure that would come again ends the job, and is not counted as a restart.
func TestFailureForGood(t *testing.T) {
	path := filepath.Join(t.TempDir(), "numbers.json")
	if err := os.WriteFile(path, []byte("1\nzwei\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	job := stream.NewJob("strict")
	stream.FromStrict(job, files.JSON[int](path), stream.NoWatermarks[int]()).To(memory.Collect[int]())
	r, err := local.Run(context.Background(), job, local.Config{})
	if err == nil || r.State != scheduler.Failed || r.Status.Restarts != 0 {
		t.Errorf("%v, %d restarts, %v", r.State, r.Status.Restarts, err)
	}
}

// TestPanicWithoutCheckpoints: a function that panics ends a job that has no checkpoints to go on from. The error says where.
func TestPanicWithoutCheckpoints(t *testing.T) {
	job := stream.NewJob("division")
	numbers := stream.From(job, memory.Source([]int{2, 1, 0}, nil), stream.NoWatermarks[int]())
	stream.Map(numbers, func(n *int) int { return 10 / *n }).To(memory.Collect[int]())
	r, err := local.Run(t.Context(), job, local.Config{})
	if err == nil || r.Status.Restarts != 0 || !strings.Contains(err.Error(), "panic in local/execution_test.go:") {
		t.Errorf("%v, %v", r, err)
	}
}
