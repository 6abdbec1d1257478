package change

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// Each client plans a request for what it sees now, sends it, and is never heard of again.

// request asks for a new version. Some changes of tables also end the second job, and drop its table.
func (w *world) request() {
	name, old := fmt.Sprint("v", len(w.flaws)+1), w.current()
	w.flaws[name] = []string{"", "", "", "refused", "crashes", "hangs", "slow"}[w.rand.IntN(7)]
	first := &metadata.PutChange{Change: metadata.Change{
		ID: name, Step: 1, Kind: w.kind, Phase: metadata.PhaseStopping, Next: flow.JobID(name), Again: flow.JobID(name + "-again"),
		Timeout: 20_000, Slots: 1, Bounded: w.bounded,
	}}
	if w.kind == metadata.ChangeUpgrade {
		first.Change.Mode = []metadata.UpgradeMode{metadata.FromSavepoint, metadata.LastState, metadata.Stateless}[max(0, w.rand.IntN(4)-1)]
		first.Change.NoRollback, first.Change.Began = w.rand.IntN(4) == 0, flow.Duration(w.now)
	}
	w.replace(first, old, tableKey)
	if w.kind == metadata.ChangeTables && !w.bounded && w.store.Object(sideKey) != "" && w.chance(0.3) {
		w.replace(first, w.side(), sideKey)
	}
	w.delayed = append(w.delayed, func() {
		if old.live() || w.kind == metadata.ChangeTables {
			err := w.apply(w.leader.term, first)
			w.check(err == nil || errors.Is(err, metadata.ErrChanged), "%v", err)
		}
	})
}

func (w *world) replace(first *metadata.PutChange, old *modelJob, key string) {
	c, replaced := &first.Change, metadata.Replaced{Job: old.id}
	if old.State != scheduler.Finished {
		replaced.Restart = flow.JobID(c.ID + "-back-" + key)
	}
	c.Old, c.Claims = append(c.Old, replaced), append(c.Claims, key)
	first.Expect = append(first.Expect, metadata.Setting{Key: key, Value: metadata.Digest(w.store.Object(key))})
}

func (w *world) cancelChange() {
	for _, c := range w.store.OpenChanges() {
		cancelled, possible := Cancelled(c, "cancelled")
		if possible { // it is refused if the change has advanced meanwhile
			w.delayed = append(w.delayed, func() { _ = w.apply(w.leader.term, &metadata.PutChange{Change: cancelled}) })
		}
	}
}

// endJob is a user who cancels the newest job, whether or not it is being changed.
func (w *world) endJob() {
	j := w.newest()
	if j.live() {
		j.State = scheduler.Cancelling
	}
}

// isAbandoned reports whether a job waits for a user to resume it.
func (w *world) isAbandoned() bool {
	return w.kind == metadata.ChangeUpgrade && !w.newest().live() && len(w.store.OpenChanges()) == 0
}

// resume follows the advice of a change that has failed, which is to resume the old version from its field From. Without advice, it
// resumes the version in the catalog from the newest checkpoint. Several users may do so at once.
func (w *world) resume() {
	seen, changes := w.newest(), w.store.Changes()
	next := &modelJob{Job: Job{Recorded: true}, version: w.store.Object(tableKey), position: seen.position}
	if len(changes) > 0 {
		c := changes[len(changes)-1]
		if c.Phase == metadata.PhaseFailed && c.From != "" && slices.Contains(c.Jobs(), seen.id) {
			advised := w.job(c.Old[0].Job).version
			w.check(c.From == strconv.Itoa(w.committed), "I5: the advice is to resume from %s, and %d is committed", c.From, w.committed)
			w.check(c.Kind == metadata.ChangeResume || advised == next.version, "I5: the advice is to resume %s, and the catalog has %s",
				advised, next.version)
		}
	}
	w.resumes++
	next.id = flow.JobID(fmt.Sprint("resumed", w.resumes))
	first := &metadata.PutChange{Add: &metadata.Job{ID: next.id}, Change: metadata.Change{
		ID: string(next.id), Step: 1, Kind: metadata.ChangeResume, Phase: metadata.PhaseFinishing, Next: next.id,
		Old: []metadata.Replaced{{Job: seen.id}}, From: strconv.Itoa(next.position),
	}}
	w.delayed = append(w.delayed, func() {
		if seen == w.newest() && w.apply(w.leader.term, first) == nil { // the leader refuses it once another version continues the job
			w.add(next)
		}
	})
}
