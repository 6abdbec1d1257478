package session_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	_ "github.com/weirstream/weir/connectors/builtin"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// engine runs jobs in this process, one after another.
type engine struct{ t testing.TB }

func (e engine) Start(_ context.Context, j session.Job) (session.Execution, error) {
	if j.Script != "" { // any process can plan it again
		again, err := session.Replay(j.Name, j.Script, nil)
		if err != nil {
			e.t.Errorf("the script of a job is not planned again: %v\n%s", err, j.Script)
			return nil, err
		}
		if !strings.Contains(j.Script, "'print'") { // which would write to the standard output then
			j.Graph = again
		}
	}
	parallelism, err := j.Settings.Parallelism()
	if err != nil {
		return nil, err
	}
	config := local.Config{Parallelism: parallelism}
	if j.Settings[keyTinyBudget] != "" {
		config.StateMemory, config.SpillDir = 1, e.t.TempDir()
	}
	x, err := local.Start(j.Graph, config)
	return execution{x}, err
}

func (engine) Jobs(context.Context) ([][]string, error) {
	return [][]string{{"j", "name", "RUNNING", "now"}}, nil
}
func (engine) Stop(context.Context, string, bool, bool) (string, error) {
	return "", errors.New("there is no such job")
}

type execution struct{ *local.Execution }

func (execution) ID() string { return "j" }

func (x execution) Wait(ctx context.Context) error {
	defer x.Close()
	select {
	case <-x.Done():
		_, err := x.Execution.Wait()
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TestScripts runs the statements of testdata, and compares what they print. Each file is one session; ${DIR} is a folder of its own.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		dir := t.TempDir()
		var out bytes.Buffer
		s := session.New(session.Config{
			Store: catalog.NewMemory(), Engine: engine{t}, Out: &out, Err: &out,
			Notes: func(text string) { out.WriteString(text + "\n") },
			Output: func(s session.Settings, _ bool) (results.Output, error) {
				return results.New("table", &out, s.Display())
			},
		})
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			text := strings.ReplaceAll(d.Input, "${DIR}", dir)
			if d.Cmd == "file" {
				name := filepath.Join(dir, d.CmdArgs[0].String())
				if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, []byte(text+"\n"), 0o666)); err != nil {
					t.Fatal(err)
				}
				return ""
			}
			out.Reset()
			if err := s.Run(context.Background(), text); err != nil {
				out.WriteString("error: " + err.Error() + "\n")
			}
			return strings.NewReplacer(dir, "${DIR}", strings.Join(connector.Names(), ", "), "${CONNECTORS}").Replace(out.String())
		})
	})
}
