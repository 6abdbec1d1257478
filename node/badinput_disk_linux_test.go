package node

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
)

// smallDisk mounts a file system of 256 KiB.
func smallDisk(t *testing.T) string {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("mounts a file system, which only root may: run make test-all as root")
	}
	at := t.TempDir()
	if err := syscall.Mount("tmpfs", at, "tmpfs", 0, "size=256k"); err != nil {
		t.Skipf("cannot mount a tmpfs here (%v): run make test-all where root may mount", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(at, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return at
}

// fillDisk writes until there is no room left.
func fillDisk(t *testing.T, at string) (name string) {
	t.Helper()
	name = filepath.Join(at, "hog")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for block := make([]byte, 4096); err == nil; {
		_, err = f.Write(block)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	return name
}

// TestFullDisk: with no room in the checkpoint store checkpoints fail, which is said with the reason, and the job goes on and
// is never restarted; with room again they succeed.
func TestFullDisk(t *testing.T) { bubble.Test(t, testFullDisk) }

func testFullDisk(t *testing.T) {
	disk := smallDisk(t)
	n := startNode(t, []Job{crossedJob()}, "execution.checkpointing.dir="+disk, "execution.checkpointing.interval=20ms",
		"execution.checkpointing.tolerable-failed-checkpoints=10000").leads(1)
	id := n.submit("crossed", 1, map[string]string{"output": t.TempDir(), "count": endless})
	completed := func() (c int64) {
		all, err := n.Checkpoints(n.ctx, id)
		if err != nil {
			t.Fatal(err)
		}
		return int64(all.Counts.Completed)
	}
	n.await("a checkpoint is completed", func() bool { return completed() > 0 })
	hog := fillDisk(t, disk)
	n.says("a checkpoint has failed: the job continues, up to execution.checkpointing.tolerable-failed-checkpoints failures in a row",
		"job="+id, "no space left on device")
	all, err := n.Checkpoints(n.ctx, id)
	if err != nil || all.Failed == nil || !strings.Contains(all.Failed.Cause, "no space left on device") {
		t.Errorf("%+v, %v", all.Failed, err)
	}
	seen := func() int64 {
		j, err := n.Job(n.ctx, id)
		if err != nil || j.State != "RUNNING" || j.Restarts != 0 || len(j.Failures) > 0 {
			t.Fatalf("%v, %+v", err, j)
		}
		return j.Vertices[1].Subtasks[0].RecordsIn
	}
	before := seen()
	n.await("records go on", func() bool { return seen() > before })
	if err := os.Remove(hog); err != nil {
		t.Fatal(err)
	}
	had := completed()
	n.await("checkpoints are completed again", func() bool { return completed() > had })
	if err := n.Cancel(n.ctx, id); err != nil {
		t.Fatal(err)
	}
	n.await("it has ended", func() bool { return n.state(id).Terminal() })
	n.lives(1)
}

// TestFullDiskBeyondTolerance: with none tolerated the job restarts, and the reason names the setting.
func TestFullDiskBeyondTolerance(t *testing.T) { bubble.Test(t, testFullDiskBeyondTolerance) }

func testFullDiskBeyondTolerance(t *testing.T) {
	disk := smallDisk(t)
	n := startNode(t, []Job{crossedJob()}, "execution.checkpointing.dir="+disk, "execution.checkpointing.interval=20ms",
		"execution.checkpointing.tolerable-failed-checkpoints=0", "restart-strategy.type=none").leads(1)
	fillDisk(t, disk)
	id := n.submit("crossed", 1, map[string]string{"output": t.TempDir(), "count": endless})
	n.await("it has ended", func() bool { return n.state(id).Terminal() })
	j, err := n.Job(n.ctx, id)
	if err != nil || j.State != "FAILED" || !strings.Contains(j.Reason, "no space left on device") {
		t.Errorf("%v, %s: %s", err, j.State, j.Reason)
	}
	n.says("a part of a job has failed", "no space left on device", "execution.checkpointing.tolerable-failed-checkpoints is 0")
}
