package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestMovedTypeIsStillCompared(t *testing.T) {
	module := func(public, internal string) string {
		dir := t.TempDir()
		err := os.CopyFS(dir, fstest.MapFS{
			"go.mod":             {Data: []byte("module example.com/m\ngo 1.26\n")},
			"stream/a.go":        {Data: []byte("package stream\n" + public + "\nfunc Use(T) {}\n")},
			"internal/core/a.go": {Data: []byte("package core\n" + internal)},
		})
		if err != nil {
			t.Fatal(err)
		}
		return dir
	}
	old := module("type T struct{ A, B int }", "")
	for fields, want := range map[string]string{"A, B": "", "A": "T.B: removed"} {
		now := module(`import "example.com/m/internal/core"; type T = core.T`, "type T struct{"+fields+" int}")
		findings, err := incompatibleChanges(old, now)
		if got := strings.Join(findings, ""); err != nil || (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("with %s: got %q and %v, want %q", fields, findings, err, want)
		}
	}
}
