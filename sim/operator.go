package sim

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// operator gives the commands of a person at any moment: savepoint, stop, cancel, remove, cleanup, backup and restore. It resumes
// a job that has ended as a new job, with a run and a directory of its own. The output of all of them together must be exact.
type operator struct {
	cluster *cluster
	sinks   []*transactionalSink
	jobs    int // that it has resumed
	// dir is the directory of the newest job, and origin what that started from; "" for nothing.
	dir, origin string
	// recorded is the newest checkpoint that the newest job has recorded, and stoppedWith its last savepoint.
	recorded    flow.CheckpointID
	stoppedWith string
	// endRecorded reports that the newest job has recorded its own end. Otherwise a restored backup has cut it off.
	endRecorded bool
	// ended are the directories of the earlier jobs, unless they were removed.
	ended []string
}

// command gives one command, and returns its kind, or "" if there was nothing to do.
func (o *operator) command() string {
	c := o.cluster
	leader, request := c.raft.leader.node, fmt.Sprint("command-", c.world.steps)
	if n := len(o.ended); n > 0 && c.world.steps%3 == 0 && o.ended[n-1] != c.raft.record.Spec.Dir {
		return o.cleanUp(o.ended[n-1])
	}
	if c.damage.rand.IntN(2) == 0 && o.remove() {
		return "remove"
	}
	switch c.damage.rand.IntN(7) {
	case 0:
		leader.Ask(actors.SavepointJob{Job: jobID, Target: savepointsDir, Request: request})
		return "savepoint"
	case 1, 2:
		leader.Ask(actors.StopJob{Job: jobID, Savepoint: savepointsDir, Request: request})
		return "stop"
	case 3:
		if c.raft.record.Spec.Checkpointing.OnCancel == checkpoint.DeleteOnCancel {
			return ""
		}
		leader.Ask(actors.CancelJob{Job: jobID})
		return "cancel"
	}
	if c.faults.backup == nil {
		c.faults.rollBack()
		return "backup"
	}
	return c.faults.rollBack()
}

// remove deletes the directory of an earlier job, if leader.Owners would allow it: neither the newest job nor the backup needs it.
func (o *operator) remove() bool {
	c := o.cluster
	if len(o.ended) == 0 || o.recorded == 0 || c.faults.backup != nil || c.raft.behind || c.raft.record.Spec.Dir != o.dir {
		return false
	}
	dir := o.ended[0]
	o.ended = o.ended[1:]
	c.world.trace.note("remove", "%s", dir)
	insist(func() error {
		_, err := checkpoint.RemoveKept(c.store, dir)
		return err
	})
	return true
}

// saved does what leader.Journal does with a job's status.
func (o *operator) saved(s actors.Status, savepoints []checkpoint.Stats) {
	c := o.cluster
	spec := c.raft.record.Spec
	if s.Fallback.Cause != "" {
		c.damage.noteFallback(s.Fallback.Cause)
	}
	if !s.State.Terminal() {
		return
	}
	insist(func() error { return checkpoint.MarkEnded(c.store, spec.Dir, spec.Submitted, s.State.String()) })
	o.endRecorded = o.endRecorded || spec.Dir == o.dir
	if i := slices.IndexFunc(savepoints, func(sp checkpoint.Stats) bool { return sp.Kind == flow.Stop }); i >= 0 && spec.Dir == o.dir {
		o.stoppedWith = savepoints[i].Savepoint
	}
}

// completed notes a checkpoint that the journal has recorded, and marks it in the store as leader.Journal does.
func (o *operator) completed(id flow.CheckpointID) {
	c := o.cluster
	spec := c.raft.record.Spec
	done := checkpoint.Completion{Submitted: spec.Submitted, ID: id}
	insist(func() error { return checkpoint.MarkCompleted(c.store, spec.Dir, done) })
	insist(func() error { return checkpoint.UnmarkBefore(c.store, spec.Dir, done) })
	c.damage.badReads = 0
	if c.damage.next != "" {
		c.damage.badReads++
	}
	if c.raft.record.Spec.Dir == o.dir {
		o.recorded = max(o.recorded, id)
	}
}

// errRefused is wrapped when a job cannot be resumed.
var errRefused = errors.New("the job cannot be resumed")

// choose returns the directory from which the next job is submitted. Half of the time a file there is damaged first.
func (o *operator) choose() string {
	d, dir := o.cluster.damage, o.dir
	if o.stoppedWith != "" && d.rand.IntN(3) > 0 {
		dir = o.stoppedWith
	}
	if d.rand.IntN(2) == 0 {
		if kind := d.strikeIn(dir); kind != "" {
			o.cluster.faults.kinds[kind]++
		}
	}
	return dir
}

// find returns what the next job starts from, or nil for nothing, as leader.Loader does.
func (o *operator) find(dir string) (*checkpoint.Found, error) {
	c := o.cluster
	want := checkpoint.Expect{Job: c.graph.Name, NewestOnly: c.raft.record.Spec.OnDamage == scheduler.FailOnDamage, Newest: o.recorded}
	found, err := checkpoint.FindRestore(c.store, dir, want)
	switch {
	case dir != o.dir || !errors.Is(err, checkpoint.ErrNoCheckpoint):
		return found, err
	case o.recorded != 0:
		return nil, fmt.Errorf("%s is gone: %w", checkpoint.Directory(o.dir, o.recorded), err)
	case o.origin == "":
		return nil, nil
	}
	return checkpoint.FindRestore(c.store, o.origin, want)
}

// resume submits the successor of the newest job.
func (o *operator) resume() error {
	c := o.cluster
	if err := c.cleared(); err != nil {
		return err
	}
	spec := c.raft.record.Spec
	dir := o.choose()
	if c.world.steps%2 == 0 {
		c.faults.kinds[o.cleanUp(o.dir)]++
	}
	found, err := o.find(dir)
	spec.Restore, spec.Assigned, o.origin, c.raft.committed = found, nil, "", 0
	if err == nil && found != nil {
		o.origin, c.raft.committed = found.At, found.Manifest.ID
		err = checkpoint.Reread(nil, func() (err error) {
			spec.Assigned, err = found.Assign(c.store, spec.Graph, false)
			return err
		})
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errRefused, err)
	}
	if found != nil && found.Fallback() != "" {
		c.damage.noteFallback(found.Fallback())
	}
	o.jobs++
	o.endRecorded = false
	o.ended, o.dir, o.recorded, o.stoppedWith = append(o.ended, o.dir), fmt.Sprint("job-", o.jobs), 0, ""
	spec.Dir, spec.Run, spec.Submitted = o.dir, fmt.Sprint("run-", o.jobs), c.world.Now()
	c.world.trace.note("resume", "as %s from %q", o.dir, o.origin)
	c.faults.kinds["resume"]++
	c.raft.record, c.raft.behind = actors.JobRecord{Spec: spec}, false
	c.raft.term++ // the masters of the previous job are fenced, also if nobody can be elected now
	c.elect()
	return nil
}
