package filesystem

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
)

// The optional abilities of Disk.
var (
	_ TreeDeleter   = Disk{}
	_ Copier        = Disk{}
	_ UploadAborter = Disk{}
)

// DeleteAll implements TreeDeleter.
func (Disk) DeleteAll(dir string) error {
	err := os.RemoveAll(dir)
	if err == nil {
		err = SyncDir(filepath.Dir(filepath.Clean(dir)))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Copy implements Copier with a hard link, so it is only for files that never change in place.
func (d Disk) Copy(from, to string) error { return d.Link(from, to) }

// AbortUploadsIf implements UploadAborter. It deletes the temporary files of Create, and the directories that this leaves empty.
func (Disk) AbortUploadsIf(dir string, over func(name string) bool) (n int, err error) {
	err = walk(dir, "", func(string) bool { return true }, func(name string, entry fs.DirEntry) error {
		target, temporary := TempTarget(entry.Name())
		if !temporary || over != nil && !over(path.Join(path.Dir(name), target)) {
			return nil
		}
		n++
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) { // or it was finished meanwhile
			return err
		}
		if path.Dir(name) != "." {
			_ = os.Remove(filepath.Dir(file)) // fails unless that was its last file
		}
		return nil
	})
	if err != nil {
		return n, fmt.Errorf("delete the unfinished files in %s: %w", dir, err)
	}
	return n, nil
}
