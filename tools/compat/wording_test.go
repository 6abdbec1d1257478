package main

import (
	"slices"
	"strings"
	"testing"
)

func TestPhrases(t *testing.T) {
	for text, want := range map[string]string{
		"It starts anew.":                    "anew",
		"The job goes on from a savepoint.":  "goes on from",
		"the rows at hand":                   "at hand",
		"the batch in hand":                  "in hand",
		"A row is taken back.":               "taken back",
		"It takes a row back.":               "takes a row back",
		"Take away the row.":                 "Take away",
		"It hands the program over.":         "hands the program over",
		"two whole numbers":                  "whole numbers",
		"It fires by the clock.":             "by the clock",
		"It replaces the one before.":        "the one before",
		"if the one before has failed":       "the one before has",
		"A restart mends it.":                "mends",
		"X is what is kept of a partition.":  "is what is kept",
		"'x' is no INT":                      "is no INT",
		"It runs behind a join.":             "behind a join",
		"It compares numbers and texts.":     "numbers and texts",
		"See what a source leaves out.":      "what a source leaves out",
		"each step of the job":               "step of the job",
		"blocked by what is behind it":       "blocked by what is behind it",
		"The subtask has time left.":         "has time left",
		"Y has the source stop.":             "has the source stop",
		"a row behind the watermark":         "",
		"Amend the commit, as we recommend.": "",
		"It fails in handlers.":              "",
		"the one before the barrier":         "",
		"There is no time limit.":            "",
		"It takes backups.":                  "",
	} {
		got := findingsOf(t, nil, map[string]string{"a.md": text})
		if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.HasPrefix(got[0], `a.md:1: instead of "`+want+`", write `)) {
			t.Errorf("%q: got %q, want the phrase %q", text, got, want)
		}
	}
}

func TestWherePhrasesAreRefused(t *testing.T) {
	old := map[string]string{"old.go": "package a\n\n// An old line starts anew.\n"}
	got := findingsOf(t, old, map[string]string{
		"a.go":                    "package a\n\n\t// An old line starts anew.\nvar anew = `\nanew`\nvar b = anew // anew\nvar c = \"anew\"\n",
		"a.java":                  "// anew",
		"a.py":                    "# anew",
		"a.txt":                   "anew",
		"testdata/a.md":           "anew",
		".venv/a.py":              "# anew",
		"tools/compat/wording.go": "package main // anew",
	})
	if want := []string{"a.go:5", "a.go:6", "a.go:7", "a.java:1", "a.py:1"}; !slices.Equal(places(got), want) {
		t.Errorf("got %q, want findings at %q", got, want)
	}
}
