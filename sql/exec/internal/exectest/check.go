package exectest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/types"
)

// Check checks that the output lines of operatortest.Verify are a valid changelog, and that they leave the table want,
// which has the count of each row.
func Check(t *testing.T, lines []string, want map[string]int) {
	t.Helper()
	got, err := applyChangelog(lines)
	if err != nil {
		t.Fatal(err)
	}
	if !maps.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

// CheckInserts is Check for an output that must have no retraction.
func CheckInserts(t *testing.T, lines []string, want map[string]int) {
	t.Helper()
	if all := strings.Join(lines, "\n"); strings.Contains(all, "-D") || strings.Contains(all, "-U") {
		t.Errorf("rows are retracted:\n%s", all)
	}
	Check(t, lines, want)
}

// VerifyByKey runs operatortest.Verify for an operator with one input, which is keyed by its first column, and checks
// the resulting table.
func VerifyByKey(t *testing.T, op func() operators.Operator, ts, result []types.Type, script []ot.Event, want map[string]int) {
	t.Helper()
	got := ot.Verify(t, ot.Case{
		New:    func() operators.Operator { return ByRow(op(), result, ts) },
		Script: script, Routes: []any{RouteBy(ts, 0)}, AnyOrder: true, Start: 10_000,
	})
	Check(t, got[0], want) // the lines of the first output
}

// SameRows checks that two lists have the same changes in any order. It sorts both.
func SameRows(t *testing.T, got, want []Change) {
	t.Helper()
	byText := func(a, b Change) int { return strings.Compare(a.Row, b.Row) }
	slices.SortFunc(got, byText)
	slices.SortFunc(want, byText)
	if !slices.Equal(got, want) {
		t.Errorf("%d rows came that are not the %d that were wanted", len(got), len(want))
	}
}

// RowSet returns the expected table for Check in which each row occurs once. The rows are separated by "; ".
func RowSet(rows string) map[string]int {
	all := map[string]int{}
	for row := range strings.SplitSeq(rows, "; ") {
		all[row] = 1
	}
	return all
}

// applyChangelog returns the table that the output lines of operatortest.Verify leave, as the count of each row. It
// fails if a row is retracted that the table does not have.
func applyChangelog(lines []string) (map[string]int, error) {
	rows := map[string]int{}
	for _, l := range lines {
		// ByRow emits each change with the time 0, as in "+I a 1 at 1970-…". Other lines, such as watermarks, are skipped.
		l, ok := strings.CutSuffix(l, " at 1970-01-01T00:00:00.000Z")
		if !ok {
			continue
		}
		op, row, _ := strings.Cut(l, " ")
		if op == "+I" || op == "+U" {
			rows[row]++
			continue
		}
		rows[row]--
		if rows[row] < 0 {
			return nil, fmt.Errorf("%s, which is not there", l)
		}
		if rows[row] == 0 {
			delete(rows, row)
		}
	}
	return rows, nil
}
