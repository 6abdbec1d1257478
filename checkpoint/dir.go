package checkpoint

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/weirstream/weir/filesystem"
)

// Dir is an FSStore in a directory of this machine, or of a file system that all machines mount and that has hard links.
//
// A blob is written to a temporary file beside its place (".tmp-…", invisible to List), flushed to disk, and moved to its
// name; then the directory is flushed.
type Dir struct{ FSStore }

// dirAt makes a Dir at an absolute path. It touches no disk.
func dirAt(root string) *Dir {
	return &Dir{FSStore{fs: filesystem.Disk{}, root: root, url: root, prunes: true}}
}

const tempPattern = filesystem.TempPrefix + "*"

// NewDir makes a store in directory root, which is created if need be.
func NewDir(root string) (*Dir, error) {
	if filesystem.IsURL(root) { // it would become a local directory named after the scheme
		return nil, fmt.Errorf("store: %s is a URL: give a directory of this machine", root)
	}
	abs, err := filepath.Abs(root)
	if err != nil {
		return nil, fmt.Errorf("store: %s: %w", root, err)
	}
	if err := filesystem.MakeDirs(abs); err != nil {
		return nil, fmt.Errorf("store: %w: use a writable directory", err)
	}
	if probe, err := os.CreateTemp(abs, tempPattern); err != nil {
		return nil, fmt.Errorf("store: %w: use a writable directory", err)
	} else if err := errors.Join(probe.Close(), os.Remove(probe.Name())); err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	return dirAt(abs), nil
}

// OpenPath makes a store for a path of the file system that names a job's directory or one checkpoint in it, and the
// reference that FindRestore takes to find it there. It creates nothing.
func OpenPath(path string) (*Dir, string, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return nil, "", fmt.Errorf("store: %s: %w", path, err)
	}
	if st, err := os.Stat(abs); err != nil {
		return nil, "", fmt.Errorf("store: %w: give a job's directory, or one of the chk-n directories in it", err)
	} else if !st.IsDir() {
		return nil, "", fmt.Errorf("store: %s is not a directory: give a job's directory, or one of the chk-n directories in it", abs)
	}
	if _, ok := parseCheckpoint(filepath.Base(abs)); ok {
		return dirAt(filepath.Dir(abs)), "./" + filepath.Base(abs), nil
	}
	return dirAt(abs), ".", nil
}

// Root is the directory, absolute.
func (d *Dir) Root() string { return d.root }

// Delete implements Store. It does not wait for the disk after each state file of a checkpoint, whose manifest is deleted first:
// CleanUp deletes those that a crash of the machine brings back.
func (d *Dir) Delete(name string) error {
	dir := path.Dir(name)
	_, own := parseCheckpoint(path.Base(dir))
	if !own || !strings.HasSuffix(name, stateSuffix) || CheckName(name) != nil || os.Remove(d.path(name)) != nil {
		return d.FSStore.Delete(name)
	}
	_ = d.fs.Delete(d.path(dir)) // fails unless that was its last file
	return nil
}
