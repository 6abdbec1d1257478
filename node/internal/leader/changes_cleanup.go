package leader

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/secret"
)

// This file removes what a change leaves behind. A failure is only a warning, because the outcome of the change is final by now.

// cleanUpPatience is how long a change waits for other systems at its end.
const cleanUpPatience = 30 * time.Second

// LeftoversWarning precedes the reason why a change could not clean up in other systems.
const LeftoversWarning = "a replication slot, or a table of an external catalog, may remain although nothing needs it: "

// cleanUp removes from other systems what a statement has made unnecessary, and returns warnings. The change is still open, so no
// other statement can begin to use those things, and the next leader repeats the work.
func (r *changeRun) cleanUp(c *metadata.Change) []string {
	if c.Kind != metadata.ChangeTables || c.Phase == metadata.PhaseFailed {
		return nil
	}
	p, err := r.planOf(c)
	if err != nil {
		return []string{LeftoversWarning + secret.Scrub(err.Error())}
	}
	ctx, cancel := context.WithTimeout(r.Ctx, cleanUpPatience)
	defer cancel()
	result, done := make(chan []string, 1), c.Phase == metadata.PhaseDone
	r.spawn(func() { result <- r.Tables().CleanUp(ctx, p, done) })
	var warnings []string
	select {
	case warnings = <-result:
	case <-time.After(cleanUpPatience + askPatience): // external catalogs take no context
		warnings = []string{LeftoversWarning + "its server does not answer"}
	}
	for i, w := range warnings {
		warnings[i] = secret.Scrub(w)
		r.Log.Warn(warnings[i], "change", c.ID) // its client may be gone
	}
	return warnings
}

// awaitDeletions deletes the checkpoints that no table needs any more, and returns warnings. After askPatience it lets the deletions
// continue in the background, because the next statement waits for this change.
func (r *changeRun) awaitDeletions(unused []metadata.Setting) []string {
	done := make(chan []string, 1)
	r.spawn(func() { done <- r.deleteUnused(unused) })
	select {
	case warnings := <-done:
		return warnings
	case <-time.After(askPatience):
		return nil
	}
}

func (c *Changes) deleteUnused(unused []metadata.Setting) (warnings []string) {
	failed := map[string]error{} // by job; nil once it is deleted
	for _, u := range unused {
		err, tried := failed[u.Key]
		if !tried || err != nil {
			failed[u.Key] = c.Tables().DeleteTable(c.Ctx, u.Key, u.Value)
		}
	}
	for _, job := range slices.Sorted(maps.Keys(failed)) {
		if failed[job] != nil {
			warnings = append(warnings, secret.Scrub(fmt.Sprintf("the checkpoints of job %s remain in the store: %v", job, failed[job])))
		}
	}
	return warnings
}

// release runs after the end of a change is recorded. It frees the change's programs, discards the files of a table job that was undone,
// and catches up on encrypting the catalog again.
func (r *changeRun) release(c *metadata.Change) {
	for _, digest := range c.Programs {
		if digest != "" {
			r.sweeper.FreeProgram(digest)
		}
	}
	undone := c.Next != "" && c.Phase != metadata.PhaseDone && c.Reason != c.Outdated()
	if c.Kind == metadata.ChangeTables && undone { // it may have links, or checkpoints if it is bounded
		if err := r.sweeper.owners.Discard(r.Ctx, JobDir(c.Next)); err != nil {
			r.Log.Warn("the files of a job that was rolled back remain in the store", "job", c.Next, "error", err)
		}
	}
	if r.meta.keys != nil && len(c.Claims) > 0 {
		r.meta.resealCatalog(r.term)
	}
}

// deleteCancelled deletes the checkpoint that an upgrade has kept of an old version which is set to delete its checkpoints. That checkpoint
// stays if it is the only state of the new version. The change is still open, so the next leader repeats the work.
func (r *changeRun) deleteCancelled(c *metadata.Change) {
	if c.Kind != metadata.ChangeUpgrade || !c.Cancels() || c.Phase != metadata.PhaseDone {
		return
	}
	old, known := r.meta.Records.Job(c.Old[0].Job)
	next, _ := r.meta.Records.Job(c.Next) // one that is forgotten has no checkpoints
	if !known || KeepsCheckpoints(old) || c.Mode == metadata.LastState && len(next.Checkpoints) == 0 {
		return
	}
	err := r.sweeper.owners.Discard(r.Ctx, JobDir(old.ID))
	if err != nil && !errors.Is(err, checkpoint.ErrInUse) { // that is deleted once it is free
		r.Log.Warn("the last checkpoint of a job that was upgraded remains in the store", "job", old.ID, "error", err)
	}
}
