package api

import (
	"reflect"
	"testing"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/web"
)

func TestUsageCountsEndedAndLostSubtasksOnlyInTotals(t *testing.T) {
	each := actors.SubtaskUsage{CPU: time.Second, Waited: time.Millisecond, Cores: 0.5, Waiting: 0.25, Memory: 10}
	subtasks := map[flow.SubtaskID]actors.PlacedUsage{
		{Index: 0}: {SubtaskUsage: each, TaskManager: "a/tm.1"},
		{Index: 1}: {SubtaskUsage: each, TaskManager: "a/tm.1"},
		{Index: 2}: {SubtaskUsage: each, TaskManager: "b/tm.1", Ended: true},
		{Index: 3}: {SubtaskUsage: each, TaskManager: "lost/tm.1"},
	}
	live := []actors.TaskManagerStatus{{ID: "a/tm.1", Usage: actors.Usage{Cores: 4}}, {ID: "b/tm.1"}}
	want := &web.JobUsage{
		Cores: 1, Waiting: 0.25, CPUTime: 4000, WaitTime: 4, Memory: 20,
		Nodes: []web.JobNodeUsage{{TaskManager: "a", Cores: 1, Waiting: 0.25, Memory: 20, NodeCores: 4}},
	}
	if got := sumUsage(subtasks, live); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := sumUsage(subtasks, live[1:]); got != nil {
		t.Errorf("without a running subtask: %+v", got)
	}
}
