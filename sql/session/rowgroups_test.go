package session_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// A condition skips exactly the Parquet row groups that cannot have a matching row. Other readers have lost rows through negative
// decimals (delta-kernel-rs 2749), constants of another scale (Auron 1032), nulls (Deephaven 8425) and row groups without statistics
// (DataFusion 25226).
func TestRowGroupPruning(t *testing.T) {
	dir := t.TempDir()
	var out bytes.Buffer
	s := session.New(session.Config{
		Store: catalog.NewMemory(), Engine: engine{t}, Out: &out, Err: &out,
		Output: func(s session.Settings, _ bool) (results.Output, error) { return results.New("csv", &out, s.Display()) },
	})
	run := func(text string) (string, error) {
		out.Reset()
		err := s.Run(t.Context(), text)
		_, rows, _ := strings.Cut(out.String(), "\n")
		return strings.Join(slices.Sorted(strings.FieldsSeq(rows)), ""), err
	}
	create := func(name, path, decimal string) string {
		return fmt.Sprintf("CREATE TABLE %s (id STRING, d %s, w DECIMAL(30, 2), on_day DATE, at_time TIMESTAMP(3)) "+
			"WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'parquet');", name, decimal, path)
	}
	row := func(id, d string, day int) string {
		return fmt.Sprintf("('%s', %s, %s, DATE '2024-01-%02d', TIMESTAMP '2024-01-%02[4]d 10:00:00.5')", id, d, d, day)
	}
	const null = "CAST(NULL AS DECIMAL(3, 2))"
	script := "SET 'table.dml-sync' = 'true'; SET 'parallelism.default' = '1';"
	groups := []string{
		row("a", "-3.00", 1) + "," + row("b", "-0.01", 2), row("c", "-1.25", 3) + "," + row("d", "1.00", 4),
		row("e", "2.55", 5) + "," + row("f", null, 6), row("g", null, 7),
	}
	for i, rows := range groups {
		name := fmt.Sprint("g", i)
		script += create(name, filepath.Join(dir, name), "DECIMAL(9, 2)") + "INSERT INTO " + name + " VALUES " + rows + ";"
	}
	if _, err := run(script + create("t", dir, "DECIMAL(9, 2)") + create("rounded", dir, "DECIMAL(4, 1)")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		query, want string
		skipped     []int
	}{
		{"t WHERE d < 0", "abc", []int{2}},
		{"t WHERE w <= -3", "a", []int{2}},
		{"t WHERE d = 1", "d", []int{0, 2}},
		{"t WHERE -0.011 < d", "bde", nil},
		{"t WHERE d > -0.01", "de", []int{0}},
		{"t WHERE d <> 2.55", "abcd", []int{2}},
		{"t WHERE d > 2.55 OR d IS NULL", "fg", nil},
		{"t WHERE CAST(d AS DECIMAL(3, 0)) = 3", "e", nil},
		{"rounded WHERE d >= 2.6", "e", []int{0}},
		{"t WHERE on_day BETWEEN DATE '2024-01-02' AND DATE '2024-01-03'", "bc", []int{2, 3}},
		{"t WHERE at_time > TIMESTAMP '2024-01-06 10:00:00.4999'", "fg", []int{0, 1}},
	} {
		// The pages of a row group that must be skipped are damaged, so that reading it fails.
		for _, group := range c.skipped {
			flipFirstPage(t, filepath.Join(dir, fmt.Sprint("g", group)))
		}
		if got, err := run("SELECT id FROM " + c.query); err != nil || got != c.want {
			t.Errorf("%s: %q, not %q (%v)", c.query, got, c.want, err)
		}
		if _, err := run("SELECT id FROM t"); err == nil && len(c.skipped) > 0 {
			t.Errorf("%s: the damaged row groups can be read", c.query)
		}
		for _, group := range c.skipped {
			flipFirstPage(t, filepath.Join(dir, fmt.Sprint("g", group)))
		}
	}
}

func flipFirstPage(t *testing.T, dir string) {
	names, _ := filepath.Glob(filepath.Join(dir, "*.parquet"))
	if len(names) != 1 {
		t.Fatalf("%s has the files %q", dir, names)
	}
	data, err := os.ReadFile(names[0])
	if err != nil {
		t.Fatal(err)
	}
	data[len("PAR1")] ^= 0xff
	if err := os.WriteFile(names[0], data, 0o666); err != nil {
		t.Fatal(err)
	}
}
