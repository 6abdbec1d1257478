package node

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

// Jobs that have finished leave checkpoints to go on from. They are listed and removed; what a running job needs is not.
func TestKeptCheckpoints(t *testing.T) { bubble.Test(t, testKeptCheckpoints) }

func testKeptCheckpoints(t *testing.T) {
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "execution.checkpointing.interval=20ms", "taskmanager.numberOfTaskSlots=4").leads(4)
	dir := t.TempDir()
	var done []string
	for _, name := range []string{"a", "b"} {
		id := n.submit("numbers", 1, map[string]string{"output": filepath.Join(dir, name), "count": "10"})
		n.await("it ends", func() bool { return n.state(id) == "FINISHED" })
		done = append(done, id)
	}
	runs := n.submit("numbers", 1, map[string]string{"output": filepath.Join(dir, "c"), "count": endless})
	kept := func() map[string]web.Kept {
		all, err := n.Kept(n.ctx)
		if err != nil {
			t.Fatal(err)
		}
		by := map[string]web.Kept{}
		for _, k := range all {
			by[k.Job] = k
		}
		return by
	}
	n.await("it has a checkpoint", func() bool { return kept()[runs].Number > 0 })
	for _, id := range done {
		k := kept()[id]
		if k.Name != "numbers" || k.State != "FINISHED" || k.Size <= 0 || time.Since(time.UnixMilli(k.Newest)) > time.Hour || !strings.HasPrefix(k.Location, id+"/chk-") {
			t.Errorf("kept of %s: %+v", id, k)
		}
		if _, err := n.Submit(n.ctx, web.Submission{Program: "numbers", Params: map[string]string{"output": filepath.Join(dir, id), "count": "10"}, FromSavepoint: k.Location}); err != nil {
			t.Errorf("from %s: %v", k.Location, err)
		}
	}
	for job, want := range map[string]string{runs: "runs and needs its checkpoints", "none": "has no checkpoints of job none",
		"../up": "is not a job id"} {
		if err := n.DeleteKept(n.ctx, job); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("removing those of %s: %v, want %q", job, err, want)
		}
	}
	n.await("those are removed that nobody needs", func() bool { return n.DeleteKept(n.ctx, done[0]) == nil })
	if all := kept(); all[done[0]].Number != 0 || all[done[1]].Number == 0 || all[runs].Number == 0 {
		t.Errorf("after one was removed: %+v", all)
	}
}

// A savepoint is removed, and nothing else is.
func TestRemoveSavepoint(t *testing.T) { bubble.Test(t, testRemoveSavepoint) }

func testRemoveSavepoint(t *testing.T) {
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "execution.checkpointing.interval=50ms").leads(1)
	id := n.submit("numbers", 1, map[string]string{"output": t.TempDir(), "count": endless})
	n.await("it runs", func() bool { return n.state(id) == "RUNNING" })
	elsewhere := t.TempDir()
	for _, dir := range []string{"mine", elsewhere} {
		at, err := n.Savepoint(n.ctx, id, dir)
		if err != nil {
			t.Fatal(err)
		}
		code, out, errOut := node(t, nil, "savepoint", "--dispose", at, "--data-dir", n.dir)
		if code != 0 || out != "removed "+at+"\n" {
			t.Errorf("status %d: %s%s", code, out, errOut)
		}
		if code, _, errOut := node(t, nil, "savepoint", "--dispose", at, "--data-dir", n.dir); code == 0 || !strings.Contains(errOut,
			"is not a savepoint") {
			t.Errorf("removed twice: status %d: %s", code, errOut)
		}
	}
	if left, err := filepath.Glob(filepath.Join(elsewhere, "*")); err != nil || len(left) > 0 {
		t.Errorf("left: %v %v", left, err)
	}
	var at string
	n.await("it has a checkpoint", func() bool {
		c, err := n.Checkpoints(n.ctx, id)
		if err == nil && c.Completed != nil {
			at = c.Completed.Location
		}
		return at != ""
	})
	if err := n.RemoveSavepoint(n.ctx, at); err == nil || !strings.Contains(err.Error(), "is a checkpoint") &&
		!strings.Contains(err.Error(), "is not a savepoint") {
		t.Errorf("a checkpoint of a running job: %v", err)
	}
	if err := n.RemoveSavepoint(n.ctx, "../../up"); err == nil {
		t.Error("a path that leads out of the store is taken")
	}
}

// Two jobs that write to one directory run, and whoever starts the second is told.
func TestSharedOutput(t *testing.T) { bubble.Test(t, testSharedOutput) }

func testSharedOutput(t *testing.T) {
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "taskmanager.numberOfTaskSlots=4").leads(4)
	out := t.TempDir()
	first := n.submit("numbers", 1, map[string]string{"output": out, "count": endless})
	if w := n.nodeAPI.Warnings(first); len(w) != 0 {
		t.Errorf("the first is warned of %q", w)
	}
	second := n.submit("numbers", 1, map[string]string{"output": out + "/.", "count": endless})
	if w := n.nodeAPI.Warnings(second); len(w) != 1 || !strings.Contains(w[0], first) || !strings.Contains(w[0], second) ||
		!strings.Contains(w[0], out+",") {
		t.Errorf("the second is warned of %q", w)
	}
	other := n.submit("numbers", 1, map[string]string{"output": t.TempDir(), "count": "1"})
	if w := n.nodeAPI.Warnings(other); len(w) != 0 {
		t.Errorf("one that writes elsewhere is warned of %q", w)
	}
}
