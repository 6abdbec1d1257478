package kafka_test

import (
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// A job whose transactions cannot last until their checkpoints are complete fails before it has written anything.
func TestTransactionTimeout(t *testing.T) {
	t.Parallel()
	each(t, 1, testTransactionTimeout)
}

func testTransactionTimeout(t *testing.T, s server) {
	for _, c := range []struct {
		timeout, interval time.Duration
		want              []string
	}{
		{time.Hour, time.Minute, []string{"TransactionTimeout is 1h0m0s", "the checkpoint interval 1m0s", "transaction.max.timeout.ms 15m0s", "to at most 15m0s"}},
		{time.Hour, 20 * time.Minute, []string{"TransactionTimeout is 1h0m0s", "the checkpoint interval 20m0s", "15m0s: raise the brokers' setting"}},
		{time.Minute, time.Minute, []string{"TransactionTimeout is 1m0s", "the checkpoint interval 1m0s", "transaction.max.timeout.ms 15m0s", "set a longer TransactionTimeout"}},
		{time.Minute, 20 * time.Second, nil},
	} {
		job := stream.NewJob("timeout")
		stream.From(job, memory.Source([]string{"a"}, nil), stream.NoWatermarks[string]()).To(kafka.Sink(kafka.SinkConfig[string]{
			Cluster: s.cluster(), Topic: "out", Format: format.Text(), ExactlyOnce: true, TransactionTimeout: c.timeout,
		}))
		_, err := local.Run(t.Context(), job, local.Config{CheckpointInterval: c.interval})
		if (err == nil) != (c.want == nil) {
			t.Errorf("%v, a checkpoint every %v: %v", c.timeout, c.interval, err)
		}
		for _, want := range c.want {
			if err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%v, a checkpoint every %v: the error does not say %q: %v", c.timeout, c.interval, want, err)
			}
		}
	}
}
