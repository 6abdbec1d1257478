package checkpoint_test

import (
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
)

func TestIdleJobsPostponeCheckpoints(t *testing.T) {
	config := checkpoint.DefaultConfig()
	config.Interval, config.IdleInterval = 100, 5000
	c, err := checkpoint.New(config, checkpoint.Job{Name: "idle", Run: "r1", Term: 1})
	if err != nil {
		t.Fatal(err)
	}
	plan := checkpoint.Plan{Fingerprint: "f", Vertices: []checkpoint.PlanVertex{{Name: "v", MaxParallelism: 1, Attempts: []flow.Attempt{1}}}}
	// at handles an event, checks whether a checkpoint is then pending, and returns its ID.
	at := func(now flow.Time, ev checkpoint.Event, want bool) flow.CheckpointID {
		t.Helper()
		c.Handle(now, ev)
		b, _, pending := c.Pending()
		if pending != want {
			t.Fatalf("after %T at %d, a checkpoint is pending: %v", ev, now, pending)
		}
		return b.Checkpoint
	}
	completes := func(now flow.Time, ev checkpoint.Event) {
		t.Helper()
		id := at(now, ev, true)
		at(now, checkpoint.Ack{ID: id, Attempt: 1}, true)
		at(now, checkpoint.ManifestWritten{ID: id}, false)
	}
	tick, worked := checkpoint.Tick{}, checkpoint.Worked{}
	at(0, checkpoint.Start{Plan: plan}, false)
	completes(100, tick)
	at(5099, tick, false)
	completes(5100, tick)
	at(5150, worked, false) // the interval still applies
	completes(5200, tick)
	completes(6000, worked)
	at(6001, checkpoint.Trigger{}, true)
	completes(6002, worked) // after the barrier
	at(6101, tick, true)
	at(6102, checkpoint.Abort{Reason: "it has saved nothing"}, false)
	completes(6201, tick)
	at(6300, checkpoint.Suspend{Reason: "a restart"}, false)
	at(6300, checkpoint.Resume{Plan: plan}, false)
	completes(6400, tick)
}
