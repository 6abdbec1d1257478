//go:build !unix

package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// lockDataDir makes the lock file, which must not exist: where a process cannot hold a lock, its file stays after a crash.
func lockDataDir(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("it is %w, or was left locked by a crash: stop the process, or remove %s", ErrInUse, path)
	}
	return f, err
}

func unlockDataDir(f *os.File) error {
	return errors.Join(f.Close(), os.Remove(f.Name()))
}
