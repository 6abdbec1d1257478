//go:build unix

package disk

import (
	"errors"
	"io"
	"os"
	"syscall"
)

// lockFile creates a file, and locks it against other processes until it is closed. Earlier releases take the same kind of lock.
func lockFile(name string) (io.Closer, error) {
	f, err := os.Create(name)
	if err != nil {
		return nil, err
	}
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
