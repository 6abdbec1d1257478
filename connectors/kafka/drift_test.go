package kafka_test

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// fill writes n messages of a kilobyte to a partition, some milliseconds of event time apart.
func fill(t testing.TB, c kafka.Cluster, topic string, partition int32, n int, apart flow.Time) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	var all []*kgo.Record
	for i := range n {
		all = append(all, &kgo.Record{Topic: topic, Partition: partition, Timestamp: (flow.Time(i) * apart).Std(), Value: fmt.Appendf(nil, "%1000d", i)})
	}
	if err := client.ProduceSync(t.Context(), all...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// Partitions stay within MaxDrift of each other whichever is polled, and everything is read, though more waits than there is room for.
func TestMaxDrift(t *testing.T) {
	t.Run("one subtask", func(t *testing.T) { testMaxDrift(t, 1) })
	t.Run("a subtask each", func(t *testing.T) { testMaxDrift(t, 3) })
}

func testMaxDrift(t *testing.T, subtasks int) {
	const n, drift = 30_000, 100_000
	apart := []flow.Time{1000, 10, 0} // the second has much to read until it is as far as the first
	cluster := broker(t, embedded.Config{})
	if err := create(t.Context(), cluster, "in", 3); err != nil {
		t.Fatal(err)
	}
	fill(t, cluster, "in", 0, n, apart[0])
	fill(t, cluster, "in", 1, n, apart[1]) // and the third has no messages
	source := kafka.Source(kafka.SourceConfig[string]{Cluster: cluster, Topics: []string{"in"}, Format: format.Text(), MaxDrift: drift * time.Millisecond})
	var readers []connectors.Reader[string]
	for i := range subtasks {
		reader, err := source.Reader(connectors.ReaderContext{
			Job: "drift", UID: "in", Subtask: i, Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler), Wake: func() {},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer reader.Close()
		readers = append(readers, reader)
	}
	var splits []connectors.SplitReader[string]
	for i, s := range splitsOf(t, source) {
		split, err := readers[i%subtasks].Open(s)
		if err != nil {
			t.Fatal(err)
		}
		defer split.Close()
		splits = append(splits, split)
	}
	read, at := make([]int, len(splits)), make([]flow.Time, len(splits))
	poll := func(i, most int) (some bool) {
		if _, _, err := splits[i].Poll(most, func(_ *string, when flow.Time) {
			if want := flow.Time(read[i]) * apart[i]; when != want {
				t.Fatalf("partition %d gives %v, want %v", i, when, want)
			}
			read[i], at[i], some = read[i]+1, when, true
		}); err != nil {
			t.Fatal(err)
		}
		if ahead := at[0] - at[1]; ahead > drift+apart[0] && read[1] < n {
			t.Fatalf("the first partition is %d ms ahead, and may be %d", ahead, drift)
		}
		return some
	}
	wait.Until(t, "the first partition reads as far as it may", func() bool {
		poll(2, 1)
		for poll(0, 1000) {
		}
		return at[0] > drift
	})
	wait.For(t, "all is read", func() error {
		for read[0]+read[1] < 2*n {
			poll(2, 1) // a partition learns that it is empty when it is polled, and the broker may not have said so yet
			slow := poll(1, 37)
			if !poll(0, 1000) && !slow {
				return fmt.Errorf("the partitions stand still at %v", read)
			}
		}
		return nil
	})
}
