package session_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// planOnly is an Engine that keeps the last job and runs nothing.
type planOnly struct {
	engine
	job session.Job
}

func (e *planOnly) Start(_ context.Context, j session.Job) (session.Execution, error) {
	e.job = j
	return e, nil
}

func (*planOnly) ID() string                 { return "j" }
func (*planOnly) Wait(context.Context) error { return nil }

// A running job is recovered by its fingerprint, and a savepoint is restored by UIDs and state layouts. The files in
// sql/suite/released record all three for streaming mode and for each released batch planner, as they were released.
// A difference means that users lose state: change the planner, not the files. Use -rewrite only to fill in a new query.
func TestReleasedPlans(t *testing.T) {
	tables, err := os.ReadFile("../suite/tables.sql")
	if err != nil {
		t.Fatal(err)
	}
	datadriven.Walk(t, "../suite/released", func(t *testing.T, path string) {
		e := &planOnly{}
		s := session.New(session.Config{
			Store: catalog.NewMemory(), Engine: e, Output: func(session.Settings, bool) (results.Output, error) { return &textRows{}, nil },
		})
		if err := s.Run(t.Context(), strings.ReplaceAll(string(tables), "${DIR}", "../suite/data")); err != nil {
			t.Fatal(err)
		}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "define" {
				if err := s.Run(t.Context(), d.Input); err != nil {
					t.Fatal(err)
				}
				return ""
			}
			var out strings.Builder
			for _, m := range []struct{ name, mode, version string }{
				{"streaming", "streaming", "2"}, {"batch 1", "batch", "1"}, {"batch 2", "batch", "2"}, {"batch 3", "batch", "3"},
			} {
				set := fmt.Sprintf("SET 'execution.runtime-mode' = '%s'; SET 'table.optimizer.batch-plan-version' = '%s';", m.mode, m.version)
				if m.mode == "streaming" {
					set += "RESET 'table.optimizer.batch-plan-version';"
				}
				if len(d.CmdArgs) > 0 && !d.HasArg(m.mode) {
					continue
				}
				if err := s.Run(t.Context(), set+d.Input); err != nil {
					t.Fatalf("%s: %s: %v", d.Pos, m.name, err)
				}
				g, err := e.job.Graph.BuildFor(jobgraph.Options{})
				if err != nil {
					t.Fatalf("%s: %s: %v", d.Pos, m.name, err)
				}
				fmt.Fprintf(&out, "%s: %s\n", m.name, g.Fingerprint)
				for _, n := range e.job.Graph.Graph().Nodes {
					if n.Format != "" && m.mode == "streaming" { // the fingerprint covers them too, but does not say what differs
						layout := strings.ReplaceAll(n.Format, "default_catalog.default_database.", "")
						fmt.Fprintf(&out, "  %s: %s\n", n.UID, strings.ReplaceAll(layout, "\n", "; "))
					}
				}
			}
			return out.String()
		})
	})
}
