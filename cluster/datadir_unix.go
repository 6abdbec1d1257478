//go:build unix

package cluster

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// lockDataDir takes the lock, which goes with the process: a crash leaves nothing to clean up.
func lockDataDir(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		owner, _ := io.ReadAll(io.LimitReader(f, 32)) // it only improves the message
		f.Close()                                     // nothing was written
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("it is %w (process %s): stop that process, or use another data directory", ErrInUse,
				cmp.Or(string(bytes.TrimSpace(owner)), "unknown"))
		}
		return nil, fmt.Errorf("it cannot be locked: %w; put it on a file system with locks", err)
	}
	err = f.Truncate(0)
	if err == nil {
		_, err = f.WriteAt(fmt.Appendf(nil, "%d\n", os.Getpid()), 0)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// unlockDataDir does not rely on closing the file: a child process that is being started shares the lock until its exec.
func unlockDataDir(f *os.File) error {
	return errors.Join(syscall.Flock(int(f.Fd()), syscall.LOCK_UN), f.Close())
}
