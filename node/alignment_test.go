package node

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/stream"
)

// apart hides the readers of a Kafka source from each other, as separate processes do.
type apart struct{ connectors.Source[int] }

func (a apart) Reader(ctx connectors.ReaderContext) (connectors.Reader[int], error) {
	ctx.Job += flow.JobID(fmt.Sprint(ctx.Subtask))
	return a.Source.Reader(ctx)
}

// timedTopic makes topic "in". Its two partitions have a message for each millisecond from 1 to last.
func timedTopic(t *testing.T, last flow.Time) kafka.Cluster {
	broker, err := embedded.Start(embedded.Config{Partitions: 2})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	cluster := kafka.Cluster{Brokers: []string{broker.Address()}}
	w, err := kafka.Sink(kafka.SinkConfig[int32]{Cluster: cluster, Topic: "in", Encode: func(partition *int32, _ flow.Time, m *kafka.Message) error {
		m.Partition = *partition
		return nil
	}}).Writer(connectors.WriterContext{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for at := range last {
		err = errors.Join(err, w.Write(new(int32(0)), at+1), w.Write(new(int32(1)), at+1))
	}
	_, failed := w.Prepare(1, true)
	if err := errors.Join(err, failed, w.Close()); err != nil {
		t.Fatal(err)
	}
	return cluster
}

// Partitions that two nodes read stay within MaxDrift of each other.
func TestAlignmentOverNodes(t *testing.T) {
	t.Parallel()
	const last, drift = 500, 100
	const patience = 10 * time.Second // after which a silent partition or leader is not waited for
	cluster, began := timedTopic(t, last), time.Now()
	var mu sync.Mutex
	at, widest := [2]flow.Time{1, 1}, flow.Time(0)
	source := kafka.Source(kafka.SourceConfig[int]{
		Cluster: cluster, Topics: []string{"in"}, To: kafka.Latest(), MaxDrift: drift * time.Millisecond,
		Decode: func(m *kafka.Message, _ *int) error {
			mu.Lock()
			defer mu.Unlock()
			at[m.Partition] = max(at[m.Partition], m.Time)
			if time.Since(began) < patience {
				widest = max(widest, m.Time-at[1-m.Partition])
			}
			return nil
		},
	})
	jobs := []Job{{Name: "aligned", Build: func(map[string]string) (*stream.Job, error) {
		job := stream.NewJob("aligned")
		stream.From(job, apart{source}, stream.Monotonous[int]()).To(blackhole.Sink[int]())
		return job, nil
	}}}
	shared := sharedStore(t)
	n := startNode(t, jobs, shared).leads(1)
	startNode(t, jobs, shared, "weir.join="+n.gossip(), "weir.node.roles=taskmanager").leadsWith(n, 2)
	id := n.submit("aligned", 2, nil)
	n.await("it has finished", func() bool { return n.state(id) == "FINISHED" })
	mu.Lock()
	defer mu.Unlock()
	if widest > drift+1 || at != [2]flow.Time{last, last} {
		t.Errorf("the partitions were %d ms apart, and ended at %d", widest, at)
	}
}
