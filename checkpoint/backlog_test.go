package checkpoint_test

import (
	"fmt"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
)

func TestBacklogPostponesCheckpoints(t *testing.T) {
	config := checkpoint.DefaultConfig()
	config.Interval, config.BacklogInterval = 100, 5000
	c, err := checkpoint.New(config, checkpoint.Job{Name: "backlog", Run: "r1", Term: 1})
	if err != nil {
		t.Fatal(err)
	}
	vertices := []checkpoint.PlanVertex{{Name: "v", UIDs: []string{"db"}, MaxParallelism: 1, Attempts: []flow.Attempt{1}}}
	c.Handle(0, checkpoint.Start{Plan: checkpoint.Plan{Fingerprint: "f", Vertices: vertices, Sources: []string{"db"}}})
	for _, step := range []struct {
		due     flow.Time
		backlog bool
	}{{100, true}, {5100, false}, {5200, false}} {
		c.Handle(step.due-1, checkpoint.Tick{})
		_, _, early := c.Pending()
		c.Handle(step.due, checkpoint.Tick{})
		b, _, pending := c.Pending()
		if early || !pending {
			t.Fatalf("a checkpoint is pending before %d: %v, and then: %v", step.due, early, pending)
		}
		splits := []checkpoint.SplitState{{ID: "log", State: fmt.Appendf(nil, `{"cdcProgress": {"backlog": %t}}`, step.backlog)}}
		info := checkpoint.AckInfo{Readers: []checkpoint.ReaderAck{{UID: "db", Splits: splits}}}
		c.Handle(step.due, checkpoint.EnumeratorsSaved{ID: b.Checkpoint, Sources: []checkpoint.EnumeratorState{{UID: "db"}}})
		c.Handle(step.due, checkpoint.Ack{ID: b.Checkpoint, Attempt: 1, Info: info})
		c.Handle(step.due, checkpoint.ManifestWritten{ID: b.Checkpoint})
	}
}

func TestFirstBacklogLengthensTheInterval(t *testing.T) {
	config := checkpoint.DefaultConfig()
	config.Interval, config.BacklogInterval = 100, 5000
	c, err := checkpoint.New(config, checkpoint.Job{Name: "backlog", Run: "r1", Term: 1})
	if err != nil {
		t.Fatal(err)
	}
	vertices := []checkpoint.PlanVertex{{Name: "v", MaxParallelism: 1, Attempts: []flow.Attempt{1}}}
	c.Handle(0, checkpoint.Start{Plan: checkpoint.Plan{Fingerprint: "f", Vertices: vertices}})
	first, second := flow.SubtaskID{}, flow.SubtaskID{Index: 1}
	for _, step := range []struct {
		due    flow.Time
		cause  checkpoint.Event
		behind []flow.SubtaskID
	}{
		{100, checkpoint.Tick{}, []flow.SubtaskID{first}},
		{600, checkpoint.Tick{}, []flow.SubtaskID{first, second}},
		{3100, checkpoint.Tick{}, []flow.SubtaskID{first, second}},
		{8100, checkpoint.Tick{}, nil}, // the end of the backlog was lost
		{8200, checkpoint.Tick{}, []flow.SubtaskID{first, second}},
		{9000, checkpoint.CaughtUp{Subtask: second}, nil},
		{9100, checkpoint.Tick{}, nil},
	} {
		if step.due == 9000 {
			c.Handle(8500, checkpoint.CaughtUp{Subtask: first})
		}
		c.Handle(step.due-1, checkpoint.Tick{})
		_, _, early := c.Pending()
		c.Handle(step.due, step.cause)
		b, _, pending := c.Pending()
		if early || !pending {
			t.Fatalf("a checkpoint is pending before %d: %v, and then: %v", step.due, early, pending)
		}
		for _, id := range step.behind {
			c.Handle(step.due, checkpoint.Behind{Subtask: id})
		}
		c.Handle(step.due, checkpoint.Ack{ID: b.Checkpoint, Attempt: 1})
		c.Handle(step.due, checkpoint.ManifestWritten{ID: b.Checkpoint})
	}
}
