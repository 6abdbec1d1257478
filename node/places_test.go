package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

// Savepoints go outside the checkpoint store, by request and by the setting, and jobs go on from there on any node that has
// the directory.
func TestSavepointsOutsideTheStore(t *testing.T) { bubble.Test(t, testSavepointsOutsideTheStore) }

func testSavepointsOutsideTheStore(t *testing.T) {
	far := filepath.Join(t.TempDir(), "far away")
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "execution.checkpointing.savepoint-dir="+far, "execution.checkpointing.interval=50ms").leads(1)
	params := map[string]string{"output": t.TempDir(), "count": endless}
	id := n.submit("numbers", 1, params)
	run := func(id string) {
		t.Helper()
		n.await("it runs and has a checkpoint", func() bool {
			c, err := n.Checkpoints(n.ctx, id)
			return err == nil && n.state(id) == "RUNNING" && c.Completed != nil
		})
	}
	run(id)
	first, err := n.Savepoint(n.ctx, id, "")
	if err != nil || !strings.HasPrefix(first, far+"/savepoint-") {
		t.Fatal(first, err)
	}
	inStore, err := n.Savepoint(n.ctx, id, n.p.Set.CheckpointDir+"/mine")
	if err != nil || !strings.HasPrefix(inStore, "mine/") {
		t.Fatal(inStore, err)
	}
	file := nodetest.Put(t, filepath.Join(t.TempDir(), "file"), "")
	for dir, want := range map[string]string{
		file + "/sp": "cannot be written: ", "nofs://a/b": "only directories, as /path, and buckets", "../up": "begins with a dot",
	} {
		_, err := n.Savepoint(n.ctx, id, dir)
		_, stopErr := n.Stop(n.ctx, id, web.Stop{Directory: dir})
		for _, err := range []error{err, stopErr} {
			if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), dir) {
				t.Errorf("savepoint to %s: %v, want %q", dir, err, want)
			}
		}
	}
	if n.state(id) != "RUNNING" {
		t.Errorf("after savepoints that were refused it is %s", n.state(id))
	}
	last, err := n.Stop(n.ctx, id, web.Stop{Directory: "file://" + far + "/stopped"})
	if err != nil || !strings.HasPrefix(last, far+"/stopped/savepoint-") {
		t.Fatal(last, err)
	}
	// What is restored has nothing to do with the checkpoint store, and lies where the user has moved it.
	moved := filepath.Join(t.TempDir(), "moved here")
	if err := os.Rename(last, moved); err != nil {
		t.Fatal(err)
	}
	from := func(ref string) (string, error) {
		return n.Submit(n.ctx, web.Submission{Program: "numbers", Params: params, FromSavepoint: ref})
	}
	if _, err := from(last); err == nil || !strings.Contains(err.Error(), "no completed checkpoint in "+last+", as this node sees it") {
		t.Errorf("from a savepoint that was moved: %v", err)
	}
	next, err := from("file://" + moved)
	if err != nil {
		t.Fatal(err)
	}
	run(next)
	if c, err := n.Checkpoints(n.ctx, next); err != nil || c.Restored == nil || c.Restored.Location != moved || !c.Restored.Savepoint {
		t.Errorf("restored from %+v %v", c.Restored, err)
	}
	if err := n.Cancel(n.ctx, next); err != nil {
		t.Fatal(err)
	}
}

// A savepoint elsewhere is the way out when the checkpoint store takes nothing any more: none of it goes there, and the job can end with it.
func TestSavepointWithoutTheStore(t *testing.T) { bubble.Test(t, testSavepointWithoutTheStore) }

func testSavepointWithoutTheStore(t *testing.T) {
	far := t.TempDir()
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "execution.checkpointing.interval=20ms", "execution.checkpointing.tolerable-failed-checkpoints=1000000").leads(1)
	params := map[string]string{"output": t.TempDir(), "count": endless}
	id := n.submit("numbers", 1, params)
	counts := func() web.CheckpointCounts {
		c, err := n.Checkpoints(n.ctx, id)
		if err != nil {
			t.Fatal(err)
		}
		return c.Counts
	}
	n.await("it has a checkpoint", func() bool { return counts().Completed > 0 })
	own := filepath.Join(n.p.Set.CheckpointDir, id)
	n.await("no other file can be made for it", func() bool {
		return os.RemoveAll(own) == nil && os.WriteFile(own, nil, 0o600) == nil
	})
	failed := counts().Failed
	n.await("the store takes no checkpoint", func() bool { return counts().Failed > failed })
	beside, err := n.Savepoint(n.ctx, id, far)
	if err != nil {
		t.Fatal(err)
	}
	last, err := n.Stop(n.ctx, id, web.Stop{Directory: far})
	if err != nil {
		t.Fatal(err)
	}
	n.await("it has stopped", func() bool { return n.state(id) == "STOPPED" })
	for _, from := range []string{beside, last} {
		next, err := n.Submit(n.ctx, web.Submission{Program: "numbers", Params: params, FromSavepoint: from})
		if err != nil {
			t.Fatal(err)
		}
		n.await("it goes on", func() bool { return n.state(next) == "RUNNING" })
		if err := n.Cancel(n.ctx, next); err != nil {
			t.Fatal(err)
		}
	}
}
