package pipeline

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	st "github.com/weirstream/weir/sql/storetest"
)

// A table is rewritten while the job is down, and while it runs. The default behavior keeps a dropped partition, and applies deletes.
func TestLenientKeepsPartitionsAndAppliesDeletes(t *testing.T) {
	db := servertest.Postgres(t)
	run := func(text string) {
		t.Helper()
		_, err := db.DB.Exec(text)
		st.Must(t, err)
	}
	run(`CREATE TABLE t (id int PRIMARY KEY, v int, w int) PARTITION BY RANGE (id); CREATE TABLE old PARTITION OF t FOR VALUES FROM (1) TO (3);
		CREATE TABLE new PARTITION OF t DEFAULT; INSERT INTO t SELECT n, n FROM generate_series(1, 7) n`)
	p, err := Parse("p.yaml", fmt.Sprintf(`
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: weir, password: x, tables: 'postgres.public.t', slot.name: archive}
sink: {type: jdbc, url: 'jdbc:postgresql://%s/postgres', username: weir}
route: [{source-table: public.t, sink-table: archive.t}]`, db.Port, db.Address))
	st.Must(t, err)
	config := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: 50 * time.Millisecond}
	for _, c := range []struct{ down, running, want string }{
		{"", "", "1 2 3 4 5 6 7"},
		{"DROP TABLE old; DELETE FROM t WHERE id = 3; ALTER TABLE t ALTER v TYPE bigint; UPDATE t SET id = 8 WHERE id = 4", "", "1 2 5 6 7 8"},
		{"", "ALTER TABLE t ALTER w TYPE bigint; DELETE FROM t WHERE id IN (5, 6); INSERT INTO t VALUES (6), (9)", "1 2 6 7 8 9"},
	} {
		run(c.down)
		job, err := p.Job()
		st.Must(t, err)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { _, err := local.Run(ctx, job, config); ended <- err }()
		run(c.running)
		wait.For(t, "the archive has the rows "+c.want, func() error {
			if len(ended) > 0 {
				t.Fatal("the job has ended: ", <-ended)
			}
			var got string
			if err := db.DB.QueryRow("SELECT string_agg(id::text, ' ' ORDER BY id) FROM archive.t").Scan(&got); err != nil || got != c.want {
				return fmt.Errorf("it has %s: %v", got, err)
			}
			return nil
		})
		stop()
		st.Must(t, <-ended)
		config.Restore = "latest"
	}
}

// The key becomes wider in a statement that also computes a column. One deleted key exists only in the wider type.
func TestLenientAppliesDeletesOfMySQL(t *testing.T) {
	db := servertest.MariaDB(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1")
	run := func(statements string) {
		t.Helper()
		for text := range strings.SplitSeq(statements, ";") {
			_, err := db.DB.Exec(text)
			st.Must(t, err)
		}
	}
	p, err := Parse("p.yaml", fmt.Sprintf(`
source: {type: mysql, hostname: 127.0.0.1, port: %d, username: root, password: '', tables: src.t}
sink: {type: jdbc, url: 'jdbc:mysql://%s/dst', username: root}
route: [{source-table: src.t, sink-table: dst.t}]`, db.Port, db.Address))
	st.Must(t, err)
	config := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: 50 * time.Millisecond}
	for _, c := range []struct{ down, want string }{
		{`CREATE DATABASE src; CREATE DATABASE dst; CREATE TABLE src.t (id INT PRIMARY KEY, v INT);
			INSERT INTO src.t (id) VALUES (1), (2), (3), (4)`, "1,2,3,4"},
		{`ALTER TABLE src.t MODIFY id BIGINT, ADD g INT AS (v + 1) STORED; DELETE FROM src.t WHERE id = 1; UPDATE src.t SET v = 0;
			UPDATE src.t SET id = 5000000000 WHERE id = 2; UPDATE src.t SET id = 6 WHERE id > 4`, "3,4,6"},
	} {
		run(c.down)
		job, err := p.Job()
		st.Must(t, err)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { _, err := local.Run(ctx, job, config); ended <- err }()
		wait.For(t, "the archive has the rows "+c.want, func() error {
			if len(ended) > 0 {
				t.Fatal("the job has ended: ", <-ended)
			}
			var got string
			if err := db.DB.QueryRow("SELECT GROUP_CONCAT(id ORDER BY id) FROM dst.t").Scan(&got); err != nil || got != c.want {
				return fmt.Errorf("it has %s: %v", got, err)
			}
			return nil
		})
		stop()
		st.Must(t, <-ended)
		config.Restore = "latest"
	}
}
