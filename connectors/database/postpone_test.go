package database_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/cdcprogress"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestPostponedTables(t *testing.T) {
	t.Parallel()
	cases := map[string]func(c *changeCase){}
	for name, run := range postponeCases {
		cases[name], cases[name+"_log"] = func(c *changeCase) { run(c, false) }, func(c *changeCase) { run(c, true) }
	}
	runCases(t, postgres(t), cases)
}

// withLargeValues creates a table of so many rows, whose updates need look-ups.
func (c *changeCase) withLargeValues(table string, rows int) {
	c.exec(fmt.Sprintf("CREATE TABLE %s (id INT PRIMARY KEY, n INT, note TEXT); "+
		"INSERT INTO %[1]s SELECT i, 0, %s FROM generate_series(1, %d) i", table, largeText, rows))
}

// postponed returns a mirror or a log that meets some changes of u while the transaction of migration has locked that.
func (c *changeCase) postponed(log bool, changes string) (m *mirror, migration func(statements string)) {
	c.withLargeValues("u", 3)
	m = c.mirrorOf(database.CaptureConfig{
		Server: c.config, Slot: c.name, Filter: c.selects, Log: log, Interleaves: true,
		Merges: func(a, b database.TableName) bool { return a.Name != "t" && b.Name != "t" },
	}).started()
	m.stop()
	c.exec(changes)
	migration = c.session().exec
	migration("BEGIN; LOCK TABLE u")
	m.restore()
	c.exec("INSERT INTO t VALUES (2, 2, 'b')")
	m.awaitEvent("insert t 2,2,b")
	return m, migration
}

// changesOf returns the events of a table, with the first two values of their rows.
func (m *mirror) changesOf(table string) string {
	var all []string
	for _, e := range m.events {
		if parts := strings.SplitN(e, ",", 3); strings.Fields(e)[1] == table {
			all = append(all, strings.Join(parts[:min(2, len(parts))], ","))
		}
	}
	return strings.Join(all, "; ")
}

const twoUpdates = "INSERT INTO u VALUES (4, 4, ''); UPDATE u SET n = 1 WHERE id = 1; UPDATE u SET n = 2 WHERE id = 1; " +
	"INSERT INTO u VALUES (5, 5, '')"

// Each of these runs with a mirror and with a log.
var postponeCases = map[string]func(c *changeCase, log bool){
	"postponed_in_order": func(c *changeCase, log bool) {
		m, migration := c.postponed(log, twoUpdates)
		m.awaitWarning("public.u wait for a lock")
		p := m.checkpoint()
		if p.Complete() || p.Tables[0].Phase != cdcprogress.Following || p.Tables[1].Phase != cdcprogress.CatchingUp {
			c.t.Errorf("the progress is %+v", p)
		}
		m.awaitProgress(func(cdcprogress.Progress) bool { // the checkpoint moves the slot up to the postponed changes
			return c.column(fmt.Sprintf("SELECT 1 FROM pg_stat_replication JOIN pg_replication_slots ON pid = active_pid "+
				"WHERE slot_name = '%s' AND flush_lsn - '0/0' = %d", c.name, p.LSN)) != nil
		})
		m.restore()
		migration("UPDATE u SET n = 3 WHERE id = 1; INSERT INTO t VALUES (3, 3, 'c'); COMMIT")
		m.converges()
		st.Equal(c.t, []string{m.changesOf("t"), m.changesOf("u")},
			"insert t 2,2; insert t 3,3", "insert u 4,4; update u 1,1; update u 1,2; insert u 5,5; update u 1,3")
		st.Equal(c.t, m.checkpoint().Warnings)
	},
	"postponed_and_altered": func(c *changeCase, log bool) { // the job adopts each definition while the table is locked again
		m, migration := c.postponed(log, twoUpdates)
		for i, change := range []string{"RENAME n TO m", "ADD a INT"} {
			m.checkpoint()
			m.stop()
			migration("ALTER TABLE u " + change + "; COMMIT AND CHAIN; LOCK TABLE u")
			m.restore()
			m.awaitProgress(func(p cdcprogress.Progress) bool {
				return strings.HasPrefix(p.Tables[1].SchemaChange,
					[]string{"renamed", "added"}[i])
			})
		}
		migration("COMMIT")
		m.converges()
		if m.counts[database.EventUpdate] != 2 || m.counts[database.EventReload] != 0 {
			c.t.Errorf("the events are %s", m.changesOf("u"))
		}
	},
	"postponed_and_rewritten": func(c *changeCase, log bool) {
		m, migration := c.postponed(log, twoUpdates)
		migration("ALTER TABLE u ALTER n TYPE BIGINT; COMMIT")
		m.await(database.EventSnapshotEnd, 1)
		m.converges()
	},
	"postponed_and_dropped": func(c *changeCase, log bool) { // an archive must get its last rows
		m, migration := c.postponed(log, twoUpdates)
		m.checkpoint()
		m.stop()
		migration("DROP TABLE u; ALTER TABLE t ADD a INT; UPDATE t SET a = 1; COMMIT")
		m.config.Overwrites = !log
		m.restore()
		m.awaitWarning("changes of public.u up to")
		m.converges()
		st.Equal(c.t, []string{m.changesOf("u")}, "insert u 4,4; insert u 5,5; drop u")
	},
	"postponed_together": func(c *changeCase, log bool) { // a row moves to a table with the same target
		c.withLargeValues("v", 0)
		m, migration := c.postponed(log, "UPDATE u SET n = 1 WHERE id = 1; DELETE FROM u WHERE id = 2; INSERT INTO v VALUES (2, 2, '')")
		migration("INSERT INTO v VALUES (3, 3, ''); DELETE FROM u WHERE id = 3; COMMIT")
		m.converges()
		var order []string
		for _, e := range m.events {
			order = append(order, strings.Join(strings.Fields(e)[:2], " "))
		}
		st.Equal(c.t, []string{strings.Join(order, ", ")}, "insert t, update u, delete u, insert v, insert v, delete u")
	},
	"rejoins_within_a_transaction": func(c *changeCase, log bool) { // the session ends at the altered table
		m, migration := c.postponed(log, twoUpdates)
		migration("INSERT INTO u VALUES (6, 6, ''); ALTER TABLE t ADD a INT; UPDATE t SET a = 1; INSERT INTO u VALUES (7, 7, ''); COMMIT")
		m.converges()
		st.Equal(c.t, []string{m.changesOf("u")}, "insert u 4,4; update u 1,1; update u 1,2; insert u 5,5; insert u 6,6; insert u 7,7")
	},
	"postponed_at_random": postponedAtRandom,

	// https://github.com/bruin-data/ingestr/issues/805: an insert and an update of one row arrive together.
	// https://github.com/PostHog/posthog/pull/72435: an unchanged value must not become NULL, and NULL must not be taken for unchanged.
	// https://github.com/xtdb/xtdb/issues/5542: an old key has NULL for the other columns.
	"postponed_large_values": func(c *changeCase, log bool) {
		m, migration := c.postponed(log, "INSERT INTO u VALUES (4, 4, "+largeText+"); UPDATE u SET n = 5 WHERE id <> 2; "+
			"UPDATE u SET note = NULL WHERE id = 1; UPDATE u SET id = 20 WHERE id = 2")
		migration("COMMIT")
		m.converges()
	},
	// https://github.com/ClickHouse/ClickHouse/pull/111552: the key itself is stored out of line.
	// https://github.com/redpanda-data/connect/issues/3106: with REPLICA IDENTITY FULL, only the old row has the value.
	"large_values_in_the_log": func(c *changeCase, log bool) { // neither table needs a look-up, so their locks do not matter
		c.exec("CREATE TABLE k (id TEXT PRIMARY KEY, n INT); ALTER TABLE k ALTER id SET STORAGE EXTERNAL; " +
			"INSERT INTO k VALUES (repeat('k', 2500), 0); ALTER TABLE t REPLICA IDENTITY FULL; UPDATE t SET note = " + largeText)
		m := c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: c.name, Filter: c.selects, Log: log, Interleaves: true}).started()
		m.stop()
		c.exec("UPDATE k SET n = 2; UPDATE t SET n = 2")
		unlock := c.lock("k, t")
		m.restore()
		m.await(database.EventUpdate, 2)
		unlock()
		m.converges()
	},
	// https://github.com/redpanda-data/connect/pull/4811: an update replaces the snapshot's row, which alone has the large value.
	// https://github.com/apache/seatunnel/pull/11556: changes during a snapshot are lost.
	// https://github.com/feldera/feldera/pull/6652: an interrupted snapshot repeats rows.
	"postponed_during_its_snapshot": func(c *changeCase, log bool) {
		c.withLargeValues("u", 1000)
		m := c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: c.name, Filter: c.selects, Log: log, Snapshot: crawling(1)})
		m.await(database.EventRead, 12)
		m.checkpoint()
		m.stop()
		c.exec("DELETE FROM u WHERE id IN (2, 999); UPDATE u SET n = 1 WHERE id % 10 = 1; UPDATE u SET id = -id WHERE id = 998")
		unlock := c.lock("u")
		m.restore()
		m.awaitWarning("public.u wait for a lock")
		m.hurry()
		unlock()
		m.converges()
		m.counted(1+998, 0)
	},
	// https://github.com/Popsink/debezium-connector-ibmi/issues/74: after two requested snapshots in a row, the log is never read again.
	"postponed_and_requested": func(c *changeCase, log bool) {
		m, migration := c.postponed(log, twoUpdates)
		m.checkpoint()
		m.listsOnly, m.config.Recopies = true, func() (all []database.Recopy) {
			for _, name := range []string{"u", "t"} {
				all = append(all, database.Recopy{ID: name, Table: database.TableName{Schema: "public", Name: name}})
			}
			return all
		}
		m.restore()
		m.await(database.EventSnapshotEnd, 1)
		migration("COMMIT")
		m.await(database.EventConsistent, 1)
		c.exec("INSERT INTO u VALUES (6, 6, 'f')")
		m.awaitEvent("insert u 6,6,f")
		m.counted(4+7, 2)
	},
}

// postponedAtRandom locks two tables at random, and restores also within their replays. Each table must get each update once, in order.
func postponedAtRandom(c *changeCase, log bool) {
	rng, tables := rand.New(rand.NewPCG(*captureFirst, 1)), []string{"u", "v"}
	c.withLargeValues("u", 700)
	c.withLargeValues("v", 700)
	m := c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: c.name, Filter: c.selects, Log: log, Interleaves: true}).started()
	unlock, want := map[string]func(){}, map[string][]string{}
	for step := 2; step < 10; step++ {
		m.stop()
		free := slices.DeleteFunc(slices.Clone(tables), func(table string) bool { return unlock[table] != nil })
		transaction := ""
		for _, table := range free {
			for id := range []int{1, 3, 700}[rng.IntN(3)] {
				transaction += fmt.Sprintf("UPDATE %s SET n = %d WHERE id = %d;", table, step, id+1)
				want[table] = append(want[table], fmt.Sprintf("update %s %d,%d", table, id+1, step))
			}
		}
		c.exec(transaction + fmt.Sprintf("INSERT INTO t VALUES (%d, 0, '')", step))
		table := tables[rng.IntN(2)]
		if unlock[table] == nil {
			unlock[table] = c.lock(table)
		} else {
			unlock[table]()
			delete(unlock, table)
		}
		seen := strings.Count(m.changesOf(table), "update")
		m.restore()
		m.awaitEvent(fmt.Sprintf("insert t %d,0,", step))
		if unlock[table] == nil && seen < len(want[table]) {
			m.until(func() bool { return strings.Count(m.changesOf(table), "update") > seen })
		}
		m.checkpoint()
	}
	for _, release := range unlock {
		release()
	}
	m.converges()
	for _, table := range tables {
		st.Equal(c.t, []string{m.changesOf(table)}, strings.Join(want[table], "; "))
	}
}
