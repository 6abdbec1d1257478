package kafka_test

import (
	"bytes"
	"context"
	"maps"
	"math/rand/v2"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// Numbers go through two topics while subtasks and the job fail at random moments, and the broker is killed once. In the end each must
// be there once.
func TestKills(t *testing.T) {
	t.Parallel()
	each(t, 2, testKills)
}

func testKills(t *testing.T, s server) {
	const n, rate, kills = 12_000, 3000, 8
	cluster := s.cluster()
	for _, topic := range []string{"first", "second"} {
		if err := create(t.Context(), cluster, topic, 2); err != nil {
			t.Fatal(err)
		}
	}
	job := stream.NewJob("kills")
	made := stream.From(job, generator.New(n, func(i int64, v *int64) flow.Time { *v = i; return flow.MinTime }, generator.Rate(rate), generator.Splits(2)),
		stream.NoWatermarks[int64](), stream.UID("made"))
	sink := func(topic string) kafka.SinkConfig[int64] {
		return kafka.SinkConfig[int64]{Cluster: cluster, Topic: topic, Format: format.JSON[int64](), ExactlyOnce: true}
	}
	made.To(kafka.Sink(sink("first")), stream.UID("first"))
	stream.From(job, kafka.Source(kafka.SourceConfig[int64]{Cluster: cluster, Topics: []string{"first"}, Format: format.JSON[int64]()}),
		stream.NoWatermarks[int64](), stream.UID("read")).To(kafka.Sink(sink("second")), stream.UID("second"))
	x, err := local.Start(job, local.Config{Parallelism: 2, CheckpointDir: t.TempDir(), CheckpointInterval: 100 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()

	rng := rand.New(rand.NewPCG(1, 0))
	for i := range kills {
		wait.Elapse(time.Duration(100+rng.IntN(600)) * time.Millisecond) // between two faults
		if i == kills/2 {
			s.kill()
			s.start()
			continue
		}
		subtasks := x.Actors()[:0]
		for _, pid := range x.Actors() {
			if strings.Contains(pid.Id, "#") {
				subtasks = append(subtasks, pid)
			}
		}
		if len(subtasks) > 0 {
			x.Inject(subtasks[rng.IntN(len(subtasks))], "chaos")
		}
	}

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	seen := map[string]bool{}
	if err := kafka.Tail(ctx, cluster, []string{"second"}, false, func(m *kafka.Message) bool {
		if seen[string(m.Value)] {
			t.Errorf("%s is there twice", m.Value)
		}
		seen[string(m.Value)] = true
		return len(seen) < n && !t.Failed()
	}); err != nil || len(seen) < n {
		logTransactions(t, cluster, "first", "second")
		t.Fatalf("%d of %d numbers came through, %v; job: %+v", len(seen), n, err, x.Status())
	}
	x.Stop()
	if _, err := x.Wait(); err != nil {
		t.Fatal(err)
	}
	counts := map[string]int{}
	for _, v := range readCommitted(t, cluster, "second") {
		counts[v]++
	}
	for i := range n {
		if c := counts[strconv.Itoa(i)]; c != 1 {
			t.Fatalf("%d is there %d times", i, c)
		}
	}
	if _, real := s.(*apache); real {
		t.Run("kcat", func(t *testing.T) { readByKcat(t, cluster, "second", counts) })
	}
	t.Logf("%d restarts, %d checkpoints", x.Status().Restarts, x.Status().Completed)
}

// readByKcat has a client that shares no code with ours read the committed messages.
func readByKcat(t *testing.T, c kafka.Cluster, topic string, want map[string]int) {
	if _, err := exec.LookPath("kcat"); err != nil {
		t.Skip("make test-all installs kcat")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, "kcat", "-C", "-b", c.Brokers[0], "-t", topic, "-e", "-q", "-m", "120", "-X", "isolation.level=read_committed").Output()
	got := map[string]int{}
	for v := range strings.FieldsSeq(string(out)) {
		got[v]++
	}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("kcat reads %d messages with %d values, want %d: %v", bytes.Count(out, []byte("\n")), len(got), len(want), err)
	}
}

// logTransactions says what readers of committed messages may be waiting for.
func logTransactions(t testing.TB, c kafka.Cluster, topics ...string) {
	t.Helper()
	a := admin(t, c)
	listed, err := a.ListTransactions(context.Background(), nil, nil)
	t.Logf("transactions: %v", err)
	described, _ := a.DescribeTransactions(context.Background(), listed.TransactionalIDs()...)
	for _, x := range described.Sorted() {
		t.Logf("%+v", x)
	}
	stable, _ := a.ListCommittedOffsets(context.Background(), topics...)
	ends, err := a.ListEndOffsets(context.Background(), topics...)
	t.Logf("stable: %v, ends: %v, %v", stable, ends, err)
}
