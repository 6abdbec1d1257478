package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// findingsOf checks the lines of the files now against those of the files old. Both map paths to contents.
func findingsOf(t *testing.T, old, now map[string]string) []string {
	t.Helper()
	release := baseline{}
	if err := release.add(writeTree(t, old)); err != nil {
		t.Fatal(err)
	}
	findings, err := checkLines(writeTree(t, now), release, nil)
	if err != nil {
		t.Fatal(err)
	}
	return findings
}

func writeTree(t *testing.T, files map[string]string) (root string) {
	t.Helper()
	root = t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// places returns the file and line of each finding.
func places(findings []string) (all []string) {
	for _, f := range findings {
		place, _, _ := strings.Cut(f, ": ")
		all = append(all, place)
	}
	return all
}

func TestHiddenStatements(t *testing.T) {
	source := func(statement string) string { return "package a\n\nfunc f() {\n" + statement + "\n}\n" }
	old := map[string]string{"old.go": source("\t\tif moved++; ok {}")}
	for statement, refused := range map[string]bool{
		"if n = g(); ok {}":             true,
		"if n += 2; ok {}":              true,
		"if n++; ok {}":                 true,
		"if g(); ok {}":                 true,
		"if a {} else if n--; ok {}":    true,
		"switch x.n = g(); {}":          true,
		"switch g(); x.(type) {}":       true,
		"if errands = g(); ok {}":       true,
		"if moved++; ok {}":             false,
		"if g() {}":                     false,
		"if n := g(); ok {}":            false,
		"switch y := x.(type) {}":       false,
		"if n, err = g(); ok {}":        false,
		"if x.closeErr = g(); ok {}":    false,
		"if *err = g(); ok {}":          false,
		"if errs[i] = g(); ok {}":       false,
		"for n = 0; n < 2; n++ { g() }": false,
	} {
		got := findingsOf(t, old, map[string]string{"a.go": source(statement), "a_test.go": source(statement)})
		if refused && (len(got) != 1 || !strings.HasPrefix(got[0], "a.go:4: a side effect is hidden")) || !refused && len(got) > 0 {
			t.Errorf("%s: got %q", statement, got)
		}
	}
}
