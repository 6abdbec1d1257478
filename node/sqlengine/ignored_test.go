package sqlengine

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/results"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/table"
	"github.com/weirstream/weir/sql/types"
)

const numbers = `CREATE TABLE n (a INT, t AS TO_TIMESTAMP_LTZ(a, 0), p AS PROCTIME(), WATERMARK FOR t AS t) WITH ('connector' = 'datagen',
	'fields.a.kind' = 'sequence', 'fields.a.start' = '1', 'fields.a.end' = '3');
	CREATE TABLE hole (a INT) WITH ('connector' = 'blackhole');`

// transcript runs a script and returns its warnings, rows and error.
func transcript(t *testing.T, cfg sql.Config, script string) string {
	var out bytes.Buffer
	cfg.Store, cfg.Out = catalog.NewMemory(), io.Discard
	if cfg.Engine == nil {
		cfg.Engine = &Local{}
	}
	cfg.Unused = func(text string) { out.WriteString(text + "\n") }
	cfg.Dropped = cfg.Unused
	var rows bytes.Buffer
	cfg.Output = func(s sql.Settings, _ bool) (results.Output, error) { return results.New("csv", &rows, s.Display()) }
	if err := sql.New(cfg).Run(t.Context(), "SET 'parallelism.default' = '1';"+numbers+script); err != nil {
		rows.WriteString("error: " + err.Error())
	}
	return out.String() + rows.String()
}

func TestNothingIsIgnoredSilently(t *testing.T) {
	const insert = "INSERT INTO hole SELECT a FROM n"
	const window = "INSERT INTO hole SELECT MAX(a) FROM n GROUP BY TUMBLE(t, INTERVAL '1' MINUTE)"
	const kafka = `CREATE TABLE k (a INT) WITH ('connector' = 'kafka', 'topic' = 't', 'format' = 'json',
		'properties.bootstrap.servers' = '127.0.0.1:1',`
	for script, want := range map[string]string{
		insert: "",
		"SET 'table.dml-sync' = 'true'; SET 'execution.checkpointing.mode' = 'EXACTLY_ONCE'; SET 'table.sql-dialect' = 'default';" + insert: "",

		"SET 'taskmanager.network.memory.buffer-debloat.target' = '1 s';" + insert:  "",
		"SET 'taskmanager.network.memory.buffer-debloat.target' = 'soon';" + insert: "error: ",

		"SET 'table.exec.state.tll' = '1 d';" + insert:                       "(did you mean table.exec.state.ttl?): table.exec.state.tll\n",
		"SET 'table.optimizer.bushy-join-reorder-threshold' = '9';" + insert: "(Weir has no equivalent): table.optimizer.bushy-join",
		"SET 'table.optimizer.multi-join.enabled' = 'true';" + insert:        "",
		"SET 'table.optimizer.join.broadcast-threshold' = '1';" + insert:     "(the optimizer plans only batch jobs)",
		"SET 'env.java.opts.client' = '-Xmx1g';" + insert:                    "no JVM",
		"SET 'execution.checkpointing.timeout' = '1 min';" + insert:          "this job runs locally): execution.checkpointing.timeout\n",
		"SET 'restart-strategy' = 'none';" + insert:                          "restarts only with",
		"SET 'execution.checkpointing.interval' = '1 s'; VALUES (1)":         "(a SELECT runs without checkpoints)",

		"SET 'table.exec.emit.early-fire.enabled' = 'true';" + window:       "is not supported: a window emits one result",
		"SET 'table.exec.emit.early-fire.enabled' = 'true';" + insert:       "ignored settings",
		"SET 'table.exec.sink.type-length-enforcer' = 'TRIM_PAD';" + insert: "CAST the column",

		"INSERT INTO hole SELECT /*+ BROADCAST(n) */ a FROM n":                              "only to optimized batch jobs): BROADCAST\n",
		"CREATE VIEW v AS SELECT /*+ FAST */ a FROM n; INSERT INTO hole SELECT a FROM v":    "(Weir has no such hint): FAST\n",
		"INSERT INTO hole SELECT a FROM n /*+ STATE_TTL('n' = '1d') */":                     "after a table's name): STATE_TTL\n",
		"SELECT /*+ OPTIONS('number-of-rows' = '1') */ a FROM n":                            "error: the hint OPTIONS has no effect after SELECT",
		"CREATE VIEW v AS SELECT a FROM n; SELECT a FROM v /*+ OPTIONS('a' = 'b') */":       "v is a view",
		"SELECT /*+ LOOKUP('table' = 'x', 'retry-predicate' = 'lookup_miss') */ a FROM n":   "must name a table that this SELECT looks up",
		insert + " /*+ OPTIONS('scan.parallelism' = '2') */; SHOW WARNINGS":                 "warning\nignored options of table n (a source has",
		kafka + "'properties.partitioner.class' = 'my.Own'); INSERT INTO k SELECT a FROM n": "'properties.partitioner.class' is not supported",
	} {
		if got := transcript(t, sql.Config{}, script); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s\ngot  %q\nwant %q", script, got, want)
		}
	}
}

// submitted is an Engine that keeps its job without running it.
type submitted struct {
	sql.Engine
	job sql.Job
}

func (s *submitted) Start(_ context.Context, j sql.Job) (sql.Execution, error) {
	s.job = j
	return s, nil
}

func (*submitted) ID() string                 { return "j" }
func (*submitted) Wait(context.Context) error { return nil }

func TestOptionsThatDoNotApply(t *testing.T) {
	got := transcript(t, sql.Config{Engine: &submitted{}}, `
		CREATE TABLE k (a INT) WITH ('connector' = 'kafka', 'topic' = 't', 'format' = 'json', 'properties.bootstrap.servers' = '127.0.0.1:1',
			'properties.max.poll.records' = '5', 'properties.linger.ms' = '5');
		CREATE TABLE d (a INT) WITH ('connector' = 'jdbc', 'url' = 'jdbc:mysql://127.0.0.1:1/d?useUnicode=true&password=hush&useSSL=false',
			'table-name' = 't', 'scan.partition.num' = '4', 'driver' = 'com.mysql.cj.jdbc.Driver');
		INSERT INTO d SELECT a FROM k; INSERT INTO d SELECT a FROM k`)
	for _, want := range []string{"): properties.max.poll.records\n", "): useUnicode\n", "): scan.partition.num\n", "): driver\n"} {
		if strings.Count(got, want) != 1 || strings.Contains(got, "hush") {
			t.Errorf("want %q once in\n%s", want, got)
		}
	}
}

// The function has its description, so planning starts no worker.
func TestPipelineJarsAreIgnoredUnlessAFunctionUsesThem(t *testing.T) {
	jar := filepath.Join(t.TempDir(), "f.jar")
	if err := os.WriteFile(jar, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	const described = ` WITH ('weir.description' = '{"kind": "scalar"}', 'weir.signatures' = '{"*": {"result": "INT"}}');`
	prelude := "SET 'pipeline.jars' = 'file://" + jar + "'; CREATE TABLE o (a INT) WITH ('connector' = 'blackhole');" +
		"CREATE FUNCTION f AS 'F'" + described + "CREATE FUNCTION own AS 'F' USING JAR '" + jar + "'" + described
	for insert, ignored := range map[string]bool{"f(1)": false, "own(1)": true, "f(1); INSERT INTO o SELECT 1": true} {
		e := &submitted{}
		got := transcript(t, sql.Config{Engine: e}, prelude+"INSERT INTO o SELECT "+insert)
		warnings := strings.Join(IgnoredSettings(e.job, false), "\n")
		if got != "" || strings.Contains(warnings, "pipeline.jars") != ignored {
			t.Errorf("%s: %s%s", insert, got, warnings)
		}
	}
}

// lockedBuffer is a log that several goroutines write.
type lockedBuffer struct {
	mu sync.Mutex
	bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Buffer.Write(p)
}

// A node, which has only the submitted script, logs what is ignored.
func TestWarningsReachTheLogOfTheJob(t *testing.T) {
	engine := &submitted{}
	transcript(t, sql.Config{Engine: engine}, `SET 'taskmanager.network.memory.buffer-debloat.target' = '1 s'; SET 's3.secret-key' = 'hush';
		INSERT INTO hole SELECT /*+ BROADCAST(n) */ a FROM n /*+ OPTIONS('scan.parallelism' = '2') */`)
	s, err := SubmissionOf(engine.job)
	if err != nil {
		t.Fatal(err)
	}
	job, err := sql.Replay("j", s.Params["script"], nil)
	if err != nil {
		t.Fatal(err)
	}
	var log lockedBuffer
	if _, err := local.Run(t.Context(), job, local.Config{Log: slog.New(slog.NewTextHandler(&log, nil))}); err != nil {
		t.Fatal(err)
	}
	log.mu.Lock()
	defer log.mu.Unlock()
	for _, want := range []string{"BROADCAST", "scan.parallelism", "buffer-debloat.target", "s3.secret-key"} {
		if strings.Count(log.String(), want) != 1 || strings.Contains(log.String()+s.Params["script"], "hush") {
			t.Errorf("want %q once in\n%s", want, log.String())
		}
	}
}

func TestDroppedRowsAreCounted(t *testing.T) {
	path := filepath.Join(t.TempDir(), "in.json")
	if err := os.WriteFile(path, []byte("{\"a\":1}\nbad\n{\"a\":2}\nworse\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, statement := range []string{"SELECT a FROM f", "INSERT INTO hole SELECT a FROM f"} {
		got := transcript(t, sql.Config{}, "CREATE TABLE f (a INT) WITH ('connector' = 'filesystem', 'format' = 'json', "+
			"'scan.on-error' = 'skip', 'path' = '"+path+"');"+statement)
		if !strings.Contains(got, "dropped 2 rows; the first: ") || !strings.Contains(got, "in.json, line 2") {
			t.Errorf("%s: %s", statement, got)
		}
	}
}

func TestDeadLettersAreNotCalledDropped(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "in.json"), []byte("{\"a\":0}\nbad\n{\"a\":2}\nworse\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := transcript(t, sql.Config{}, "CREATE TABLE f (a INT) WITH ('connector' = 'filesystem', 'format' = 'json', "+
		"'scan.dead-letter.path' = '"+dir+"/dead', 'path' = '"+dir+"/in.json'); SET 'table.exec.on-error' = 'skip'; SELECT 4 / a FROM f")
	if !strings.Contains(got, "dropped 1 row and sent 2 rows to the dead letters; the first: ") {
		t.Error(got)
	}
}

// lateTable is a fake lookup table in which key k has a row from the k-th time that it is looked up.
type lateTable struct {
	plan.Connector
	asked map[int64]int64
}

func (l *lateTable) Scan() (*plan.Scan, error) {
	return &plan.Scan{
		Source: func([]plan.Column) (connectors.Source[column.Batch], error) { return nil, io.EOF },
		Lookup: func([]plan.Column, []int) (plan.Lookup, error) { return l, nil },
	}, nil
}

func (l *lateTable) Open() (plan.LookupConn, error) { return l, nil }
func (l *lateTable) Close() error                   { return nil }

func (l *lateTable) Find(keys *column.Batch, found func(int, *column.Batch)) error {
	for i, k := range keys.Columns[0].Ints[:keys.N] {
		rows := column.Builder{Types: []types.Type{types.Of(types.Int)}}
		if l.asked[k]++; l.asked[k] >= k {
			rows.Row(operators.Insert, k)
		}
		found(i, new(rows.Take()))
	}
	return nil
}

func TestLookupRetries(t *testing.T) {
	const retry = "'table' = 'l', 'retry-predicate' = 'lookup_miss', 'retry-strategy' = 'fixed_delay', 'fixed-delay' = '1 ms', "
	for hint, want := range map[string]string{
		"'table' = 'l', 'async' = 'true'": "): async\na,k\n1,1\n2,\n3,\n",
		retry + "'max-attempts' = '1'":    "a,k\n1,1\n2,2\n3,\n",
		retry + "'max-attempts' = '5'":    "a,k\n1,1\n2,2\n3,3\n",
		retry + "'max-attempts' = '0'":    "needs all of",
	} {
		connect := func(path []string, def *ast.CreateTable) (plan.Connector, error) {
			if path[2] == "late" {
				return &lateTable{asked: map[int64]int64{}}, nil
			}
			return table.New(path, def, table.Env{})
		}
		got := transcript(t, sql.Config{Connect: connect}, "CREATE TABLE late (k INT) WITH ('connector' = 'fake');"+
			"SELECT /*+ LOOKUP("+hint+") */ a, k FROM n LEFT JOIN late FOR SYSTEM_TIME AS OF p AS l ON a = k")
		if !strings.Contains(got, want) {
			t.Errorf("%s\ngot  %q\nwant %q", hint, got, want)
		}
	}
}
