package leader

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/proc"
)

// Owners knows who needs which directory of the checkpoint store: jobs, materialized tables, backups, and readers that are under
// way. Whatever deletes completed checkpoints, savepoints or uploaded programs asks it. Savepoints belong to the user, and
// checkpoint.RemoveKept spares them. Any goroutine may use it.
//
// A reader that becomes an owner holds its directory until it is in the records. A deletion looks at the holds first and at
// the records afterwards, so it sees one of the two.
type Owners struct {
	*proc.Scope
	meta    *Metadata
	storage *proc.Storage
	tables  TableJobs
	// borrowers are the jobs that need a directory outside their own.
	borrowers *metadata.Selection

	// marking is held while a file is added to the directory of a job that has ended, or that directory is removed.
	marking sync.Mutex

	backedUp         atomic.Bool  // the store is known to have had a backup
	lookedForBackups atomic.Int64 // the term in which it was last listed for that

	mu       sync.Mutex // guards what follows
	holds    []*Use
	deleting []*deletion
}

// TableJobs returns the names of the materialized tables in a catalog, by the ids of the jobs whose checkpoints have their rows.
type TableJobs func(objects map[string]string) map[string]string

// Use says why a directory of the store is needed.
type Use struct{ Place, Why string }

// Error implements error, for a deletion that the use prevents.
func (u Use) Error() string { return u.Why }

// Unwrap returns checkpoint.ErrInUse.
func (Use) Unwrap() error { return checkpoint.ErrInUse }

// Uses are the needs of all owners at one time.
type Uses []Use

// Within returns the first use of a directory or of something in it.
func (all Uses) Within(dir string) (Use, bool) {
	i := slices.IndexFunc(all, func(u Use) bool { return contains(dir, u.Place) })
	if i < 0 {
		return Use{}, false
	}
	return all[i], true
}

// contains reports whether place is dir or lies in it. The dir "" is everything.
func contains(dir, place string) bool {
	return dir == "" || place == dir || strings.HasPrefix(place, dir+"/")
}

func overlap(a, b string) bool { return contains(a, b) || contains(b, a) }

// deletion is one that is under way.
type deletion struct {
	place string
	done  chan struct{}
}

// NewOwners returns the Owners of a node.
func NewOwners(meta *Metadata, storage *proc.Storage, tables TableJobs) *Owners {
	return &Owners{Scope: meta.Scope, meta: meta, storage: storage, tables: tables, borrowers: meta.Records.Select(borrows)}
}

// Hold keeps a directory and all in it from being deleted, until release is called. It waits for deletions there that have begun.
func (o *Owners) Hold(ctx context.Context, place, why string) (release func(), err error) {
	place, _ = canonical(o.Set.CheckpointDir, place) // after an error it is "", which holds everything
	release, begun := o.hold(&Use{place, why})
	for _, d := range begun {
		select {
		case <-d.done:
		case <-ctx.Done():
			release()
			return nil, ctx.Err()
		}
	}
	return release, nil
}

func (o *Owners) hold(u *Use) (release func(), begun []*deletion) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.holds = append(o.holds, u)
	begun = slices.DeleteFunc(slices.Clone(o.deleting), func(d *deletion) bool { return !overlap(d.place, u.Place) })
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.holds = slices.DeleteFunc(o.holds, func(other *Use) bool { return other == u })
	}, begun
}

// unlessNeeded calls remove unless a reader or one of the owners needs the directory. The error is then that Use.
func (o *Owners) unlessNeeded(place string, owners func() (Uses, error), remove func() error) error {
	name, err := canonical(o.Set.CheckpointDir, place)
	if err != nil {
		return fmt.Errorf("cannot tell whether %s is still in use: %w", place, err)
	}
	d := &deletion{name, make(chan struct{})}
	o.mu.Lock()
	if i := slices.IndexFunc(o.holds, func(u *Use) bool { return overlap(u.Place, d.place) }); i >= 0 {
		defer o.mu.Unlock()
		return *o.holds[i]
	}
	o.deleting = append(o.deleting, d)
	o.mu.Unlock()
	defer func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.deleting = slices.DeleteFunc(o.deleting, func(other *deletion) bool { return other == d })
		close(d.done)
	}()
	uses, err := owners()
	if err != nil {
		return fmt.Errorf("cannot tell whether %s is still in use: %w", place, err)
	}
	if u, used := uses.Within(d.place); used {
		return u
	}
	return remove()
}

// DeleteUnused is actors.DeletionGuard, for the retention of a running job. Tables and backups need only a job's newest
// checkpoint, which retention keeps, so it does not read the catalog or the store.
func (o *Owners) DeleteUnused(place string, remove func() error) error {
	return o.unlessNeeded(place, func() (Uses, error) {
		cancelled := o.cancelledVersions() // a change passes what it needs on to a job, so it is read first
		uses, err := o.borrowed(o.borrowers.Jobs())
		return append(uses, cancelled...), err
	}, remove)
}

// cancelledVersions lists the last checkpoints of the versions that a change cancels, which may be set to delete them. The next version or
// a rollback starts from that of an old version. A new version that has one while it is rolled back must run again.
func (o *Owners) cancelledVersions() (all Uses) {
	for _, c := range o.meta.Records.OpenChanges() {
		all = append(all, o.initialUse(&c)...)
		var cancelled []flow.JobID
		if c.Phase == metadata.PhaseRollingBack {
			cancelled = append(cancelled, c.Next)
		}
		if c.Kind == metadata.ChangeUpgrade && c.Cancels() {
			cancelled = append(cancelled, c.Old[0].Job)
		}
		for _, id := range cancelled {
			j, _ := o.meta.Records.Job(id)
			if len(j.Checkpoints) > 0 {
				all = append(all, Use{j.Checkpoints[len(j.Checkpoints)-1].Path, "a change of " + c.Subject + " resumes from there"})
			}
		}
	}
	return all
}

// initialUse returns the use of the initial savepoint of an open change, if it has one.
func (o *Owners) initialUse(c *metadata.Change) Uses {
	if c.Initial == "" {
		return nil
	}
	place, _ := canonical(o.Set.CheckpointDir, c.Initial) // a deletion cannot resolve that path either
	return Uses{{place, "a change of " + c.Subject + " starts from there: try again when it has ended"}}
}

// Remove deletes the directory of a job that has ended, or a savepoint. The error is a Use if somebody needs it.
func (o *Owners) Remove(ctx context.Context, place string) error {
	if err := o.meta.ConfirmLeading(ctx); err != nil { // a deposed leader does not know the newest owners
		return err
	}
	return o.unlessNeeded(place, func() (Uses, error) { return o.Uses(ctx) }, func() error {
		o.marking.Lock()
		defer o.marking.Unlock()
		spared, err := checkpoint.RemoveKept(o.storage.Store, place)
		if len(spared) > 0 {
			o.Log.Info("savepoints in a removed directory are kept", "dir", place, "savepoints", strings.Join(spared, ", "))
		}
		return err
	})
}

// Uses lists what jobs, tables and backups need.
func (o *Owners) Uses(ctx context.Context) (Uses, error) {
	changing := o.changeUses() // a change passes what it needs on to a job, so it is read first
	objects, err := o.meta.Objects(ctx)
	if err != nil {
		return nil, err
	}
	uses, unresolved := o.usesOf(o.meta.Records.JobsIf(unended), objects)
	backups, err := o.backupUses()
	return slices.Concat(uses, backups, changing), errors.Join(unresolved, err)
}

// changeUses lists what the open changes may still start a version from.
func (o *Owners) changeUses() (all Uses) {
	for _, c := range o.meta.Records.OpenChanges() {
		if c.Phase == metadata.PhaseFinishing {
			continue
		}
		why := fmt.Sprintf("a change of %s is in progress, and may resume from there: try again when it has ended", c.Subject)
		all = append(all, o.initialUse(&c)...)
		for _, id := range c.Jobs() {
			all = append(all, Use{JobDir(id), why})
			j, _ := o.meta.Records.Job(id)
			if stoppedAt(j) != "" {
				place, _ := canonical(o.Set.CheckpointDir, stoppedAt(j)) // a deletion cannot resolve that path either
				all = append(all, Use{place, why})
			}
		}
	}
	return all
}

// usesOf lists what running jobs and a catalog need. With an error, the list is incomplete.
func (o *Owners) usesOf(running []metadata.Job, objects map[string]string) (all Uses, _ error) {
	for job, table := range o.tables(objects) {
		all = append(all, Use{job, fmt.Sprintf("the materialized table %s needs the checkpoints of job %s: they go when the table is "+
			"dropped", table, job)})
	}
	for _, j := range running {
		all = append(all, Use{JobDir(j.ID), fmt.Sprintf("job %s runs and needs its checkpoints: end it first", j.ID)})
	}
	borrowed, err := o.borrowed(running)
	return append(all, borrowed...), err
}

func unended(j *metadata.Job) bool { return j.Ended == 0 }

// borrowedPlace is the directory outside its own from which a running job would be restored, or "".
func borrowedPlace(j *metadata.Job) string {
	n := len(j.Checkpoints)
	switch {
	case j.Ended != 0:
		return ""
	case n == 0:
		return j.Restore
	case checkpoint.Outside(j.Checkpoints[n-1].Path): // it is stopping with a savepoint alone
		return j.Checkpoints[n-1].Path
	}
	return ""
}

func borrows(j *metadata.Job) bool { return borrowedPlace(j) != "" }

// borrowed lists the savepoints, and the checkpoints of other jobs, that jobs need. A checkpoint's shared files stay with its manifest.
func (o *Owners) borrowed(jobs []metadata.Job) (all Uses, unresolved error) {
	for _, j := range jobs {
		place := borrowedPlace(&j)
		if place == "" {
			continue
		}
		name, err := canonical(o.Set.CheckpointDir, place)
		if err != nil {
			unresolved = fmt.Errorf("job %s resumes from a path that may lead into the store: restore that path, or cancel the job: %w", j.ID, err)
			continue
		}
		all = append(all, Use{name, fmt.Sprintf("job %s resumes from %s and has no checkpoint of its own yet: try again when it has",
			j.ID, place)})
	}
	return all, unresolved
}

// LastResumed returns, by a job's directory, when the last job ended that has started from a checkpoint in it and completed none itself.
func (o *Owners) LastResumed() map[string]flow.Time {
	last := map[string]flow.Time{}
	for _, j := range o.meta.Records.JobsIf(func(j *metadata.Job) bool { return j.Ended != 0 && len(j.Checkpoints) == 0 && j.Restore != "" }) {
		place, _ := canonical(o.Set.CheckpointDir, j.Restore) // a path that cannot be resolved cannot be restored either
		dir, _, _ := strings.Cut(place, "/")
		last[dir] = max(last[dir], j.Ended)
	}
	return last
}
