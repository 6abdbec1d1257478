package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	_ "github.com/weirstream/weir/connectors/files/table"
	_ "github.com/weirstream/weir/connectors/format/table"
	_ "github.com/weirstream/weir/connectors/generator/table"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// beyondFlink are the jobs that Flink refuses and Weir runs.
var beyondFlink = []string{"agg-distinct-two-columns", "hop-size-no-multiple", "over-two-different-windows", "topn-rank-unsupported"}

// differentColumns are the columns, by job, in which Weir differs on purpose. docs/sql/reference.md lists the differences.
var differentColumns = map[string]string{"time-zone-convert": "c"} // Flink takes the zone '+02:00' for GMT

// shortShare is one in how many jobs run with -short.
const shortShare = 4

// TestJobs runs the scripts in testdata/jobs, and compares their results with Flink's. testdata/README.md has the format.
func TestJobs(t *testing.T) {
	files, err := filepath.Glob("testdata/jobs/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no jobs in testdata/jobs: %v", err)
	}
	for i, file := range files {
		if testing.Short() && i%shortShare != 0 {
			continue
		}
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := readJob(t, file)
			changes, err := j.run(t)
			switch {
			case j.Error && !slices.Contains(beyondFlink, name):
				if err == nil {
					t.Errorf("the job has run, and Flink refuses it: %s", j.Message)
				}
			case err != nil:
				t.Error(err)
			case j.Sinks != nil:
				j.compare(t, j.written(t))
			case !j.Error:
				rows := j.fold(t, changes)
				for _, row := range slices.Concat(rows, j.expected) {
					delete(row.(map[string]any), differentColumns[name])
				}
				j.compare(t, rows)
			}
		})
	}
}

// job is a script, its input files in dir, and what Flink made of them.
type job struct {
	Columns                [][2]string
	Append, Ordered, Error bool
	Message                string
	Sinks                  []string

	dir, script string
	expected    []any
}

var sectionHeader = regexp.MustCompile(`(?m)^== (\S+)\n`)

func readJob(t *testing.T, file string) *job {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	j, sections := &job{dir: t.TempDir()}, sectionHeader.Split(string(text), -1)
	if err := json.Unmarshal([]byte(sections[0]), j); err != nil {
		t.Fatal(err)
	}
	for i, header := range sectionHeader.FindAllStringSubmatch(string(text), -1) {
		switch name, body := header[1], sections[i+1]; name {
		case "job.sql":
			j.script = strings.ReplaceAll(body, "${DIR}", j.dir)
		case "expected.jsonl":
			for line := range strings.Lines(body) {
				j.expected = append(j.expected, parseJSON(t, line))
			}
		default:
			name = filepath.Join(j.dir, name)
			if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(name, []byte(body), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	return j
}

// parseJSON keeps the digits of numbers.
func parseJSON(t *testing.T, text string) (object map[string]any) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&object); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return object
}

// run returns the changes of the script's queries, as lines of JSON.
func (j *job) run(t *testing.T) (string, error) {
	var out strings.Builder
	s := session.New(session.Config{
		Store: catalog.NewMemory(), Engine: localEngine{}, Settings: session.Settings{"table.local-time-zone": "UTC"},
		Output: func(s session.Settings, _ bool) (results.Output, error) {
			return results.New("changelog-json", &out, s.Display())
		},
	})
	err := s.Run(t.Context(), j.script)
	return out.String(), err
}

// localEngine runs jobs in this process. The scripts neither list nor stop jobs.
type localEngine struct{ session.Engine }

func (localEngine) Start(_ context.Context, j session.Job) (session.Execution, error) {
	parallelism, err := j.Settings.Parallelism()
	if err != nil {
		return nil, err
	}
	x, err := local.Start(j.Graph, local.Config{Parallelism: parallelism})
	return localExecution{x}, err
}

type localExecution struct{ *local.Execution }

func (localExecution) ID() string { return "job" }

func (x localExecution) Wait(context.Context) error {
	defer x.Close()
	_, err := x.Execution.Wait()
	return err
}

// fold applies changes, and returns the rows that remain.
func (j *job) fold(t *testing.T, changes string) (rows []any) {
	for line := range strings.Lines(changes) {
		change := parseJSON(t, line)
		switch op := change["op"]; {
		case op == "+I" || op == "+U":
			rows = append(rows, change["row"])
		case j.Append:
			t.Fatalf("an insert-only query retracts a row: %s", line)
		case !j.remove(&rows, change["row"]):
			t.Fatalf("a row is retracted that was never inserted: %s", line)
		}
	}
	return rows
}

// written returns the lines of the committed files in the folder out.
func (j *job) written(t *testing.T) (rows []any) {
	out := os.DirFS(filepath.Join(j.dir, "out"))
	err := fs.WalkDir(out, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.ContainsAny(d.Name()[:1], "._") {
			return err
		}
		text, err := fs.ReadFile(out, name)
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, "{") {
				rows = append(rows, map[string]any{"sink": path.Dir(name), "row": parseJSON(t, line)})
			} else if line = strings.TrimRight(line, "\r\n"); line != "" {
				rows = append(rows, map[string]any{"sink": path.Dir(name), "line": line})
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

func (j *job) compare(t *testing.T, rows []any) {
	if j.Ordered && !slices.EqualFunc(j.expected, rows, j.same) {
		t.Fatalf("got rows %v, want %v", rows, j.expected)
	}
	for _, want := range j.expected {
		if !j.remove(&rows, want) {
			t.Errorf("missing row %v", want)
		}
	}
	for _, row := range rows {
		t.Errorf("unexpected row %v", row)
	}
}

// remove removes the last row that equals want, and reports whether there was one.
func (j *job) remove(rows *[]any, want any) bool {
	for i, row := range slices.Backward(*rows) {
		if j.same(want, row) {
			*rows = slices.Delete(*rows, i, i+1)
			return true
		}
	}
	return false
}

// same compares two JSON values. A number equals a string of the same digits.
func (j *job) same(want, got any) bool {
	switch want := want.(type) {
	case map[string]any:
		got, ok := got.(map[string]any)
		return ok && maps.EqualFunc(want, got, j.same)
	case []any:
		got, ok := got.([]any)
		return ok && slices.EqualFunc(want, got, j.same)
	case json.Number:
		if got, ok := got.(json.Number); ok && strings.ContainsAny(string(want+got), ".eE") {
			return j.near(want, got)
		}
		return string(want) == fmt.Sprint(got)
	case string:
		return got == want || got == json.Number(want)
	}
	return want == got
}

// near allows for the order of floating-point sums, and for the ways to print a FLOAT.
func (j *job) near(want, got json.Number) bool {
	const tolerance = 1e-9
	a, _ := want.Float64() // the decoder has checked both
	b, _ := got.Float64()
	hasFloat := slices.ContainsFunc(j.Columns, func(c [2]string) bool { return strings.HasPrefix(c[1], "FLOAT") })
	return math.Abs(a-b) <= tolerance*max(math.Abs(a), math.Abs(b)) || hasFloat && float32(a) == float32(b)
}
