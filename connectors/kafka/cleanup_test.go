package kafka_test

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// checkpoint writes a value, and returns what a checkpoint has then.
func (a *attempt) checkpoint(value string) *connectors.Recovery {
	a.write(value)
	committables := a.prepare(1)
	states, err := a.writer.Snapshot()
	if err != nil {
		a.t.Fatal(err)
	}
	return &connectors.Recovery{States: states, Committables: committables}
}

func wantCommitted(t *testing.T, c kafka.Cluster, topic string, want ...string) {
	t.Helper()
	got := readCommitted(t, c, topic)
	for end := time.Now().Add(time.Minute); len(got) < len(want) && time.Now().Before(end); { // brokers write markers after they answer
		got = readCommitted(t, c, topic)
	}
	if !slices.Equal(got, want) {
		t.Errorf("topic %s has %q, want %q", topic, got, want)
	}
}

// A run from a savepoint dies, and the next one starts from the same savepoint, which does not know the dead one.
func testSameSavepoint(t *testing.T, cluster kafka.Cluster) {
	start := func(run, topic string, from *connectors.Recovery) *attempt {
		return attemptOf(t, kafka.SinkConfig[string]{Cluster: cluster, Topic: topic}, connectors.WriterContext{Run: run, UID: "same", Restored: from})
	}
	savepoint := start("first", "same", nil).checkpoint("saved")
	start("dead", "same", savepoint).checkpoint("lost")
	clone := start("clone", "elsewhere", savepoint)
	open := clone.checkpoint("undisturbed")
	next := start("next", "same", savepoint)
	next.commit(slices.Concat(savepoint.Committables, next.checkpoint("new").Committables))
	clone.commit(open.Committables)
	wantCommitted(t, cluster, "same", "saved", "new")
}

// Two INSERTs into one table are two steps with one TransactionalID.
func testSharedPrefix(t *testing.T, cluster kafka.Cluster) {
	start := func(run, step string, from *connectors.Recovery) *attempt {
		return attemptOf(t, kafka.SinkConfig[string]{Cluster: cluster, Topic: "shared", TransactionalID: "both"}, connectors.WriterContext{Run: run, UID: step, Restored: from})
	}
	a, b := start("first", "a", nil).checkpoint("a"), start("first", "b", nil).checkpoint("b")
	start("next", "a", a).commit(a.Committables)
	start("next", "b", b).commit(b.Committables)
	wantCommitted(t, cluster, "shared", "a", "b")
}

// A cancelled job aborts a transaction that it has prepared, unless a savepoint has it.
func testEndedJob(t *testing.T, cluster kafka.Cluster) {
	write(t, cluster, "events", "a")
	dir := t.TempDir()
	start := func(topic, from string) *local.Execution {
		job, read := stream.NewJob("ended"), make(chan struct{})
		told := sync.OnceFunc(func() { close(read) })
		stream.From(job, textsOf(cluster, "events", kafka.Position{}), stream.NoWatermarks[string](), stream.UID("in")).To(kafka.Sink(kafka.SinkConfig[string]{
			Cluster: cluster, Topic: topic, Format: format.Text(), ExactlyOnce: true, Key: func(*string) []byte { told(); return nil },
		}), stream.UID(topic))
		x, err := local.Start(job, local.Config{CheckpointDir: dir, Restore: from})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(x.Close)
		select {
		case <-read:
		case <-x.Done():
			t.Fatal(x.Status())
		}
		return x
	}
	x := start("ended", "")
	savepoint, err := x.Savepoint(t.Context(), "saved")
	if err != nil {
		t.Fatal(err)
	}
	open := func() (ids []string) {
		all, err := admin(t, cluster).ListTransactions(t.Context(), nil, []string{"Ongoing"})
		if err != nil {
			t.Fatal(err)
		}
		return slices.DeleteFunc(all.TransactionalIDs(), func(id string) bool { return !strings.HasPrefix(id, "weir/ended/") })
	}
	saved := open()
	if len(saved) != 1 {
		t.Fatalf("open transactions: %q", saved)
	}
	dead := connectors.WriterContext{Run: strings.Split(saved[0], "/")[2], UID: "ended", Subtask: 1}
	attemptOf(t, kafka.SinkConfig[string]{Cluster: cluster, Topic: "ended"}, dead).checkpoint("of a dead process")
	x.Cancel()
	<-x.Done()
	if left := open(); !slices.Equal(left, saved) {
		t.Errorf("open transactions: %q, want %q", left, saved)
	}
	write(t, cluster, "events", "b")
	savepoint, dir = filepath.Join(dir, savepoint), t.TempDir()
	x = start("ended", savepoint)
	x.Stop()
	if _, err := x.Wait(); err != nil {
		t.Fatal(err)
	}
	wantCommitted(t, cluster, "ended", "a", "b")
}
