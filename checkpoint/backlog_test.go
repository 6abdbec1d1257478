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
