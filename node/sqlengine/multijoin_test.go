package sqlengine

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/exec/statedump"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// testdata/released-joins was written by release 0.4, which ignored the hint in job.sql: a savepoint of that job, and what
// it had printed by then. It must not be written again.
const releasedJoins = "testdata/released-joins/"

func readReleasedJoins(t *testing.T, name string) string {
	text, err := os.ReadFile(releasedJoins + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestReleasedJoinsKeepTheirState(t *testing.T) {
	var out bytes.Buffer
	s := sql.New(sql.Config{Store: catalog.NewMemory(), Engine: &Local{}, Out: &out, Settings: sql.Settings{
		"execution.state-recovery.path": releasedJoins + "savepoint", "parallelism.default": "2",
	}})
	if err := s.Run(t.Context(), strings.Replace(readReleasedJoins(t, "job.sql"), "'10'", "'5000'", 1)); err != nil {
		t.Fatal(err)
	}
	var got, want []string
	for line := range strings.Lines(readReleasedJoins(t, "before.txt") + out.String()) {
		if _, row, ok := strings.Cut(line, "+I"); ok { // without the number of the subtask
			got = append(got, row)
		}
	}
	for a := 1; a <= 60; a++ {
		want = append(want, fmt.Sprintf("[%d, %d, %d]\n", a, 61-a, (61-a+29)%60+1))
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("the rows are\n%s", strings.Join(got, ""))
	}
}

func submissionOf(t *testing.T, script string) (s web.Submission) {
	engine := &Cluster{plan: func(planned web.Submission) error { s = planned; return nil }}
	if err := sql.New(sql.Config{Store: catalog.NewMemory(), Engine: engine, Settings: sql.Settings{}}).Run(t.Context(), script); err != nil {
		t.Fatal(err)
	}
	return s
}

func graphOfSubmission(s web.Submission) (web.Graph, error) {
	job, err := sql.Replay("sql", s.Params["script"], nil)
	if err != nil {
		return web.Graph{}, err
	}
	g, err := job.BuildFor(jobgraph.Options{})
	if err != nil {
		return web.Graph{}, err
	}
	d, err := g.Describe()
	return web.Graph{Description: d}, err
}

// A cluster picks the released plan too, for a savepoint and in an upgrade.
func TestClusterKeepsReleasedJoins(t *testing.T) {
	next := submissionOf(t, readReleasedJoins(t, "job.sql"))
	store := checkpoint.NewPlaces(checkpoint.NewMemory(nil), "", func(string) (checkpoint.Store, error) { return nil, errors.ErrUnsupported })
	savepoint, _ := filepath.Abs(releasedJoins + "savepoint")
	found, err := checkpoint.FindRestore(store, savepoint, checkpoint.Expect{Job: registry.SQL})
	if err != nil {
		t.Fatal(err)
	}
	older, err := registry.OlderSQL(next.Params, found.Manifest)
	if err != nil || older == nil {
		t.Fatalf("no older plan: %v", err)
	}
	before, err := graphOfSubmission(web.Submission{Params: older})
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range before.Description.Nodes {
		if n.State != "" && found.Manifest.Operator(n.UID) == nil {
			t.Errorf("the savepoint has no state for %s", n.UID)
		}
	}
	changes, err := CompareWith(before.Description, &next, graphOfSubmission)
	if err != nil || len(changes.Lost()) > 0 || next.Params["script"] != older["script"] {
		t.Errorf("the upgrade: %v\n%s", err, changes)
	}
}

func TestStateOfAMultiJoinIsPrinted(t *testing.T) {
	script := strings.NewReplacer("'print'", "'blackhole'", "'10'", "'100'", "'60'", "'6000000'").Replace(readReleasedJoins(t, "job.sql"))
	job, err := sql.Replay(registry.SQL, submissionOf(t, script).Params["script"], nil)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	x, err := local.Start(job, local.Config{CheckpointDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	wait.During(t, x, "the job runs", func() bool { return x.Status().State == scheduler.Running })
	var dump bytes.Buffer
	wait.During(t, x, "a savepoint has the first row", func() bool {
		at, err := x.Savepoint(t.Context(), "savepoints")
		if err != nil {
			t.Fatal(err)
		}
		c, err := inspect.Open(filepath.Join(dir, at))
		if err != nil {
			t.Fatal(err)
		}
		c.Decode = statedump.Decode
		states, err := c.States()
		for _, s := range states {
			if s.Name == "input2.rows" {
				err = errors.Join(err, c.Dump(&dump, s.Operator, s.Name, new("1")))
			} else if s.Name == "input2.index1" {
				err = errors.Join(err, c.Dump(&dump, s.Operator, s.Name, nil))
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		return dump.Len() > 0
	})
	for _, want := range []string{`{"key":{"id":1},"value":{"rows":[{"id":1,"shifted":31}]}}`, `"value":{"locators":1}`} {
		if !strings.Contains(dump.String(), want) {
			t.Errorf("no entry is %s:\n%s", want, dump.String())
		}
	}
}
