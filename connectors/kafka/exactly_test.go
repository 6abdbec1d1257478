package kafka_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/internal/testing/wait"
)

// readCommitted reads a topic to its end as a consumer of committed messages does: it stops before the oldest open transaction.
func readCommitted(t testing.TB, c kafka.Cluster, topic string) []string {
	t.Helper()
	got, err := connectortest.ReadAll(kafka.Source(kafka.SourceConfig[string]{
		Cluster: c, Topics: []string{topic}, AutoCreate: true, Format: format.Text(), To: kafka.Latest(),
	}))
	if err != nil {
		t.Fatal(err)
	}
	return got.Values()
}

// committed finds the committed messages of a topic of one partition by the markers in it, behind open transactions too.
func committed(t testing.TB, c kafka.Cluster, topic string) (values []string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers...), kgo.KeepControlRecords(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.ConsumeTopics(topic))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	wait.Until(t, "the markers of ended transactions are written", func() bool {
		ending, err := admin.ListTransactions(t.Context(), nil, []string{"PrepareCommit", "PrepareAbort"})
		if err != nil {
			t.Fatal(err)
		}
		return !slices.ContainsFunc(ending.Sorted(), func(l kadm.ListedTransaction) bool { return strings.HasPrefix(l.State, "Prepare") })
	})
	ends, err := admin.ListEndOffsets(t.Context(), topic)
	if err != nil {
		t.Fatal(err)
	}
	end, _ := ends.Lookup(topic, 0)
	open := map[int64][]string{}
	for next := int64(0); next < end.Offset; {
		fetches := client.PollFetches(t.Context())
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		for r := range fetches.RecordsAll() {
			next = r.Offset + 1
			switch {
			case !r.Attrs.IsControl():
				open[r.ProducerID] = append(open[r.ProducerID], string(r.Value))
				continue
			case r.Key[3] == 1: // committed
				values = append(values, open[r.ProducerID]...)
			}
			delete(open, r.ProducerID)
		}
	}
	return values
}

func TestExactlyOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("creates a topic for each of many crashes")
	}
	t.Parallel()
	each(t, 1, testExactlyOnce)
}

func testExactlyOnce(t *testing.T, s server) {
	cluster := s.cluster()
	var records []string
	for i := range 8 {
		records = append(records, fmt.Sprintf("record %d", i))
	}
	topics := 0
	connectortest.VerifySink(t, connectortest.SinkCase[string]{Records: records, New: func(t testing.TB) (connectors.Sink[string], func() []string) {
		topics++
		topic := fmt.Sprintf("out-%d", topics)
		if err := create(t.Context(), cluster, topic, 1); err != nil {
			t.Fatal(err)
		}
		return kafka.Sink(kafka.SinkConfig[string]{Cluster: cluster, Topic: topic, Format: format.Text(), ExactlyOnce: true}),
			func() []string { return committed(t, cluster, topic) }
	}})
}

func create(ctx context.Context, c kafka.Cluster, topic string, partitions int32) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers...))
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = kadm.NewClient(client).CreateTopic(ctx, partitions, 1, nil, topic)
	return err
}
