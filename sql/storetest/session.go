package storetest

import (
	"context"
	"strings"
	"testing"

	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// Transcript is the output of a SQL session.
type Transcript struct {
	// Output has the results as CSV, and the warnings.
	Output string
	// Scripts are those that a cluster would store for the jobs.
	Scripts []string
}

// engine runs each job to its end, from its script, as a cluster's nodes do.
type engine struct {
	session.Engine
	scripts []string
}

func (e *engine) Start(ctx context.Context, j session.Job) (_ session.Execution, err error) {
	if j.Script != "" {
		e.scripts = append(e.scripts, j.Script)
		if j.Graph, err = session.Replay(j.Name, j.Script, nil); err != nil {
			return nil, err
		}
	}
	_, err = local.Run(ctx, j.Graph, local.Config{Parallelism: 2})
	return e, err
}

func (*engine) ID() string                 { return "" }
func (*engine) Wait(context.Context) error { return nil }

// TrySession runs DDL, SHOW and bounded INSERTs one after another in a new session.
func TrySession(t testing.TB, script string) (Transcript, error) {
	var out strings.Builder
	e := new(engine)
	err := session.New(session.Config{
		Store: catalog.NewMemory(), Engine: e, Unused: func(text string) { out.WriteString(text + "\n") },
		Output: func(s session.Settings, _ bool) (results.Output, error) { return results.New("csv", &out, s.Display()) },
	}).Run(t.Context(), script)
	return Transcript{out.String(), e.scripts}, err
}

// Session is TrySession for a script that must succeed.
func Session(t testing.TB, script string) Transcript {
	t.Helper()
	transcript, err := TrySession(t, script)
	Must(t, err)
	return transcript
}

// Refused checks that a script fails in a session with an error that has a text.
func Refused(t testing.TB, script, text string) {
	t.Helper()
	_, err := TrySession(t, script)
	Fails(t, err, text)
}

// Has checks that a text has all parts.
func Has(t testing.TB, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}
