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

// unifyFormatting rewrites want and got in place, so that rows with equal JSON values are equal strings. Each line
// takes the spelling of an actual row with the same value. An expected row that matches no actual row keeps its own
// spelling.
func unifyFormatting(want, got []string) {
	formatted := map[string]string{} // the spelling of each actual row, by its canonical form
	for _, line := range got {
		formatted[canonicalJSON(line)] = line
	}
	for _, lines := range [][]string{want, got} {
		for i, line := range lines {
			lines[i] = cmp.Or(formatted[canonicalJSON(line)], line)
		}
	}
}

// largeInteger matches a quoted integer of 16 to 19 digits. JSON writers often quote these, since a double may round
// them.
var largeInteger = regexp.MustCompile(`"(-?[1-9]\d{15,18})"`)

// canonicalJSON returns the same string for lines that differ only in whitespace, the order of fields, trailing zeros,
// and quotes around large integers.
func canonicalJSON(line string) string {
	const allowDuplicateKeys = false
	// Variant sorts the fields, removes whitespace, and normalizes numbers.
	if v, err := jsontext.Variant(line, allowDuplicateKeys); err == nil && json.Valid([]byte(line)) {
		return largeInteger.ReplaceAllString(v, "$1")
	}
	return strings.TrimSuffix(line, "\r") // a line that is not valid JSON is compared as text
}

// maxDifferences is the most rows that are printed for one case.
const maxDifferences = 20

// printDiff prints missing rows with "-", and unexpected rows with "+".
func printDiff(out io.Writer, want, got []string) {
	surplus := map[string]int{} // for each row, its count in got minus its count in want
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
