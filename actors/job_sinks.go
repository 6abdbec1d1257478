package actors

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// This file cleans up behind the sinks of a run that has no next attempt: see connectors.CleanUp. The master does it, since only it knows
// which checkpoint is the last, and since a subtask's process may be dead.

const (
	// cleanUpLimit is how long the end of a job waits for its sinks. Their servers may be why the job has failed.
	cleanUpLimit = 20 * time.Second
	// quietPoll is the pause between two looks at whether a checkpoint or savepoint is still being written.
	quietPoll = 5 * time.Millisecond
)

// endedRun is a run whose sinks are to be cleaned up.
type endedRun struct {
	run        string
	before     flow.Attempt
	last       manifestAt // without a Manifest if the run has completed no checkpoint
	savepoints []string   // newer than last, the oldest first
	resumed    bool
}

// conclude ends the job. The terminal state is told only after the clean-up: a process may exit when it sees that state.
func (j *job) conclude(e scheduler.JobStatus) {
	end := sync.OnceFunc(func() {
		j.status(e.State, e.Reason)
		j.save(func() { j.end(e.State) }) // checkpoints are deleted only when nobody could want them any more
	})
	meanwhile, abrupt := map[scheduler.State]scheduler.State{scheduler.Cancelled: scheduler.Cancelling, scheduler.Failed: scheduler.Failing}[e.State]
	cleans := len(j.graph.Cleaners()) > 0
	if abrupt { // uploads outlive their subtasks, and must not complete a checkpoint after another job has resumed from the previous one
		j.post(suspend{"the job has ended"})
	}
	if _, settled := j.coord.Restore(); !abrupt || !cleans && settled {
		end()
		return
	}
	if j.env.Jobs.Status(j.id).State != meanwhile {
		j.status(meanwhile, e.Reason)
	}
	j.env.later(j.self, j.life, cleanUpLimit, func() {
		if cleans {
			j.env.Log.Warn("the job ends before its sinks are cleaned up: transactions and uploads may stay open", "job", j.id, "waited", cleanUpLimit)
		}
		end()
	})
	if cleans {
		j.cleanUpWhenQuiet(end)
	} else {
		j.whenSettled(end)
	}
}

// whenSettled waits until it is known which checkpoint is the last. A job that resumed earlier could start from a manifest
// that this master goes on to delete.
func (j *job) whenSettled(done func()) {
	j.env.later(j.self, j.life, quietPoll, func() {
		if _, settled := j.coord.Restore(); settled || j.coord.State() == checkpoint.Closed {
			done()
		} else {
			j.whenSettled(done)
		}
	})
}

// cleanUpWhenQuiet waits until no checkpoint or savepoint can complete any more.
func (j *job) cleanUpWhenQuiet(done func()) {
	j.env.later(j.self, j.life, quietPoll, func() {
		switch {
		case j.coord.State() == checkpoint.Closed: // the limit has passed, or another leader has the job
			done()
		case !j.coord.Quiet():
			j.cleanUpWhenQuiet(done)
		default:
			j.cleanUpAndPromote(done)
		}
	})
}

// cleanUpAndPromote cleans up, makes the newest savepoint the last checkpoint, and cleans up again to commit that.
// The copy replaces the checkpoint from which lost work could be written again. So it is made only if the first clean-up has succeeded.
// That order also keeps a slow copy from using up the time of the first clean-up.
func (j *job) cleanUpAndPromote(done func()) {
	r, ok := j.ownRun(), false
	j.env.async(j.self, j.life, func() { ok = j.cleanUpSinks(r) }, func() {
		if !ok || !j.mayPromote() {
			done()
			return
		}
		j.post(*j.savepoint)
		j.savepoint = nil
		j.cleanUpWhenQuiet(done)
	})
}

// mayPromote reports whether the newest savepoint can become the last checkpoint. Otherwise its work has to stay open: a commit would
// double it for a job that resumes from the checkpoint, and an abort would lose it for one that starts from the savepoint.
func (j *job) mayPromote() bool {
	return j.savepoint != nil && j.savepoint.Manifest.Kind == flow.Periodic && slices.Contains(j.ownRun().savepoints, j.savepoint.Dir)
}

func (j *job) ownRun() endedRun {
	r, last := endedRun{run: j.spec.Run, before: j.machine.Attempt() + 1}, flow.CheckpointID(0)
	for id, m := range j.manifests {
		if m.Run == r.run && id > last {
			r.last, last = m, id
		}
	}
	savepoints := j.env.Jobs.savepoints(j.id)
	slices.SortFunc(savepoints, func(a, b checkpoint.Stats) int { return cmp.Compare(a.ID, b.ID) })
	for _, s := range savepoints {
		if s.ID > last {
			r.savepoints = append(r.savepoints, s.Savepoint)
		}
	}
	return r
}

// cleanUpPredecessor cleans up behind the run whose newest checkpoint the job starts from: all of its processes may have been killed.
// The job writes again what is discarded. A savepoint or an older checkpoint does not say what newer ones need.
func (j *job) cleanUpPredecessor() {
	f := j.spec.Restore
	if f == nil || f.Dir == f.At || f.Manifest.Run == j.spec.Run || len(j.graph.Cleaners()) == 0 {
		return
	}
	if ids, err := checkpoint.Latest(j.env.Store, f.Dir); err != nil || len(ids) == 0 || ids[0] != f.Manifest.ID {
		return
	}
	r := endedRun{run: f.Manifest.Run, before: math.MaxInt64, last: manifestAt{f.At, f.Manifest}, resumed: true}
	j.env.async(j.self, j.life, func() { j.cleanUpSinks(r) }, func() {})
}

// cleanUpSinks runs on a helper goroutine. It reads only fields of the job that never change. It reports whether all sinks have succeeded.
func (j *job) cleanUpSinks(r endedRun) bool {
	ctx, cancel := context.WithTimeout(context.Background(), cleanUpLimit)
	defer cancel()
	var all sync.WaitGroup
	var failed atomic.Bool
	for _, n := range j.graph.Cleaners() {
		all.Go(func() { // side by side, so that a server that is away does not hold up the other sinks
			log := j.env.Log.With("job", j.id, "step", n.Name)
			w := connectors.WriterContext{Job: j.id, UID: n.UID, Name: n.Name, Parallelism: 1, Attempt: r.before, Run: r.run, Clock: timeservice.Wall{}, Log: log}
			var remains connectors.Remains
			err := checkpoint.Reread(nil, func() (err error) {
				remains, err = r.remains(j.env.Store, n.UID)
				return err
			})
			if err == nil {
				err = guarded(func() error { return n.CleanUp(ctx, w, remains) })
			}
			if err != nil {
				failed.Store(true)
				log.Warn("a sink could not be cleaned up: transactions and uploads may stay open", "error", err)
			}
		})
	}
	all.Wait()
	return !failed.Load()
}

func (r *endedRun) remains(store checkpoint.Store, uid string) (all connectors.Remains, err error) {
	all.Resumed = r.resumed
	if all.Checkpoint, err = sinkState(store, r.last, uid); err != nil {
		return all, err
	}
	for _, at := range r.savepoints {
		m, err := checkpoint.LoadAt(store, at)
		if err != nil { // it may have been moved, and still be wanted
			return all, err
		}
		saved, err := sinkState(store, manifestAt{at, m}, uid)
		if err != nil {
			return all, err
		}
		all.Saved = append(all.Saved, saved.Committables...)
	}
	return all, nil
}

// sinkState reads what all subtasks of a sink have in a checkpoint.
func sinkState(store checkpoint.Store, m manifestAt, uid string) (all connectors.Recovery, err error) {
	if m.Manifest == nil || m.Operator(uid) == nil {
		return all, nil
	}
	for _, t := range m.Operator(uid).Subtasks {
		if t.File == "" {
			continue
		}
		f, err := checkpoint.OpenState(store, checkpoint.Locate(m.at, t.File))
		if err != nil {
			return all, err
		}
		one, err := operators.SinkState(&state.Restore{Files: []*state.SnapshotFile{f.SnapshotFile}}, uid)
		if err := errors.Join(err, f.Close()); err != nil {
			return all, err
		}
		all.States, all.Committables = append(all.States, one.States...), append(all.Committables, one.Committables...)
	}
	return all, nil
}
