//go:build linux

package pipeline

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/local"
	st "github.com/weirstream/weir/sql/storetest"
)

const transientFile = `
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: weir, tables: postgres.public.\.*, slot.name: everything}
sink: {type: kafka, properties.bootstrap.servers: "PLAINTEXT://%s", topic: all}
pipeline: {schema.change.behavior: evolve}`

// resumingJob returns a function that runs some statements while a job is down, resumes the job, and checks its next messages.
func resumingJob(t *testing.T) func(statements string, want ...string) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipeline-sources runs it")
	}
	db := servertest.Postgres(t)
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "all"))
	st.Must(t, err)
	t.Cleanup(broker.Close)
	p, err := Parse("p.yaml", fmt.Sprintf(transientFile, db.Port, broker.ListenAddrs()[0]))
	st.Must(t, err)
	config, seen := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: 50 * time.Millisecond}, 0
	return func(statements string, want ...string) {
		_, err := db.DB.Exec(statements)
		st.Must(t, err)
		job, err := p.Job()
		st.Must(t, err)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { _, err := local.Run(ctx, job, config); ended <- err }()
		messages := strings.Split(strings.TrimSpace(consume(t, broker, "all", seen+len(want))), "\n")[seen:]
		stop()
		st.Must(t, <-ended)
		for i := range want {
			st.Has(t, messages[i], want[i])
		}
		config.Restore, seen = "latest", seen+len(want)
	}
}

// A table is created, altered and dropped while the job is down, and another takes its name.
func TestSourcePostgresTransientTable(t *testing.T) {
	attempt := resumingJob(t)
	attempt("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE PUBLICATION everything FOR ALL TABLES", `"after":{"id":1}`)
	attempt(`CREATE TABLE brief (id int PRIMARY KEY); INSERT INTO brief VALUES (2); ALTER TABLE brief ADD v text;
		UPDATE brief SET v = 'a'; DELETE FROM brief; DROP TABLE brief; CREATE TABLE brief (k text PRIMARY KEY); INSERT INTO brief VALUES ('b')`,
		`"after":{"id":2}`, `"after":{"id":2,"v":"a"}`, `"before":{"id":2`, `"after":{"k":"b"}`)
	attempt("INSERT INTO brief VALUES ('c')", `"after":{"k":"c"}`)
}

// The log shows a new table, but its logged rows are not those that the table has.
func TestSourcePostgresNewTableIsCorrected(t *testing.T) {
	attempt := resumingJob(t)
	attempt("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE PUBLICATION everything FOR TABLES IN SCHEMA public",
		`"after":{"id":1}`)
	attempt("CREATE TABLE u (id int PRIMARY KEY, n int); INSERT INTO u VALUES (1, 1); ALTER TABLE u ALTER n TYPE bigint USING n + 1",
		`"before":null,"after":{"id":1,"n":1}`, `"before":{"id":1,"n":1},"after":{"id":1,"n":2}`)
	attempt(`CREATE SCHEMA staging; CREATE TABLE staging.moved (id int PRIMARY KEY); INSERT INTO staging.moved VALUES (1);
		ALTER TABLE staging.moved SET SCHEMA public; INSERT INTO moved VALUES (2)`,
		`"before":null,"after":{"id":2}`, `"before":null,"after":{"id":1}`)
}
