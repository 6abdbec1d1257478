package lint

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// makefiles is the text of the Makefile and its parts.
func makefiles(t *testing.T) (text string) {
	for _, pattern := range []string{"Makefile", "mk/*.mk", "connectors/*/testdata/server.mk"} {
		files, err := fs.Glob(os.DirFS("../.."), pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			text += "\n" + readFromRoot(t, file)
		}
	}
	return text
}

func runMake(t *testing.T, args ...string) (string, error) {
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip(err)
	}
	c := exec.Command("make", args...)
	c.Dir, c.Env = "../..", append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=0") // this test may run under make
	out, err := c.CombinedOutput()
	return string(out), err
}

func TestMakeHelpFitsOneScreen(t *testing.T) {
	help, err := runMake(t)
	if n := strings.Count(help, "\n"); err != nil || n > 20 || !strings.Contains(help, "make run ") {
		t.Errorf("%v, %d lines:\n%s", err, n, help)
	}
}

// A slow test that is renamed would return to CI, and leave its suite.
func TestSlowTestsExist(t *testing.T) {
	list := regexp.MustCompile(`(?s)\nSLOW_TESTS =(.*?[^\\])\n`).FindStringSubmatch(makefiles(t))
	if list == nil {
		t.Fatal("SLOW_TESTS is not defined")
	}
	r, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	for name := range strings.FieldsSeq(strings.ReplaceAll(list[1], `\`, "")) {
		declares := func(f *File) bool { return f.Test && bytes.Contains(f.Src, []byte("\nfunc "+name+"(")) }
		if !slices.ContainsFunc(r.Files, declares) {
			t.Errorf("SLOW_TESTS in mk/suites.mk has %s, which is no test", name)
		}
	}
}

// Every suite and benchmark is listed, and its name leads to its target.
func TestMakeNames(t *testing.T) {
	for goal, prefix := range map[string]string{"test-suite": "test-", "bench": "bench-"} {
		list, err := runMake(t, goal)
		if err != nil {
			t.Fatal(err, list)
		}
		for _, m := range regexp.MustCompile("\n"+prefix+"([a-z-]+):").FindAllStringSubmatch(makefiles(t), -1) {
			if m[1] != "all" && m[1] != "suite" && !strings.Contains(list, "\n  "+m[1]+" ") {
				t.Errorf("make %s does not list %s: describe its target after ##", goal, m[1])
			}
		}
		want, _ := runMake(t, "-n", prefix+"graph")
		if got, err := runMake(t, "-n", goal, "NAME=graph"); err != nil || !strings.Contains(want, "go ") || !strings.HasPrefix(got, want) {
			t.Errorf("make %s NAME=graph: %v\n%swant\n%s", goal, err, got, want)
		}
		if out, err := runMake(t, goal, "NAME=none"); err == nil || !strings.Contains(out, "NAME=none is unknown") {
			t.Errorf("make %s NAME=none: %v\n%s", goal, err, out)
		}
	}
}
