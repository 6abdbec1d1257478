package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestCompare(t *testing.T) {
	root := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	long := "// " + strings.Repeat("x", maxLineLength)
	write("go.mod", "module example.com/m\n\ngo 1.26\n")
	write("stream/a.go", "package stream\n\n"+long+"\nfunc Kept() {}\nfunc Removed() {}\nfunc Changed(int) {}\n")
	write("actors/a.go", "package actors\n\nfunc Inner() {}\n")
	for _, args := range []string{"init -q", "add .", "-c user.name=test -c user.email=test@example.com commit -qm release"} {
		if out, err := exec.Command("git", append([]string{"-C", root}, strings.Fields(args)...)...).CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v: %s", args, err, out)
		}
	}
	if findings, err := compare(root, "HEAD", "HEAD", false); err != nil || len(findings) > 0 {
		t.Fatalf("the release differs from itself: %q, %v", findings, err)
	}

	write("stream/a.go", "package stream\n\n"+long+"y\nfunc Kept() {}\nfunc Added() {}\nfunc Changed(string) {}\n")
	write("actors/a.go", "package actors\n\n"+long+"\n")
	got, err := compare(root, "HEAD", "HEAD", false)
	want := []string{
		"stream/a.go:3: 144 characters, and the limit is 140: wrap the line",
		"incompatible API change: ./stream.Changed: changed from func(int) to func(string)",
		"incompatible API change: ./stream.Removed: removed",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
	if got, err := compare(root, "HEAD", "HEAD", true); err != nil || !slices.Equal(got, want[:1]) {
		t.Errorf("lines only: got %q, %v", got, err)
	}
	if _, err := compare(root, "missing", "HEAD", false); err == nil {
		t.Error("a release that is not in the history is accepted")
	}
}
