package node

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// TestBackendOfJob: a job has its state on disk on a node whose backend is the heap, shows its readings, and recovers from a local copy.
func TestBackendOfJob(t *testing.T) {
	const keys = 600
	var fail, wrong atomic.Bool
	wide := Job{Name: "wide", Build: func(map[string]string) (*stream.Job, error) {
		job := stream.NewJob("wide")
		made := stream.From(job, generator.New(1<<40, nodetest.Fill, generator.Rate(1000)), stream.NoWatermarks[nodetest.Number]())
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
					})
				},
			}
		}, stream.UID("counts")).To(blackhole.Sink[int64]())
		return job, nil
	}}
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
	body, _, err := (&api{n.p}).Metrics(n.ctx, http.Header{})
	for _, name := range []string{"state_disk_bytes{", "Status_Flink_Memory_Managed_Used{"} {
		if !strings.Contains(string(body), name) {
			t.Errorf("there is no metric %s: %v", name, err)
		}
	}
	if files, _ := filepath.Glob(filepath.Join(n.dir, stateDir, "*")); len(files) != 1 {
		t.Errorf("the data directory has the stores %q", files)
	}
	fail.Store(true)
	n.await("the next attempt reads from disk", readsDisk(subtask.Attempt))
	if a, err := n.Actor(n.ctx, subtask.PID); !strings.Contains(fmt.Sprint(a.Events), "from a local copy") || wrong.Load() {
		t.Errorf("a count was wrong: %v; %+v, %v", wrong.Load(), a.Events, err)
	}
}

func TestManagedMemory(t *testing.T) {
	const size, fraction = "taskmanager.memory.managed.size=", "taskmanager.memory.managed.fraction="
	for given, want := range map[string]int64{
		"": 512 << 20, fraction + "0.25": 2 << 30, fraction + "0.25 " + size + "1gb": 1 << 30, fraction + "1e-9": 4 << 20,
		fraction + "40": 0, fraction + "NaN": 0,
	} {
		var got int64
		set, err := settings.Read(settings.Sources{Define: strings.Fields(given)})
		if err == nil {
			got, err = managedMemory(set, 8<<30)
		}
		if got != want {
			t.Errorf("%q: %d bytes, want %d: %v", given, got, want, err)
		}
	}
}
