package s3

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/filesystem/s3/s3test"
)

func open(t *testing.T) *Store {
	s, err := New(Options{URL: s3test.Dir(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func list(t testing.TB, s checkpoint.Store, dir string) string {
	t.Helper()
	infos, err := s.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Trim(fmt.Sprint(infos), "[]")
}

func TestRealCheckpoint(t *testing.T) {
	s := open(t)
	if err := s.Check(); err != nil {
		t.Fatal(err)
	}
	if got := list(t, s, ""); got != "" {
		t.Error("Check left", got)
	}
	m := &checkpoint.Manifest{Job: "words", Run: "r-1", Fingerprint: "f00d", ID: 7, Term: 2, Vertices: []checkpoint.VertexState{{
		Name: "all", UIDs: []string{"all"}, Parallelism: 1, MaxParallelism: 128, Subtasks: []checkpoint.SubtaskState{{Attempt: 1}},
	}}}
	if err := checkpoint.CreateManifest(s, "words", m); err != nil {
		t.Fatal(err)
	}
	if err := checkpoint.CreateManifest(s, "words", m); err != nil {
		t.Error("repeated:", err)
	}
	other := *m
	other.Term = 3
	var conflict *checkpoint.ConflictError
	if err := checkpoint.CreateManifest(s, "words", &other); !errors.As(err, &conflict) || conflict.Term != 2 {
		t.Error(err)
	}
	w, _ := s.Create("words/chk-6/0-0-1.state")
	w.Write([]byte("left"))
	if err := w.Commit(); err != nil || list(t, s, "words/chk-6") != "{words/chk-6/0-0-1.state 4}" {
		t.Error(err, list(t, s, "words/chk-6"))
	}
	if _, err := s.Open("none"); !errors.Is(err, checkpoint.ErrNotFound) || !errors.Is(s.Copy("none", "x"), checkpoint.ErrNotFound) {
		t.Error(err)
	}
	if gone, err := checkpoint.Clean(s, "words"); fmt.Sprint(gone) != "[chk-6]" || err != nil {
		t.Error(gone, err)
	}
	if err := checkpoint.Remove(s, "words", 7, 99); err != nil || list(t, s, "") != "" {
		t.Error(err, list(t, s, ""))
	}
}

func TestBadNames(t *testing.T) {
	for _, at := range []string{"s3://bucket/a b", "s3://bucket/../x"} {
		if _, err := New(Options{URL: at}); err == nil || !strings.Contains(err.Error(), "its prefix") {
			t.Errorf("%s: %v", at, err)
		}
	}
	s := &Store{} // without a bucket: no request may be made
	_, create := s.Create("a/../b")
	_, opened := s.Open("/a")
	_, listed := s.List("a/")
	_, aborted := s.AbortUploads(".x")
	for i, err := range []error{create, opened, listed, aborted, s.CreateIfAbsent("", nil), s.Delete("a b"), s.DeleteAll(""), s.Copy("../a", "b"), s.Copy("a", "/b")} {
		if err == nil {
			t.Errorf("%d: %v", i, err)
		}
	}
}

func TestSplitPath(t *testing.T) {
	for in, want := range map[string]string{
		"s3://buc": "s3://buc .", "s3://buc/j/": "s3://buc/j .", "s3://buc/j/chk-7": "s3://buc/j ./chk-7", "s3://buc/chk-7/": "s3://buc ./chk-7",
		"s3://buc/chk-07": "s3://buc/chk-07 .", "s3://chk-7": "s3://chk-7 .",
	} {
		store, ref, err := SplitPath(in)
		if got := store + " " + ref; got != want || err != nil {
			t.Errorf("%s: %s %v", in, got, err)
		}
	}
	if _, _, err := SplitPath("b/j"); err == nil {
		t.Error("no URL, and taken")
	}
}
