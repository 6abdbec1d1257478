package database_test

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/weirstream/weir/connectors/database"
	st "github.com/weirstream/weir/sql/storetest"
)

// keyless creates a table h of MySQL with 1,000 rows, many of them equal.
const keyless = "CREATE TABLE h (n INT, note TEXT); INSERT INTO h " +
	"WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 1000) SELECT i % 10, '' FROM s"

// keylessCases are about tables of MySQL without a key, in which a change that is lost or repeated stays visible.
var keylessCases = map[string]func(c *changeCase){
	"negative_zero": func(c *changeCase) { // a delete finds its row only if the snapshot and the log agree on the sign
		c.exec("CREATE TABLE z (d DOUBLE, f FLOAT, n INT); INSERT INTO z VALUES (-1e0 * 0, -1e0 * 0, 1), ('-0', -1e-60, 2), (0, 0, 3)")
		c.mirror().started().follows(false, "UPDATE z SET d = 1, f = 1") // MySQL would print the sign that the source drops
	},
	"keyless_interrupted": func(c *changeCase) { // the second snapshot has seen changes that the log also has, and a TRUNCATE
		c.exec(keyless)
		m := c.mirror()
		m.await(database.EventRead, 100)
		m.checkpoint()
		m.stop()
		c.exec("CREATE TEMPORARY TABLE kept AS SELECT * FROM h; TRUNCATE h; INSERT INTO h SELECT * FROM kept; DELETE FROM h LIMIT 1")
		m.restore()
		m.await(database.EventSnapshotEnd, 1)
		m.checkpoint()
		m.restore()
		c.exec("UPDATE h SET note = 'x' WHERE n = 2 LIMIT 5; DELETE FROM h WHERE n = 3 LIMIT 7")
		m.converges()
		m.counted(100+999+1, 1)
		m.follows(false, "ALTER TABLE h ADD a INT DEFAULT 4; DELETE FROM h WHERE n = 4", "TRUNCATE h; INSERT INTO h VALUES (1, NULL, 1)")
		m.follows(true, "ALTER TABLE h ADD PRIMARY KEY (n)", "ALTER TABLE h DROP PRIMARY KEY; INSERT INTO h VALUES (1, NULL, 1)")
	},
	"keyless_written_meanwhile": func(c *changeCase) { // each restore begins a snapshot between the commits of three writers
		c.exec(keyless)
		ctx, stop := context.WithCancel(c.t.Context())
		var writers sync.WaitGroup
		defer writers.Wait()
		defer stop()
		for range 3 {
			db := c.session().db
			writers.Go(func() {
				for i := 0; i < 2000 && ctx.Err() == nil; i++ {
					if _, err := db.Exec("INSERT INTO h VALUES (-1, '')"); err != nil {
						c.t.Error(err)
					}
				}
			})
		}
		var mirrors []*mirror
		for range 5 {
			m := c.mirror()
			m.await(database.EventSnapshotEnd, 1)
			mirrors = append(mirrors, m)
		}
		stop()
		writers.Wait()
		for _, m := range mirrors {
			m.converges()
		}
	},
	"keyless_divided_transaction": func(c *changeCase) { // it has more rows than a checkpoint waits for, the queue and the socket hold
		c.exec(keyless + "; CREATE USER divided@'127.0.0.1'; GRANT ALL ON *.* TO divided@'127.0.0.1'")
		c.config.URL = "mysql://divided@" + c.Address + "/"
		m := c.mirror().started()
		c.exec("BEGIN; UPDATE t SET n = 1; INSERT INTO h SELECT a.n, REPEAT('x', 500) FROM h a, h b WHERE b.n = 0 AND a.n < 4; " +
			"DELETE FROM t; COMMIT")
		for range 2 {
			m.await(database.EventInsert, 1)
			if p := m.checkpoint(); !p.InTransaction {
				c.t.Errorf("a checkpoint after %v has %+v", m.counts, p)
			}
			m.restore()
		}
		m.await(database.EventInsert, 1)
		for _, id := range c.column("SELECT id FROM information_schema.processlist WHERE user = 'divided' AND command LIKE 'Binlog%'") {
			_, _ = c.db.Exec("KILL " + id) // that of an earlier attempt may have ended
		}
		m.await(database.EventDelete, 1)
		c.exec("INSERT INTO h VALUES (0, 'next')")
		if m.converges(); m.counts[database.EventInsert] != 40001 || m.counts[database.EventReload] != 0 {
			c.t.Errorf("the events are %v", m.counts)
		}
	},
	"keyless_prepared": func(c *changeCase) {
		c.exec(keyless)
		m := c.mirror().started()
		m.follows(false, "XA START 'k'; INSERT INTO h VALUES (1, ''); XA END 'k'; XA PREPARE 'k'; XA COMMIT 'k'")
		m.follows(false, "XA START 'k'; DELETE FROM h WHERE n = 1; XA END 'k'; XA PREPARE 'k'; XA ROLLBACK 'k'")
	},
	"keyless_open_writer": func(c *changeCase) { // only MySQL waits for it
		c.exec(keyless)
		other := c.session()
		other.exec("BEGIN; INSERT INTO h VALUES (1, 'late')")
		m := c.mirror()
		m.until(func() bool { return m.counts[database.EventRead] > 0 || m.log.has("for an open transaction") })
		other.exec("COMMIT")
		m.converges()
	},
	"keyless_rights": func(c *changeCase) {
		const user = " reader@'127.0.0.1'"
		c.exec(keyless + "; CREATE USER" + user + "; GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO" + user +
			"; GRANT SELECT ON " + c.name + ".* TO" + user)
		config := database.CaptureConfig{Server: database.Server{URL: "mysql://reader@" + c.Address + "/"}, Filter: c.selects}
		plan, err := database.DescribeCapture(c.t.Context(), config)
		st.Must(c.t, err)
		if strings.Contains(fmt.Sprint(plan.Problems), "GRANT LOCK TABLES") != onMySQL {
			c.t.Errorf("the problems are %q", plan.Problems)
		}
		if onMySQL {
			c.mirrorOf(config).fails("GRANT LOCK TABLES")
			c.exec("GRANT LOCK TABLES ON " + c.name + ".* TO" + user)
		}
		c.mirrorOf(config).converges()
		rows := 0
		st.Must(c.t, database.ReadRows(c.t.Context(), config, database.TableName{Schema: c.name, Name: "h"}, nil, func(*database.Event) error {
			rows++
			return nil
		}))
		config.SnapshotOnly = true
		m := c.mirrorOf(config)
		if m.until(func() bool { return m.ended }); rows != 1+1000 || m.counts[database.EventRead] != 1001 {
			c.t.Errorf("ReadRows has %d events, and a snapshot %v", rows, m.counts)
		}
	},
}
