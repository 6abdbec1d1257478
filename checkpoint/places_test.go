package checkpoint

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// places are a home in memory and two buckets.
func places(t *testing.T) (p *Places, home *Memory, buckets map[string]*Memory) {
	t.Helper()
	home = NewMemory(nil)
	buckets = map[string]*Memory{"s3://one": NewMemory(nil), "s3://two": NewMemory(nil)}
	return NewPlaces(home, "/data/checkpoints/", func(url string) (Store, error) {
		if b := buckets[url]; b != nil {
			return b, nil
		}
		return nil, errors.New(url + ": no such bucket")
	}), home, buckets
}

func TestPlaceNames(t *testing.T) {
	p, _, _ := places(t)
	for said, want := range map[string]string{
		"savepoints": "savepoints", "savepoints/": "savepoints", "latest": "latest",
		"/data/checkpoints/savepoints/": "savepoints", "file:///data/checkpoints/savepoints": "savepoints",
		"/data/checkpoints": "/data/checkpoints", "/data/checkpoints/../x": "/data/x", "/data/checkpoints/my place": "/data/checkpoints/my place",
		"/a//b/": "/a/b", "file:///a/b": "/a/b", "file:/a": "file:/a", "s3://one/sp/": "s3://one/sp", "s3://one": "s3://one",
	} {
		if got, err := p.Place(said); err != nil || got != want {
			t.Errorf("%s is %q (%v), want %q", said, got, err, want)
		}
	}
	for said, want := range map[string]string{
		"hdfs://a/b": "only directories", "file://host/b": "names a machine", "s3://three/x": "no such bucket",
	} {
		if got, err := p.Place(said); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s is %q (%v), want %q", said, got, err, want)
		}
	}
}

// A savepoint goes from any place to any other, is found there, and gone when it is removed.
func TestSavepointsInAllPlaces(t *testing.T) {
	p, home, _ := places(t)
	m := *save(t, p, "words", 7)
	m.Savepoint = true
	dir := filepath.Join(t.TempDir(), "not yet there", ".hidden")
	for _, target := range []string{"sp", dir, "s3://one", "s3://one/deep/er", "s3://two/sp"} {
		at := SavepointDir(target, "run", 7)
		if err := checkPlace(at); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the answer to the first was lost
			if err := CreateSavepoint(p, "words", p, at, &m); err != nil {
				t.Fatalf("%s: %v", target, err)
			}
		}
		f, err := FindRestore(p, at+"/", Expect{Job: "words"})
		if err != nil || f.At != at || !f.Manifest.Savepoint {
			t.Fatalf("%s: %+v %v", at, f, err)
		}
		for _, name := range filesOf(&f.Manifest.Vertices[0], f.At) {
			if get(t, p, name) == "(none)" {
				t.Errorf("%s cannot be opened", name)
			}
		}
		if err := RemoveSavepoint(p, at); err != nil {
			t.Fatal(err)
		}
		if left := list(t, p, at); left != "" {
			t.Errorf("%s is removed, and there is %s", at, left)
		}
	}
	if _, err := os.Stat(dir); err != nil {
		t.Error("more than the savepoint was removed:", err)
	}
	if _, err := FindRestore(home, "latest", Expect{Job: "words"}); err != nil {
		t.Error(err)
	}
}

// A checkpoint of another store can be restored from: by its directory, or by that of its job.
func TestRestoreFromCheckpointsOutside(t *testing.T) {
	p, _, buckets := places(t)
	far, err := NewDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for at, s := range map[string]Store{far.Root(): far, "s3://two": buckets["s3://two"]} {
		save(t, s, "words", 7)
		save(t, s, "words", 8)
		for ref, want := range map[string]string{at + "/words": "chk-8", at + "/words/chk-7": "chk-7", at + "/words/chk-8/": "chk-8"} {
			f, err := FindRestore(p, ref, Expect{Job: "words"})
			if err != nil || f.At != at+"/words/"+want {
				t.Errorf("%s: %+v %v", ref, f, err)
			}
		}
		if _, err := FindRestore(p, at+"/words/chk-9", Expect{Job: "words"}); !errors.Is(err, ErrNoCheckpoint) {
			t.Error(err)
		}
	}
}

func TestPlacesThatCannotBeUsed(t *testing.T) {
	p, _, _ := places(t)
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := p.Probe(file+"/sp", "probe"); err == nil || !strings.Contains(err.Error(), "not a directory") {
		t.Error(err)
	}
	good := filepath.Join(t.TempDir(), "new")
	if err := p.Probe(good, "probe"); err != nil || list(t, p, good) != "" {
		t.Error(err, list(t, p, good))
	}
	for ref, want := range map[string]string{
		good + "/none": "no completed checkpoint in " + good + "/none, as this node sees it: check the path",
		file:           "not a directory",
		"s3://three/x": "s3://three: no such bucket",
		"/":            "1 to 512 are allowed",
	} {
		if f, err := FindRestore(p, ref, Expect{Job: "words"}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %+v %v, want %q", ref, f, err, want)
		}
	}
	if _, err := p.Open(good + "/1-0-1.state"); !errors.Is(err, ErrNotFound) || !strings.Contains(err.Error(), "all nodes have under one path") {
		t.Error(err)
	}
	if err := checkPlace("/" + strings.Repeat("x", MaxName)); err == nil {
		t.Error("a name of any length is taken")
	}
}

func TestListOutsideIsBounded(t *testing.T) {
	d := dirAt(t.TempDir())
	d.limit = 3
	for _, name := range []string{"a", "b"} {
		put(t, d, name, "x")
	}
	if infos, err := d.List(""); err != nil || len(infos) != 2 { // and the directory itself is the third
		t.Fatal(infos, err)
	}
	put(t, d, "c", "x")
	if _, err := d.List(""); err == nil || !strings.Contains(err.Error(), "not a checkpoint directory") {
		t.Error(err)
	}
}
