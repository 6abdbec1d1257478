package node

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
)

// A new leader takes all recorded checkpoints of a running job for complete ones, and knows none of a job that has ended.
func TestKeptByEarlierLeader(t *testing.T) {
	type ids = []flow.CheckpointID
	for _, c := range []struct {
		state       string
		ended       flow.Time
		onCancel    checkpoint.Retention
		known, want ids
	}{
		{"RUNNING", 0, checkpoint.DeleteOnCancel, ids{2, 3, 5}, ids{3, 5}},
		{"CANCELLED", 1, checkpoint.RetainOnCancel, nil, ids{3, 5}},
		{"FAILED", 1, checkpoint.DeleteOnCancel, nil, ids{3, 5}},
		{"CANCELLED", 1, checkpoint.DeleteOnCancel, nil, nil},
	} {
		j := metadata.Job{State: c.state, Ended: c.ended, Checkpoints: []metadata.Checkpoint{{ID: 2}, {ID: 3}, {ID: 5}}}
		if got := stillKept(j, c.known, checkpoint.Config{Retained: 2, OnCancel: c.onCancel}); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
