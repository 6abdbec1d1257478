//go:build linux

package matrix

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// matches returns the first group of each match. It fails without one, so that a check cannot become empty unnoticed.
func matches(t *testing.T, text, pattern string) (found []string) {
	t.Helper()
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	if len(found) == 0 {
		t.Fatalf("nothing matches %s any more: adapt this test to the product", pattern)
	}
	return found
}

// sourceOf returns the text of a package. Importing it would link the engine, and could not list its constants.
func sourceOf(t *testing.T, folder string) string {
	names, err := filepath.Glob("../../" + folder + "/*.go")
	must(t, err)
	var all strings.Builder
	for _, name := range names {
		text, err := os.ReadFile(name)
		must(t, err)
		all.Write(text)
	}
	return all.String()
}

func TestEveryPairHasAnEntry(t *testing.T) {
	for _, o := range operations {
		for _, k := range kinds {
			if n := len(o.entries.of(k)); n != 1 {
				t.Errorf("%s has %d entries for %s: give it one in operations_test.go", o.name, n, k.title)
			}
		}
	}
}

func TestEveryPlannedProgramHasAKind(t *testing.T) {
	body := matches(t, sourceOf(t, "node/registry"), `(?s)func IsPlanned\(.*?\{(.*?)\}\n`)[0]
	for _, program := range matches(t, body, `name == (\S+)`) {
		if !slices.ContainsFunc(kinds, func(k *kind) bool { return k.program == program }) {
			t.Errorf("no kind of job runs registry.%s: add one to kinds_test.go", program)
		}
	}
}

func TestEveryKindOfActorIsKilled(t *testing.T) {
	for _, actor := range matches(t, sourceOf(t, "actors"), `ActorKind += "(.+?)"`) {
		if !slices.ContainsFunc(operations, func(o operation) bool { return o.actor == actor }) {
			t.Errorf("no operation kills an actor of the kind %s: add one to operations_test.go", actor)
		}
	}
}

func checkJobCommands(t *testing.T, help string) {
	var known []string
	for _, o := range operations {
		known = append(known, strings.Fields(o.commands)...)
	}
	for _, commands := range exemptCommands {
		known = append(known, strings.Fields(commands)...)
	}
	for _, command := range matches(t, matches(t, help, `(?s)Job commands:(.*?)\n\n`)[0], `\n  (\S+)`) {
		if !slices.Contains(known, command) {
			t.Errorf("no operation covers weir %s: add one to operations_test.go, or exempt the command there", command)
		}
	}
}
