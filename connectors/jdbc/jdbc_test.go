package jdbc_test

import (
	"cmp"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// nobody runs PostgreSQL where the tests run as root, which it refuses.
const nobody = 65534

// postgres starts a server of its own for the test.
func postgres(t *testing.T) (jdbc.Config, *sql.DB) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts PostgreSQL")
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if len(found) == 0 {
		t.Skip("there is no PostgreSQL on this machine")
	}
	bin := filepath.Dir(found[len(found)-1])
	dir, err := os.MkdirTemp("", "weir-postgres-*")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	run := func(name string, args ...string) *exec.Cmd {
		c := exec.CommandContext(t.Context(), filepath.Join(bin, name), args...)
		c.Dir = dir
		if os.Geteuid() == 0 {
			c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		}
		return c
	}
	if os.Geteuid() == 0 {
		if err := os.Chown(dir, nobody, nobody); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := run("initdb", "-D", dir+"/data", "-U", "weir", "--auth=trust", "--no-sync").CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	port := servertest.Ports(t)
	server := run("postgres", "-D", dir+"/data", "-p", fmt.Sprint(port), "-c", "listen_addresses=127.0.0.1", "-k", dir, "-c", "fsync=off")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = server.Process.Signal(syscall.SIGINT) // a fast shutdown
		_ = server.Wait()
	})
	db, err := sql.Open("pgx", fmt.Sprintf("postgres://weir@127.0.0.1:%d/postgres?sslmode=disable", port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	wait.For(t, "PostgreSQL answers", db.Ping)
	return jdbc.Config{URL: fmt.Sprintf("jdbc:postgresql://127.0.0.1:%d/postgres?sslmode=disable", port), User: "weir"}, db
}

func exec1(t *testing.T, db *sql.DB, text string) {
	t.Helper()
	if _, err := db.ExecContext(t.Context(), text); err != nil {
		t.Fatal(err)
	}
}

var columns = []types.Field{{Name: "id", Type: types.Of(types.Int)}, {Name: "Name", Type: types.Of(types.Varchar)}, {Name: "d", Type: types.DecimalOf(8, 2)},
	{Name: "at", Type: types.Type{Kind: types.Timestamp, Precision: 3}}}

func rowsOf(t *testing.T, s jdbc.Scan) []string {
	t.Helper()
	all, err := connectortest.ReadAll(jdbc.Source(s))
	if err != nil {
		t.Fatal(err)
	}
	var rows []string
	for _, b := range all.Values() {
		for _, i := range b.Selected() {
			var cells []string
			for n, c := range s.Columns {
				cells = append(cells, types.Text(c.Type, b.Columns[n].Value(c.Type, int(i)), nil))
			}
			rows = append(rows, strings.Join(cells, "|"))
		}
	}
	slices.SortFunc(rows, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b)) })
	return rows
}

func TestPostgres(t *testing.T) {
	c, db := postgres(t)
	exec1(t, db, `CREATE TABLE t (id INT PRIMARY KEY, "Name" TEXT, d NUMERIC(8,2), at TIMESTAMP)`)
	c.Table = "public.t"
	ts := make([]types.Type, len(columns))
	for i, f := range columns {
		ts[i] = f.Type
	}
	sink := jdbc.Sink(jdbc.Write{Config: c, Columns: columns, Key: []int{0}, MaxRows: 2})
	w, err := sink.Writer(connectors.WriterContext{Clock: timeservice.Wall{}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	b := column.Builder{Types: ts}
	at := ts[3].OfMillis(500)
	b.Row(operators.Insert, int64(1), "a'b", types.Of128(150), at)
	b.Row(operators.Insert, int64(2), nil, nil, nil)
	b.Row(operators.Insert, int64(3), "gone", nil, nil)
	b.Row(operators.UpdateAfter, int64(1), "new", types.Of128(-5), at)
	b.Row(operators.Delete, int64(3), "gone", nil, nil)
	batch := b.Take()
	if err := w.Write(&batch, flow.MinTime); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Prepare(1, true); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	want := []string{"2|NULL|NULL|NULL", "1|new|-0.05|1970-01-01 00:00:00.500"}
	if got := rowsOf(t, jdbc.Scan{Config: c, Columns: columns}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	exec1(t, db, `INSERT INTO t SELECT n, 'n' || n FROM generate_series(100, 5099) n`)
	parts := jdbc.Scan{Config: c, Columns: columns[:1], Key: []string{"id"}, Partition: "id", Parts: 3, Lower: 100, Upper: 5099}
	if got := rowsOf(t, parts); len(got) != 5000 || got[0] != "100" || got[4999] != "5099" {
		t.Errorf("%d rows", len(got))
	}

	// Names as a table of Flink has them, in the schema and with the user that the URL names.
	exec1(t, db, "CREATE SCHEMA other; CREATE TABLE other.T (userId INT); INSERT INTO other.T VALUES (7), (300)")
	other := jdbc.Config{URL: c.URL + "&currentSchema=other&user=weir", Table: "T"}
	if got := rowsOf(t, jdbc.Scan{Config: other, Columns: []types.Field{{Name: "userId", Type: types.Of(types.TinyInt)}}}); !slices.Equal(got, []string{"7"}) {
		t.Error(got)
	}

	l := jdbc.Lookup{Config: c, Columns: columns[:2], Keys: []int{0}, CacheRows: 10, CacheFor: time.Hour, Now: time.Now}
	conn, err := l.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	keys := column.Builder{Types: ts[:1]}
	for _, k := range []types.Value{int64(101), nil, int64(7), int64(101)} {
		keys.Row(operators.Insert, k)
	}
	asked := keys.Take()
	var got []string
	if err := conn.Find(&asked, func(i int, rows *column.Batch) { got = append(got, fmt.Sprint(i, rows.N)) }); err != nil {
		t.Fatal(err)
	}
	if want := []string{"0 1", "1 0", "2 0", "3 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	testDeletedMeanwhile(t, c, db)
}

// Each row is read once, though the job is restored behind every batch and the rows before it are deleted.
func testDeletedMeanwhile(t *testing.T, c jdbc.Config, db *sql.DB) {
	exec1(t, db, "CREATE TABLE queue AS SELECT 'a'::TEXT AS kind, id FROM generate_series(1, 5000) id")
	c.Table = "queue"
	source := jdbc.Source(jdbc.Scan{Config: c, Columns: columns[:1], Key: []string{"kind", "id"}})
	splits, _ := connectortest.Splits(source)
	reader, err := source.Reader(connectors.ReaderContext{Clock: timeservice.Wall{}, Wake: func() {}})
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	var ids []int64
	for status := connectors.More; status != connectors.SplitDone; {
		split, err := reader.Open(splits[0])
		wait.Until(t, "a batch comes", func() bool {
			if err == nil {
				status, _, err = split.Poll(1, func(b *column.Batch, _ flow.Time) { ids = append(ids, b.Columns[0].Ints[:b.N]...) })
			}
			return err != nil || status != connectors.Idle
		})
		if err != nil {
			t.Fatal(err)
		}
		splits[0].State = split.Position()
		split.Close()
		exec1(t, db, fmt.Sprint("DELETE FROM queue WHERE id < ", len(ids)))
	}
	if len(ids) != 5000 || ids[4999] != 5000 {
		t.Errorf("%d rows", len(ids))
	}
}

// TestBrokenConnection reads a large table without a key, and loses the connection in between: each row must come once.
func TestBrokenConnection(t *testing.T) {
	c, db := postgres(t)
	const n = 60_000 // of a kilobyte: PostgreSQL begins in the middle of tables with a quarter of its buffers or more
	exec1(t, db, fmt.Sprintf(`CREATE TABLE t AS SELECT n::INT AS id, repeat('x', 1000) AS "Name" FROM generate_series(1, %d) n`, n))
	c.Table = "t"
	source := jdbc.Source(jdbc.Scan{Config: c, Columns: columns[:2]})
	woken := make(chan bool, 1)
	reader, err := source.Reader(connectors.ReaderContext{Clock: timeservice.Wall{}, Wake: func() {
		select {
		case woken <- true:
		default:
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	e, err := source.Enumerator()
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	splits, _, err := e.Discover(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	split, err := reader.Open(splits[0])
	if err != nil {
		t.Fatal(err)
	}
	defer split.Close()
	seen, broken := map[int64]int{}, false
	for status := connectors.More; status != connectors.SplitDone; {
		if status, _, err = split.Poll(1, func(b *column.Batch, _ flow.Time) {
			for _, i := range b.Selected() {
				seen[b.Columns[0].Ints[i]]++
			}
		}); err != nil {
			t.Fatal(err)
		}
		if !broken && len(seen) > n/4 {
			exec1(t, db, `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query LIKE 'SELECT "id"%'`)
			broken = true
		}
		if status == connectors.Idle {
			<-woken
		}
	}
	for id := range int64(n) {
		if seen[id+1] != 1 {
			t.Fatalf("%d different rows came, and row %d came %d times", len(seen), id+1, seen[id+1])
		}
	}
}

func TestMistakes(t *testing.T) {
	for url, want := range map[string]string{
		"postgresql://h/d":      "the URL must have the form jdbc:",
		"jdbc:oracle://h/d":     "jdbc:oracle is not supported",
		"jdbc:postgresql://h/d": "the table's name is missing",
	} {
		c := jdbc.Config{URL: url}
		if err := c.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", url, err, want)
		}
	}
}

func TestBadRows(t *testing.T) {
	if testing.Short() {
		t.Skip("make test-all runs this with PostgreSQL")
	}
	c, db := postgres(t)
	exec1(t, db, "CREATE TABLE mixed (id TEXT); INSERT INTO mixed VALUES ('1'), ('two'), ('3')")
	c.Table = "mixed"
	got := connectortest.VerifySource(t, jdbc.Source(jdbc.Scan{Config: c, Columns: columns[:1]}), nil)
	if len(got.Records) != 1 || !slices.Equal(got.Records[0].Value.Columns[0].Ints, []int64{1, 3}) || len(got.Rejects) != 1 || got.Rejects[0].Data != `{"id":"two"}` {
		t.Errorf("%+v", got)
	}
}
