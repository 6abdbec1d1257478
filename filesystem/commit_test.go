package filesystem

import (
	"os"
	"path/filepath"
	"testing"
)

// A Commit whose sync or rename fails says so, and leaves no file.
func TestCommitFails(t *testing.T) {
	for step, spoil := range map[string]func(w *diskWriter) error{
		"sync":   func(w *diskWriter) error { return w.f.Close() },
		"rename": func(w *diskWriter) error { return os.Mkdir(w.name, 0o700) },
	} {
		dir := t.TempDir()
		w, err := Disk{}.Create(filepath.Join(dir, "file"))
		if err == nil {
			err = spoil(w.(*diskWriter))
		}
		if err != nil {
			t.Fatal(err)
		}
		if w.Commit() == nil {
			t.Errorf("the failed %s is not reported", step)
		}
		left, _ := os.ReadDir(dir)
		for _, e := range left {
			if !e.IsDir() {
				t.Errorf("the failed %s has left %s", step, e.Name())
			}
		}
	}
}
