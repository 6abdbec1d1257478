package programs

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestAProgramStartsOnceItsFileIsClosed(t *testing.T) {
	f, err := os.OpenFile(filepath.Join(t.TempDir(), "program"), os.O_CREATE|os.O_WRONLY, 0o700)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteString("#!/bin/sh\n"); err != nil {
		t.Fatal(err)
	}
	tries := 0
	c, err := startWhenClosed(func() *exec.Cmd {
		tries++
		if tries == 3 {
			f.Close()
		}
		return exec.Command(f.Name())
	})
	if err != nil {
		t.Fatalf("after %d tries: %v", tries, err)
	}
	if err := c.Wait(); err != nil {
		t.Error(err)
	}
}
