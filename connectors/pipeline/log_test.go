//go:build linux

package pipeline

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/local"
	st "github.com/weirstream/weir/sql/storetest"
)

const logFile = `
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: weir, tables: postgres.public.\.*, slot.name: log}
sink: {type: kafka, properties.bootstrap.servers: "%s"}
transform: [{source-table: public.t, filter: v > 0}]
pipeline: {schema.change.behavior: evolve}`

var messageRows = regexp.MustCompile(`"before":(null|{.*?}),"after":(null|{.*?}),"op":"(.)"`)

func TestTopicGetsEachChangeOnce(t *testing.T) {
	db := servertest.Postgres(t)
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "public.t", "public.other", "public.renamed"))
	st.Must(t, err)
	defer broker.Close()
	p, err := Parse("p.yaml", fmt.Sprintf(logFile, db.Port, broker.ListenAddrs()[0]))
	st.Must(t, err)
	config, seen := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: 50 * time.Millisecond}, map[string]int{}
	// attempt runs statements while the job is down, and then the job until a topic has further messages.
	attempt := func(statements, topic string, want ...string) {
		t.Helper()
		_, err := db.DB.Exec(statements)
		st.Must(t, err)
		job, err := p.Job()
		st.Must(t, err)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { _, err := local.Run(ctx, job, config); ended <- err }()
		messages := messageRows.FindAllStringSubmatch(consume(t, broker, topic, seen[topic]+len(want)), -1)
		stop()
		st.Must(t, <-ended)
		var got []string
		for _, m := range messages[seen[topic]:] {
			got = append(got, strings.ReplaceAll(m[3]+" "+m[1]+" "+m[2], `"`, ""))
		}
		st.Equal(t, got, want...)
		config.Restore, seen[topic] = "latest", len(messages)
	}
	attempt(`CREATE TABLE t (id int PRIMARY KEY, v int); ALTER TABLE t REPLICA IDENTITY FULL; CREATE TABLE other (id int PRIMARY KEY);
		INSERT INTO t VALUES (1, 1)`, "public.t", "c null {id:1,v:1}")
	// The filter rejects row 3, which must not become a delete. The new copy adds no row.
	attempt(`ALTER TABLE other ADD note text; INSERT INTO other VALUES (7, 'a'); INSERT INTO t VALUES (2, 2), (3, 0);
		DELETE FROM t WHERE id = 2; ALTER TABLE t ALTER v TYPE bigint; INSERT INTO t VALUES (4, 4000000000)`, "public.t",
		"c null {id:2,v:2}", "d {id:2,v:2} null", "c null {id:4,v:4000000000}",
		"u {id:1,v:1} {id:1,v:1}", "u {id:4,v:4000000000} {id:4,v:4000000000}")
	attempt("ALTER TABLE other RENAME TO renamed", "public.renamed", "c null {id:7,note:a}")
}
