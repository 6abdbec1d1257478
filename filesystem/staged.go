package filesystem

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/weirstream/weir/internal/fsync"
)

// InProgress ends the names of staged files on a disk.
const InProgress = ".inprogress"

// StagedPath is the hidden file beside name in which Disk stages it.
func StagedPath(name string) string {
	return filepath.Join(filepath.Dir(name), "."+filepath.Base(name)+InProgress)
}

// Stage implements Stager. The error wraps fs.ErrExist if the name is staged already.
func (Disk) Stage(name string) (Staged, error) {
	f, err := createNew(StagedPath(name))
	if err != nil {
		return nil, err
	}
	return &stagedFile{f: f}, nil
}

type stagedFile struct {
	f      *os.File
	synced bool // nothing was written since the last Sync
	listed bool // its name is durable
}

func (s *stagedFile) Write(b []byte) (int, error) {
	s.synced = false
	return s.f.Write(b)
}

func (s *stagedFile) Sync(int) ([]byte, error) {
	if s.synced {
		return nil, nil
	}
	err := fsync.File(s.f)
	if err == nil && !s.listed {
		err = SyncDir(filepath.Dir(s.f.Name()))
	}
	s.synced, s.listed = err == nil, err == nil
	return nil, err
}

func (s *stagedFile) Finish() ([]byte, error) {
	_, err := s.Sync(0)
	return nil, errors.Join(err, s.f.Close())
}

func (s *stagedFile) Close() error { return s.f.Close() }

// Recover implements Stager.
func (Disk) Recover(name string, _ []byte) (io.ReadCloser, error) { return os.Open(StagedPath(name)) }

// Publish implements Stager. It links the file to its name and then removes the hidden one. So the file has one name or the other
// after a crash at any point, and never replaces another file.
func (d Disk) Publish(name string, size int64, _ []byte) error {
	temp := StagedPath(name)
	before, err := os.Lstat(temp)
	if errors.Is(err, fs.ErrNotExist) {
		return Published(d, name, size)
	}
	if err != nil {
		return err
	}
	if before.Size() != size {
		return fmt.Errorf("%s has %d bytes, but %d were prepared: another program changed it", temp, before.Size(), size)
	}
	switch err := os.Link(temp, name); {
	case errors.Is(err, fs.ErrExist):
		there, err := os.Lstat(name)
		if err != nil {
			return err
		}
		if !os.SameFile(before, there) {
			if _, err := os.Lstat(temp); errors.Is(err, fs.ErrNotExist) {
				return Published(d, name, size)
			}
			return fmt.Errorf("%s already exists and is a different file: move it away, and the commit will resume", name)
		}
	case errors.Is(err, fs.ErrNotExist): // another process was faster
		return Published(d, name, size)
	case err != nil:
		return renameNew(temp, name, err)
	}
	return d.Delete(temp)
}

// renameNew is for file systems without hard links. Between the look and the rename, only a publisher of the same file could make final.
func renameNew(temp, final string, linkErr error) error {
	if _, err := os.Lstat(final); !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot rename %s to its final name: %w", temp, linkErr)
	}
	if err := os.Rename(temp, final); err != nil {
		return fmt.Errorf("cannot rename %s to its final name: %w", temp, errors.Join(linkErr, err))
	}
	return SyncDir(filepath.Dir(final))
}

// Published is the result of Publish for a file that is not staged any more: nil if it is visible with that size.
func Published(in FS, name string, size int64) error {
	info, err := in.Stat(name)
	if err == nil && info.Size() != size {
		return fmt.Errorf("%s has %d bytes, but the committed file had %d: another program changed it; move it away, "+
			"and the commit will resume", name, info.Size(), size)
	}
	return err
}

// Discard implements Stager.
func (d Disk) Discard(name string) error { return d.Delete(StagedPath(name)) }

// Sweep implements Stager.
func (d Disk) Sweep(dir string, enter, abandoned func(string) bool) error {
	return walk(dir, "", enter, func(name string, entry fs.DirEntry) error {
		stem, hidden := strings.CutPrefix(entry.Name(), ".")
		if stem, staged := strings.CutSuffix(stem, InProgress); hidden && staged && abandoned(path.Join(path.Dir(name), stem)) {
			return d.Delete(filepath.Join(dir, name))
		}
		return nil
	})
}
