package kafka_test

import (
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// A broker that has just started answers requests before it coordinates any transaction, and lists none. An attempt that
// believed it would leave its predecessor's transactions open, and consumers would wait for their timeout.
func TestListingRightAfterBrokerRestart(t *testing.T) {
	s := &apache{t: t}
	s.Server, _ = servertest.Kafka(t, 300) // it takes over these partitions first, which prolongs that time
	s.await()
	config := kafka.SinkConfig[string]{Cluster: s.cluster(), Topic: "restarted"}
	attemptOf(t, config, connectors.WriterContext{Run: "killed", UID: "sink"}).checkpoint("open")

	s.kill()
	s.Start()
	var open []kafka.Transaction
	wait.For(t, "the broker lists its transactions", func() (err error) {
		open, err = kafka.OpenTransactions(t.Context(), s.cluster())
		return err
	})
	if len(open) != 1 || open[0].Run != "killed" {
		t.Errorf("the open transactions are %+v, want one of the run killed", open)
	}
}
