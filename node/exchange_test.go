package node

import (
	"errors"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/stream"
)

// writeOnly is a record that can be encoded and never decoded. Its channel makes the codec use its methods.
type writeOnly struct{ C chan int }

func (*writeOnly) MarshalBinary() ([]byte, error) { return []byte{1}, nil }
func (*writeOnly) UnmarshalBinary([]byte) error   { return errors.New("nobody can read this") }

// A record that the receiver cannot decode ends the job, as a function does that fails each time.
func TestUndecodableEndsJob(t *testing.T) { bubble.Test(t, testUndecodableEndsJob) }

func testUndecodableEndsJob(t *testing.T) {
	jobs := []Job{{Name: "unreadable", Build: func(map[string]string) (*stream.Job, error) {
		job := stream.NewJob("unreadable")
		made := stream.From(job, generator.New(100_000, nodetest.Fill), stream.Monotonous[nodetest.Number]())
		stream.Map(made, func(*nodetest.Number) writeOnly { return writeOnly{} }).Rebalance().To(blackhole.Sink[writeOnly]())
		return job, nil
	}}}
	shared := sharedStore(t)
	n := startNode(t, jobs, shared, "restart-strategy.exponential-delay.max-backoff=50ms").leads(1)
	startNode(t, jobs, shared, "weir.join="+n.gossip(), "weir.node.roles=taskmanager").leadsWith(n, 2)
	id := n.submit("unreadable", 2, nil)
	n.await("it has ended", func() bool { return n.state(id).Terminal() })
	if j, err := n.Job(n.ctx, id); err != nil || !strings.Contains(j.Reason, "nobody can read this") {
		t.Errorf("%s: %s, %v", j.State, j.Reason, err)
	}
}
