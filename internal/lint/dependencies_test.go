package lint

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// modulesOf returns the modules that some packages import, directly or not. The arguments are those of go list.
func modulesOf(t *testing.T, args ...string) []string {
	t.Helper()
	var stderr strings.Builder
	list := exec.Command("go", append([]string{"list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}"}, args...)...)
	list.Dir, list.Stderr = "../..", &stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list %v: %v\n%s", args, err, stderr.String())
	}
	modules := strings.Fields(string(out))
	slices.Sort(modules)
	return slices.Compact(modules)
}

// bench and chaos share Weir's go.mod, so a module that only they need would enter the module graph of every user.
func TestBenchAndChaosAddNoDependency(t *testing.T) {
	product := modulesOf(t, "./cmd/weir")
	for _, dependency := range modulesOf(t, "-test", "./bench/...", "./chaos/...") {
		if !slices.Contains(product, dependency) {
			t.Errorf("bench or chaos needs %s, and cmd/weir does not: drop it, or move its user into a module of its own", dependency)
		}
	}
}
