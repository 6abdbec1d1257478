package database_test

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	st "github.com/weirstream/weir/sql/storetest"
)

// sqlCases run SQL jobs whose tables share a slot.
var sqlCases = map[string]func(c *changeCase){
	"sql_transfers":     func(c *changeCase) { transfers(c, false) },
	"sql_unaligned":     func(c *changeCase) { transfers(c, true) },
	"sql_job_changes":   changedJobs,
	"sql_table_returns": returningTable,
	"sql_job_grows": func(c *changeCase) { // by a column of t, a new table, and a second reading of t with a watermark
		c.exec("CREATE TABLE u (k TEXT PRIMARY KEY); INSERT INTO u VALUES ('x'); ALTER TABLE t ADD at TIMESTAMP(3) DEFAULT '2026-01-01'")
		tables := c.declare("t", "t", "id INT, n INT, note STRING", ", 'slot.shared' = 'true'") +
			c.declare("u", "u", "k STRING, big AS UPPER(k)", ", 'scan.on-error' = 'skip'") +
			c.declare("timed", "t", "id INT, `at` TIMESTAMP(3), WATERMARK FOR `at` AS `at`", "")
		dir := c.t.TempDir()
		traces := &spanNames{}
		x := c.startSQL(tables, "SELECT CAST(n AS STRING) FROM t", local.Config{CheckpointDir: dir, Tracing: traces})
		x.becomes("0")
		if !traces.has("read slot sql_job_grows") || !traces.has("latest rows of") {
			c.t.Errorf("the row's trace has %s", traces.text)
		}
		x.stop()
		c.exec("INSERT INTO t VALUES (2, 5, 'b', '2026-01-01'); INSERT INTO u VALUES ('y')")
		x = c.startSQL(tables, "SELECT note FROM t UNION ALL SELECT big FROM u UNION ALL "+
			"SELECT CAST(window_start AS STRING) FROM TUMBLE(TABLE timed, DESCRIPTOR(`at`), INTERVAL '1' DAY) "+
			"GROUP BY window_start, window_end", local.Config{CheckpointDir: dir, Restore: "latest"})
		x.becomes("X", "Y", "b") // the first row of t is not read again
		c.exec("INSERT INTO t VALUES (3, 0, 'c', '2026-01-03')")
		x.becomes("2026-01-01 00:00:00.000", "X", "Y", "b", "c")
		c.exec("TRUNCATE u; INSERT INTO u VALUES ('z'); TRUNCATE t")
		_, err := x.Wait()
		st.Fails(c.t, err, "public.t, at")
	},
}

// changedJobs resumes a job in ways that read a table again. No state may get its rows twice, or miss those of another table.
func changedJobs(c *changeCase) {
	c.exec("CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u VALUES (1)")
	narrow, wide, u := c.declare("t", "t", "id INT", ""), c.declare("t", "t", "id INT, n INT", ""), c.declare("u", "u", "id INT", "")
	const count, join = "SELECT CAST(COUNT(*) AS STRING) FROM t", "SELECT 'joined' FROM t JOIN u ON t.id = u.id"
	const both = count + " UNION ALL SELECT 'u' FROM u"
	config := local.Config{CheckpointDir: c.t.TempDir()}
	x := c.startSQL(narrow, count, config)
	x.becomes("1")
	x.stop()
	config.Restore = "latest"
	for i, step := range []struct{ tables, query string }{{narrow + u, both}, {wide + u, both}, {wide, count}} {
		c.exec(fmt.Sprintf("INSERT INTO t VALUES (%d)", i+2))
		config.AllowNonRestoredState = false
		job, _ := st.Query(step.tables, "SELECT COALESCE(line, 'NULL') FROM ("+step.query+") q (line)")
		_, err := local.Start(job, config)
		st.Fails(c.t, err, "GroupAggregate-")
		config.AllowNonRestoredState = true
		if i == 1 {
			_, err = c.startSQL(wide+u, join, local.Config{
				CheckpointDir: c.copyOf(config.CheckpointDir), Restore: "latest", AllowNonRestoredState: true,
			}).Wait()
			st.Fails(c.t, err, "would lack the rows that were already read of default_catalog.default_database.u")
		}
		x = c.startSQL(step.tables, step.query, config)
		x.until("the count", func(rows []string) bool { return slices.Contains(rows, fmt.Sprint(i+2)) })
		x.stop()
	}
}

func (c *changeCase) copyOf(dir string) string {
	to := c.t.TempDir()
	st.Must(c.t, os.CopyFS(to, os.DirFS(dir)))
	return to
}

// returningTable removes a table from a job and adds it again. Flink CDC kept such a table in its savepoints. Here the job between
// takes its checkpoint while the server does not answer.
func returningTable(c *changeCase) {
	c.exec("CREATE TABLE u (LIKE t INCLUDING ALL); INSERT INTO u VALUES (1, 0, 'old')")
	u := c.changes
	u.Table = "public.u"
	members := map[string]database.ChangesConfig{"t": c.changes, "u": u}
	splits, err := connectortest.Splits(database.SharedChanges(members))
	st.Must(c.t, err)
	run := func(members map[string]database.ChangesConfig, untilComplete bool) (rows []string) {
		reader, err := database.SharedChanges(members).Reader(connectors.ReaderContext{Wake: func() {}})
		st.Must(c.t, err)
		open, err := reader.Open(splits[0])
		st.Must(c.t, err)
		defer open.Close()
		st.Must(c.t, wait.Within(*changesPatience, func() (err error) {
			if untilComplete {
				_, _, err = open.Poll(100, func(x *database.SharedChange, _ flow.Time) {
					if x.Reject != nil {
						c.t.Fatal(x.Reject.Reason)
					}
					rows = append(rows, x.Member+" "+orNull(x.Values[0])+" "+orNull(x.Values[2]))
				})
				st.Must(c.t, err)
			}
			splits[0].State = open.Position()
			if p, _ := cdcprogress.Of(splits[0].State); untilComplete && !p.Complete() {
				return fmt.Errorf("the progress is %+v", p)
			}
			return nil
		}))
		return rows
	}
	st.Equal(c.t, run(members, true), "t 1 a", "u 1 old")
	run(map[string]database.ChangesConfig{"t": c.changes}, false)
	c.exec("TRUNCATE u; INSERT INTO u VALUES (2, 0, 'bad'), (3, 0, 'bad'); DELETE FROM u WHERE id = 3; UPDATE u SET note = 'new'")
	st.Equal(c.t, run(members, true), "u 3 NULL", "u 2 new") // a delete, and the snapshot
}

// spanNames traces every row.
type spanNames struct{ lockedBuffer }

func (*spanNames) Sampling(flow.JobID) operators.Sampling {
	return operators.Sampling{Every: 1, PerSecond: 100}
}
func (*spanNames) Wall() int64             { return 1 }
func (s *spanNames) Report(span flow.Span) { fmt.Fprintln(s, span.Name) }

func TestTablesShareASlot(t *testing.T) {
	table := func(name, slot, password string) string {
		return fmt.Sprintf(`CREATE TABLE %s (id INT, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'postgres-cdc', 'hostname' = '127.0.0.1',
			'username' = 'u', 'password' = '%s', 'database-name' = 'shop', 'table-name' = '%[1]s', 'slot.name' = '%[3]s');`, name, password, slot)
	}
	const query = "SELECT COALESCE(CAST(id AS STRING), '') FROM (SELECT id FROM a UNION ALL SELECT id FROM b UNION ALL SELECT id FROM c)"
	job, _ := st.Query(table("a", "one", "x")+table("b", "two", "x")+table("c", "one", "x"), query)
	var uids []string
	for _, n := range job.Graph().Nodes {
		if n.Source != nil || n.Kind == "ChangelogNormalize" {
			uids = append(uids, n.UID)
		}
	}
	st.Equal(t, uids, // running jobs find their state by these: the slot one, a, the table b with its own source, and c
		"TableSourceScan-03dfe76141c984b7", "ChangelogNormalize-2775cbfadc92c2fe",
		"TableSourceScan-be1e1afdb7500f06", "ChangelogNormalize-7056db1b38e46ff6", "ChangelogNormalize-47ee15ed57bd253c")
	job, _ = st.Query(table("a", "one", "x")+table("b", "two", "x")+table("c", "one", "secret"), query)
	_, err := job.Build()
	if st.Fails(t, err, "share the slot one must have the same"); strings.Contains(err.Error(), "secret") {
		t.Errorf("the error shows the password: %v", err)
	}
}

// transfers runs transactions that have many batches of two tables, and keep their sum. Unaligned barriers overtake parts of them.
func transfers(c *changeCase, unaligned bool) {
	whole := func(rows []string) bool {
		return len(rows) == 1 && strings.HasPrefix(rows[0], "0 ") && strings.HasSuffix(rows[0], " 2800")
	}
	c.exec("CREATE TABLE a (id INT PRIMARY KEY, n INT); CREATE TABLE b (LIKE a INCLUDING ALL); " +
		"INSERT INTO a SELECT generate_series(1, 1400), 0; INSERT INTO b SELECT * FROM a")
	const query = "SELECT CAST(SUM(n) AS STRING) || ' ' || CAST(MAX(n) AS STRING) || ' ' || CAST(COUNT(*) AS STRING) " +
		"FROM (SELECT n FROM a UNION ALL SELECT n FROM b)"
	tables := c.declare("a", "a", "id INT, n INT", "") + c.declare("b", "b", "id INT, n INT", "")
	x := c.startSQL(tables, query, local.Config{UnalignedCheckpoints: unaligned, DisableChaining: unaligned, CheckpointDir: c.t.TempDir()})
	x.becomes("0 0 2800")
	const n = 6
	for i := range n {
		if i == n/2 {
			x.Inject(x.Actors()[len(x.Actors())-1], "a failure")
		}
		c.exec("UPDATE a SET n = n + 1; UPDATE b SET n = n - 1")
		x.until("the transfer", func(rows []string) bool {
			if !unaligned && !whole(rows) {
				c.t.Fatalf("a checkpoint has %q", rows)
			}
			return slices.Equal(rows, []string{fmt.Sprint("0 ", i+1, " 2800")})
		})
	}
	st.Equal(c.t, c.column("SELECT slot_name FROM pg_replication_slots WHERE database = current_database()"), c.name)
	c.exec("UPDATE a SET n = n + 1; UPDATE b SET n = n - 1")
	_, err := x.StopWithSavepoint(c.t.Context(), "drained", true)
	st.Must(c.t, err)
	if _, err := x.Wait(); err != nil || !whole(x.result.Rows()) {
		c.t.Errorf("the drained job has %q, %v", x.result.Rows(), err)
	}
}

// declare returns the CREATE TABLE of a table in the case's slot. Its key is its first column.
func (c *changeCase) declare(name, table, columns, options string) string {
	host, port, err := net.SplitHostPort(c.Address)
	st.Must(c.t, err)
	connector := "'postgres-cdc', 'username' = 'weir', 'slot.name' = '" + c.name + "'"
	if c.isMySQL() {
		connector = "'mysql-cdc', 'username' = 'root'"
	}
	return fmt.Sprintf(`CREATE TABLE %s (%s, PRIMARY KEY (%s) NOT ENFORCED) WITH ('connector' = %s, 'hostname' = '%s', 'port' = '%s',
		'database-name' = '%s', 'table-name' = '%s'%s);`,
		name, columns, strings.Fields(columns)[0], connector, host, port, c.name, table, options)
}

// sqlJob is a running query. Its result has what its checkpoints have committed.
type sqlJob struct {
	*local.Execution
	result st.Result
	t      *testing.T
}

func (c *changeCase) startSQL(tables, query string, config local.Config) sqlJob {
	job, result := st.Query(tables, "SELECT COALESCE(line, 'NULL') FROM ("+query+") q (line)")
	config.CheckpointInterval = 20 * time.Millisecond
	x, err := local.Start(job, config)
	st.Must(c.t, err)
	c.t.Cleanup(x.Close)
	return sqlJob{x, result, c.t}
}

func (x sqlJob) stop() {
	x.t.Helper()
	x.Stop()
	_, err := x.Wait()
	st.Must(x.t, err)
	x.Close() // waits until old checkpoints are deleted, so that the directory can be copied
}

func (x sqlJob) until(what string, holds func(rows []string) bool) {
	x.t.Helper()
	st.Must(x.t, wait.Within(*changesPatience, func() error {
		select {
		case <-x.Done():
			_, err := x.Wait()
			x.t.Fatalf("the job has ended before %s: %v", what, err)
		default:
		}
		if rows := x.result.Rows(); !holds(rows) {
			return fmt.Errorf("waiting for %s: the result is %q", what, rows)
		}
		return nil
	}))
}

func (x sqlJob) becomes(want ...string) {
	x.t.Helper()
	x.until(fmt.Sprintf("%q", want), func(rows []string) bool { return slices.Equal(rows, want) })
}
