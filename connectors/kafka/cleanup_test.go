package kafka_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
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
	var got []string
	wait.For(t, "the brokers have written their markers", func() error { // they do so after they answer
		got = readCommitted(t, c, topic)
		if len(got) < len(want) {
			return fmt.Errorf("topic %s has %q, want %q", topic, got, want)
		}
		return nil
	})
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

// The same for a sink whose messages choose their topics, as a pipeline's do.
func testTopicsOfMessages(t *testing.T, cluster kafka.Cluster) {
	start := func(run, topic string, from *connectors.Recovery) *attempt {
		encode := func(v *string, _ flow.Time, m *kafka.Message) error {
			m.Topic, m.Value = topic, []byte(*v)
			return nil
		}
		config := kafka.SinkConfig[string]{Cluster: cluster, Encode: encode}
		return attemptOf(t, config, connectors.WriterContext{Run: run, UID: "chosen", Restored: from})
	}
	saved := start("first", "chosen", nil).checkpoint("saved")
	start("dead", "chosen", saved).checkpoint("lost")
	clone := start("clone", "chosen-elsewhere", saved)
	open := clone.checkpoint("undisturbed")
	next := start("next", "chosen", saved)
	next.commit(slices.Concat(saved.Committables, next.checkpoint("new").Committables))
	clone.commit(open.Committables)
	wantCommitted(t, cluster, "chosen", "saved", "new")
	wantCommitted(t, cluster, "chosen-elsewhere", "undisturbed")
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

// A job that is cancelled behind a savepoint leaves nothing open. The next one writes each result once, whether it starts from the
// savepoint or from the latest checkpoint.
func testEndedJob(t *testing.T, cluster kafka.Cluster) {
	t.Run("from the savepoint", func(t *testing.T) { cancelAndResume(t, cluster, "ended", false) })
	t.Run("from the latest", func(t *testing.T) { cancelAndResume(t, cluster, "resumed", true) })
}

func cancelAndResume(t *testing.T, cluster kafka.Cluster, topic string, latest bool) {
	events := topic + "-events"
	write(t, cluster, events, "a")
	dir := t.TempDir()
	start := func(from string) *local.Execution {
		job, read := stream.NewJob(topic), make(chan struct{})
		told := sync.OnceFunc(func() { close(read) })
		stream.From(job, textsOf(cluster, events, kafka.Position{}), stream.NoWatermarks[string](), stream.UID("in")).To(kafka.Sink(kafka.SinkConfig[string]{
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
	x := start("")
	savepoint, err := x.Savepoint(t.Context(), "saved")
	if err != nil {
		t.Fatal(err)
	}
	open := func() (ids []string) {
		all, err := admin(t, cluster).ListTransactions(t.Context(), nil, []string{"Ongoing"})
		if err != nil {
			t.Fatal(err)
		}
		return slices.DeleteFunc(all.TransactionalIDs(), func(id string) bool { return !strings.HasPrefix(id, "weir/"+topic+"/") })
	}
	saved := open()
	if len(saved) != 1 {
		t.Fatalf("open transactions: %q", saved)
	}
	dead := connectors.WriterContext{Run: strings.Split(saved[0], "/")[2], UID: topic, Subtask: 1}
	attemptOf(t, kafka.SinkConfig[string]{Cluster: cluster, Topic: topic}, dead).checkpoint("of a dead process")
	x.Cancel()
	<-x.Done()
	if left := open(); len(left) > 0 {
		t.Errorf("open transactions: %q", left)
	}
	wantCommitted(t, cluster, topic, "a")
	write(t, cluster, events, "b")
	from := "latest"
	if !latest {
		from, dir = filepath.Join(dir, savepoint), t.TempDir()
	}
	x = start(from)
	x.Stop()
	if _, err := x.Wait(); err != nil {
		t.Fatal(err)
	}
	wantCommitted(t, cluster, topic, "a", "b")
}

// What a dead run has left open is ended as its checkpoint says. Other runs are left alone, and the job can still resume.
func testLeftovers(t *testing.T, cluster kafka.Cluster) {
	start := func(run string, from *connectors.Recovery) *attempt {
		return attemptOf(t, kafka.SinkConfig[string]{Cluster: cluster, Topic: "left"}, connectors.WriterContext{Run: run, UID: "left/over", Restored: from})
	}
	dead, living := start("killed", nil), start("living", nil)
	last := dead.checkpoint("kept")
	dead.checkpoint("lost")
	other := living.checkpoint("other")
	all, err := kafka.Leftovers(t.Context(), cluster, "killed", last.Committables)
	if err != nil || len(all) != 2 || !kafka.IsTransactional(*last) {
		t.Fatalf("%v, %v", all, err)
	}
	for _, l := range all {
		if err := l.End(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	open, err := kafka.OpenTransactions(t.Context(), cluster)
	open = slices.DeleteFunc(open, func(o kafka.Transaction) bool { return !slices.Equal(o.Topics, []string{"left"}) })
	if err != nil || len(open) != 1 || open[0].Run != "living" || open[0].Expires.Sub(open[0].Began) != kafka.DefaultTransactionTimeout {
		t.Errorf("%v, %v", open, err)
	}
	living.commit(other.Committables)
	wantCommitted(t, cluster, "left", "kept", "other")
	start("successor", last).commit(last.Committables)
}

// savedJob starts a job that writes one message, and takes a savepoint. The sink counts its records in seen, and fails at the second.
func savedJob(t *testing.T, cluster kafka.Cluster, dir string, seen *atomic.Int32) *local.Execution {
	write(t, cluster, "in", "a")
	job := stream.NewJob("job")
	stream.From(job, textsOf(cluster, "in", kafka.Position{}), stream.NoWatermarks[string]()).To(kafka.Sink(kafka.SinkConfig[string]{
		Cluster: cluster, Topic: "out", Format: format.Text(), ExactlyOnce: true, Key: func(*string) []byte {
			if seen.Add(1) == 2 {
				panic("once")
			}
			return nil
		},
	}))
	x, err := local.Start(job, local.Config{CheckpointDir: dir, CheckpointInterval: 10 * time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.Close)
	wait.Until(t, "it writes", func() bool { return seen.Load() > 0 })
	if _, err := x.Savepoint(t.Context(), "saved"); err != nil {
		t.Fatal(err)
	}
	return x
}

// cancelWithoutCheckpoint cancels a savedJob, whose savepoint must not become a checkpoint.
func cancelWithoutCheckpoint(t *testing.T, x *local.Execution, dir string) {
	x.Cancel()
	wait.Until(t, "it has ended", func() bool { return x.Status().State.Terminal() })
	if found, err := filepath.Glob(filepath.Join(dir, "job", "*", "manifest.json")); err != nil || len(found) > 0 {
		t.Errorf("checkpoints: %q, %v", found, err)
	}
}

// A restart aborts the transactions of a savepoint. So that savepoint must not become the latest checkpoint at a cancel.
func TestCancelBehindRestart(t *testing.T) {
	cluster, dir := broker(t, embedded.Config{Partitions: 1}), t.TempDir()
	var seen atomic.Int32
	x := savedJob(t, cluster, dir, &seen)
	write(t, cluster, "in", "b")
	wait.Until(t, "it writes again", func() bool { return seen.Load() > 2 })
	cancelWithoutCheckpoint(t, x, dir)
}

// A savepoint whose transaction the brokers have aborted must not become the latest checkpoint: only an earlier state writes its results again.
func TestCancelBehindAbortedSavepoint(t *testing.T) {
	cluster, dir := broker(t, embedded.Config{Partitions: 1}), t.TempDir()
	x := savedJob(t, cluster, dir, new(atomic.Int32))
	open, err := kafka.OpenTransactions(t.Context(), cluster)
	if err != nil || len(open) != 1 {
		t.Fatalf("%v, %v", open, err)
	}
	left, err := kafka.Leftovers(t.Context(), cluster, open[0].Run, nil)
	if err != nil || len(left) != 1 {
		t.Fatalf("%v, %v", left, err)
	}
	if err := left[0].End(t.Context()); err != nil { // as its time-out does
		t.Fatal(err)
	}
	cancelWithoutCheckpoint(t, x, dir)
}
