package worker_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/actors"
	_ "github.com/weirstream/weir/connectors/print/table"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/worker"
)

const fakeEnv = "WEIR_TEST_FAKE_WORKER"

var started atomic.Int64

func TestMain(m *testing.M) {
	if os.Getenv(fakeEnv) != "" {
		worker.ServeFake()
		return
	}
	worker.Register("GO", worker.Language{Command: func(*worker.Stage) (*exec.Cmd, error) {
		started.Add(1)
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), fakeEnv+"=1", "GORACE=atexit_sleep_ms=0")
		return cmd, nil
	}})
	os.Exit(m.Run())
}

// engine runs each job in this process, and keeps the last.
type engine struct {
	session.Engine
	job     session.Job
	x       *local.Execution
	tracing actors.Tracing
}

func (e *engine) Start(_ context.Context, j session.Job) (_ session.Execution, err error) {
	e.job = j
	e.x, err = local.Start(j.Graph, local.Config{Parallelism: 1, Tracing: e.tracing})
	return e, err
}

func (e *engine) ID() string { return "job" }

func (e *engine) Wait(context.Context) error {
	defer e.x.Close()
	_, err := e.x.Wait()
	return err
}

const prelude = `
CREATE FUNCTION twice AS 'twice' LANGUAGE GO; CREATE FUNCTION total AS 'sum' LANGUAGE GO;
CREATE FUNCTION quits AS 'exit' LANGUAGE GO; CREATE FUNCTION garbled AS 'garble' LANGUAGE GO;
CREATE VIEW t (n, s) AS VALUES (1, 'a'), (-13, 'b'), (CAST(NULL AS INT), 'a'), (4, 'a');
CREATE TABLE shown (n BIGINT, s STRING) WITH ('connector' = 'print');
INSERT INTO shown `

func run(t *testing.T, query string) (string, session.Job, error) {
	var out bytes.Buffer
	e := &engine{}
	err := session.New(session.Config{Store: catalog.NewMemory(), Engine: e, Out: &out}).Run(t.Context(), prelude+query)
	return strings.Join(strings.Fields(out.String()), ""), e.job, err
}

func matching(measure, condition string) string {
	return "SELECT m, 'x' FROM (SELECT n, PROCTIME() AS pt FROM t WHERE n > 0) MATCH_RECOGNIZE (ORDER BY pt MEASURES " + measure +
		" AS m PATTERN (A) DEFINE A AS " + condition + ")"
}

func TestCalls(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT CASE WHEN n <> -13 THEN twice(twice(n)) END, twice(s) FROM t":            "+I[4,aa]+I[null,bb]+I[null,aa]+I[16,aa]",
		"SELECT n, s FROM t WHERE n > 0 AND twice(n) > 2":                                "+I[4,a]",
		"SELECT total(n), s FROM t WHERE s = 'a' GROUP BY s":                             "+I[1,a]-U[1,a]+U[5,a]",
		"SELECT twice(c), s FROM (SELECT COUNT(n) AS c, s FROM t GROUP BY s)":            "+I[2,a]+I[2,b]-U[2,a]+U[4,a]",
		"SELECT a.n, b.s FROM t a JOIN t b ON a.s = b.s AND twice(a.n - b.n) = 6":        "+I[4,a]",
		"VALUES (twice(1), 'a'), (3, twice('bc')), (twice(4) + 1, CAST(NULL AS STRING))": "+I[2,a]+I[3,bcbc]+I[9,null]",
		matching("LAST(twice(A.n))", "A.n = 4"):                                          "+I[8,x]",
	} {
		if got, _, err := run(t, query); got != want || err != nil {
			t.Errorf("%s\ngot  %s, %v\nwant %s", query, got, err, want)
		}
	}
}

func TestFailures(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT twice(n), s FROM t":           "function twice: unlucky",
		"SELECT quits(n), s FROM t":           "exit status 3\nIts standard error ends with:\nlast words",
		"SELECT garbled(n), s FROM t":         "does not follow the protocol",
		"SELECT twice(1.5), s FROM t":         "twice does not take (DECIMAL(2, 1))",
		"SELECT twice(x => n), s FROM t":      "takes no named arguments",
		"SELECT n, s FROM t WHERE total(n)>1": "total is not allowed in WHERE",
		"SELECT total(x => n), 'a' FROM t":    "takes no named arguments",
		matching("twice(A.n)", "TRUE"):        "twice runs in a worker, and cannot be called in DEFINE or MEASURES",
		matching("A.n", "twice(A.n) > 1"):     "twice runs in a worker, and cannot be called in DEFINE or MEASURES",
		matching("total(A.n)", "TRUE"):        "total runs in a worker, and cannot be called in MATCH_RECOGNIZE",
	} {
		if _, _, err := run(t, query); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", query, err, want)
		}
	}
}

// I3, and the script has only the functions that the job calls.
func TestNodesPlanWithoutWorkers(t *testing.T) {
	_, job, err := run(t, "SELECT total(n), twice(s) FROM t GROUP BY s")
	if err != nil || strings.Contains(job.Script, "garble") || !session.RunsWorkers(job.Script) {
		t.Fatalf("%v\n%s", err, job.Script)
	}
	before := started.Load()
	again, err := session.Replay("job", job.Script, nil)
	if err != nil || started.Load() != before || len(again.Graph().Nodes) != len(job.Graph.Graph().Nodes) {
		t.Fatalf("%v, %d workers were started\n%s", err, started.Load()-before, job.Script)
	}
}

// The column named like a function must not bring along the settings and jars of the statement that has called the function.
func TestAScriptHasTheSettingsOfItsOwnStatement(t *testing.T) {
	jar := filepath.Join(t.TempDir(), "earlier.jar")
	if err := os.WriteFile(jar, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, last := range []string{"SELECT total(n) AS twice, s FROM t GROUP BY s", "SELECT n AS twice, s FROM t"} {
		_, job, err := run(t, `VALUES (0, ''); SET 'table.exec.function.timeout' = '77 s'; SET 'table.local-time-zone' = 'Asia/Tokyo';
			ADD JAR '`+jar+`'; INSERT INTO shown SELECT 1, twice(s) FROM t; REMOVE JAR '`+jar+`';
			SET 'table.exec.function.timeout' = '88 s'; RESET 'table.local-time-zone'; INSERT INTO shown `+last)
		if err != nil || !strings.Contains(job.Script, "88 s") || regexp.MustCompile(`77 s|Tokyo|earlier\.jar`).MatchString(job.Script) {
			t.Errorf("%v\n%s", err, job.Script)
		}
	}
}

func TestCreateNeedsPermission(t *testing.T) {
	s := session.New(session.Config{Store: catalog.NewMemory(), AllowFunction: func() error { return errors.New("not you") }})
	if err := s.Run(t.Context(), prelude); err == nil || !strings.Contains(err.Error(), "not you") || len(s.Catalog.Functions()) > 0 {
		t.Errorf("%v, with %d functions", err, len(s.Catalog.Functions()))
	}
}
