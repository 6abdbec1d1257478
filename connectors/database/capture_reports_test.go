package database_test

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/connectors/database"
)

// reportedCases repeat faults that users have reported of Debezium, Flink CDC and PeerDB. Reports about the same table share a case.
var reportedCases = map[string]func(c *changeCase){
	// Debezium: an update that leaves a large value alone has a placeholder or NULL for it, also with REPLICA IDENTITY FULL.
	"unchanged_large_values": func(c *changeCase) {
		c.exec("ALTER TABLE t ALTER note SET STORAGE EXTERNAL; INSERT INTO t SELECT i, 0, repeat(i::text, 9000) FROM generate_series(2, 4) i")
		m := c.mirror().started()
		c.exec("UPDATE t SET n = 1 WHERE id = 2; UPDATE t SET id = 30 WHERE id = 3")
		m.converges()
		m.checkpoint()
		m.stop()
		c.exec("UPDATE t SET n = 2 WHERE id = 4")
		c.exec("UPDATE t SET id = 40 WHERE id = 4") // the first update no longer finds its row
		c.exec("ALTER TABLE t REPLICA IDENTITY FULL; UPDATE t SET n = 3 WHERE id = 2")
		m.restore()
		m.converges()
		for _, e := range m.events {
			if strings.Contains(e, "NULL") || strings.HasPrefix(e, "reload") {
				c.t.Errorf("an event is %q", e)
			}
		}
	},
	// Flink CDC does not find a partitioned table by its name. PeerDB confuses the columns of a partition that has another order.
	"partitions": func(c *changeCase) {
		c.exec(partitioned)
		m := c.mirror().started()
		c.exec("CREATE TABLE t2 (note TEXT, n INT, id INT PRIMARY KEY); INSERT INTO t2 VALUES ('IA', 200, 10); " +
			"ALTER TABLE t ATTACH PARTITION t2 FOR VALUES FROM (10) TO (20); " +
			"INSERT INTO t VALUES (11, 404, 'CA'); UPDATE t SET id = 12 WHERE id = 1")
		m.converges()
		c.exec("ALTER TABLE t ADD a INT DEFAULT 7; INSERT INTO t VALUES (2, 2, '', 2)")
		if m.converges(); m.counts[database.EventReload] != 0 {
			c.t.Errorf("the table was read again: %s", m.log.text)
		}
		c.exec("TRUNCATE t1")
		m.converges()
		c.exec("DROP TABLE t2")
		m.converges()
	},
	"partition_attached_again": func(c *changeCase) { // the log lacks what happens to it meanwhile
		c.exec(partitioned + "; INSERT INTO t VALUES (2, 2, '')")
		c.mirror().started().follows(true, "BEGIN; ALTER TABLE t DETACH PARTITION t1; UPDATE t1 SET n = 9; DELETE FROM t1 WHERE id = 1; "+
			"ALTER TABLE t ATTACH PARTITION t1 FOR VALUES FROM (0) TO (10); COMMIT")
	},
	"key_widened": func(c *changeCase) {
		c.exec("DROP TABLE t; CREATE TABLE t (id VARCHAR(5) PRIMARY KEY); INSERT INTO t VALUES ('a')")
		c.mirror().started().follows(false, "ALTER TABLE t ALTER id TYPE VARCHAR(9); INSERT INTO t VALUES ('123456789')")
	},
	"key_added_again": func(c *changeCase) { // without it, rows take each other's keys
		c.exec("ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (2, 2, ''), (3, 3, '')")
		m := c.mirror().started()
		m.follows(false, "REINDEX TABLE t")
		m.stop()
		c.exec("BEGIN; ALTER TABLE t DROP CONSTRAINT t_pkey; UPDATE t SET id = id + 1; ALTER TABLE t ADD PRIMARY KEY (id); COMMIT")
		m.restore()
		m.await(database.EventReload, 1)
		m.converges()
	},
	// PeerDB: rows that precede ADD COLUMN lack its default. They keep the first one, whatever it is by the time the job looks.
	"default_of_old_rows": func(c *changeCase) {
		m := c.mirror().started()
		c.exec(`ALTER TABLE t ADD region TEXT NOT NULL DEFAULT 'it''s "{a}"', ADD b BYTEA DEFAULT '\x00ff', ADD e TEXT DEFAULT ''; ` +
			`ALTER TABLE t ALTER region SET DEFAULT 'later', ALTER b DROP DEFAULT; INSERT INTO t VALUES (2)`)
		m.converges()
	},
	// Flink CDC: the snapshot does not quote a key's name, and an update of a row with a string key is lost after the snapshot.
	"quoted_names_and_string_keys": func(c *changeCase) {
		c.exec(`CREATE TABLE "Or""der" ("Key" TEXT COLLATE "POSIX", "select" UUID, n INT, PRIMARY KEY ("select", "Key"));
			INSERT INTO "Or""der" SELECT chr(65 + i % 58) || i, md5((i % 3)::text)::uuid, 0 FROM generate_series(1, 1500) i`)
		m := c.mirror()
		m.await(database.EventRead, 600)
		m.checkpoint()
		c.exec(`UPDATE "Or""der" SET n = 1 WHERE "Key" LIKE '%7'; DELETE FROM "Or""der" WHERE "Key" LIKE '%8'`)
		m.restore()
		m.converges()
	},
	// PeerDB did not take the index of REPLICA IDENTITY USING INDEX for the key. Its INCLUDE columns are no part of that.
	"replica_identity_index": func(c *changeCase) {
		c.exec("ALTER TABLE t ALTER n SET NOT NULL; CREATE UNIQUE INDEX i ON t (n) INCLUDE (note); ALTER TABLE t REPLICA IDENTITY USING INDEX i")
		m := c.mirror().started()
		c.exec("INSERT INTO t VALUES (2, 2, NULL), (3, 3, 'c'); UPDATE t SET id = 10, note = 'z' WHERE id = 1; " +
			"UPDATE t SET n = 20 WHERE id = 2; DELETE FROM t WHERE id = 3")
		if m.converges(); m.counts[database.EventReload] != 0 {
			c.t.Errorf("the table was read again: %s", m.log.text)
		}
	},
	// Logical decoding has no message for ALTER TYPE, although the stored values then print differently.
	"altered_types": func(c *changeCase) {
		c.exec(`CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE TYPE size AS ENUM ('s'); CREATE DOMAIN sizes AS size[];
			CREATE TYPE pair AS (a INT, b sizes); ALTER TABLE t ADD m mood DEFAULT 'sad', ADD p pair DEFAULT '(1,{s})'`)
		m := c.mirror().started()
		c.exec("ALTER TYPE mood ADD VALUE 'fine' BEFORE 'ok'; ALTER TYPE pair RENAME ATTRIBUTE a TO x; ALTER TABLE t ADD z INT")
		c.exec("INSERT INTO t (id, m) VALUES (2, 'fine')")
		if m.converges(); m.counts[database.EventReload] != 0 {
			c.t.Errorf("the table was read again: %s", m.log.text)
		}
		c.exec("ALTER TYPE mood RENAME VALUE 'fine' TO 'good'")
		m.converges()
		for _, change := range []string{"size RENAME VALUE 's' TO 'small'", "pair ADD ATTRIBUTE c INT", "pair DROP ATTRIBUTE x"} {
			m.checkpoint()
			m.stop()
			c.exec("ALTER TYPE " + change)
			m.restore()
			m.converges()
		}
	},
	// Debezium fails on a table whose only unique index has an expression.
	"index_on_an_expression": func(c *changeCase) {
		c.exec("ALTER TABLE t DROP CONSTRAINT t_pkey, REPLICA IDENTITY FULL; CREATE UNIQUE INDEX ON t (id, COALESCE(note, ''))")
		m := c.mirror().started()
		c.exec("INSERT INTO t VALUES (1, NULL, NULL); UPDATE t SET n = 5; DELETE FROM t WHERE note = 'a'")
		m.converges()
	},
	// PeerDB took the new columns of all tables from the catalog when the log had shown those of one (PeerDB-io/peerdb#2723).
	"two_tables_altered_at_once": func(c *changeCase) {
		c.exec("CREATE TABLE u (id INT PRIMARY KEY)")
		m := c.mirror().started()
		m.stop()
		for _, s := range []string{"INSERT INTO u VALUES (1)", "ALTER TABLE t ADD a INT", "ALTER TABLE u ADD b INT", "UPDATE t SET a = 1"} {
			c.exec(s)
		}
		m.restore()
		m.await(database.EventUpdate, 1)
		m.checkpoint()
		m.restore()
		m.follows(false, "INSERT INTO u VALUES (2, 2)")
	},
	// Debezium's snapshot rounded large amounts of money (debezium/dbz#2100), and failed at a generated column (debezium/dbz#2020).
	"money_and_generated_column": func(c *changeCase) {
		c.exec("ALTER TABLE t ADD twice INT GENERATED ALWAYS AS (2 * n) STORED, ADD m MONEY; UPDATE t SET m = '-92233720368547758.08'")
		c.mirror().started().follows(false, "INSERT INTO t (id, n, m) VALUES (2, 2, '92233720368547758.07')", "UPDATE t SET n = 7")
	},
	// Flink CDC confirms changes that were read after the checkpoint, and loses them in a restore. The slot must also advance
	// while only other tables are written, or the server's disk fills up.
	"slot_follows_checkpoints": func(c *changeCase) {
		m := c.mirror().started()
		c.exec("CREATE SCHEMA other; CREATE TABLE other.busy AS SELECT generate_series(1, 1000)")
		written := c.column("SELECT pg_current_wal_lsn() - '0/0'")[0]
		confirmed := "SELECT 1 FROM pg_replication_slots WHERE slot_name = current_database() AND confirmed_flush_lsn - '0/0' >= "
		m.until(func() bool { return len(c.column(confirmed+written)) > 0 || m.checkpoint().LSN == 0 })
		at := m.checkpoint().LSN
		c.exec("INSERT INTO t VALUES (2, 2, '')")
		m.converges()
		m.until(func() bool { return len(c.column(fmt.Sprint(confirmed, at))) > 0 })
		m.restore()
		m.converges()
	},
}
