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

// archiveStage has the statements that run while the job is down and while it runs, and the values that the archive then has.
type archiveStage struct{ down, running, want string }

// archiveCase is a table src.t, which is copied to dst.t with the default behavior unless more says otherwise.
type archiveCase struct {
	more   string // further keys of the sink, and further sections of the file
	shown  string // an expression over the archive's rows
	stages []archiveStage
}

const (
	byCode       = "transform: [{source-table: src.t, primary-keys: code}]"
	softDeleted  = `transform: [{source-table: src.t, projection: '\*, __data_event_type__ AS op', converter-after-transform: SOFT_DELETE}]`
	keepsDropped = "  exclude.schema.changes: [drop.table]\npipeline: {schema.change.behavior: evolve}"
)

// follow runs a case. source and sink have the keys of those sections.
func (c archiveCase) follow(t *testing.T, db *servertest.Database, source, sink string) {
	run := func(statements string) {
		t.Helper()
		if statements != "" {
			_, err := db.DB.Exec(statements)
			st.Must(t, err)
		}
	}
	p, err := Parse("p.yaml", fmt.Sprintf("source: {hostname: 127.0.0.1, port: %d, password: '', %s}\n"+
		"route: [{source-table: src.t, sink-table: dst.t}]\nsink:\n  type: jdbc\n  %s\n%s", db.Port, source, sink, c.more))
	st.Must(t, err)
	config := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: 50 * time.Millisecond}
	for _, stage := range c.stages {
		run(stage.down)
		job, err := p.Job()
		st.Must(t, err)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { _, err := local.Run(ctx, job, config); ended <- err }()
		run(stage.running)
		wait.For(t, "the archive has the rows "+stage.want, func() error {
			if len(ended) > 0 {
				t.Fatal("the job has ended: ", <-ended)
			}
			rows, err := db.DB.Query("SELECT CONCAT(" + c.shown + ") FROM dst.t ORDER BY 1")
			if err != nil {
				return err
			}
			defer rows.Close()
			var got []string
			for rows.Next() {
				got = append(got, "")
				st.Must(t, rows.Scan(&got[len(got)-1]))
			}
			if strings.Join(got, " ") != stage.want {
				return fmt.Errorf("it has %s: %v", got, rows.Err())
			}
			return nil
		})
		stop()
		st.Must(t, <-ended)
		config.Restore = "latest"
	}
}

// A table is rewritten while the job is down, or while it runs. Its archive keeps a dropped partition, and gets the deletes.
func TestArchivesOfPostgres(t *testing.T) {
	db := servertest.Postgres(t)
	const create = `CREATE TABLE src.t (id int PRIMARY KEY, code text, v int); ALTER TABLE src.t REPLICA IDENTITY FULL;
		INSERT INTO src.t VALUES (1, 'a', 1), (2, 'b', 2), (3, 'c', 3)`
	const changes = `DELETE FROM src.t WHERE id = 1; UPDATE src.t SET code = 'd' WHERE id = 2;
		ALTER TABLE src.t ALTER v TYPE bigint, ADD r float DEFAULT random(); INSERT INTO src.t VALUES (5, 'e', 5)`
	for name, c := range map[string]archiveCase{
		"partitions": {"", "id", []archiveStage{
			{`CREATE TABLE src.t (id int PRIMARY KEY, v int, w int) PARTITION BY RANGE (id);
				CREATE TABLE src.old PARTITION OF src.t FOR VALUES FROM (1) TO (3); CREATE TABLE src.new PARTITION OF src.t DEFAULT;
				INSERT INTO src.t SELECT n, n FROM generate_series(1, 7) n`, "", "1 2 3 4 5 6 7"},
			{`DROP TABLE src.old; DELETE FROM src.t WHERE id = 3; ALTER TABLE src.t ALTER v TYPE bigint;
				UPDATE src.t SET id = 8 WHERE id = 4`, "", "1 2 5 6 7 8"},
			{"", "ALTER TABLE src.t ALTER w TYPE bigint; DELETE FROM src.t WHERE id IN (5, 6); INSERT INTO src.t VALUES (6), (9)", "1 2 6 7 8 9"},
		}},
		"primary_keys": {byCode, "code", []archiveStage{{create, "", "a b c"}, {changes, "", "c d e"}}},
		"soft_delete": {softDeleted + "\npipeline: {schema.change.behavior: evolve}", "code, v, op = '-D'", []archiveStage{
			{create, "", "a1f b2f c3f"}, {changes, "", "a1t c3f d2f e5f"},
			{"", "TRUNCATE src.t; INSERT INTO src.t VALUES (6, 'f', 6)", "a1t c3f d2f e5f f6f"},
		}},
		// The target is a mirror until its table is dropped and created again.
		"created_again": {keepsDropped, "id", []archiveStage{
			{create, "", "1 2 3"}, {changes, "", "2 3 5"},
			{"DROP TABLE src.t; CREATE TABLE src.t (id int PRIMARY KEY, v int); INSERT INTO src.t VALUES (6), (7)", "", "2 3 5 6 7"},
			{"ALTER TABLE src.t ADD r float DEFAULT random(); DELETE FROM src.t WHERE id = 6; INSERT INTO src.t VALUES (8)", "", "2 3 5 7 8"},
		}},
		"mirror_with_new_key": {keepsDropped, "id, code", []archiveStage{
			{create, "", "1a 2b 3c"},
			{`ALTER TABLE src.t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (code, id), ADD r float DEFAULT random();
				DELETE FROM src.t WHERE id = 1; INSERT INTO src.t VALUES (2, 'x')`, "", "2b 2x 3c"},
		}},
		"retyped_key": {"", "id", []archiveStage{
			{create, "", "1 2 3"}, {"DELETE FROM src.t WHERE id = 1; ALTER TABLE src.t ALTER id TYPE numeric(19)", "", "2 3"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := db.DB.Exec("DROP SCHEMA IF EXISTS src, dst CASCADE; CREATE SCHEMA src")
			st.Must(t, err)
			c.follow(t, db, "type: postgres, username: weir, tables: postgres.src.t, slot.name: "+name,
				fmt.Sprintf("url: 'jdbc:postgresql://%s/postgres'\n  username: weir", db.Address))
		})
	}
}

func TestArchivesLoseRowsOnlyToFullNames(t *testing.T) {
	file := strings.Replace(resyncFile, "type: iceberg", "type: iceberg, include.schema.changes: [drop, truncate.table]", 1)
	if got := fmt.Sprint(define(t, file).options.Explicit); got != "[truncate.table]" {
		t.Errorf("the explicit changes are %s", got)
	}
}

func TestArchivesOfMySQL(t *testing.T) {
	db := servertest.MariaDB(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1")
	const create = `CREATE TABLE src.t (id INT PRIMARY KEY, code VARCHAR(5), v INT);
		INSERT INTO src.t VALUES (1, 'a', 1), (2, 'b', 2), (3, 'c', 3)`
	const changes = `ALTER TABLE src.t ADD g INT AS (v + 1) STORED FIRST; DELETE FROM src.t WHERE id = 1;
		UPDATE src.t SET code = 'd' WHERE id = 2; INSERT INTO src.t (id, code, v) VALUES (5, 'e', 5)`
	byID := func(statements, want string) archiveCase {
		return archiveCase{"", "id", []archiveStage{{create, "", "1 2 3"}, {statements, "", want}}}
	}
	for name, c := range map[string]archiveCase{
		// One deleted key exists only in the wider type.
		"wider_key": byID(`ALTER TABLE src.t MODIFY id BIGINT, ADD g INT AS (v + 1) STORED; DELETE FROM src.t WHERE id = 1;
			UPDATE src.t SET v = 0; UPDATE src.t SET id = 5000000000 WHERE id = 2; UPDATE src.t SET id = 6 WHERE id > 4`, "3 6"),
		"retyped_key": byID("ALTER TABLE src.t MODIFY id DECIMAL(19); DELETE FROM src.t WHERE id = 1", "2 3"),
		// The new column has the place and the type of the key, and the key of another row as its value.
		"unlogged_ddl": byID(`SET sql_log_bin = 0; ALTER TABLE src.t ADD x INT DEFAULT 3 FIRST; SET sql_log_bin = 1;
			DELETE FROM src.t WHERE id = 1`, "2 3"),
		"minimal_rows": byID("SET binlog_row_image = MINIMAL; DELETE FROM src.t WHERE id = 1; SET binlog_row_image = FULL", "2 3"),
		"primary_keys": {byCode, "code", []archiveStage{{create, "", "a b c"}, {changes, "", "c d e"}}},
		"soft_delete":  {softDeleted, "code, v, op = '-D'", []archiveStage{{create, "", "a10 b20 c30"}, {changes, "", "a11 c30 d20 e50"}}},
		// The target is a mirror until its table is dropped and created again.
		"created_again": {keepsDropped, "id", []archiveStage{
			{create, "", "1 2 3"}, {changes, "", "2 3 5"},
			{"DROP TABLE src.t; CREATE TABLE src.t (id INT PRIMARY KEY, v INT); INSERT INTO src.t (id) VALUES (6), (7)", "", "2 3 5 6 7"},
			{"ALTER TABLE src.t ADD h INT AS (v + 1) STORED; DELETE FROM src.t WHERE id = 6; INSERT INTO src.t (id) VALUES (8)", "", "2 3 5 7 8"},
		}},
		"mirror_with_new_key": {keepsDropped, "id, code", []archiveStage{
			{create, "", "1a 2b 3c"},
			{`ALTER TABLE src.t DROP PRIMARY KEY, ADD PRIMARY KEY (code, id);
				DELETE FROM src.t WHERE id = 1; INSERT INTO src.t VALUES (2, 'x', 0)`, "", "2b 2x 3c"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := db.DB.Exec("DROP DATABASE IF EXISTS src; DROP DATABASE IF EXISTS dst; CREATE DATABASE src; CREATE DATABASE dst")
			st.Must(t, err)
			c.follow(t, db, "type: mysql, username: root, tables: src.t", fmt.Sprintf("url: 'jdbc:mysql://%s/dst'\n  username: root", db.Address))
		})
	}
}
