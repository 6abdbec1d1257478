package checkpoint

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A savepoint has all that it needs, wherever it is moved to, also when the job's own directory is gone.
func TestSavepointStandsAlone(t *testing.T) {
	root := t.TempDir()
	jobs, err := NewDir(filepath.Join(root, "jobs"))
	if err != nil {
		t.Fatal(err)
	}
	far, err := NewDir(filepath.Join(root, "far"))
	if err != nil {
		t.Fatal(err)
	}
	m := *save(t, jobs, "words", 7)
	m.Savepoint = true
	for name, to := range map[string]*Dir{"same store": jobs, "other store": far} {
		at := SavepointDir("my/savepoints", "r/1", 7)
		if at != "my/savepoints/savepoint-r%2F1-7" {
			t.Fatal(at)
		}
		for range 2 { // the answer to the first was lost
			if err := CreateSavepoint(jobs, "words", to, at, &m); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
		moved := filepath.Join(root, "moved here "+name)
		if err := os.Rename(filepath.Join(to.Root(), filepath.FromSlash(at)), moved); err != nil {
			t.Fatal(err)
		}
		s, ref, err := OpenPath(moved)
		if err != nil {
			t.Fatal(err)
		}
		f, err := FindRestore(s, ref, Expect{Job: "words"})
		if err != nil || !f.Manifest.Savepoint || f.At != "" || f.Manifest.ID != 7 {
			t.Fatalf("%s: %+v %v", name, f, err)
		}
		if _, err := FindRestore(s, ref, Expect{Job: "lines"}); !errors.Is(err, ErrOtherJob) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := Remove(jobs, "words", 7, 1); err != nil {
		t.Fatal(err)
	}
	s, ref, err := OpenPath(filepath.Join(root, "moved here same store"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := FindRestore(s, ref, Expect{Job: "words"}); err != nil {
		t.Error("it needs the checkpoint that it was made of:", err)
	}
}

func TestFindRestoreOfASavepoint(t *testing.T) {
	s := NewMemory(nil)
	m := *save(t, s, "words", 7)
	m.Savepoint = true
	if err := CreateSavepoint(s, "words", s, "sp/one", &m); err != nil {
		t.Fatal(err)
	}
	f, err := FindRestore(s, "sp/one/", Expect{Job: "words"})
	if err != nil || f.At != "sp/one" || f.Dir != "sp/one" {
		t.Fatal(f, err)
	}
	if f, err := FindRestore(s, "latest", Expect{Job: "words"}); err != nil || f.At != "words/chk-7" || f.Manifest.Savepoint {
		t.Error(f, err)
	}
	if _, err := FindRestore(s, "sp", Expect{Job: "words"}); !errors.Is(err, ErrNoCheckpoint) {
		t.Error(err)
	}
	spoil(t, s, "sp/one/1-0-2.state", flip)
	if _, err := FindRestore(s, "sp/one", Expect{Job: "words"}); !errors.Is(err, ErrDamaged) || !IsDamage(err) {
		t.Error("damaged, and used:", err)
	}
	s.Delete("sp/one/1-0-2.state")
	if _, err := FindRestore(s, "sp/one", Expect{Job: "words"}); !errors.Is(err, ErrDamaged) {
		t.Error("a file is missing:", err)
	}
	spoil(t, s, "sp/one/manifest.json", flip)
	if _, err := FindRestore(s, "sp/one", Expect{Job: "words"}); !errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
	newer := seal([]byte(strings.Replace(string(body(encode(t, &m))), `"format": 2`, `"format": 8`, 1)))
	s.Put("sp/one/manifest.json", newer)
	if _, err := FindRestore(s, "sp/one", Expect{Job: "words"}); !errors.Is(err, ErrNewer) || !strings.Contains(err.Error(), "written by a newer release") {
		t.Error(err)
	}
}

// What fails leaves nothing behind, and never touches what was there.
func TestCreateSavepointThatFails(t *testing.T) {
	broken := errors.New("broken")
	for _, kind := range []OpKind{OpCopy, OpCreate, OpWrite, OpCommit, OpCreateIfAbsent, OpList} {
		const never OpKind = 255
		fail := never
		from := NewMemory(func(op Op) Fault {
			if op.Kind == fail && strings.HasPrefix(op.Name, "sp/") {
				return Fault{Err: broken}
			}
			return Fault{}
		})
		to := from
		if kind == OpCreate || kind == OpWrite || kind == OpCommit {
			to = NewMemory(func(op Op) Fault {
				if op.Kind == fail {
					return Fault{Err: broken}
				}
				return Fault{}
			})
		}
		m := *save(t, from, "words", 7)
		m.Savepoint = true
		fail = kind
		err := CreateSavepoint(from, "words", to, "sp/one", &m)
		fail = never
		infos, _ := to.List("sp")
		if !errors.Is(err, broken) || IsDamage(err) || len(infos) != 0 {
			t.Errorf("%v: %v, left %v", kind, err, infos)
		}
		if err := Verify(from, "words", &m); err != nil {
			t.Errorf("%v: %v", kind, err)
		}
	}
	s := NewMemory(nil)
	m := *save(t, s, "words", 7)
	m.Savepoint = true
	if err := CreateSavepoint(s, "words", s, "sp/one", &m); err != nil {
		t.Fatal(err)
	}
	other := m
	other.Term++
	if err := CreateSavepoint(s, "words", s, "sp/one", &other); !errors.Is(err, ErrExists) {
		t.Error(err)
	}
	if _, err := FindRestore(s, "sp/one", Expect{Job: "words"}); err != nil {
		t.Error("another's savepoint was taken away:", err)
	}
}

func TestCopy(t *testing.T) {
	eachStore(t, func(t *testing.T, s Store) {
		c := s.(Copier)
		put(t, s, "a/b", "one")
		put(t, s, "c/d", "old")
		if err := c.Copy("a/b", "c/d"); err != nil {
			t.Fatal(err)
		}
		put(t, s, "a/b", "two")
		if err := s.Delete("a/b"); err != nil {
			t.Fatal(err)
		}
		if b, err := ReadAll(s, "c/d", 10); err != nil || string(b) != "one" {
			t.Errorf("%q %v", b, err)
		}
		if err := c.Copy("a/b", "c/e"); !errors.Is(err, ErrNotFound) {
			t.Error(err)
		}
		if err := c.Copy("a/b", "../e"); err == nil {
			t.Error("a bad name was taken")
		}
		infos, err := s.List("")
		if names := slices.Collect(func(yield func(string) bool) {
			for _, f := range infos {
				yield(f.Name)
			}
		}); err != nil || !slices.Equal(names, []string{"c/d"}) {
			t.Error(names, err)
		}
	})
}
