package actors

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
)

// TestStatsOfEndedJobs: a process that runs one job after the other does not remember all of them, but those that run and the last.
func TestStatsOfEndedJobs(t *testing.T) {
	s, v := NewStats(), &jobgraph.Vertex{}
	id := func(i int) flow.JobID { return flow.JobID(fmt.Sprint("job-", i)) }
	for i := range 3 * keptJobs {
		for sub := range 2 {
			st := s.subtask(id(i), flow.SubtaskID{Index: sub}, v)
			if i > 0 { // the first job runs on
				st.ended.Store(int64(i))
			}
		}
	}
	if n := len(s.subtasks); n > keptJobs+2 {
		t.Errorf("%d jobs are remembered", n)
	}
	for _, i := range []int{0, 3*keptJobs - 1} {
		if len(s.Read(id(i))) != 2 {
			t.Errorf("%s is forgotten", id(i))
		}
	}
}

// A heartbeat above the limit of a message is not sent, and its TaskManager would count as lost.
func TestARejectedHugeRecordFitsIntoAHeartbeat(t *testing.T) {
	s := NewStats()
	st := s.subtask("j", flow.SubtaskID{}, &jobgraph.Vertex{Steps: make([]operators.Step, 1)})
	st.steps[0].FirstReject.Store(&connectors.Reject{Reason: "cannot parse " + strings.Repeat("x", maxMessage)})
	if got := s.Read("j")[0].RejectReason; len(got) > 2*maxRejectReason || !strings.HasPrefix(got, "cannot parse") {
		t.Errorf("%d bytes: %.40s", len(got), got)
	}
}
