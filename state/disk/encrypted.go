package disk

import (
	"errors"

	"github.com/weirstream/weir/internal/cryptfile"
)

// Encrypt makes the store encrypt the files of all backends. Call it before the first subtask. A restore then copies the files of
// a checkpoint instead of linking them.
func (s *Store) Encrypt() { s.fs, s.encrypted = encryptedFS{s.fs}, true }

type encryptedFS struct{ fileSystem }

func (e encryptedFS) Create(name string) (file, error) {
	content, err := cryptfile.New()
	if err != nil {
		return nil, err
	}
	f, err := e.fileSystem.Create(name)
	if err != nil {
		return nil, err
	}
	return encryptedFile{f, content}, nil
}

func (encryptedFS) Link(_, _ string) (file, error) { return nil, errors.ErrUnsupported }

type encryptedFile struct {
	stored  file
	content *cryptfile.Content
}

func (f encryptedFile) ReadAt(b []byte, at int64) (int, error) {
	return f.content.ReadAt(f.stored, b, at)
}
func (f encryptedFile) WriteAt(b []byte, at int64) (int, error) {
	return f.content.WriteAt(f.stored, b, at)
}
func (f encryptedFile) Prefetch(at, length int64) { f.stored.Prefetch(cryptfile.Locate(at, length)) }
func (f encryptedFile) Close() error              { return f.stored.Close() }
