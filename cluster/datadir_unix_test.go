//go:build unix

package cluster

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestUnlockWhileAChildProcessStarts(t *testing.T) {
	path := filepath.Join(t.TempDir(), "LOCK")
	for range 2 {
		f, err := lockDataDir(path)
		if err != nil {
			t.Fatal(err)
		}
		inherited, err := syscall.Dup(int(f.Fd())) // as fork does
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { os.NewFile(uintptr(inherited), path).Close() })
		if err := unlockDataDir(f); err != nil {
			t.Fatal(err)
		}
	}
}
