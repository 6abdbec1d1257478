//go:build !unix

package disk

import (
	"io"
	"os"
)

// lockFile creates a file. It fails if the file exists, so no directory counts as abandoned.
func lockFile(name string) (io.Closer, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return f, nil
}
