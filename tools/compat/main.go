// Command compat compares the working tree with the last release. It fails if the exported API of a users' package has
// changed incompatibly (api.go), if the last commit is not a valid module archive (archive.go), or if a line that the
// release does not have breaks a house rule: its length (lines.go), its wording (wording.go), or a side effect in the
// header of an if or a switch (headers.go).
//
// It runs in the folder tools, and needs the release in the git history:
//
//	go run ./compat -root .. -release COMMIT
//
// With -lines-only it checks only the new lines, which takes seconds and compiles nothing.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

func main() {
	release := flag.String("release", "", "commit or tag of the last release")
	linesSince := flag.String("lines-since", "", "commit whose long lines are tolerated; the default is the release")
	root := flag.String("root", ".", "root of the repository")
	linesOnly := flag.Bool("lines-only", false, "check only the new lines, not the API or the module archive")
	flag.Parse()
	findings, err := compare(*root, *release, cmp.Or(*linesSince, *release), *linesOnly)
	if err != nil {
		fmt.Fprintln(os.Stderr, "compat:", err)
		os.Exit(2)
	}
	for _, f := range findings {
		fmt.Println(f)
	}
	if len(findings) > 0 {
		os.Exit(1)
	}
	fmt.Printf("the lines that are new since %s keep the house rules\n", *release)
	if !*linesOnly {
		fmt.Printf("compatible with %s, and a valid module archive\n", *release)
	}
}

// compare returns the findings for the tree in root.
func compare(root, release, linesSince string, linesOnly bool) ([]string, error) {
	temp, err := os.MkdirTemp("", "release")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp)
	releaseDir, sinceDir := filepath.Join(temp, "release"), filepath.Join(temp, "since")
	if err := export(root, release, releaseDir); err != nil {
		return nil, fmt.Errorf("cannot read release %q (a shallow clone needs git fetch --unshallow): %w", release, err)
	}
	if err := export(root, linesSince, sinceDir); err != nil {
		return nil, fmt.Errorf("cannot read commit %q: %w", linesSince, err)
	}
	released, tolerated := baseline{}, baseline{}
	if err := errors.Join(released.add(releaseDir), tolerated.add(sinceDir)); err != nil {
		return nil, err
	}
	lines, errLines := checkLines(root, released, tolerated)
	if linesOnly {
		return lines, errLines
	}
	changes, errAPI := incompatibleChanges(releaseDir, root)
	files, errFiles := invalidFiles(root, "HEAD")
	return slices.Concat(lines, changes, files), errors.Join(errLines, errAPI, errFiles)
}

// export writes the files of a commit to the directory to, which it creates.
func export(root, commit, to string) error {
	if err := os.MkdirAll(to, 0o777); err != nil {
		return err
	}
	archive := filepath.Join(to, "release.tar")
	for _, command := range [][]string{{"git", "-C", root, "archive", "-o", archive, commit}, {"tar", "-C", to, "-xf", archive}} {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", command[0], err, out)
		}
	}
	return os.Remove(archive)
}
