package database_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestTurns(t *testing.T) {
	database.LowerLimits()
	t.Parallel()
	cases := maps.Clone(turnCases)
	for seed := *captureFirst; seed < *captureFirst+2**captureSeeds; seed++ {
		cases[fmt.Sprint("written_", seed)] = func(c *changeCase) { writtenDuringSnapshot(c, seed) }
	}
	t.Run("mariadb", func(t *testing.T) { runCases(t, loggingServer(t, 1), cases) })
	maps.Copy(cases, pgTurnCases)
	t.Run("postgres", func(t *testing.T) { runCases(t, postgres(t), cases) })
}

// crawling reads the tables so slowly that a snapshot of 20,000 rows outlasts a test.
func crawling(readers int) database.SnapshotConfig {
	return database.SnapshotConfig{Readers: readers, ChunkRows: 5, RowsPerSecond: 40}
}

// hurry lifts the limit on the snapshots.
func (m *mirror) hurry() {
	m.checkpoint()
	m.config.Snapshot = database.SnapshotConfig{}
	m.restore()
}

func (m *mirror) awaitEvent(text string) {
	m.t.Helper()
	m.until(func() bool { return slices.Contains(m.events, text) })
}

func (m *mirror) awaitProgress(done func(cdcprogress.Progress) bool) {
	m.t.Helper()
	st.Must(m.t, m.read(func() bool { return false }, func() error {
		if p, _ := cdcprogress.Of(m.open.Position()); !done(p) {
			return fmt.Errorf("the progress is %+v", p)
		}
		return nil
	}))
}

func (m *mirror) awaitWarning(words string) {
	m.t.Helper()
	m.awaitProgress(func(p cdcprogress.Progress) bool { return strings.Contains(fmt.Sprint(p.Warnings), words) })
}

// lock keeps all others from a table, until its result is called.
func (c *changeCase) lock(table string) (unlock func()) {
	other := c.session()
	if c.isMySQL() {
		other.exec("LOCK TABLES " + table + " WRITE")
		return func() { other.exec("UNLOCK TABLES") }
	}
	other.exec("BEGIN; LOCK TABLE " + table)
	return func() { other.exec("COMMIT") }
}

// halfWithoutKey returns a mirror or a log that has begun to read a table u of 2,000 rows in one transaction, which takes ten seconds.
func (c *changeCase) halfWithoutKey(log bool) *mirror {
	c.exec("CREATE TABLE u (n INT, note TEXT); INSERT INTO u SELECT i % 100, '' FROM " + c.numbers(2000))
	if !c.isMySQL() {
		c.exec("ALTER TABLE u REPLICA IDENTITY FULL")
	}
	m := c.mirrorOf(database.CaptureConfig{
		Server: c.config, Slot: c.name, Filter: c.selects, Log: log,
		Snapshot: database.SnapshotConfig{Readers: 1, ChunkRows: 10, RowsPerSecond: 200},
	})
	m.listsOnly = true
	m.await(database.EventRead, 20)
	return m
}

var turnCases = map[string]func(c *changeCase){
	"others_go_on": func(c *changeCase) { // t is queued behind big
		c.exec("CREATE TABLE big (id INT PRIMARY KEY); INSERT INTO big SELECT i FROM " + c.numbers(20000))
		m := c.mirrorWith(crawling(2))
		m.await(database.EventRead, 1)
		c.exec("UPDATE t SET n = 2")
		m.awaitEvent("end t")
		c.exec("INSERT INTO t VALUES (2, 2, 'b'); DELETE FROM big WHERE id IN (1, 19999); CREATE TABLE later (id INT PRIMARY KEY)")
		m.awaitEvent("insert t 2,2,b")
		m.awaitEvent("end later")
		m.awaitProgress(func(p cdcprogress.Progress) bool {
			return p.Tables[0].Phase == cdcprogress.Copying && p.Tables[2].Phase == cdcprogress.Following
		})
		m.hurry()
		m.converges()
		m.counted(20000, 0)
	},
	"deleted_while_queued": func(c *changeCase) { // a consumer with soft deletes must get the row
		c.exec("CREATE TABLE big (id INT PRIMARY KEY); INSERT INTO big SELECT i FROM " + c.numbers(20000))
		m := c.mirrorOf(database.CaptureConfig{
			Server: c.config, Slot: c.name, Filter: c.selects, Snapshot: crawling(1),
			NeedsOldRows: func(*database.TableSchema) bool { return true },
		})
		m.await(database.EventRead, 1)
		c.exec("DELETE FROM t")
		m.awaitEvent("delete t")
	},
	"without_a_key": func(c *changeCase) { // the log shows whether each change is emitted once
		m := c.halfWithoutKey(true)
		c.exec("UPDATE u SET n = -n WHERE n = 99; INSERT INTO t VALUES (2, 2, 'b'); CREATE TABLE later (id INT PRIMARY KEY)")
		m.awaitEvent("insert t 2,2,b")
		c.exec("DELETE FROM u WHERE n = -99; INSERT INTO later VALUES (1)")
		m.until(func() bool {
			return slices.Contains(m.events, "insert later 1") || slices.Contains(m.events, "read later 1")
		})
		c.exec("INSERT INTO u SELECT 1000, '' FROM " + c.numbers(500))
		m.catchUp()
		counts := map[string]int{}
		for _, e := range m.events {
			counts[strings.Join(strings.Fields(e)[:2], " ")]++
		}
		st.Equal(c.t, []string{fmt.Sprint(counts["read u"], counts["update u"], counts["delete u"], counts["insert u"])}, "2000 20 20 500")
	},
	"without_a_key_restored": func(c *changeCase) {
		m := c.halfWithoutKey(false)
		c.exec("DELETE FROM u WHERE n % 50 = 0; INSERT INTO t VALUES (2, 2, 'b')")
		m.awaitEvent("insert t 2,2,b")
		m.hurry()
		m.converges()
	},
	"without_a_key_spills": func(c *changeCase) {
		m := c.halfWithoutKey(false)
		c.exec("BEGIN; UPDATE u SET n = n + 1; UPDATE u SET n = n + 1; UPDATE u SET n = n + 1; COMMIT")
		m.converges()
		m.counted(1+2000, 0)
	},
	"without_a_key_altered": func(c *changeCase) { // the DDL waits for the snapshot, which must not wait for it in turn
		m, other := c.halfWithoutKey(false), c.session()
		var altering sync.WaitGroup
		altering.Go(func() { other.exec("ALTER TABLE u ADD a INT DEFAULT 4") })
		c.exec("INSERT INTO t VALUES (2, 2, 'b')")
		m.awaitEvent("end u")
		altering.Wait()
		m.converges()
	},
	"key_of_bits": func(c *changeCase) { // https://github.com/woodlee/sqlserver-cdc-to-kafka/pull/37, with a BOOLEAN
		c.exec("CREATE TABLE u (b BOOLEAN, id INT, PRIMARY KEY (b, id)); INSERT INTO u SELECT i % 2 = 0, i FROM " + c.numbers(2000))
		m := c.logOf(crawling(1))
		m.await(database.EventRead, 12)
		c.exec("UPDATE u SET b = NOT b WHERE id < 5")
		m.hurry()
		m.converges()
	},
	"copied_over_and_over": func(c *changeCase) {
		change, unit := "SET SESSION binlog_row_image = MINIMAL; UPDATE u SET n = n + 1", ""
		if !c.isMySQL() {
			unit = "; CREATE UNIQUE INDEX other ON u (n)"
			change = "ALTER TABLE u REPLICA IDENTITY USING INDEX other; UPDATE u SET n = n + 1; ALTER TABLE u REPLICA IDENTITY DEFAULT"
		}
		c.exec("CREATE TABLE u (id INT PRIMARY KEY, n INT NOT NULL, a INT); INSERT INTO u VALUES (1, 1, 1)" + unit)
		m, other := c.mirrorOf(database.CaptureConfig{
			Server: c.config, Slot: c.name, Filter: c.selects, StopsTables: true,
		}).started(), c.session()
		for range 10 {
			other.exec(change)
			m.await(database.EventConsistent, 1)
		}
		other.exec(change)
		m.awaitProgress(func(p cdcprogress.Progress) bool {
			return strings.Contains(fmt.Sprint(p.Unfit), "copied 10 times within an hour")
		})
		c.exec("INSERT INTO t VALUES (2, 2, 'b')")
		m.awaitEvent("insert t 2,2,b")
	},
	"locked_while_read": func(c *changeCase) {
		c.exec("CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u SELECT i FROM " + c.numbers(20000))
		m := c.mirrorWith(crawling(1))
		m.await(database.EventRead, 10)
		c.exec("DELETE FROM u WHERE id = 1")
		unlock := c.lock("u")
		m.awaitWarning("u waits for a lock")
		c.exec("INSERT INTO t VALUES (2, 2, 'b')")
		m.awaitEvent("insert t 2,2,b")
		m.hurry()
		c.exec("INSERT INTO t VALUES (3, 3, 'c'); CREATE TABLE later (id INT PRIMARY KEY)")
		m.awaitEvent("insert t 3,3,c")
		m.awaitEvent("end later")
		unlock()
		m.converges()
		m.counted(20001, 0)
		if m.checkpoint().Warnings != nil {
			c.t.Errorf("the warnings remain: %q", m.checkpoint().Warnings)
		}
	},
	"locked_after_a_rewrite": func(c *changeCase) {
		c.exec("CREATE TABLE u (id INT PRIMARY KEY, n INT); INSERT INTO u VALUES (1, 1)")
		m := c.mirrorWith(database.SnapshotConfig{Readers: 1}).started()
		m.stop()
		if c.isMySQL() {
			c.exec("ALTER TABLE u MODIFY n DOUBLE")
		} else {
			c.exec("ALTER TABLE u ALTER n TYPE BIGINT")
		}
		c.exec("INSERT INTO u VALUES (2, 2)")
		unlock := c.lock("u")
		m.restore()
		m.awaitWarning("u waits for a lock")
		c.exec("INSERT INTO t VALUES (2, 2, 'b')")
		m.awaitEvent("insert t 2,2,b")
		unlock()
		m.converges()
	},
}

// writtenDuringSnapshot changes two tables on both sides of their snapshots' positions. Even seeds have a mirror, and odd ones a log.
// The keys of u can only be compared by the server.
func writtenDuringSnapshot(c *changeCase, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 79))
	c.exec("INSERT INTO t SELECT 2 * i, i, '' FROM " + c.numbers(300) + "; CREATE TABLE u (id VARCHAR(20) PRIMARY KEY, n INT, note TEXT);" +
		"INSERT INTO u SELECT concat('k', 2 * i), i, '' FROM " + c.numbers(300))
	m := c.mirrorOf(database.CaptureConfig{
		Server: c.config, Slot: c.name, Filter: c.selects, Log: seed%2 == 1,
		Snapshot: database.SnapshotConfig{Readers: 1 + int(seed/2%2), ChunkRows: 10, RowsPerSecond: 100},
	})
	m.await(database.EventRead, 1)
	m.checkpoint()
	for step := 0; m.counts[database.EventSnapshotEnd] < 2 && step < 600; step++ {
		table, prefix := "t", ""
		if rng.IntN(2) == 0 {
			table, prefix = "u", "k"
		}
		key := func() string { return "'" + prefix + strconv.Itoa(rng.IntN(600)) + "'" }
		statement := []string{
			"INSERT INTO $t VALUES (" + key() + ", 0, 'new')", "DELETE FROM $t WHERE id = " + key(), "UPDATE $t SET n = n + 1 WHERE n % 50 = 7",
			"UPDATE $t SET id = " + key() + " WHERE id = " + key(),
		}[rng.IntN(4)]
		_, _ = c.db.Exec(strings.ReplaceAll(statement, "$t", table)) // the key may exist
		seen := len(m.events)
		m.until(func() bool { return len(m.events) >= seen+3 || m.counts[database.EventSnapshotEnd] >= 2 })
		switch rng.IntN(100) {
		case 0, 1, 2, 3:
			m.checkpoint()
		case 4:
			m.checkpoint()
			m.restore()
		}
	}
	m.converges()
}

const largeText = "(SELECT string_agg(md5(g::text), '') FROM generate_series(1, 200) g)"

var pgTurnCases = map[string]func(c *changeCase){
	"new_table_has_a_writer": func(c *changeCase) {
		forEach := func(text string) (all string) { // so many that the first is due again while the last is tried
			for _, name := range strings.Split("uabcdefg", "") {
				all += strings.ReplaceAll(text, "$t", name)
			}
			return all
		}
		c.exec("CREATE SCHEMA staging;" + forEach("CREATE TABLE staging.$t (id INT PRIMARY KEY);"))
		m, other := c.mirrorWith(database.SnapshotConfig{Readers: 1}).started(), c.session()
		m.stop()
		c.exec(forEach("ALTER TABLE staging.$t SET SCHEMA public;"))
		other.exec("BEGIN;" + forEach("INSERT INTO $t VALUES (1);"))
		m.restore()
		m.awaitWarning("u waits for an open transaction")
		c.exec("INSERT INTO t VALUES (2, 2, 'b')")
		m.awaitEvent("insert t 2,2,b")
		other.exec("INSERT INTO u VALUES (2); COMMIT")
		m.converges()
		c.exec("INSERT INTO u VALUES (3)")
		m.converges()
	},
	"appended_table_takes_turns": func(c *changeCase) { // it has no key
		c.exec("CREATE TABLE u (n INT, note TEXT); ALTER TABLE u REPLICA IDENTITY FULL;" +
			"INSERT INTO u SELECT i % 100, repeat('x', 300) FROM generate_series(1, 20000) i; ANALYZE u")
		m := c.mirrorWith(crawling(1))
		m.await(database.EventRead, 2)
		c.exec("INSERT INTO u VALUES (1, 'late'); INSERT INTO t VALUES (2, 2, 'b')")
		m.awaitEvent("insert t 2,2,b")
		m.hurry()
		m.converges()
		m.counted(20002, 0)
	},
	"look_up_is_locked": func(c *changeCase) {
		c.exec(`CREATE TABLE u (a INT, b TEXT, n INT, note TEXT, PRIMARY KEY (b, a));
			INSERT INTO u SELECT i, E'it''s \\', 0, ` + largeText + " FROM generate_series(1, 9) i")
		m := c.mirrorWith(database.SnapshotConfig{Readers: 1}).started()
		m.stop()
		c.exec("UPDATE u SET n = 1 WHERE a < 4; UPDATE u SET a = 20 WHERE a = 5; DELETE FROM u WHERE a = 2; INSERT INTO t VALUES (2, 2, 'b')")
		unlock := c.lock("u")
		m.restore()
		m.awaitEvent("insert t 2,2,b")
		m.checkpoint()
		m.restore()
		unlock()
		m.converges()
		m.counted(10, 0)
	},
	"archive_gets_the_last_changes": func(c *changeCase) { // the altered table makes the job adopt the catalog before it has read them
		c.exec("CREATE TABLE u (id INT PRIMARY KEY, n INT); INSERT INTO u VALUES (1, 1), (2, 2)")
		m := c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: c.name, Filter: c.selects, Overwrites: true}).started()
		m.stop()
		c.exec("ALTER TABLE t ADD a INT; UPDATE t SET a = 1; DELETE FROM u WHERE id = 1; INSERT INTO u VALUES (3, 3)")
		c.exec("ALTER TABLE u ALTER n TYPE TEXT; DELETE FROM u WHERE id = 2; INSERT INTO u VALUES (4, 'x')")
		c.exec("DROP TABLE u; CREATE TABLE u (k INT PRIMARY KEY); INSERT INTO u VALUES (5)")
		m.restore()
		m.converges()
		st.Equal(c.t, []string{m.changesOf("u")}, "delete u; insert u 3,3; delete u; drop u; schema u k; read u 5; end u")
		m.awaitWarning("changes of public.u up to")
	},
	"label_added_and_renamed": func(c *changeCase) {
		c.exec("CREATE TYPE mood AS ENUM ('calm'); ALTER TABLE t ADD m mood")
		m := c.mirror().started()
		c.exec("ALTER TYPE mood ADD VALUE 'sad'")
		c.exec("UPDATE t SET m = 'sad'")
		m.converges()
		m.counted(1, 0)
		m.checkpoint()
		m.stop()
		c.exec("ALTER TYPE mood ADD VALUE 'hapy'")
		c.exec("UPDATE t SET m = 'hapy'; ALTER TYPE mood RENAME VALUE 'hapy' TO 'happy'")
		m.restore()
		m.converges()
	},
	"log_reports_what_it_lacks": func(c *changeCase) {
		c.exec("UPDATE t SET note = " + largeText + "; CREATE PUBLICATION " + c.name + " FOR ALL TABLES")
		m := c.logOf(database.SnapshotConfig{}).started()
		m.stop()
		c.exec("UPDATE t SET n = 2; DELETE FROM t; CREATE TABLE brief (id INT PRIMARY KEY); INSERT INTO brief VALUES (1)")
		c.exec("CREATE SCHEMA attic; ALTER TABLE brief SET SCHEMA attic")
		m.restore()
		m.awaitWarning("the target of public.t lacks changes")
		m.awaitWarning("changes of public.brief up to")
	},
	"migration_waits_for_an_open_snapshot": func(c *changeCase) { // and has the lock that a look-up of a log is waiting for
		c.exec("UPDATE t SET note = " + largeText)
		m, other := c.halfWithoutKey(true), c.session()
		c.exec("INSERT INTO t VALUES (2, 2, 'b')")
		m.awaitEvent("insert t 2,2,b")
		var migrating sync.WaitGroup
		migrating.Go(func() { other.exec("BEGIN; UPDATE t SET n = 5; COMMIT AND CHAIN; LOCK TABLE t; LOCK TABLE u; COMMIT") })
		m.await(database.EventUpdate, 2)
		migrating.Wait()
	},
	"look_ups_in_batches": func(c *changeCase) {
		c.exec("CREATE TABLE g (id INT PRIMARY KEY, n INT, twice INT GENERATED ALWAYS AS (2 * n) STORED)")
		m := c.mirror().started()
		c.exec("INSERT INTO g SELECT i, i FROM generate_series(1, 3000) i; UPDATE g SET n = -n WHERE id < 300; DELETE FROM g WHERE id = 7")
		m.converges()
		m.stop() // a process reports its statistics at its end
		wait.Until(c.t, "the source's processes to end", func() bool {
			return c.column("SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND query LIKE '/* weir %'") == nil
		})
		st.Equal(c.t, c.column("SELECT (xact_commit < 3000)::text FROM pg_stat_database WHERE datname = current_database()"), "true")
	},
}
