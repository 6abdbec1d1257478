package leader

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/settings"
)

// Journal is the replicated records as the actors see them: actors.Journal.
type Journal struct {
	*proc.Scope
	meta    *Metadata
	sweeper *Sweeper
	nodeID  string
}

// NewJournal returns a journal that has sweeper release the programs of jobs that end.
func NewJournal(meta *Metadata, sweeper *Sweeper, nodeID string) *Journal {
	return &Journal{Scope: meta.Scope, meta: meta, sweeper: sweeper, nodeID: nodeID}
}

// Complete implements actors.Journal.
func (j *Journal) Complete(term flow.Term, job flow.JobID, m *checkpoint.Manifest, at string) error {
	err := j.meta.Do(term, &metadata.AddCheckpoint{ID: job, Keep: metadata.MaxCheckpoints, Checkpoint: metadata.Checkpoint{
		ID: m.ID, Kind: m.Kind, Path: at, Bytes: m.Bytes(), Started: m.Started, Completed: m.Completed,
	}})
	if err != nil {
		return err
	}
	if err := j.sweeper.owners.markCompleted(term, job, m.ID); err != nil {
		j.Log.Warn("a checkpoint cannot be marked as completed in the store: a restored backup would not notice its loss",
			"job", job, "checkpoint", m.ID.String(), "error", err)
	}
	return nil
}

// Confirm implements actors.TermConfirmer.
func (j *Journal) Confirm(term flow.Term) error {
	return j.meta.Do(term, &metadata.Lead{NodeID: j.nodeID})
}

// Rescale implements actors.Journal.
func (j *Journal) Rescale(term flow.Term, job flow.JobID, code actors.Code) error {
	next, err := code.Options()
	if err != nil {
		return err
	}
	return j.meta.change(term, job, func(r *metadata.Job, o *JobOptions) {
		r.Parallelism, o.Override, o.Scaling = next.Parallelism, next.Override, next.Scaling
	})
}

// MoveToDisk implements actors.MoveRecorder.
func (j *Journal) MoveToDisk(term flow.Term, job flow.JobID) error {
	return j.meta.change(term, job, func(_ *metadata.Job, o *JobOptions) {
		o.Backend, o.Auto.Moved, o.Checkpointing.Incremental = settings.Pebble, true, o.Auto.Incremental
	})
}

// Save implements actors.Journal.
func (j *Journal) Save(term flow.Term, job flow.JobID, s actors.Status, savepoints []checkpoint.Stats) error {
	r, _ := j.meta.Records.Job(job)
	if s.Fallback.Time != 0 && s.Fallback.Time != OptionsOf(r).Fallback.Time { // before the attempt that repeats output
		if err := j.meta.change(term, job, func(_ *metadata.Job, o *JobOptions) { o.Fallback = recordable(s.Fallback) }); err != nil {
			return err
		}
	}
	for _, sp := range savepoints {
		if slices.ContainsFunc(r.Savepoints, func(known metadata.Checkpoint) bool { return known.Path == sp.Savepoint }) {
			continue
		}
		c := &metadata.AddSavepoint{ID: job, Savepoint: metadata.Checkpoint{
			ID: sp.ID, Kind: sp.Kind, Path: sp.Savepoint, Bytes: sp.Bytes, Started: sp.Started, Completed: sp.Ended,
		}}
		if err := j.meta.Do(term, c); err != nil {
			return err
		}
	}
	if err := j.meta.Do(term, &metadata.Raise{ID: job, Attempt: s.Attempt, Restarts: int64(s.Restarts), Failed: s.Failed}); err != nil {
		return err
	}
	c := &metadata.SetState{ID: job, State: s.State.String(), Reason: secret.Scrub(s.Reason)}
	if s.State.Terminal() {
		c.Ended = j.Clock.Now()
	}
	err := j.meta.Do(term, c)
	if err == nil && s.State.Terminal() {
		r.State = c.State
		j.Errands.Go(func() { j.ended(r) }) // ends after a few requests to the store
	}
	return err
}

// ended marks the end of a job in the store, and releases its program. A deposed leader does not get here.
func (j *Journal) ended(r metadata.Job) {
	if err := j.sweeper.owners.markEnded(r); err != nil {
		j.Log.Warn("the end of a job cannot be noted in the checkpoint store yet: a restored backup would resume it", "job", r.ID, "error", err)
	}
	if r.Program != "" {
		j.sweeper.FreeProgram(r.Program)
	}
}

// DeleteUnused implements actors.DeletionGuard.
func (j *Journal) DeleteUnused(place string, remove func() error) error {
	return j.sweeper.owners.DeleteUnused(place, remove)
}

// recordable returns a fallback without secrets, and short enough for a job's options. The end of the cause has the consequence.
func recordable(f actors.Fallback) actors.Fallback {
	const half = 1 << 10 // bytes
	f.Cause = secret.Scrub(f.Cause)
	if len(f.Cause) > 2*half {
		f.Cause = strings.ToValidUTF8(f.Cause[:half]+" … "+f.Cause[len(f.Cause)-half:], "")
	}
	return f
}
