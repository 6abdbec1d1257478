package checkpoint

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/filesystem"
)

// Dir is a Store in a directory of this machine, or of a file system that all machines mount and that has hard links.
//
// A blob is written to a temporary file beside its place (".tmp-…", invisible to List), flushed to disk, and moved to its
// name; then the directory is flushed.
type Dir struct {
	disk  filesystem.Disk
	root  string
	limit int // of what List looks at; 0 is none
}

const tempPattern = filesystem.TempPrefix + "*"

// NewDir makes a store in directory root, which is created if need be.
func NewDir(root string) (*Dir, error) {
	abs, err := filepath.Abs(root)
	if err != nil {
		return nil, fmt.Errorf("store: %s: %w", root, err)
	}
	if err := filesystem.MakeDirs(abs); err != nil {
		return nil, fmt.Errorf("store: %w: give a directory that can be written", err)
	}
	if probe, err := os.CreateTemp(abs, tempPattern); err != nil {
		return nil, fmt.Errorf("store: %w: give a directory that can be written", err)
	} else if err := errors.Join(probe.Close(), os.Remove(probe.Name())); err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	return &Dir{root: abs}, nil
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
		return &Dir{root: filepath.Dir(abs)}, "./" + filepath.Base(abs), nil
	}
	return &Dir{root: abs}, ".", nil
}

// Root is the directory, absolute.
func (d *Dir) Root() string { return d.root }

func (d *Dir) path(name string) string { return filepath.Join(d.root, filepath.FromSlash(name)) }

// blobs reads and writes single blobs. Listing and deleting are Dir's own, since a disk has real directories.
func (d *Dir) blobs() *FSStore { return NewFSStore(d.disk, d.root) }

// Create implements Store.
func (d *Dir) Create(name string) (Writer, error) { return d.blobs().Create(name) }

// flushed wraps the error of flushing a directory: the blob is there but may not outlive a crash.
func flushed(err error, name string) error {
	if err != nil {
		return fmt.Errorf("store: flush the directory of %s: %w", name, err)
	}
	return nil
}

// CreateIfAbsent implements Store.
func (d *Dir) CreateIfAbsent(name string, data []byte) error {
	return d.blobs().CreateIfAbsent(name, data)
}

// Open implements Store.
func (d *Dir) Open(name string) (File, error) { return d.blobs().Open(name) }

// List implements Store.
func (d *Dir) List(dir string) ([]Info, error) {
	if err := checkDir(dir); err != nil {
		return nil, err
	}
	var infos []Info
	seen := 0
	err := filepath.WalkDir(d.path(dir), func(path string, e fs.DirEntry, err error) error {
		if seen++; d.limit > 0 && seen > d.limit {
			return fmt.Errorf("there are more than %d files: it is not a checkpoint directory", d.limit)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // never there, or deleted while walking
		}
		if err != nil {
			return err
		}
		if hidden := strings.HasPrefix(e.Name(), "."); hidden && path != d.root {
			if e.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if !e.Type().IsRegular() {
			return nil
		}
		st, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(d.root, path)
		infos = append(infos, Info{Name: filepath.ToSlash(rel), Size: st.Size()})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("store: list %q: %w", dir, err)
	}
	slices.SortFunc(infos, func(a, b Info) int { return strings.Compare(a.Name, b.Name) })
	return infos, nil
}

// Delete implements Store.
func (d *Dir) Delete(name string) error {
	if err := CheckName(name); err != nil {
		return err
	}
	err := os.Remove(d.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("store: delete %s: %w", name, err)
	}
	parent := filepath.Dir(d.path(name))
	if parent != d.root && os.Remove(parent) == nil { // it was the last one there
		parent = filepath.Dir(parent)
	}
	return flushed(filesystem.SyncDir(parent), name)
}

// DeleteAll implements Store. The directory itself goes too.
func (d *Dir) DeleteAll(dir string) error {
	if err := CheckName(dir); err != nil {
		return err
	}
	path := d.path(dir)
	if err := os.RemoveAll(path); err != nil {
		return fmt.Errorf("store: delete %s: %w", dir, err)
	}
	err := filesystem.SyncDir(filepath.Dir(path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return flushed(err, dir)
}

// Copy implements Copier: blobs never change in place, so a second name is as good as a second blob.
func (d *Dir) Copy(from, to string) error {
	for _, name := range []string{from, to} {
		if err := CheckName(name); err != nil {
			return err
		}
	}
	switch err := d.disk.Link(d.path(from), d.path(to)); {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("store: %s %w", from, ErrNotFound)
	case err != nil:
		return fmt.Errorf("store: copy %s to %s: %w", from, to, err)
	}
	return nil
}
