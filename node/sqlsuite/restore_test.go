package sqlsuite

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
)

// restoredHalfway stops the job when each source has read half of its input. It then plans the query again, and restores
// that at another parallelism. The rows of both jobs make up the result.
func restoredHalfway(backend string, from, to int) func(*run) (*result, error) {
	return func(r *run) (*result, error) {
		got, first, second := &result{}, r.onBackend(backend, from), r.onBackend(backend, to)
		checkpoints := checkpoint.DefaultConfig()
		checkpoints.Interval, checkpoints.MinPause, checkpoints.Incremental, checkpoints.Retained = 0, 0, true, 3
		first.config.CheckpointDir, first.config.Checkpointing = r.t.TempDir(), &checkpoints
		first.config.Restart = new(scheduler.DefaultRestartConfig())
		first.config.Restart.Type, first.feeder.halfway = scheduler.NoRestart, true
		var stopErr error
		first.meanwhile = func(*local.Execution) { second.config.Restore, stopErr = r.stopHalfway(first, got) }
		if err := r.execute(first, r.query, got); err != nil {
			return nil, err
		}
		r.must(stopErr)
		r.checkSaved(first, second.config.Restore)
		if err := r.execute(second, r.query, got); err != nil {
			return nil, err
		}
		r.checkDivided(first, second)
		return got, nil
	}
}

// stopHalfway returns what to restore. For a job on disk that is an incremental checkpoint, which consists of the
// backend's own files. The savepoint is for a job on the heap, and for one that has emitted rows after that checkpoint.
func (r *run) stopHalfway(j *localJob, got *result) (string, error) {
	x, scans := j.execution, operatorsOf(j.graph, "TableSourceScan")
	if scans == 0 {
		r.fatalf("the job reads no table, so it has no middle: write \"skip restore: the job reads no file\"")
	}
	wait.Until(r.t, "each source has read half of its input", func() bool {
		state := x.Status().State
		return state == scheduler.Running && j.feeder.countStill() == scans || state.Terminal()
	})
	incremental, changes := "", -1
	if j.config.StateBackend != heap {
		_, drained := x.Savepoint(r.ctx, "") // a checkpoint, before which the rows in flight reach the sink
		changes = got.countChanges()
		if _, err := x.Savepoint(r.ctx, ""); err != nil || drained != nil {
			return "", errors.Join(drained, err)
		}
		all := x.Checkpoints()
		incremental = filepath.Join(j.graph.Name, fmt.Sprintf("chk-%d", all[len(all)-1].ID))
	}
	at, err := x.StopWithSavepoint(r.ctx, "savepoints", false)
	if got.countChanges() == changes {
		at = incremental
	}
	return filepath.Join(j.config.CheckpointDir, at), err
}

// checkSaved shows that a checkpoint has state, and which backend has written it.
func (r *run) checkSaved(j *localJob, at string) {
	c, err := inspect.Open(at)
	r.must(err)
	hasFiles := false
	for i := range c.Vertices {
		r.must(c.Files(&c.Vertices[i], func(_ int, f *state.SnapshotFile) error {
			backend := disk.Runs
			if len(f.SSTables()) > 0 {
				backend = disk.Pebble
			}
			if f.HasRuns() && backend != j.config.StateBackend {
				return fmt.Errorf("the checkpoint has files of %s", backend)
			}
			hasFiles = hasFiles || f.HasRuns()
			return nil
		}))
	}
	if !hasState(j.graph) {
		return
	}
	if j.config.StateBackend != heap {
		r.observe("the checkpoint had files of that backend", hasFiles)
	}
	states, err := c.States()
	r.must(err)
	r.observe("keyed state was restored", slices.ContainsFunc(states, func(s inspect.State) bool {
		return s.Entries != 0 && !strings.HasPrefix(s.Operator, "TableSourceScan") && !strings.HasPrefix(s.Operator, "Sink")
	}))
}

// checkDivided shows that each job has read a part of the input, at its own parallelism.
func (r *run) checkDivided(first, second *localJob) {
	before, after, divided := first.feeder.progress(), second.feeder.progress(), false
	for uid, s := range before {
		divided = divided || s.records > 0 && after[uid].records > 0
		if s.lines > 0 && s.records+after[uid].records > s.lines {
			r.fatalf("%s has read %d and then %d records of %d", uid, s.records, after[uid].records, s.lines)
		}
	}
	if !divided {
		r.fatalf("no source has read records both before and after the restore: %+v, then %+v", before, after)
	}
	if from, to := widest(first.execution), widest(second.execution); from == to {
		r.fatalf("both jobs had parallelism %d", from)
	}
}

func widest(x *local.Execution) (parallelism int) {
	for _, v := range x.Graph().Vertices {
		parallelism = max(parallelism, v.Parallelism)
	}
	return parallelism
}
