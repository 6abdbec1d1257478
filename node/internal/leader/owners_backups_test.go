package leader

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/timeservice"
)

func ownersOf(cluster string, store checkpoint.Store) *Owners {
	scope := proc.NewScope("node", cluster, new(settings.Settings), slog.New(slog.DiscardHandler), timeservice.Wall{})
	return &Owners{Scope: scope, storage: &proc.Storage{Store: store}}
}

func (o *Owners) replaceNote(taken flow.Time, places []string) error {
	name, err := o.addNote(taken, places)
	return errors.Join(err, o.deleteNotes(taken, name))
}

func TestASlowBackupKeepsTheNoteOfALaterOne(t *testing.T) {
	o := ownersOf("own", checkpoint.NewMemory(nil))
	now := o.Clock.Now()
	err := errors.Join(o.replaceNote(now-3, []string{"first"}), o.replaceNote(now-1, []string{"third"}),
		o.replaceNote(now-2, []string{"second"}))
	uses, failed := o.backupUses()
	_, first := uses.Within("first")
	if _, third := uses.Within("third"); err != nil || failed != nil || first || !third {
		t.Errorf("%v: %v, %v", uses, err, failed)
	}
}

func TestABackupWithoutItsNoteReleasesNothing(t *testing.T) {
	o := ownersOf("own", checkpoint.NewMemory(nil))
	if err := o.replaceNote(o.Clock.Now()-1, []string{"first"}); err != nil {
		t.Fatal(err)
	}
	refused := o.ReleaseBackups(o.Clock.Now())
	uses, err := o.backupUses()
	if _, kept := uses.Within("first"); refused == nil || err != nil || !kept {
		t.Errorf("%v: %v, %v", uses, refused, err)
	}
}

func TestANoteFromBeforeEncryptionDoesNotBlockDeletionsForGood(t *testing.T) {
	store := checkpoint.NewMemory(func(op checkpoint.Op) (f checkpoint.Fault) {
		if op.Kind == checkpoint.OpOpen {
			f.Err = checkpoint.ErrUnencrypted
		}
		return f
	})
	o := ownersOf("own", store)
	if err := o.replaceNote(o.Clock.Now(), []string{"job"}); err != nil {
		t.Fatal(err)
	}
	if _, err := o.backupUses(); err == nil || !strings.Contains(err.Error(), "take a new backup") {
		t.Errorf("its own cluster: %v", err)
	}
	if _, err := ownersOf("other", store).backupUses(); err != nil {
		t.Errorf("another cluster: %v", err)
	}
}

func TestWhatAnEndedJobLeavesForABackup(t *testing.T) {
	for state, discarded := range map[string]int{"FAILED": 0, "CANCELLED": 1} {
		store := checkpoint.NewMemory(nil)
		o, j := ownersOf("own", store), metadata.Job{ID: "job", State: state, Submitted: 7, Checkpoints: []metadata.Checkpoint{{ID: 3}}}
		j.Options = []byte(`{"Checkpointing": {"OnCancel": ` + strconv.Itoa(int(checkpoint.DeleteOnCancel)) + `}}`)
		err := errors.Join(o.replaceNote(o.Clock.Now(), []string{"job"}),
			checkpoint.MarkCompleted(store, "job", checkpoint.Completion{Submitted: 7, ID: 3}), o.markEnded(j))
		if err != nil {
			t.Fatal(err)
		}
		// The job that has failed has lost its manifest. Its state files must stay, so that somebody can put that back.
		later, _ := store.List(discardedDir)
		marks, _ := store.List("job/completed")
		if ended, _ := checkpoint.EndedAs(store, "job", 7); ended != state || len(later) != discarded || len(marks) != 1-discarded {
			t.Errorf("%s: it has ended as %q, %v will be deleted, and %v are marked", state, ended, later, marks)
		}
	}
}
