package leader

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/backup"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// A backup is a file somewhere else, so the store has a list of what it needs. A cluster that is restored from it finds that list
// too. What only a backup keeps from being deleted is noted, and the sweeper deletes it later:
//
//	backups/<cluster>/<taken>-<checksum>   the directories that the cluster's latest backup needs, as JSON
//	discarded/<cluster>/<job>              an empty file
const (
	backupsDir   = "backups"
	discardedDir = "discarded"

	// backupLife is how long a backup that is not followed by another keeps its directories.
	backupLife = 30 * 24 * time.Hour
	// notePatience is how long a backup waits for the store. It is most needed when the store has trouble.
	notePatience = 5 * time.Second
	// maxBackupNote, in bytes, is far more than the paths of all jobs and tables take.
	maxBackupNote = 16 << 20
)

// Backup takes a backup of the metadata, and keeps what that needs of the store until the next one. With keepEarlier, the earlier
// backups keep theirs too, until ReleaseBackups.
func (o *Owners) Backup(ctx context.Context, keepEarlier bool) ([]byte, error) {
	release, _ := o.hold(&Use{"", "a backup is being taken: try again"}) // deletions that have begun are of what it does not need
	defer release()
	o.backedUp.Store(true)
	text, err := o.meta.Seat.Backup(ctx)
	if err != nil {
		return nil, err
	}
	noted := make(chan error, 1)
	go func() { // ends when the store has answered
		noted <- o.noteBackup(text, keepEarlier)
		release()
		o.RemoveDiscarded(o.Ctx) // what only the previous backup has needed
	}()
	select {
	case err = <-noted:
	case <-time.After(notePatience):
		err = errors.New("the checkpoint store does not answer")
	}
	if err != nil {
		o.Log.Warn("the checkpoints that a backup needs are not protected from deletion", "error", err)
	}
	return text, nil
}

func (o *Owners) noteBackup(text []byte, keepEarlier bool) error {
	b, err := backup.Decode(text)
	if err != nil {
		return err
	}
	records, err := b.Store()
	if err != nil {
		return err
	}
	objects, err := o.meta.objectsOf(records)
	if err != nil {
		return err
	}
	uses, unresolved := o.usesOf(records.JobsIf(unended), objects)
	var places []string
	for _, u := range append(uses, programUses(records.JobsIf(unended))...) {
		places = append(places, u.Place)
	}
	slices.Sort(places)
	var name string
	if len(places) > 0 || keepEarlier { // ReleaseBackups looks for it
		name, err = o.addNote(b.Taken, slices.Compact(places))
	}
	if err == nil && !keepEarlier {
		err = o.deleteNotes(b.Taken, name)
	}
	return errors.Join(unresolved, err)
}

// ReleaseBackups frees what only the cluster's backups from before a time need, provided that a later one has its list.
func (o *Owners) ReleaseBackups(before flow.Time) error {
	notes, err := o.storage.Store.List(path.Join(backupsDir, o.ClusterID()))
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(notes, func(f checkpoint.Info) bool { at, _, _ := parseNoteName(f.Name); return at >= before }) {
		return web.Conflictf("the store has no list of what the new backup needs, so that is not protected from deletion")
	}
	err = o.deleteNotes(before-1, "")
	o.Errands.Go(func() { o.RemoveDiscarded(o.Ctx) }) // ends after one pass
	return err
}

// addNote stores the list of a backup.
func (o *Owners) addNote(taken flow.Time, places []string) (name string, _ error) {
	data, err := json.Marshal(places)
	if err != nil {
		return "", err
	}
	name = path.Join(backupsDir, o.ClusterID(), fmt.Sprintf("%d-%s", int64(taken), noteSum(data)))
	if err := o.storage.Store.CreateIfAbsent(name, data); !errors.Is(err, checkpoint.ErrExists) {
		return name, err
	}
	return name, nil
}

// deleteNotes deletes the lists of the cluster's backups up to a time, except one.
func (o *Owners) deleteNotes(upTo flow.Time, except string) error {
	notes, err := o.storage.Store.List(path.Join(backupsDir, o.ClusterID()))
	for _, f := range notes {
		// The note of a later backup may have overtaken this one. One from the future is of a clock that was wrong.
		at, _, _ := parseNoteName(f.Name)
		if later := at > upTo && at <= max(o.Clock.Now(), upTo+1); f.Name != except && !later {
			err = errors.Join(err, o.storage.Store.Delete(f.Name))
		}
	}
	return err
}

// parseNoteName is false for a name of another form.
func parseNoteName(name string) (taken flow.Time, sum string, ok bool) {
	millis, sum, _ := strings.Cut(path.Base(name), "-")
	n, err := strconv.ParseInt(millis, 10, 64)
	return flow.Time(n), sum, err == nil
}

func noteSum(data []byte) string {
	sum := sha256.Sum256(data)
	return fmt.Sprintf("%x", sum[:8])
}

// backupUses lists what the latest backups of all clusters with this store need.
func (o *Owners) backupUses() (all Uses, _ error) {
	notes, err := o.storage.Store.List(backupsDir)
	if err != nil {
		return nil, err
	}
	for _, f := range notes {
		taken, sum, isNote := parseNoteName(f.Name)
		if !isNote || o.Clock.Now()-taken > flow.Duration(backupLife) {
			continue
		}
		own, wayOut := contains(path.Join(backupsDir, o.ClusterID()), f.Name), "delete "+f.Name+" from the checkpoint store"
		if own {
			wayOut = "take a new backup"
		}
		places, err := o.readNote(f.Name, sum)
		otherKeys := errors.Is(err, checkpoint.ErrNoKey) || errors.Is(err, checkpoint.ErrUnencrypted)
		switch {
		case errors.Is(err, checkpoint.ErrNotFound), otherKeys && !own: // replaced, or of a stranger
		case checkpoint.IsDamage(err), otherKeys:
			return nil, fmt.Errorf("%w: %s", err, wayOut)
		case err != nil:
			return nil, err
		}
		when := taken.Std().UTC().Format(time.RFC3339)
		for _, place := range places {
			all = append(all, Use{place, fmt.Sprintf("the backup of %s needs %s: %s to release it", when, place, wayOut)})
		}
	}
	return all, nil
}

func (o *Owners) readNote(name, sum string) (places []string, _ error) {
	var data []byte
	err := checkpoint.Reread(time.Sleep, func() (err error) {
		data, err = checkpoint.ReadAll(o.storage.Store, name, maxBackupNote)
		if err == nil && noteSum(data) != sum {
			return fmt.Errorf("%s: %w: its checksum does not match", name, checkpoint.ErrDamaged)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(data, &places)
	return places, err
}

// Discard is Remove for the directory of a job that nobody will ask to remove again. If that is in use, it is removed later.
func (o *Owners) Discard(ctx context.Context, job string) error {
	err := o.Remove(ctx, job)
	if errors.Is(err, checkpoint.ErrInUse) {
		return errors.Join(err, o.removeLater(job))
	}
	return err
}

func (o *Owners) removeLater(job string) error {
	err := o.storage.Store.CreateIfAbsent(path.Join(discardedDir, o.ClusterID(), job), nil)
	if errors.Is(err, checkpoint.ErrExists) {
		return nil
	}
	return err
}

// RemoveDiscarded removes what Discard had to leave, as far as it is free now.
func (o *Owners) RemoveDiscarded(ctx context.Context) {
	all, err := o.storage.Store.List(path.Join(discardedDir, o.ClusterID()))
	for _, f := range all {
		failed := o.Remove(ctx, path.Base(f.Name))
		if failed == nil {
			failed = o.storage.Store.Delete(f.Name)
		}
		if !errors.Is(failed, checkpoint.ErrInUse) {
			err = errors.Join(err, failed)
		}
	}
	if err != nil && ctx.Err() == nil {
		o.Log.Warn("checkpoints that nobody needs any more cannot be deleted; the next sweep tries again", "error", err)
	}
}

// markCompleted notes a checkpoint in the store before sinks commit it, so that a cluster that is restored from a backup
// notices its loss. A store without backups is spared that write.
func (o *Owners) markCompleted(term flow.Term, job flow.JobID, id flow.CheckpointID) error {
	store := o.storage.Store
	if !o.backedUp.Load() && o.lookedForBackups.Load() != int64(term) {
		notes, err := store.List(backupsDir)
		if err != nil {
			return err
		}
		o.backedUp.CompareAndSwap(false, len(notes) > 0)
		o.lookedForBackups.Store(int64(term))
	}
	if !o.backedUp.Load() {
		return nil
	}
	j, _ := o.meta.Records.Job(job)
	done := checkpoint.Completion{Submitted: j.Submitted, ID: id}
	if err := checkpoint.MarkCompleted(store, JobDir(job), done); err != nil {
		return err
	}
	o.Errands.Go(func() { _ = checkpoint.UnmarkBefore(store, JobDir(job), done) }) // ends after one try; the next checkpoint tries again
	return nil
}

// markEnded notes the end of a job in the store, so that a cluster with older metadata does not resume it. Where the job leaves no
// checkpoints, it does that only for a backup: other copies of the metadata wait for the checkpoints that they name.
func (o *Owners) markEnded(j metadata.Job) error {
	o.marking.Lock()
	defer o.marking.Unlock()
	store, dir := o.storage.Store, JobDir(j.ID)
	ids, err := checkpoint.Latest(store, dir)
	if err != nil {
		return err
	}
	keeps := KeepsCheckpoints(j)
	if !keeps && len(ids) > 0 {
		_, keeps = o.meta.Records.ChangeOf(j.ID) // see cancelledVersions
	}
	if keeps && len(ids) > 0 {
		return checkpoint.MarkEnded(store, dir, j.Submitted, j.State)
	}
	if !keeps {
		if err := checkpoint.UnmarkBefore(store, dir, checkpoint.Completion{Submitted: j.Submitted + 1}); err != nil {
			return err
		}
	}
	backups, err := o.backupUses()
	if _, named := backups.Within(dir); err != nil || !named {
		return err
	}
	if err := checkpoint.MarkEnded(store, dir, j.Submitted, j.State); err != nil {
		return err
	}
	if keeps && len(j.Checkpoints) > 0 { // its manifests are missing, and somebody may put them back
		return nil
	}
	return o.removeLater(dir)
}

// KeepsCheckpoints reports whether the checkpoints of a job outlive its end.
func KeepsCheckpoints(j metadata.Job) bool {
	deletes := j.State == scheduler.Cancelled.String() || j.State == scheduler.Finished.String()
	return !deletes || OptionsOf(j).Checkpointing.OnCancel != checkpoint.DeleteOnCancel
}
