package session_test

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/types"
)

// TestSuite runs the queries of sql/suite, whose answers are Flink's, in both runtime modes and at two parallelisms.
func TestSuite(t *testing.T) { runSuite(t, "../suite/queries") }

func TestReportedOptimizerBugs(t *testing.T) { runSuite(t, "../suite/optimizer") }

func runSuite(t *testing.T, dir string) {
	tables, err := os.ReadFile("../suite/tables.sql")
	if err != nil {
		t.Fatal(err)
	}
	parallelisms := []int{1, 3}
	if testing.Short() {
		parallelisms = []int{3}
	}
	datadriven.Walk(t, dir, func(t *testing.T, path string) {
		var got textRows
		s := session.New(session.Config{
			Store: catalog.NewMemory(), Engine: engine{t}, Output: func(session.Settings, bool) (results.Output, error) { return &got, nil },
		})
		if err := s.Run(t.Context(), strings.ReplaceAll(string(tables), "${DIR}", "../suite/data")); err != nil {
			t.Fatal(err)
		}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			for _, mode := range []string{"streaming", "batch"} {
				if len(d.CmdArgs) > 0 && !d.HasArg(mode) {
					continue
				}
				for _, parallelism := range parallelisms {
					set := "SET 'execution.runtime-mode' = '" + mode + "'; SET 'parallelism.default' = '" + strconv.Itoa(parallelism) + "';\n"
					if err := s.Run(t.Context(), set+d.Input); err != nil {
						t.Errorf("%s: %s at parallelism %d: %v", d.Pos, mode, parallelism, err)
					} else if got.String() != d.Expected {
						t.Errorf("%s: %s at parallelism %d:\n%s\ngot:\n%swant:\n%s", d.Pos, mode, parallelism, d.Input, &got, d.Expected)
					}
				}
			}
			return d.Expected // -rewrite must not replace Flink's answers with ours
		})
	})
}

// textRows is an Output that applies a changelog, and keeps the rows as their values cast to text.
type textRows struct {
	fields []types.Field
	counts map[string]int
}

func (r *textRows) Begin(fields []types.Field, _ bool) error {
	r.fields, r.counts = fields, map[string]int{}
	return nil
}

func (r *textRows) Rows(b *column.Batch) error {
	for _, i := range b.Selected() {
		values := make([]string, len(r.fields))
		for k, f := range r.fields {
			values[k] = types.Text(f.Type, b.Columns[k].Value(f.Type, int(i)), nil)
		}
		line := strings.TrimRight(strings.Join(values, " | "), " ")
		if b.Op(int(i)).Retracts() {
			r.counts[line]--
		} else {
			r.counts[line]++
		}
	}
	return nil
}

func (r *textRows) End(error) error { return nil }

func (r *textRows) String() string {
	var lines []string
	for line, n := range r.counts {
		if n < 0 {
			line, n = "retracted, but never inserted: "+line, -n
		}
		lines = append(lines, slices.Repeat([]string{line}, n)...)
	}
	if slices.Sort(lines); len(lines) == 0 {
		return "no rows\n"
	}
	return strings.Join(lines, "\n") + "\n"
}
