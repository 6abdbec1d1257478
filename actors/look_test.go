package actors

import (
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/stream"
)

func TestASubtaskWithoutInputSleeps(t *testing.T) {
	j := stream.NewJob(string(testJob))
	everyMinute := generator.New(0, func(n int64, _ *int) flow.Time { return flow.Time(n) }, generator.Rate(1.0/60))
	stream.From(j, everyMinute, stream.Monotonous[int]()).To(memory.Collect[int]())
	g := graphOf(t, j)
	w := newWorks(t, func(s *JobSpec) { s.Graph, s.Checkpointing.Interval = g, 0 })
	defer w.close()
	w.env.Graph = func(Code) (*jobgraph.JobGraph, error) { return g, nil }
	w.begin()
	var previous *details
	for minute := range int64(3) {
		w.advance(10*time.Second, nil)
		sink := w.env.Stats.subtasks[testJob][flow.SubtaskID{Vertex: 1}]
		if sink.in.Load() != minute || sink.details.Load() == previous {
			t.Fatalf("minute %d: the sink has %d records, or its old details", minute, sink.in.Load())
		}
		previous = sink.details.Load()
		wakes := sink.mailbox.Load().wakes.Load()
		w.advance(40*time.Second, nil)
		if n := sink.mailbox.Load().wakes.Load() - wakes; n > 0 {
			t.Errorf("minute %d: the sink was woken %d times without input", minute, n)
		}
		w.advance(10*time.Second, nil)
	}
}
