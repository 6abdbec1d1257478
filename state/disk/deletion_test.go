package disk

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// What a killed process has left may be a link to a checkpoint's file, which must stay whole.
func TestRemoveAll(t *testing.T) {
	dir, kept := t.TempDir(), filepath.Join(t.TempDir(), "checkpoint")
	must(t, os.WriteFile(kept, nil, 0o600))
	must(t, os.Truncate(kept, largeFile))
	must(t, os.Link(kept, filepath.Join(dir, "1.runs")))
	must(t, os.WriteFile(filepath.Join(dir, "2.runs"), []byte("small"), 0o600))
	must(t, RemoveAll(dir))
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("the directory is there: %v", err)
	}
	if n := bytesIn(t, filepath.Dir(kept)); n != largeFile {
		t.Errorf("the checkpoint has %d bytes, want %d", n, largeFile)
	}
}

type closeSignal chan struct{}

func (c closeSignal) Close() error { c <- struct{}{}; return nil }

func TestDeletedFilesAreClosed(t *testing.T) {
	const files = maxWaiting + 10
	closed := make(closeSignal, files)
	await := func(n int) {
		for range n {
			select {
			case <-closed:
			case <-time.After(time.Minute):
				t.Fatal("a file stays open")
			}
		}
	}
	deletions.turn.Lock()
	for range files {
		closeDeleted(closed, largeFile)
	}
	await(files - maxWaiting) // these do not wait for their turn
	deletions.turn.Unlock()
	await(maxWaiting)
}

func TestFullDiskEndsTheWait(t *testing.T) {
	closed := make(closeSignal, 1)
	deletions.turn.Lock()
	defer deletions.turn.Unlock()
	closeDeleted(closed, largeFile)
	must(t, retryWrite(func() error {
		if len(closed) == 0 {
			return syscall.ENOSPC
		}
		return nil
	}))
}
