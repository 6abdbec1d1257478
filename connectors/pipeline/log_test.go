//go:build linux

package pipeline

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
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
	// The filter rejects row 3, which must not become a delete. The new copy corrects only the row that the DDL has changed.
	attempt(`ALTER TABLE other ADD note text; INSERT INTO other VALUES (7, 'a'); INSERT INTO t VALUES (2, 2), (3, 0);
		DELETE FROM t WHERE id = 2; ALTER TABLE t ALTER v TYPE bigint USING v * 2; INSERT INTO t VALUES (4, 4000000000)`, "public.t",
		"c null {id:2,v:2}", "d {id:2,v:2} null", "c null {id:4,v:4000000000}", "u {id:1,v:1} {id:1,v:2}")
	attempt("ALTER TABLE other RENAME TO renamed", "public.renamed", "c null {id:7,note:a}")
}

const correctedFile = `
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: weir, tables: postgres.public.t\.*, slot.name: corrected}
sink: {type: kafka, properties.bootstrap.servers: "%s", topic: all, sink.delivery-guarantee: exactly-once}
pipeline: {schema.change.behavior: evolve}`

// sumOfTopic adds up the committed messages of the topic "all".
func sumOfTopic(t *testing.T, cluster kafka.Cluster) string {
	values, err := cluster.Sample(t.Context(), "all", 1000)
	st.Must(t, err)
	sum := map[string]int{}
	for _, value := range values {
		before, after := rowsOfMessage(t, value)
		sum[before]--
		sum[after]++
	}
	maps.DeleteFunc(sum, func(row string, n int) bool { return row == "" || n == 0 })
	return fmt.Sprint(sum)
}

func TestTopicAddsUpAfterLaterCopies(t *testing.T) {
	db := servertest.Postgres(t)
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "all"))
	st.Must(t, err)
	defer broker.Close()
	config := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: 100 * time.Millisecond}
	for _, step := range []struct{ statements, request, sum, warning string }{
		{statements: `CREATE TABLE t (id int PRIMARY KEY, v text) PARTITION BY RANGE (id); CREATE TABLE rest PARTITION OF t DEFAULT;
			CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (3); INSERT INTO t VALUES (1, 'a'), (3, 'c'), (4, 'd');
			CREATE TABLE tags (v text); ALTER TABLE tags REPLICA IDENTITY FULL; INSERT INTO tags VALUES ('x'), ('x')`, sum: "1a:1 3c:1 4d:1 x:2"},
		{statements: "INSERT INTO t VALUES (2, 'b'); DROP TABLE low", sum: "3c:1 4d:1 x:2"},
		{statements: "INSERT INTO t VALUES (5, 'e')", request: "public.t", sum: "3c:1 4d:1 5e:1 x:2"},
		{statements: "ALTER TABLE tags ALTER v TYPE text USING upper(v)", sum: "3c:1 4d:1 5e:1 x:2", warning: "reload JOB public.tags"},
		{statements: "INSERT INTO tags VALUES ('Y')", request: "public.tags", sum: "3c:1 4d:1 5e:1 X:2 Y:1"},
		{statements: "DELETE FROM t WHERE id > 3; DELETE FROM tags WHERE v = 'Y'", request: ResyncMirrors, sum: "3c:1 X:2"},
	} {
		_, err := db.DB.Exec(step.statements)
		st.Must(t, err)
		p, err := Parse("p.yaml", fmt.Sprintf(correctedFile, db.Port, broker.ListenAddrs()[0]))
		st.Must(t, err)
		if step.request == ResyncMirrors {
			wait.For(t, "the slot is lost", func() error { _, err := db.DB.Exec("SELECT pg_drop_replication_slot('corrected')"); return err })
			config.CheckpointDir, config.Restore = t.TempDir(), ""
			_, err = p.Resync(step.request)
		} else if step.request != "" {
			err = p.Reload(step.request, step.request)
		}
		st.Must(t, err)
		job, err := p.Job()
		st.Must(t, err)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { _, err := local.Run(ctx, job, config); ended <- err }()
		wait.For(t, step.statements, func() error {
			sum := sumOfTopic(t, kafka.Cluster{Brokers: broker.ListenAddrs()})
			status, err := latestStatus(p, config.CheckpointDir)
			if err != nil || sum != "map["+step.sum+"]" || strings.Count(fmt.Sprint(status.Tables), "following") != 2 ||
				(step.warning == "") != (status.Warnings == nil) || !strings.Contains(fmt.Sprint(status.Warnings), step.warning) {
				return errors.Join(err, fmt.Errorf("the sum is %s, and the status %v", sum, status))
			}
			return nil
		})
		stop()
		st.Must(t, <-ended)
		config.Restore = "latest"
	}
}

func latestStatus(p *Pipeline, dir string) (*cdcreport.Status, error) {
	jobs, _ := filepath.Glob(dir + "/*") // the pattern is valid
	if len(jobs) != 1 {
		return nil, fmt.Errorf("the directories of jobs are %q", jobs)
	}
	c, err := inspect.Open(jobs[0])
	if err != nil {
		return nil, err
	}
	status, err := p.Status(c)
	if err == nil {
		status.Position = nil // it would fill the message of a failure
	}
	return status, err
}
