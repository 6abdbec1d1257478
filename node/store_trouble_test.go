package node

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/web"
)

func (n *testNode) succeeds(errs ...error) {
	n.t.Helper()
	if err := errors.Join(errs...); err != nil {
		n.t.Fatal(err)
	}
}

// record adds a job that no master runs, and returns the function that ends it.
func (n *testNode) record(j metadata.Job) (end func()) {
	term := n.p.Metadata.Term()
	n.succeeds(n.p.Sweeper.ClaimPrograms(j), metadata.Do(n.ctx, n.raft(), term, &metadata.AddJob{Job: j}))
	return func() {
		n.succeeds(metadata.Do(n.ctx, n.raft(), term, &metadata.SetState{ID: j.ID, State: "CANCELLED", Ended: 1}))
	}
}

func TestABackupOwnsItsPrograms(t *testing.T) {
	bubble.Test(t, testABackupOwnsItsPrograms)
}

func testABackupOwnsItsPrograms(t *testing.T) {
	n, digest := startNode(t, nil).leads(1), strings.Repeat("a", 64)
	library := n.p.Host.Library
	n.succeeds(n.PutPiece(n.ctx, digest, 0, []byte("x")), library.Add(programs.Executable{Digest: digest, Size: 1}))
	end := n.record(metadata.Job{ID: "job", Program: digest})
	_, err := n.Backup(n.ctx, false)
	n.succeeds(err)
	end()
	n.p.Sweeper.FreeProgram(digest)
	n.sweepTwice()
	if err := n.DeleteExecutable(n.ctx, digest); !errors.As(err, new(*web.Conflict)) || !strings.Contains(err.Error(), "take a new backup") {
		t.Fatalf("deleting the program of a backup: %v", err)
	}
	_, err = n.Backup(n.ctx, false)
	n.succeeds(err)
	n.sweepTwice()
	if _, err := library.Get(digest); !errors.Is(err, programs.ErrNotFound) {
		t.Errorf("after the next backup: %v", err)
	}
}

func TestNothingIsDeletedWhileAPathMayLeadToIt(t *testing.T) {
	bubble.Test(t, testNothingIsDeletedWhileAPathMayLeadToIt)
}

func testNothingIsDeletedWhileAPathMayLeadToIt(t *testing.T) {
	n := startNode(t, nil).leads(1)
	n.succeeds(n.p.Storage.Store.CreateIfAbsent("old/chk-1/manifest.json", nil))
	end := n.record(metadata.Job{ID: "job", Restore: filepath.Join(t.TempDir(), "unmounted", "link", "chk-1")})
	if err := n.DeleteKept(n.ctx, "old"); err == nil || !strings.Contains(err.Error(), "cannot be resolved") {
		t.Fatal(err)
	}
	end()
	n.succeeds(n.DeleteKept(n.ctx, "old"))
}

func TestAStoreThatFailsIsNotTheSubmittersMistake(t *testing.T) {
	bubble.Test(t, testAStoreThatFailsIsNotTheSubmittersMistake)
}

func testAStoreThatFailsIsNotTheSubmittersMistake(t *testing.T) {
	n, digest := startNode(t, []Job{nodetest.Numbers(nil)}).leads(1), strings.Repeat("a", 64)
	for _, name := range []string{"loop", "programs"} { // each access below such a link fails
		n.succeeds(os.Symlink(name, filepath.Join(n.p.Set.CheckpointDir, name)))
	}
	for _, c := range []struct {
		from, executable string
		unavailable      bool
	}{{"loop", "", true}, {"", digest, true}, {"mistyped", "", false}, {"../up", "", false}, {"/mistyped/path", "", false}} {
		_, err := n.Submit(n.ctx, web.Submission{
			Program: "numbers", Params: map[string]string{"output": t.TempDir()}, FromSavepoint: c.from, Executable: c.executable,
		})
		if errors.As(err, new(*web.Unavailable)) != c.unavailable || errors.As(err, new(*web.Invalid)) == c.unavailable {
			t.Errorf("%+v: %T: %v", c, err, err)
		}
	}
}

func TestCheckpointsAfterABackupAreMarked(t *testing.T) {
	bubble.Test(t, testCheckpointsAfterABackupAreMarked)
}

func testCheckpointsAfterABackupAreMarked(t *testing.T) {
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "execution.checkpointing.interval=20ms", "execution.checkpointing.num-retained=2").leads(1)
	params, store := map[string]string{"output": t.TempDir(), "count": endless}, n.p.Storage.Store
	id := n.submit("numbers", 1, params)
	marked := func() checkpoint.Completion {
		last, err := checkpoint.LastCompletion(store, id)
		n.succeeds(err)
		return last
	}
	n.await("it has checkpoints", func() bool { c, err := n.Checkpoints(n.ctx, id); return err == nil && c.Counts.Completed > 1 })
	if last := marked(); last.ID != 0 {
		t.Errorf("%v is marked without a backup", last.ID)
	}
	_, err := n.Backup(n.ctx, false)
	n.succeeds(err)
	n.await("a checkpoint is marked", func() bool { return marked().ID != 0 })
	first := marked()
	n.await("only a later one is marked", func() bool {
		files, err := store.List(id + "/completed")
		return err == nil && len(files) == 1 && marked().ID > first.ID+1
	})
	if j, _ := n.p.Metadata.Find(id); first.Submitted != j.Submitted {
		t.Errorf("the mark is of the submission at %v, want %v", first.Submitted, j.Submitted)
	}
}
