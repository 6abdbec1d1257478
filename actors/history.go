package actors

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/suspicion"
	"github.com/weirstream/weir/scheduler"
)

// This file reconciles a job's record with the checkpoint store. Either may be behind the other: a mount may be late,
// and the metadata may come from a backup. The job resumes only from a checkpoint at least as new as the recorded one.

// history is the checkpoints that a master starts with.
type history struct {
	// own are those of this run, oldest first.
	own []manifestAt
	// unrecorded says that the record lacks the newest of them.
	unrecorded bool
	// savepoint is the directory of the one that the job was stopping with, or "".
	savepoint string
	// damage is what is wrong with the manifests that were skipped.
	damage []string
	// damaged are those of them that the job may have committed, ascending.
	damaged []flow.CheckpointID
	// fallback says why the job goes back past the newest of them; "" if it does not.
	fallback string
	// ended is the state in which the job has ended after its record was copied; "" if it has not.
	ended string
	// unlisted has completed after the record was copied, and the store does not list it; 0 for none.
	unlisted flow.CheckpointID
	// nextID is above all checkpoints in the store, complete or not.
	nextID flow.CheckpointID
}

// missingCheckpoint says that the store lacks the newest completed checkpoint. That may pass.
type missingCheckpoint struct{ error }

// lostCheckpoint says that the newest checkpoint is damaged, and that the job may not use another.
type lostCheckpoint struct{ error }

// suspectManifest says that a manifest seems damaged, and is to be read again.
type suspectManifest struct{ error }

// historySearch reads the store on a helper goroutine.
type historySearch struct {
	env    *Env
	dir    string
	record jobRecord
	// term is that of the manifests that this leader has written.
	term flow.Term
	// handedOver says that the previous master may still be deleting checkpoints.
	handedOver bool
	// badReads are the findings of previous searches, which this one may confirm.
	badReads suspicion.Findings
}

// recorded is the newest checkpoint in the record; 0 for none.
func (s *historySearch) recorded() flow.CheckpointID {
	if len(s.record.completed) == 0 {
		return 0
	}
	return slices.Max(s.record.completed)
}

func (s *historySearch) run() (h history, _ error) {
	ids, err := checkpoint.Latest(s.env.Store, s.dir)
	if err != nil {
		return h, err
	}
	if h.nextID, err = checkpoint.NextID(s.env.Store, s.dir); err != nil {
		return h, err
	}
	recorded := s.recorded()
	h.nextID = max(h.nextID, recorded+1)
	if recorded != 0 && !slices.Contains(ids, recorded) {
		ids = append(ids, recorded) // a listing may be stale
	}
	slices.Sort(ids)
	for _, id := range ids {
		if f := s.record.spec.Restore; f != nil && f.Manifest.ID == id || s.handedOver && !s.record.counts(id) {
			continue
		}
		if err := s.consider(&h, id); err != nil {
			return h, err
		}
	}
	if finding := strings.Join(h.damage, "; "); finding != "" && !s.badReads.Add(finding) {
		return h, suspectManifest{errors.New(finding)}
	}
	if s.record.inherited && s.record.spec.Submitted != 0 {
		h.ended, err = checkpoint.EndedAs(s.env.Store, s.dir, s.record.spec.Submitted)
		if err != nil || h.ended != "" {
			return h, err
		}
		marked, err := checkpoint.LastCompletion(s.env.Store, s.dir)
		if err != nil {
			return h, err
		}
		if marked.Submitted == s.record.spec.Submitted && !slices.Contains(ids, marked.ID) {
			h.unlisted = marked.ID
		}
	}
	return h, s.conclude(&h)
}

// consider adds a checkpoint to h, if it belongs to the job's history.
func (s *historySearch) consider(h *history, id flow.CheckpointID) error {
	m, err := s.load(id)
	ahead := id > s.recorded() && s.record.inherited // only the listing tells of it
	switch {
	case errors.Is(err, checkpoint.ErrDamaged), errors.Is(err, checkpoint.ErrNotFound) && ahead:
		h.damage = append(h.damage, err.Error())
		if ahead || slices.Contains(s.record.completed, id) {
			h.damaged = append(h.damaged, id)
		}
	case errors.Is(err, checkpoint.ErrNotFound):
	case err != nil:
		return err
	case m.Run != s.record.spec.Run:
	case s.record.counts(id):
		h.own = append(h.own, m)
	case s.continues(h, m):
		h.own, h.unrecorded = append(h.own, m), true
	case ahead && s.record.spec.Submitted != 0:
		// A checkpoint that was being written at a failure completes after the next attempt is recorded. A backup from between the two
		// makes it look abandoned, and only its mark tells otherwise.
		marked, err := checkpoint.LastCompletion(s.env.Store, s.dir)
		if marked == (checkpoint.Completion{Submitted: s.record.spec.Submitted, ID: id}) {
			h.own, h.unrecorded = append(h.own, m), true
		}
		return err
	case !s.record.inherited && m.Term == s.term:
		// This leader has given it up, and the master died before it was deleted. The next leader must not restore it.
		if err := s.env.removeUnused(s.dir, id, s.term, h.ids()); !errors.Is(err, checkpoint.ErrInUse) {
			return err
		}
	}
	return nil
}

// conclude decides whether the job may resume from the newest checkpoint of h.
func (s *historySearch) conclude(h *history) (err error) {
	damaged := flow.CheckpointID(0)
	if n := len(h.damaged); n > 0 {
		damaged = h.damaged[n-1]
	}
	switch completed := max(s.recorded(), h.unlisted); {
	case completed > max(h.newest(), damaged):
		return missingCheckpoint{s.missing(completed, *h)}
	case damaged > h.newest() && (len(h.own) == 0 || s.record.spec.OnDamage == scheduler.FailOnDamage):
		return lostCheckpoint{s.damaged(damaged, *h)}
	case damaged > h.newest():
		h.fallback = s.cause(damaged, *h) + "; " + checkpoint.FallbackText(damaged, h.newest())
	}
	if len(h.own) > 0 && h.own[len(h.own)-1].Kind >= flow.Stop {
		h.savepoint, err = checkpoint.NotedSavepoint(s.env.Store, s.dir, h.newest())
	}
	return err
}

func (s *historySearch) load(id flow.CheckpointID) (m manifestAt, err error) {
	if m.at = s.place(id); m.at == s.record.elsewhere {
		m.Manifest, err = checkpoint.LoadAt(s.env.Store, m.at)
	} else {
		m.Manifest, err = checkpoint.Load(s.env.Store, s.dir, id)
	}
	return m, err
}

// place is the directory of a checkpoint. The one that a job was stopping with may be in a savepoint only.
func (s *historySearch) place(id flow.CheckpointID) string {
	if s.record.elsewhere != "" && id == s.recorded() {
		return s.record.elsewhere
	}
	return checkpoint.Directory(s.dir, id)
}

// continues reports whether a manifest that an earlier leader wrote, and that the record lacks, continues the job's
// history. Its output may be committed, if the record is from a backup.
//
// It does not if the job was restarted without it, because sinks then discard what it had prepared. Masters record their
// attempts before they deploy them, so the record then has a later attempt than the manifest.
func (s *historySearch) continues(h *history, m manifestAt) bool {
	if !s.record.inherited || m.ID < s.recorded() || highestAttempt(m) < s.record.status.Attempt {
		return false
	}
	return len(h.own) == 0 || highestAttempt(h.own[len(h.own)-1]) <= highestAttempt(m)
}

func highestAttempt(m manifestAt) (highest flow.Attempt) {
	for _, v := range m.Vertices {
		for _, t := range v.Subtasks {
			highest = max(highest, t.Attempt)
		}
	}
	return highest
}

func (s *historySearch) missing(id flow.CheckpointID, h history) error {
	instead := "a savepoint, or without state"
	if len(h.own) > 0 {
		instead = s.fullName(h.own[len(h.own)-1].at) + ", which may duplicate output"
	}
	return fmt.Errorf("waiting for checkpoint %v, which was completed but is not in %s: mount that directory or correct "+
		"execution.checkpointing.dir, and the job resumes by itself. If the checkpoint is lost, cancel the job and start it from %s",
		id, s.fullName(s.place(id)), instead)
}

func (s *historySearch) cause(id flow.CheckpointID, h history) string {
	return fmt.Sprintf("%v in %s is damaged: %s", id, s.fullName(s.dir), strings.Join(h.damage, "; "))
}

func (s *historySearch) damaged(id flow.CheckpointID, h history) error {
	cause := s.cause(id, h)
	if len(h.own) == 0 {
		return errors.New(cause + "; there is no older checkpoint: restore the file and start the job from it, or from a savepoint")
	}
	return fmt.Errorf("%s; restore the file, or start the job from %s if you accept that output committed since then may be "+
		"duplicated (execution.checkpointing.on-damage)", cause, s.fullName(h.own[len(h.own)-1].at))
}

// fullName is a name in the store as users write it.
func (s *historySearch) fullName(name string) string {
	if root := s.record.spec.Store; root != "" && !checkpoint.Outside(name) {
		return strings.TrimSuffix(root, "/") + "/" + name
	}
	return name
}

func (h *history) newest() flow.CheckpointID {
	if len(h.own) == 0 {
		return 0
	}
	return h.own[len(h.own)-1].ID
}

func (h *history) ids() (ids []flow.CheckpointID) {
	for _, m := range h.own {
		ids = append(ids, m.ID)
	}
	return ids
}
