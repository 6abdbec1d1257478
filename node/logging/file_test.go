package logging

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
)

// The bubble shows that no goroutine is left. Its clock stands still, so all rotations fall into one millisecond.
func TestOnlyTheNewestRotatedFilesRemain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		for _, name := range []string{"weir.log", "weir-1999-01-01T00-00-00.000.log", "weir-notes.log", "1999-01-01T00-00-00.000"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte("0"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		f, err := OpenFile(filepath.Join(dir, "weir.log"), 1, 2)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		for _, digit := range []byte("12345") {
			if _, err := f.Write(bytes.Repeat([]byte{digit}, 1<<20+1)); err != nil {
				t.Fatal(err)
			}
		}
		files, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, file := range files {
			text, err := os.ReadFile(filepath.Join(dir, file.Name()))
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, file.Name()+":"+string(text[:1]))
		}
		const want = "1999-01-01T00-00-00.000:0 weir-2000-01-01T00-00-00.003.log:3 weir-2000-01-01T00-00-00.004.log:4 weir-notes.log:0 weir.log:5"
		if strings.Join(got, " ") != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}
