package formats

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/fixture"
)

func allFormats() (all []Format) {
	for _, g := range All {
		all = append(all, g.Formats...)
	}
	return all
}

// contents returns the bytes of each file at a path, and of all that is packed in those.
func contents(files fs.FS, at string) (all [][]byte, _ error) {
	err := fs.WalkDir(files, at, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		inner, err := unpack(name, data)
		all = append(append(all, data), inner...)
		return err
	})
	return all, err
}

func unpack(name string, data []byte) (inner [][]byte, _ error) {
	switch path.Ext(name) {
	case ".zip":
		archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
		if err != nil {
			return nil, err
		}
		return contents(archive, ".")
	case ".gz":
		plain, err := fixture.Gunzip(data)
		return [][]byte{plain}, err
	case ".json":
		for text := range strings.SplitSeq(string(data), `"`) {
			if decoded, err := base64.StdEncoding.DecodeString(text); err == nil {
				inner = append(inner, decoded)
			}
		}
	}
	return inner, nil
}

func hasTest(x Fixture) bool {
	files, _ := filepath.Glob(path.Join(root, x.Package, "*_test.go")) // an invalid pattern finds no test
	return slices.ContainsFunc(files, func(file string) bool {
		source, err := os.ReadFile(file)
		return err == nil && bytes.Contains(source, []byte("\nfunc "+x.Test+"(t *testing.T)"))
	})
}

// checker compares entries with the repository. It keeps the contents of the fixtures, because entries share them.
type checker map[Fixture][][]byte

func (c checker) check(f Format) (err error) {
	x, markers := f.Fixture, strings.Fields(f.Names)
	if f.Marker != "" {
		markers = []string{f.Marker}
	}
	if x.Path == "" || len(markers) == 0 || f.Since == "" {
		return errors.New("an entry needs a fixture, a release, and names or a marker")
	}
	if c[x] == nil && !hasTest(x) {
		return fmt.Errorf("package %s has no test %s", x.Package, x.Test)
	}
	at := path.Join(x.Package, "testdata", x.Path)
	if c[x] == nil {
		if c[x], err = contents(os.DirFS(root), at); err != nil {
			return fmt.Errorf("cannot read its fixture: %w", err)
		}
	}
	for _, marker := range markers {
		if !slices.ContainsFunc(c[x], func(data []byte) bool { return hasMarker(data, marker) }) {
			return fmt.Errorf("%s does not contain %q", at, marker)
		}
	}
	return nil
}

func hasMarker(data []byte, marker string) bool {
	if prefix, ok := strings.CutPrefix(marker, "^"); ok {
		return bytes.HasPrefix(data, []byte(prefix))
	}
	return bytes.Contains(data, []byte(marker))
}

func TestEachFormatHasAFixture(t *testing.T) {
	c := checker{}
	for _, f := range allFormats() {
		if err := c.check(f); err != nil {
			t.Errorf("%s: %v", f.What, err)
		}
	}
}

func TestWrongEntriesAreNoticed(t *testing.T) {
	c := checker{}
	for want, change := range map[string]func(*Format){
		"needs a fixture":       func(f *Format) { f.Fixture = Fixture{} },
		"cannot read":           func(f *Format) { f.Fixture.Path = "missing" },
		"has no test":           func(f *Format) { f.Fixture.Test = "TestMissing" },
		`not contain "timed9"`:  func(f *Format) { f.Names += " timed9" },
		`not contain "^timed1"`: func(f *Format) { f.Marker = "^timed1" },
	} {
		f := Format{Names: "timed1", Since: "0.5", Fixture: tables05}
		change(&f)
		if err := c.check(f); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
