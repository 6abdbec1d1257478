package database_test

import (
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/database"
	_ "github.com/weirstream/weir/connectors/database/table"
	_ "github.com/weirstream/weir/connectors/jdbc/table"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

// shortSilence is how long a server may be silent in these tests.
const shortSilence = 12 * time.Second

// linked returns the server as it is reached through a link.
func linked(t *testing.T, s database.Server) (database.Server, *connectortest.Link) {
	u, err := url.Parse(s.URL)
	st.Must(t, err)
	link := connectortest.NewLink(t, u.Host)
	u.Host = link.Addr().String()
	return database.Server{URL: u.String(), GiveUp: shortSilence}, link
}

// fillStock creates a table like stock with n rows.
func (s *server) fillStock(table string, n int) (all []stock) {
	var rows []string
	for i := range n {
		all, rows = append(all, stock{int64(i), "x", i}), append(rows, fmt.Sprintf("(%d, 'x', %[1]d)", i))
	}
	s.exec(strings.Replace(stocks, "stock", table, 1) + "; INSERT INTO " + table + " VALUES " + strings.Join(rows, ", "))
	return all
}

func TestOutsideChanges(t *testing.T) {
	database.AllowShortSilence(t)
	verify := func(t *testing.T, s *server) {
		cases := func(all map[string]func(c *changeCase)) connectortest.Answer {
			return connectortest.Tested(func(t *testing.T) { runCases(t, s, all) })
		}
		connectortest.VerifyOutsideChanges(t, connectortest.OutsideChanges{
			Silence: cases(map[string]func(c *changeCase){
				"silent_log": testSilentLog, "silent_scan": testSilentScan, "slow_scan": testSlowScan, "silent_pools": testSilentPools,
			}),
			EmptyListing:   connectortest.Untested("the catalog is transactional, so a table that it does not list is gone"),
			SchemaChange:   cases(map[string]func(c *changeCase){"altered_sink": testAlteredSink}),
			Recreation:     cases(map[string]func(c *changeCase){"recreated_sink": testRecreatedSink}),
			Reorganization: cases(map[string]func(c *changeCase){"rewritten_table": testRewrittenTable}),
			LongOutage:     connectortest.Untested("TestCutOffAndBadRows and TestChanges restart from checkpoints; no limit counts the restarts"),
			Limit:          connectortest.Untested("reading consumes nothing, and each source of changes has a slot of its own"),
			BatchMode:      connectortest.Untested("a scan waits for no checkpoint, and the source of changes has no end"),
		})
	}
	t.Run("postgres", func(t *testing.T) { verify(t, postgres(t)) })
	t.Run("mariadb", func(t *testing.T) { verify(t, mariadb(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1")) })
}

// The server would keep the slot of the silent connection for ever.
func testSilentLog(c *changeCase) {
	if !strings.HasPrefix(c.URL, "mysql") {
		c.exec("ALTER DATABASE " + c.name + " SET wal_sender_timeout = 0")
	}
	var link *connectortest.Link
	c.changes.Server, link = linked(c.t, c.changes.Server)
	r := c.follow()
	link.Silence()
	c.exec("INSERT INTO t VALUES (2, 2, 'b')")
	r.expect("1 1/1", "2 2/1")
}

// stockAt returns the name of a table in the case's database, and the server behind a link.
func (c *changeCase) stockAt() (string, database.Server, *connectortest.Link) {
	server, link := linked(c.t, c.config)
	return c.tableNamed("stock"), server, link
}

func (c *changeCase) tableNamed(name string) string {
	return strings.TrimSuffix(c.changes.Table, "t") + name
}

func testSilentScan(c *changeCase) {
	want := c.fillStock("stock", 9000)
	table, server, link := c.stockAt()
	source := database.Source(database.SourceConfig[stock]{Server: server, Table: table, Range: "id"})
	connectortest.VerifySourceSilence(c.t, link, source, want)
}

// A query that sends nothing because it waits for a lock is left alone.
func testSlowScan(c *changeCase) {
	want := c.fillStock("stock", 3)
	table, server, _ := c.stockAt()
	source := database.Source(database.SourceConfig[stock]{Server: server, Table: table, Range: "id"})
	lock, unlock := "BEGIN; LOCK TABLE stock", "COMMIT"
	if strings.HasPrefix(c.URL, "mysql") {
		lock, unlock = "LOCK TABLES stock WRITE", "UNLOCK TABLES"
	}
	splits, err := connectortest.Splits(source)
	st.Must(c.t, err)
	conn, err := c.db.Conn(c.t.Context())
	st.Must(c.t, err)
	defer conn.Close()
	_, err = conn.ExecContext(c.t.Context(), lock)
	st.Must(c.t, err)
	var log lockedBuffer
	reader, err := source.Reader(connectors.ReaderContext{Wake: func() {}, Log: log.logger()})
	st.Must(c.t, err)
	defer reader.Close()
	split, err := reader.Open(splits[0])
	st.Must(c.t, err)
	defer split.Close()
	wait.Elapse(shortSilence) // the query stays silent for that long
	_, err = conn.ExecContext(c.t.Context(), unlock)
	st.Must(c.t, err)
	var got []stock
	wait.Until(c.t, "the end of the scan", func() bool {
		status, _, err := split.Poll(9, func(v *stock, _ flow.Time) { got = append(got, *v) })
		st.Must(c.t, err)
		return status == connectors.SplitDone
	})
	if !slices.Equal(got, want) || log.has("connects again") {
		c.t.Errorf("got %v; connected again: %v", got, log.has("connects again"))
	}
}

// A sink and a lookup connect again, without a restart of the job.
func testSilentPools(c *changeCase) {
	c.fillStock("stock", 1)
	table, server, link := c.stockAt()
	w := st.NewWriter(c.t, database.Sink(database.SinkConfig[stock]{Server: server, Table: table, Key: []string{"id"}}))
	l, err := database.NewLookup[int, stock](database.LookupConfig{Server: server, Table: table, Key: "id"})
	st.Must(c.t, err)
	defer l.Close()
	for i := 1; i <= 2; i++ {
		want := stock{int64(i), "y", i}
		st.Must(c.t, w.Put(want))
		got, err := l.Find(c.t.Context(), i)
		st.Must(c.t, err)
		st.Equal(c.t, got, want)
		link.Silence()
	}
}

func (c *changeCase) stockWriter() *st.Writer[stock] {
	c.exec(stocks)
	w := st.NewWriter(c.t, database.Sink(database.SinkConfig[stock]{Server: c.config, Table: c.tableNamed("stock"), Key: []string{"id"}}))
	st.Must(c.t, w.Put(stock{1, "a", 1}))
	return w
}

func testAlteredSink(c *changeCase) {
	w := c.stockWriter()
	c.exec("ALTER TABLE stock DROP number; ALTER TABLE stock ADD extra INT, ADD number BIGINT")
	st.Must(c.t, w.Put(stock{1, "b", 1 << 30}))
	st.Equal(c.t, c.list("SELECT item, number FROM stock"), fmt.Sprint("b ", 1<<30))
	c.exec("ALTER TABLE stock DROP item")
	st.FailsPermanently(c.t, w.Put(stock{1, "c", 1}), "item")
}

func testRecreatedSink(c *changeCase) {
	w := c.stockWriter()
	c.exec("DROP TABLE stock; " + stocks)
	st.Must(c.t, w.Put(stock{2, "b", 2}))
	st.Equal(c.t, c.list("SELECT item, number FROM stock"), "b 2")
}

func testRewrittenTable(c *changeCase) {
	r := c.follow()
	if strings.HasPrefix(c.URL, "mysql") {
		c.exec("ALTER TABLE t FORCE")
	} else {
		c.exec("VACUUM FULL t")
	}
	c.exec("INSERT INTO t VALUES (2, 2, 'b')")
	r.expect("1 1/1", "2 2/1")
}

func (b *lockedBuffer) logger() *slog.Logger { return slog.New(slog.NewTextHandler(b, nil)) }
