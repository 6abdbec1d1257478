package pipeline

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestKafkaKeepsContractOfLogs(t *testing.T) {
	for _, guarantee := range []string{"at-least-once", "exactly-once"} {
		t.Run(guarantee, func(t *testing.T) {
			broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(1))
			st.Must(t, err)
			t.Cleanup(broker.Close)
			jt.Log{
				ExactlyOnce: guarantee == "exactly-once",
				Sink: func(t *testing.T, o replica.Options) connectors.Sink[replica.Batch] {
					s := define(t, kafkaFile(broker.ListenAddrs()[0], "sink.delivery-guarantee: "+guarantee)).sink.(*kafkaSink)
					s.options = o
					return s
				},
				Read: func(t *testing.T, table string) []jt.Entry { return entriesOf(t, broker, jt.Database+"."+table) },
			}.Verify(t)
		})
	}
}

// entriesOf appends a message without a value to a topic, and returns the committed changes that precede it.
func entriesOf(t *testing.T, broker *kfake.Cluster, topic string) (all []jt.Entry) {
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.ConsumeTopics(topic), kgo.AllowAutoTopicCreation(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	st.Must(t, err)
	defer client.Close()
	end, err := client.ProduceSync(t.Context(), &kgo.Record{Topic: topic}).First()
	st.Must(t, err)
	texts := func(row map[string]any) map[string]string {
		all := map[string]string{}
		for name, v := range row {
			if v != nil {
				all[name] = fmt.Sprint(v)
			}
		}
		return all
	}
	ctx, cancel := context.WithTimeout(t.Context(), wait.Patience)
	defer cancel()
	for {
		fetches := client.PollFetches(ctx) // a transaction that stays open ends this with an error
		st.Must(t, fetches.Err())
		for _, r := range fetches.Records() {
			if r.Offset == end.Offset {
				return all
			} else if len(r.Value) == 0 {
				continue
			}
			var v struct {
				Op            string
				Before, After map[string]any
			}
			st.Must(t, json.Unmarshal(r.Value, &v))
			op := map[string]string{"c": "insert", "u": "update", "d": "delete"}[v.Op]
			all = append(all, jt.Entry{Op: op, Before: texts(v.Before), After: texts(v.After)})
		}
	}
}
