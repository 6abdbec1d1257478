package main

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"unicode/utf8"
)

// maxLineLength is the limit for new lines of Go, in characters. A tab counts as one.
const maxLineLength = 140

// skippedDirs hold build output, dependencies or test data. Hidden directories are skipped too.
var skippedDirs = []string{"bin", "out", "dist", "tmp", "node_modules", "testdata"}

// checkedExtensions are those of the files whose new lines are checked.
var checkedExtensions = []string{".go", ".py", ".java", ".md"}

// sourceFile is a file of a tree.
type sourceFile struct {
	path  string // from the root, with slashes
	text  string
	lines []string
}

func (f *sourceFile) isGo() bool { return path.Ext(f.path) == ".go" }

// finding formats a message about line n, counted from 1.
func (f *sourceFile) finding(n int, format string, args ...any) string {
	return fmt.Sprintf("%s:%d: %s", f.path, n, fmt.Sprintf(format, args...))
}

// baseline is the set of lines in older trees, regardless of their file and indentation. So a line that has only moved is not new.
type baseline map[string]bool

// add adds the lines of the tree in root.
func (b baseline) add(root string) error {
	return eachFile(root, func(f *sourceFile) error {
		for _, line := range f.lines {
			b[squeeze(line)] = true
		}
		return nil
	})
}

func (b baseline) isNew(line string) bool { return !b[squeeze(line)] }

// squeeze removes the indentation and alignment of a line.
func squeeze(line string) string { return strings.Join(strings.Fields(line), " ") }

// checkLines reports the new lines of the tree in root that break a rule. Their wording and their if and switch headers are checked
// unless release has them, and their length unless release or tolerated has them.
func checkLines(root string, release, tolerated baseline) (findings []string, err error) {
	err = eachFile(root, func(f *sourceFile) error {
		if !slices.ContainsFunc(f.lines, release.isNew) {
			return nil
		}
		headers, err := hiddenStatements(f, release)
		findings = slices.Concat(findings, longLines(f, release, tolerated), refusedPhrases(f, release), headers)
		return err
	})
	return findings, err
}

func longLines(f *sourceFile, release, tolerated baseline) (findings []string) {
	if !f.isGo() {
		return nil
	}
	for i, line := range f.lines {
		if n := utf8.RuneCountInString(line); n > maxLineLength && release.isNew(line) && tolerated.isNew(line) {
			findings = append(findings, f.finding(i+1, "%d characters, and the limit is %d: wrap the line", n, maxLineLength))
		}
	}
	return findings
}

// eachFile visits the checked files below root, in the order of their paths.
func eachFile(root string, visit func(*sourceFile) error) error {
	tree := os.DirFS(root)
	return fs.WalkDir(tree, ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && file != "." && (strings.HasPrefix(d.Name(), ".") || slices.Contains(skippedDirs, d.Name())):
			return fs.SkipDir
		case d.IsDir() || !slices.Contains(checkedExtensions, path.Ext(file)):
			return nil
		}
		data, err := fs.ReadFile(tree, file)
		if err != nil {
			return err
		}
		text := string(data)
		return visit(&sourceFile{path: file, text: text, lines: strings.Split(text, "\n")})
	})
}
