package worker_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/worker"
	"github.com/weirstream/weir/stream"
)

const sources = `
CREATE FUNCTION twice AS 'twice' LANGUAGE GO; CREATE FUNCTION total AS 'sum' LANGUAGE GO;
CREATE FUNCTION tally AS 'running sum' LANGUAGE GO;
CREATE TABLE t (k BIGINT, n BIGINT, ts TIMESTAMP(3), d AS twice(n), pt AS PROCTIME(), WATERMARK FOR ts AS ts) WITH ('connector' = 'x');
CREATE TABLE u (k BIGINT PRIMARY KEY NOT ENFORCED, n BIGINT, d AS twice(n)) WITH ('connector' = 'x');
CREATE VIEW v AS SELECT k, n, ts FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY ts DESC) AS r FROM t) WHERE r = 1;
CREATE TABLE changes (k BIGINT, n BIGINT) WITH ('connector' = 'x');
CREATE TABLE upserts (k BIGINT PRIMARY KEY NOT ENFORCED, n BIGINT) WITH ('connector' = 'x');
INSERT INTO `

// builtIn replaces the functions of the fake worker in a statement by Weir's own.
var builtIn = strings.NewReplacer("twice(", "2 * (", "total(", "SUM(", "tally(", "SUM(")

// planned is an Engine that keeps its job without running it.
type planned struct {
	session.Engine
	job session.Job
}

func (p *planned) Start(_ context.Context, j session.Job) (session.Execution, error) {
	p.job = j
	return p, nil
}

func (*planned) ID() string                 { return "job" }
func (*planned) Wait(context.Context) error { return nil }

func jobOf(t *testing.T, script string, from tables) *stream.Job {
	t.Helper()
	e := &planned{}
	s := session.New(session.Config{Store: catalog.NewMemory(), Engine: e, Connect: from.connect})
	if err := s.Run(t.Context(), script); err != nil {
		t.Fatal(err)
	}
	return e.job.Graph
}

func start(t *testing.T, script string, from tables, cfg local.Config) *local.Execution {
	t.Helper()
	x, err := local.Start(jobOf(t, script, from), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.Close)
	return x
}

// finish runs a job to its end, and returns all that is in its output then.
func finish(t *testing.T, script string, from tables, cfg local.Config) []string {
	t.Helper()
	if from.out == nil {
		from.out = newOutput()
	}
	if _, err := start(t, script, from, cfg).Wait(); err != nil {
		t.Fatal(err)
	}
	return from.out.rows()
}

func expectBuiltIn(t *testing.T, got []string, script string, from tables) {
	t.Helper()
	if want := finish(t, builtIn.Replace(script), from, local.Config{}); len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

// startHanging starts a job, and returns when one of its workers hangs. Later workers do not.
func startHanging(t *testing.T, script, when string, from tables, cfg local.Config) *local.Execution {
	t.Helper()
	sign := filepath.Join(t.TempDir(), "hanging")
	t.Setenv(worker.FakeHangEnv, when+" "+sign)
	x := start(t, script, from, cfg)
	wait.Until(t, "a worker hangs", func() bool {
		select {
		case <-x.Done():
			t.Fatal(x.Wait())
		default:
		}
		_, err := os.Stat(sign)
		return err == nil
	})
	return x
}

const (
	tumble = " FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '8' SECOND)) GROUP BY window_start, window_end"
	hop    = " FROM TABLE(HOP(TABLE t, DESCRIPTOR(ts), INTERVAL '4' SECOND, INTERVAL '8' SECOND)) GROUP BY window_start, window_end"
	near   = " AND b.ts BETWEEN a.ts AND a.ts + INTERVAL '15' SECOND"
	looked = " changes FOR SYSTEM_TIME AS OF a.pt b ON a.k = b.k AND "
	// sessions end after three rows.
	sessions = " FROM TABLE(SESSION(TABLE (SELECT * FROM t WHERE k IN (9, 0, 1)), DESCRIPTOR(ts), INTERVAL '2' SECOND))" +
		" GROUP BY window_start, window_end"
)

// A worker hangs in a call while two savepoints are taken. The job resumes from the second one, at another parallelism.
func TestBarriersPassCalls(t *testing.T) {
	for name, insert := range map[string]string{
		"projection":           "changes SELECT k, twice(n) FROM t",
		"computed column":      "changes SELECT k, d FROM t WHERE k < 5",
		"window over it":       "changes SELECT COUNT(*), SUM(d)" + tumble,
		"argument":             "changes SELECT k, SUM(twice(n)) FILTER (WHERE twice(k) < 9) FROM t GROUP BY k",
		"argument of OVER":     "changes SELECT k, SUM(twice(n)) OVER (PARTITION BY k ORDER BY ts) FROM t",
		"aggregate":            "changes SELECT k, total(n) FROM t GROUP BY k",
		"running aggregate":    "changes SELECT MOD(k, 3), tally(n) FROM t GROUP BY MOD(k, 3)",
		"without keys":         "changes SELECT COUNT(DISTINCT k), tally(n) + total(DISTINCT k) + tally(n) FILTER (WHERE k < 4) FROM t",
		"retractions":          "changes SELECT MOD(n, 4), tally(n) + total(DISTINCT k) + MAX(n) FROM u GROUP BY MOD(n, 4)",
		"tumbling windows":     "changes SELECT COUNT(*), total(n)" + tumble,
		"hopping windows":      "changes SELECT total(DISTINCT k), tally(n)" + hop,
		"sessions":             "changes SELECT COUNT(*), total(n)" + sessions,
		"results of windows":   "changes SELECT COUNT(*), total(n)" + tumble,
		"join key":             "changes SELECT a.n, b.n FROM t a JOIN t b ON twice(a.n) = b.n",
		"inner join":           "changes SELECT a.n, b.n FROM t a JOIN t b ON a.k = b.k AND twice(a.n - b.n) > 20",
		"interval join":        "changes SELECT a.n, b.n FROM t a JOIN t b ON a.k = b.k AND twice(b.n + a.k) < 80" + near,
		"left join":            "changes SELECT a.n, b.n FROM t a LEFT JOIN t b ON a.k = b.k AND a.k < 5 AND twice(a.n) < b.n",
		"full join":            "changes SELECT a.n, b.n FROM t a FULL JOIN t b ON a.k = b.k AND a.n > twice(b.n) AND twice(a.k) < 9",
		"anti join":            "changes SELECT k, n FROM t a WHERE NOT EXISTS (SELECT * FROM t b WHERE a.k = b.k AND twice(b.n) < a.n)",
		"temporal join":        "changes SELECT a.n, b.n FROM t a JOIN v FOR SYSTEM_TIME AS OF a.ts b ON a.k = b.k AND twice(a.n + b.k) < 70",
		"outer temporal join":  "changes SELECT a.n, b.n FROM t a LEFT JOIN v FOR SYSTEM_TIME AS OF a.ts b ON a.k = b.k AND twice(b.n) < a.n + 9",
		"lookup join":          "changes SELECT a.n, b.n FROM t a JOIN" + looked + "twice(a.n + b.n) < 60",
		"left lookup join":     "changes SELECT a.n, b.n FROM t a LEFT JOIN" + looked + "twice(a.n) > b.n + 9",
		"upserts":              "upserts SELECT k, twice(n) FROM u",
		"filtered upserts":     "upserts SELECT k, n FROM u WHERE MOD(twice(n), 3) > 0",
		"computed for upserts": "upserts SELECT k, d FROM u",
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && !slices.Contains([]string{"retractions", "tumbling windows", "left join", "computed for upserts"}, name) {
				t.Skip("each case starts several workers")
			}
			when, out, dir := "20", newOutput(), t.TempDir()
			if name == "results of windows" {
				when = "value"
			}
			x := startHanging(t, sources+insert, when, tables{rows: 30, endless: true, out: out}, local.Config{CheckpointDir: dir})
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			if _, err := x.Savepoint(ctx, "running"); err != nil {
				t.Fatal(err)
			}
			path, err := x.StopWithSavepoint(ctx, "stopped", false)
			if _, ended := x.Wait(); err != nil || ended != nil {
				t.Fatal(err, ended)
			}
			t.Setenv(worker.FakeHangEnv, "")
			got := finish(t, sources+insert, tables{rows: 50, out: out}, local.Config{Restore: filepath.Join(dir, path), Parallelism: 2})
			expectBuiltIn(t, got, sources+insert, tables{rows: 50})
		})
	}
}

// One subtask hangs in the first window, while the other emits all of its own. In the next run, that one hangs too, with late rows for
// those windows in its queue. The third run restores both from the watermark of the first subtask.
func TestLateRowsOpenNoEmittedWindow(t *testing.T) {
	const query = sources + "changes SELECT k + 10 * TIMESTAMPDIFF(SECOND, TIMESTAMP '1970-01-01 00:00:00', window_start)," +
		" SIGN(total(IF(n = 1 OR n > %d, 1000, n)))" + tumble + ", k"
	for i, first := range []int{132, 139, 188, 195} { // the next row is late, and its key has a row in that window
		script, parallelism := fmt.Sprintf(query, first), 1+i%3
		from := tables{late: true, endless: true, out: newOutput()}
		cfg := local.Config{Parallelism: 2}
		for _, from.rows = range []int{first, 250} {
			cfg.CheckpointDir = t.TempDir()
			x := startHanging(t, script, "1000", from, cfg)
			wait.Until(t, "a window fires", func() bool { return len(from.out.rows()) > 0 })
			path, err := x.StopWithSavepoint(t.Context(), "stopped", false)
			if _, ended := x.Wait(); err != nil || ended != nil {
				t.Fatal(err, ended)
			}
			cfg.Restore = filepath.Join(cfg.CheckpointDir, path)
		}
		t.Setenv(worker.FakeHangEnv, "")
		from.endless = false
		got := finish(t, script, from, local.Config{Restore: cfg.Restore, Parallelism: parallelism})
		if len(got) < 190 || slices.ContainsFunc(got, func(row string) bool { return !strings.HasPrefix(row, "1×") }) {
			t.Errorf("a window is missing, or was emitted twice: %v", got)
		}
	}
}

func TestAmbiguousArgumentInOuterJoin(t *testing.T) {
	s := session.New(session.Config{Store: catalog.NewMemory(), Engine: &planned{}, Connect: tables{out: newOutput()}.connect})
	err := s.Run(t.Context(), sources+"changes SELECT a.n, b.n FROM t a LEFT JOIN t b ON a.k = b.k AND twice(n) > 3")
	if !strings.Contains(fmt.Sprint(err), "is in several tables") {
		t.Error(err)
	}
}

func TestQueuedRowsAreNotRestoredAsOtherColumns(t *testing.T) {
	const query = sources + "changes SELECT k, total(n) FROM (SELECT k, n + %d AS n FROM t) GROUP BY k"
	dir, from := t.TempDir(), tables{rows: 30, endless: true, out: newOutput()}
	x := startHanging(t, fmt.Sprintf(query, 1), "20", from, local.Config{CheckpointDir: dir})
	path, err := x.StopWithSavepoint(t.Context(), "stopped", false)
	if _, ended := x.Wait(); err != nil || ended != nil {
		t.Fatal(err, ended)
	}
	from.endless = false
	changed, err := local.Start(jobOf(t, fmt.Sprintf(query, 100), from), local.Config{Restore: filepath.Join(dir, path)})
	if err == nil {
		defer changed.Close()
		_, err = changed.Wait()
	}
	if t.Log(err); err == nil || !strings.Contains(err.Error(), "worker.queue") {
		t.Errorf("the restore was not refused: %v", err)
	}
}

// An aligned barrier queues after the rows that a full queue cannot take. An unaligned one passes them.
func TestUnalignedBarriersPassAFullQueue(t *testing.T) {
	const script = sources + "changes SELECT k, tally(n) FROM t GROUP BY k"
	out, dir := newOutput(), t.TempDir()
	cfg := local.Config{CheckpointDir: dir, CheckpointInterval: 20 * time.Millisecond, UnalignedCheckpoints: true}
	x := startHanging(t, script, "20", tables{rows: 5000, endless: true, out: out}, cfg)
	wait.Until(t, "a checkpoint has in-flight rows", func() bool {
		return slices.ContainsFunc(x.Checkpoints(), func(c checkpoint.Stats) bool { return c.Completed && c.InFlight > 0 })
	})
	before := x.Status().Last.ID
	wait.Until(t, "two more checkpoints", func() bool { last := x.Status().Last; return last.Completed && last.ID > before+1 })
	x.Cancel()
	<-x.Done()
	last := x.Status().Last.ID
	x.Close()
	out.rollBack(last) // the barrier may also have passed results on their way to the sink, which the restore delivers again
	t.Setenv(worker.FakeHangEnv, "")
	found, err := filepath.Glob(filepath.Join(dir, "*", last.String()))
	if err != nil || len(found) != 1 {
		t.Fatal(found, err)
	}
	got := finish(t, script, tables{rows: 5000, out: out}, local.Config{Restore: found[0], Parallelism: 2})
	expectBuiltIn(t, got, script, tables{rows: 5000})
}

func TestResultsAreThoseOfBuiltInFunctions(t *testing.T) {
	const miniBatch = "SET 'table.exec.mini-batch.enabled' = 'true';"
	for name, script := range map[string]string{
		"late rows":     sources + "changes SELECT COUNT(*), total(n)" + hop,
		"large batches": sources + "changes SELECT MOD(n, 1500), tally(n) + total(k) FROM t GROUP BY MOD(n, 1500)",
		"mini-batches":  miniBatch + sources + "changes SELECT MOD(n, 4), total(n) FROM u GROUP BY MOD(n, 4)",
		"batch mode":    "SET 'execution.runtime-mode' = 'batch';" + sources + "changes SELECT SUM(d), total(k)" + tumble,
		// The worker fails for -13.
		"guards": sources + "changes SELECT a.n, b.n FROM t a LEFT JOIN t b ON a.n = b.n AND a.n <> 13 AND twice(-a.n) < b.k - 30",
	} {
		t.Run(name, func(t *testing.T) {
			from := tables{rows: 3000, late: true}
			if testing.Short() {
				from.rows = 200
			}
			expectBuiltIn(t, finish(t, script, from, local.Config{}), script, from)
		})
	}
}

// Windows in processing time fire without further input. They split the rows in some way, and lose none.
func TestWindowsInProcessingTime(t *testing.T) {
	const windows = "FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(pt), INTERVAL '0.020' SECOND)) GROUP BY window_start, window_end"
	out := newOutput()
	start(t, sources+"changes SELECT SUM(c), SUM(s) FROM (SELECT COUNT(*) AS c, total(n) AS s "+windows+")",
		tables{rows: 3000, endless: true, out: out}, local.Config{})
	wait.Until(t, "all windows fire", func() bool { return slices.Equal(out.rows(), []string{"1×[3000 4501500]"}) })
}
