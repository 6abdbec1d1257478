package sqlcases

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	sql "github.com/weirstream/weir/sql/session"
)

// Case is a SQL script with its expected rows: either NAME.sql next to NAME.expected.jsonl, or a directory with job.sql
// and expected.jsonl. The order of the rows is compared only if the expected file begins with the line "// ordered".
type Case struct {
	name     string
	dir      string // the directory with the script and its input files; ${DIR} in the script
	script   string // the path of the script
	expected string // the path of the expected rows, which are JSON lines
}

// Find returns the cases below a directory. write says that the caller will create the files of expected rows, so that
// a script counts as a case even if it has no such file yet.
func Find(root string, write bool) ([]Case, error) {
	var all []Case
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) != ".sql" {
			return err
		}
		c := Case{name: path, dir: filepath.Dir(path), script: path, expected: strings.TrimSuffix(path, ".sql") + ".expected.jsonl"}
		if filepath.Base(path) == "job.sql" {
			c.name, c.expected = c.dir, filepath.Join(c.dir, "expected.jsonl")
		}
		if _, err := os.Stat(c.expected); err != nil && !write {
			return nil
		}
		all = append(all, c)
		return nil
	})
	return all, err
}

// Check runs the case, prints any error or difference to out, and reports whether it passed. If write is set, it saves
// the result as the expected rows instead of comparing it.
func (c *Case) Check(ctx context.Context, out io.Writer, write bool) bool {
	expectedText, err := os.ReadFile(c.expected)
	if err != nil && !write {
		fmt.Fprintf(out, "%s: %v\n", c.name, err)
		return false
	}
	firstLine, rest, _ := strings.Cut(string(expectedText), "\n")
	ordered := strings.HasPrefix(firstLine, "//") && strings.Contains(firstLine, "ordered")
	if ordered {
		expectedText = []byte(rest)
	}
	got, err := c.run(ctx, ordered)
	if err != nil {
		fmt.Fprintf(out, "%s: %v\n", c.name, err)
		return false
	}
	if write {
		text := strings.Join(got, "\n") + "\n"
		if ordered {
			text = firstLine + "\n" + text
		}
		err := os.WriteFile(c.expected, []byte(text), 0o666)
		fmt.Fprintf(out, "%s: %d rows written\n", c.name, len(got))
		return err == nil
	}
	want := slices.DeleteFunc(strings.Split(string(expectedText), "\n"), func(l string) bool { return strings.TrimSpace(l) == "" })
	unifyFormatting(want, got) // rows with equal JSON values become equal strings
	if !ordered {
		slices.Sort(want)
		slices.Sort(got)
	}
	if slices.Equal(want, got) {
		return true
	}
	fmt.Fprintf(out, "%s: expected %d rows, got %d\n", c.name, len(want), len(got))
	printDiff(out, want, got)
	return false
}

// run runs the script in a copy of its directory. It returns the rows of the last statement if that is a SELECT, and
// otherwise the rows that the script has written.
func (c *Case) run(ctx context.Context, ordered bool) ([]string, error) {
	script, err := os.ReadFile(c.script)
	if err != nil {
		return nil, err
	}
	work, err := os.MkdirTemp("", "weir-sql-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work) // it is in the system's temporary directory
	if err := os.CopyFS(filepath.Join(work, "case"), os.DirFS(c.dir)); err != nil {
		return nil, err
	}
	work = filepath.Join(work, "case")
	if err := os.RemoveAll(filepath.Join(work, "out")); err != nil { // output of a manual run
		return nil, err
	}
	var rows results.Collected
	// selected says whether the last job was a SELECT. The session calls Output before each result, and Started when a
	// job has begun. So a SELECT sets selected, and a later INSERT clears it.
	selected := false
	cfg := sql.Config{
		Store: catalog.NewMemory(), Engine: &sqlengine.Local{}, Out: io.Discard, Err: io.Discard,
		Settings: sql.Settings{"parallelism.default": "1"},
		Output: func(sql.Settings, bool) (results.Output, error) {
			selected = true
			return &rows, nil
		},
		Started: func(_ string, query bool) { selected = selected && query },
	}
	mocks := c.mockTables() // nil unless the case has input files, which then replace the script's connectors
	if mocks != nil {
		cfg.Connect = mocks.connect
	}
	if err := sql.New(cfg).Run(ctx, strings.ReplaceAll(string(script), "${DIR}", work)); err != nil && !errors.Is(err, sql.ErrQuit) {
		return nil, err
	}
	if selected {
		return rows.Lines(ordered), nil
	}
	if mocks != nil {
		return mocks.lines(ordered), nil
	}
	return readLines(filepath.Join(work, "out"))
}

// readLines returns the sorted lines of all files below a directory, except hidden ones, whose names begin with
// "." or "_".
func readLines(dir string) ([]string, error) {
	var lines []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || d.Name()[0] == '.' || d.Name()[0] == '_' {
			return err
		}
		b, err := os.ReadFile(path)
		for _, l := range bytes.Split(bytes.TrimSpace(b), []byte{'\n'}) {
			lines = append(lines, string(l))
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("the script has no SELECT, and writes nothing to ${DIR}/out")
	}
	slices.Sort(lines)
	return lines, err
}
