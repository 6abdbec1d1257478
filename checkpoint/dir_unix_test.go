//go:build unix

package checkpoint

import (
	"io/fs"
	"path/filepath"
	"syscall"
	"testing"
)

// Files and folders have the rights that the umask leaves, so that nodes of different users can share a directory.
func TestDirFollowsUmask(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o002))
	d, err := NewDir(filepath.Join(t.TempDir(), "store"))
	if err != nil {
		t.Fatal(err)
	}
	w, err := d.Create("job/chk-1/0-0-1.state")
	if err == nil {
		err = w.Commit()
	}
	if err == nil {
		err = d.CreateIfAbsent("job/chk-1/manifest.json", []byte("{}"))
	}
	if err != nil {
		t.Fatal(err)
	}
	err = filepath.Walk(d.Root(), func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().Perm()&0o666 != 0o664 {
			t.Errorf("%s has %v", path, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
