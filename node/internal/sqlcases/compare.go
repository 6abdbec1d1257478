package sqlcases

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/weirstream/weir/sql/jsontext"
)

// This file compares a case's expected rows (want) with its actual rows (got). Each row is one line of JSON.

// unifyFormatting replaces each line by the line of got that has the same JSON value, if there is one. Equal rows are
// then equal strings.
func unifyFormatting(want, got []string) {
	formatted := map[string]string{}
	for _, line := range got {
		formatted[canonicalJSON(line)] = line
	}
	for _, lines := range [][]string{want, got} {
		for i, line := range lines {
			lines[i] = cmp.Or(formatted[canonicalJSON(line)], line)
		}
	}
}

var largeInteger = regexp.MustCompile(`"(-?[1-9]\d{15,18})"`)

// canonicalJSON returns the same string for lines that differ only in whitespace, the order of fields, trailing zeros,
// and quotes around large integers.
func canonicalJSON(line string) string {
	if v, err := jsontext.Variant(line, false); err == nil && json.Valid([]byte(line)) { // other lines are compared as text
		return largeInteger.ReplaceAllString(v, "$1")
	}
	return strings.TrimSuffix(line, "\r")
}

// maxDifferences is the most rows that are printed for one case.
const maxDifferences = 20

// printDiff prints missing rows with "-", and unexpected rows with "+".
func printDiff(out io.Writer, want, got []string) {
	surplus := map[string]int{}
	for _, l := range got {
		surplus[l]++
	}
	shown := 0
	show := func(sign, line string) {
		shown++
		if shown <= maxDifferences {
			fmt.Fprintf(out, "  %s %s\n", sign, line)
		}
	}
	for _, l := range want {
		surplus[l]--
		if surplus[l] < 0 {
			show("-", l)
		}
	}
	for _, l := range got {
		if surplus[l] > 0 {
			surplus[l]--
			show("+", l)
		}
	}
	switch {
	case shown == 0:
		fmt.Fprintln(out, "  the rows match, but their order differs")
	case shown > maxDifferences:
		fmt.Fprintf(out, "  and %d more\n", shown-maxDifferences)
	}
}
