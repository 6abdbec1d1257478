//go:build linux

package pipeline

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/local"
)

const shardsFile = `
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: weir, tables: postgres.public.\.*, slot.name: shards}
sink: {type: kafka, properties.bootstrap.servers: "PLAINTEXT://%s"}
transform:
  - source-table: public.shard_\d
    projection: \*, __table_name__ AS shard, __data_event_type__ AS op
    filter: v <> 'hidden'
    primary-keys: shard, id
    converter-after-transform: SOFT_DELETE
route: [{source-table: public.shard_\d, sink-table: all}]
pipeline: {schema.change.behavior: ignore}`

func TestShardsIntoKafka(t *testing.T) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-transforms runs it")
	}
	db := servertest.Postgres(t)
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "all"))
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	p, err := Parse("p.yaml", fmt.Sprintf(shardsFile, db.Port, broker.ListenAddrs()[0]))
	if err != nil {
		t.Fatal(err)
	}
	config, seen := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: 50 * time.Millisecond}, 0
	// attempt runs statements, and then the job until it has written further messages with these new rows, in any order.
	attempt := func(statements string, rows ...string) {
		t.Helper()
		_, err := db.DB.Exec(statements)
		job, err2 := p.Job()
		if err != nil || err2 != nil {
			t.Fatal(err, err2)
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { _, err := local.Run(ctx, job, config); ended <- err }()
		messages := strings.Split(strings.TrimSpace(consume(t, broker, "all", seen+len(rows))), "\n")[seen:]
		stop()
		if err := <-ended; err != nil || len(messages) != len(rows) {
			t.Fatalf("%v after %q", err, messages)
		}
		for _, row := range rows {
			if !slices.ContainsFunc(messages, func(m string) bool { return strings.Contains(m, `"after":`+row) }) {
				t.Errorf("%s is not in %q", row, messages)
			}
		}
		config.Restore, seen = "latest", seen+len(rows)
	}
	attempt(`CREATE TABLE shard_1 (id int PRIMARY KEY, v text); CREATE TABLE shard_2 (id int PRIMARY KEY, v text);
		ALTER TABLE shard_1 REPLICA IDENTITY FULL; INSERT INTO shard_1 VALUES (1, NULL), (2, 'hidden'); INSERT INTO shard_2 VALUES (1, 'b')`,
		`{"id":1,"v":null,"shard":"shard_1","op":"+I"}`, `{"id":1,"v":"b","shard":"shard_2","op":"+I"}`)
	// shard_2 logs only the key of its delete, which stops it.
	attempt(`DELETE FROM shard_1; DELETE FROM shard_2; INSERT INTO shard_2 VALUES (2, 'stopped');
		ALTER TABLE shard_1 ADD extra int; INSERT INTO shard_1 VALUES (3, 'c', 5)`,
		`{"id":1,"v":null,"shard":"shard_1","op":"-D"}`, `{"id":3,"v":"c","shard":"shard_1","op":"+I"}`)
	attempt(`INSERT INTO shard_2 VALUES (3, 'stopped'); UPDATE shard_1 SET v = 'd'`, `{"id":3,"v":"d","shard":"shard_1","op":"+U"}`)
}
