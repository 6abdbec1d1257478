package node

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// wideJob counts in 4 KiB for each key. It panics once when fail is set, and sets wrong for a count that is not right.
func wideJob(keys int64, rate float64, fail, wrong *atomic.Bool) Job {
	return Job{Name: "wide", Build: func(map[string]string) (*stream.Job, error) {
		job := stream.NewJob("wide")
		made := stream.From(job, generator.New(1<<40, nodetest.Fill, generator.Rate(rate)), stream.NoWatermarks[nodetest.Number]())
		stream.ProcessKeyed(stream.KeyBy(made, func(v *nodetest.Number) int64 { return v.N % keys }), func() stream.KeyedProcessSpec[int64, nodetest.Number, int64] {
			var count stream.ValueState[[512]int64]
			return stream.KeyedProcessSpec[int64, nodetest.Number, int64]{
				Open: func(o *stream.OpenContext) error { count = stream.NewValueState[[512]int64](o, "count"); return nil },
				Process: func(c *stream.KeyedContext[int64, int64], v *nodetest.Number) {
					if fail.CompareAndSwap(true, false) {
						panic("on purpose")
					}
					count.Update(c, func(n *[512]int64) {
						wrong.CompareAndSwap(false, n[0] != v.N/keys)
						n[0]++
						for i := range n[1:] { // so that the state stays large when it is compressed
							n[1+i] = int64(flow.HashUint64(uint64(v.N)<<9 + uint64(i)))
						}
					})
				},
			}
		}, stream.UID("counts")).To(blackhole.Sink[int64]())
		return job, nil
	}}
}

// TestBackendOfJob: a job has its state on disk on a node whose backend is the heap, shows its readings, and recovers from a local copy.
func TestBackendOfJob(t *testing.T) {
	t.Parallel()
	var fail, wrong atomic.Bool
	wide := wideJob(600, 1000, &fail, &wrong)
	n := startNode(t, []Job{wide}, "execution.checkpointing.interval=300ms", "taskmanager.memory.managed.size=4mb", "execution.state-recovery.from-local=true").leads(1)
	id, err := n.Submit(n.ctx, web.Submission{Program: "wide", Parallelism: 1, Settings: map[string]string{"state.backend.type": "rocksdb", "execution.checkpointing.incremental": "true"}})
	if err != nil {
		t.Fatal(err)
	}
	var subtask web.Subtask
	readsDisk := func(before int64) func() bool {
		return func() bool {
			j, err := n.Job(n.ctx, id)
			if err != nil || len(j.Vertices) < 2 {
				return false
			}
			subtask = j.Vertices[1].Subtasks[0]
			return subtask.Attempt > before && len(subtask.KeyedStates) == 1 && subtask.KeyedStates[0].DiskReads > 0 && subtask.KeyedStates[0].Disk > 0
		}
	}
	n.await("state is read from disk", readsDisk(0))
	n.await("there is a checkpoint", func() bool {
		c, err := n.Checkpoints(n.ctx, id)
		return err == nil && c.Counts.Completed > 0 && c.Settings.Backend == "pebble"
	})
	if _, out, _ := node(t, nil, "info", id, "--data-dir", n.dir); !strings.Contains(out, "state/count") {
		t.Errorf("node info:\n%s", out)
	}
	body, _, err := n.Metrics(n.ctx, http.Header{})
	for _, name := range []string{"state_disk_bytes{", "Status_Flink_Memory_Managed_Used{"} {
		if !strings.Contains(string(body), name) {
			t.Errorf("there is no metric %s: %v", name, err)
		}
	}
	if files, _ := filepath.Glob(filepath.Join(n.dir, engine.StateDir, "*")); len(files) != 1 {
		t.Errorf("the data directory has the stores %q", files)
	}
	fail.Store(true)
	n.await("the next attempt reads from disk", readsDisk(subtask.Attempt))
	if a, err := n.Actor(n.ctx, subtask.PID); !strings.Contains(fmt.Sprint(a.Events), "from a local copy") || wrong.Load() {
		t.Errorf("a count was wrong: %v; %+v, %v", wrong.Load(), a.Events, err)
	}
}

// Checkpoints of large state have runs though they are not incremental, and each is complete in itself. Savepoints stay in the format for all backends.
func TestNativeCheckpoints(t *testing.T) {
	if testing.Short() {
		t.Skip("waits until the state has outgrown its memory")
	}
	t.Parallel()
	var fail, wrong atomic.Bool
	store := t.TempDir()
	n := startNode(t, []Job{wideJob(10_000, 10_000, &fail, &wrong)}, "execution.checkpointing.interval=1s", "execution.checkpointing.dir="+store,
		"taskmanager.memory.managed.size=4mb", "state.backend.type=pebble").leads(1)
	id, err := n.Submit(n.ctx, web.Submission{Program: "wide", Parallelism: 1})
	if err != nil {
		t.Fatal(err)
	}
	forms := func(dirs string) (all string) {
		complete, _ := filepath.Glob(filepath.Join(store, dirs, "manifest.json"))
		for _, manifest := range complete {
			files, _ := filepath.Glob(filepath.Join(filepath.Dir(manifest), "1-*.state"))
			for _, name := range files {
				if f, err := os.Open(name); err == nil { // or it was deleted meanwhile
					info, _ := f.Stat()
					if file, err := state.OpenSnapshot(name, f, info.Size()); err == nil {
						all += map[bool]string{true: "tables", false: "sections"}[file.HasRuns()]
					}
					f.Close()
				}
			}
		}
		return all
	}
	n.await("a checkpoint has runs", func() bool { return strings.Contains(forms("*/chk-*"), "tables") })
	fail.Store(true)
	n.await("the job is restored", func() bool {
		c, err := n.Checkpoints(n.ctx, id)
		return err == nil && c.Counts.Restored > 0
	})
	n.await("it reads from disk", func() bool {
		j, err := n.Job(n.ctx, id)
		if err != nil || j.State != "RUNNING" {
			return false
		}
		states := j.Vertices[1].Subtasks[0].KeyedStates
		return len(states) == 1 && states[0].DiskReads > 1000
	})
	_, err = n.Savepoint(n.ctx, id, "kept")
	shared, _ := filepath.Glob(filepath.Join(store, "*", "shared", "*"))
	if err != nil || forms("kept/*") != "sections" || len(shared) > 0 || wrong.Load() {
		t.Errorf("savepoint: %q, %v; shared files: %q; a count was wrong: %v", forms("kept/*"), err, shared, wrong.Load())
	}
}
