package node

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/node/clustersecret"
)

func TestADiskLimitWithoutEffectIsReported(t *testing.T) {
	t.Parallel()
	for backend, warned := range map[string]bool{"heap": false, "forst": false, "pebble": true, "runs": true} {
		t.Run(backend, func(t *testing.T) {
			n := startNode(t, []Job{talliedJob()}, "state.backend.type="+backend, jobconfig.DiskLimit+"=1gb").leads(1)
			got := strings.Join(n.nodeAPI.Warnings(n.submit("tallied", 1, map[string]string{"output": t.TempDir()})), "\n")
			if strings.Contains(got, jobconfig.DiskLimit) != warned {
				t.Errorf("warnings: %q", got)
			}
		})
	}
}

// The job's first periodic checkpoint is an hour away. Encrypted files cannot be linked, so its restore is lazy too.
func TestAFullDiskCausesCheckpoints(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 50 MB of state")
	}
	t.Parallel()
	var fail, wrong atomic.Bool
	_, keys := keyFile(t, clustersecret.Generate())
	n := startNode(t, []Job{wideJob(10_000, 10_000, &fail, &wrong)}, keys, "state.backend.type=forst", jobconfig.DiskLimit+"=20mb",
		"execution.checkpointing.interval=1h", "taskmanager.memory.managed.size=8mb").leads(1)
	id := n.submit("wide", 1, nil)
	var attempt int64
	for _, what := range []string{"state is evicted and read", "the same after a restore"} {
		fail.Store(attempt != 0)
		n.await(what, func() bool {
			j, err := n.Job(n.ctx, id)
			if err != nil || len(j.Vertices) < 2 {
				return false
			}
			s := j.Vertices[1].Subtasks[0]
			if s.Attempt <= attempt || len(s.KeyedStates) == 0 || s.KeyedStates[0].Remote == 0 || s.KeyedStates[0].DiskReads < 500 {
				return false
			}
			attempt = s.Attempt
			return true
		})
	}
	if wrong.Load() {
		t.Error("a count is wrong")
	}
}
