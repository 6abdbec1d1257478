package session_test

import (
	"context"
	"fmt"
	"hash/crc32"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/types"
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

// planMode is streaming mode, or batch mode with one version of the planner.
type planMode struct{ name, mode, version string }

var planModes = []planMode{
	{"streaming", "streaming", ""},
	{"batch 1", "batch", "1"}, {"batch 2", "batch", "2"}, {"batch 3", "batch", "3"}, {"batch 4", "batch", "4"},
}

// planSession plans the statements of a file in sql/suite/released.
type planSession struct {
	*session.Session
	engine planOnly
	text   strings.Builder // the results of the last statement
}

func newPlanSession(t *testing.T) *planSession {
	tables, err := os.ReadFile("../suite/tables.sql")
	if err != nil {
		t.Fatal(err)
	}
	s := &planSession{}
	s.Session = session.New(session.Config{
		Store: catalog.NewMemory(), Engine: &s.engine,
		Output: func(session.Settings, bool) (results.Output, error) { return s, nil },
	})
	if err := s.Run(t.Context(), strings.ReplaceAll(string(tables), "${DIR}", "../suite/data")); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *planSession) Begin([]types.Field, bool) error { s.text.Reset(); return nil }
func (s *planSession) End(error) error                 { return nil }

func (s *planSession) Rows(b *column.Batch) error {
	for _, i := range b.Selected() {
		s.text.WriteString(strings.TrimRight(b.Columns[0].Texts[i], "\n") + "\n")
	}
	return nil
}

// each runs a directive with a prefix in each mode that it is for, and calls planned after each run.
func (s *planSession) each(t *testing.T, d *datadriven.TestData, prefix string, planned func(m planMode)) {
	if d.Cmd == "define" {
		if err := s.Run(t.Context(), d.Input); err != nil {
			t.Fatal(err)
		}
		return
	}
	for _, m := range planModes {
		if len(d.CmdArgs) > 0 && !d.HasArg(m.mode) {
			continue
		}
		set := fmt.Sprintf("SET 'execution.runtime-mode' = '%s'; RESET 'table.optimizer.batch-plan-version';", m.mode)
		if m.version != "" {
			set += fmt.Sprintf("SET 'table.optimizer.batch-plan-version' = '%s';", m.version)
		}
		if err := s.Run(t.Context(), set+prefix+d.Input); err != nil {
			t.Fatalf("%s: %s: %v", d.Pos, m.name, err)
		}
		planned(m)
	}
}

func withoutCatalog(text string) string {
	return strings.ReplaceAll(text, "default_catalog.default_database.", "")
}

// A running job is recovered by its fingerprint, and a savepoint is restored by UIDs and state layouts. The files in
// sql/suite/released record all three for streaming mode and for each released batch planner, as they were released.
// A difference means that users lose state: change the planner, not the files. Use -rewrite only to fill in a new query.
func TestReleasedPlans(t *testing.T) {
	datadriven.Walk(t, "../suite/released", func(t *testing.T, path string) {
		s := newPlanSession(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			s.each(t, d, "", func(m planMode) {
				g, err := s.engine.job.Graph.BuildFor(jobgraph.Options{})
				if err != nil {
					t.Fatalf("%s: %s: %v", d.Pos, m.name, err)
				}
				fmt.Fprintf(&out, "%s: %s\n", m.name, g.Fingerprint)
				for _, n := range s.engine.job.Graph.Graph().Nodes {
					if n.Format != "" && m.mode == "streaming" { // the fingerprint covers them too, but does not say what differs
						fmt.Fprintf(&out, "  %s: %s\n", n.UID, strings.ReplaceAll(withoutCatalog(n.Format), "\n", "; "))
					}
				}
			})
			return out.String()
		})
	})
}

// eachDirective visits the directives of the files at a path, and leaves the files as they are.
func eachDirective(t *testing.T, path string, visit func(d *datadriven.TestData)) {
	datadriven.Walk(t, path, func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			visit(d)
			return d.Expected
		})
	})
}

// A new rule comes with a query in sql/suite/optimizer, whose plans must be pinned from then on.
func TestOptimizerSuiteIsPinned(t *testing.T) {
	pinned := map[string]bool{}
	eachDirective(t, "../suite/released", func(d *datadriven.TestData) { pinned[d.Input] = true })
	text, err := os.ReadFile("../suite/optimizer/reports.txt")
	queries := regexp.MustCompile(`(?ms)^query\n(.*?)\n----$`).FindAllStringSubmatch(string(text), -1)
	if err != nil || len(queries) == 0 {
		t.Fatalf("%d queries: %v", len(queries), err)
	}
	for _, q := range queries {
		if !pinned[q[1]] {
			t.Errorf("append this query to sql/suite/released/queries.txt, and fill in its plans with -rewrite:\n%s", q[1])
		}
	}
}

// sql/suite/explain.txt has the EXPLAIN of each statement in sql/suite/released: in full for streaming mode and the
// newest batch planner, and as a checksum for the older ones. Unlike UIDs, this text may change: use -rewrite.
func TestExplainedPlans(t *testing.T) {
	datadriven.RunTest(t, "../suite/explain.txt", func(t *testing.T, file *datadriven.TestData) string {
		var out strings.Builder
		s := newPlanSession(t)
		eachDirective(t, "../suite/released/"+file.Cmd+".txt", func(d *datadriven.TestData) {
			var older string
			if d.Cmd != "define" {
				fmt.Fprintf(&out, "> %.100s\n", strings.Join(strings.Fields(d.Input), " "))
			}
			s.each(t, d, "EXPLAIN CHANGELOG_MODE ", func(m planMode) {
				text := strings.ReplaceAll(withoutCatalog(s.text.String()), "changelogMode=", "")
				switch text = strings.ReplaceAll(text, "\n\n", "\n"); m {
				case planModes[0]:
					fmt.Fprintf(&out, "%s\n%s", m.name, text)
				case planModes[len(planModes)-1]:
					fmt.Fprintf(&out, "%s (older:%s)\n%s", m.name, older, text)
				default:
					older += fmt.Sprintf(" %08x", crc32.ChecksumIEEE([]byte(text)))
				}
			})
		})
		return out.String()
	})
}
