package exectest

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// Insertions is a script of n inserted rows, followed by the end of event time.
func Insertions(lane, n int, row func() string) (script []ot.Event, rows []string) {
	for range n {
		rows = append(rows, row())
		script = append(script, ot.Record(lane, Inserted(rows[len(rows)-1]), 0))
	}
	return append(script, ot.Watermark(lane, flow.MaxTime)), rows
}

// CheckInserts is check for a result that must have no retraction.
func CheckInserts(t *testing.T, lines []string, want map[string]int) {
	t.Helper()
	if all := strings.Join(lines, "\n"); strings.Contains(all, "-D") || strings.Contains(all, "-U") {
		t.Errorf("rows are retracted:\n%s", all)
	}
	Check(t, lines, want)
}

// Changelog is a script of rows that come and go, and the rows that are left.
func Changelog(rng *rand.Rand, lane, n int, row func() string) (script []ot.Event, live []string) {
	for i := range n {
		if at := rng.IntN(2*len(live) + 3); at < len(live) {
			script = append(script, ot.Record(lane, Deleted(live[at]), flow.Time(i)))
			live = slices.Delete(live, at, at+1)
			continue
		}
		r := row()
		live = append(live, r)
		script = append(script, ot.Record(lane, Inserted(r), flow.Time(i)))
	}
	return script, live
}

// Interleaved is both scripts, in turns.
func Interleaved(a, b []ot.Event) (all []ot.Event) {
	for i := range max(len(a), len(b)) {
		if i < len(a) {
			all = append(all, a[i])
		}
		if i < len(b) {
			all = append(all, b[i])
		}
	}
	return all
}

func Check(t *testing.T, lines []string, want map[string]int) {
	t.Helper()
	got, err := folded(lines)
	if err != nil {
		t.Fatal(err)
	}
	if !maps.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

// Less is a condition over two columns of a batch.
func Less(a, b int) func(*opspec.Runtime) opspec.Filter {
	return func(*opspec.Runtime) opspec.Filter {
		return func(x *column.Batch, rows []int32) (pass []int32) {
			for _, i := range rows {
				if x.Columns[a].Ints[i] < x.Columns[b].Ints[i] {
					pass = append(pass, i)
				}
			}
			return pass
		}
	}
}
