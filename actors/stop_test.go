package actors

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// answerTo waits for the answer to the request r.
func (w *works) answerTo() Answer {
	w.t.Helper()
	w.advance(time.Minute, func() bool { _, answered := w.env.Jobs.Answer(testJob, "r"); return answered })
	answer, answered := w.env.Jobs.Answer(testJob, "r")
	if !answered {
		w.t.Fatalf("no answer; the job is %v", w.env.Jobs.Status(testJob).State)
	}
	return answer
}

// Periodic checkpoints are due between the tries. They would reset the count of failures, and after a drain they would have
// the state in which all windows have fired.
func TestNoCheckpointBetweenTheTriesOfTheLastOne(t *testing.T) {
	for _, drain := range []bool{false, true} {
		w := newWorks(t, func(s *JobSpec) { s.Checkpointing.Tolerable = 2 })
		w.faults = func(op checkpoint.Op) checkpoint.Fault {
			if strings.HasPrefix(op.Name, "sp/") && op.Kind != checkpoint.OpDelete {
				return checkpoint.Fault{Err: errors.New("the bucket is full")}
			}
			return checkpoint.Fault{}
		}
		w.begin()
		w.node.Ask(StopJob{Job: testJob, Drain: drain, Savepoint: "sp", Request: "r"})
		if answer := w.answerTo(); !strings.Contains(answer.Err, "the bucket is full") || len(w.stored()) > 0 {
			t.Errorf("drain=%v: the answer is %+v, and the checkpoints are %v", drain, answer, w.stored())
		}
		w.finish()
		w.close()
	}
}

func TestARequestIsAnsweredWhenTheMasterDies(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	w.ledger.complete = func(flow.CheckpointID) error { return errors.New("not now") }
	w.begin()
	w.node.Ask(StopJob{Job: testJob, Request: "r"})
	w.advance(500*time.Millisecond, nil)
	w.env.System.Root.Send(Ref{here, w.alive(w.node.name + "/" + jobManagerName + "/job/")[0]}.pid(), Inject{Reason: "x"})
	if answer := w.answerTo(); !strings.Contains(answer.Err, "master has failed") {
		t.Errorf("the answer is %+v", answer)
	}
}

func TestAStopWithAnInvalidSavepointLeavesTheJobRunning(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	w.begin()
	long := strings.Repeat("folder/", checkpoint.MaxName)[:checkpoint.MaxName-3] + "x"
	w.node.Ask(StopJob{Job: testJob, Drain: true, Savepoint: long, Request: "r"})
	if answer := w.answerTo(); !strings.Contains(answer.Err, "no savepoint can be written") {
		t.Errorf("the answer is %+v", answer)
	}
	w.finish()
}

func TestASavepointIsAnsweredWhenARescaleReplacesTheMaster(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	rescaled := false
	w.faults = func(op checkpoint.Op) checkpoint.Fault {
		if rescaled || !strings.HasPrefix(op.Name, "sp/") {
			return checkpoint.Fault{}
		}
		rescaled = true
		return checkpoint.Fault{Wait: func() { // the rescale meets a restart, and so takes no checkpoint
			w.env.System.Root.Send(Ref{here, w.alive(w.node.name + "/" + taskManagerPrefix + "0/slot/job.0/")[0]}.pid(), Inject{Reason: "x"})
			w.advance(10*time.Millisecond, nil)
			w.node.Ask(RescaleJob{Job: testJob, Parallelism: 2, All: true, Request: "rescale"})
			w.away()
		}}
	}
	w.begin()
	w.node.Ask(SavepointJob{Job: testJob, Target: "sp", Request: "r"})
	if answer := w.answerTo(); !strings.Contains(answer.Err, "new master") {
		t.Errorf("the answer is %+v", answer)
	}
}

func TestALeavingNodeIsKeptForTheJobsLeaveTimeout(t *testing.T) {
	// A job that keeps its only node reaches the end of its input meanwhile.
	states := map[time.Duration]scheduler.State{5 * time.Second: scheduler.WaitingForSlots, time.Minute: scheduler.Draining}
	for timeout, want := range states {
		w := newWorks(t, func(s *JobSpec) {
			s.LeaveTimeout, s.Checkpointing.Timeout = flow.Duration(timeout), flow.Duration(time.Hour)
		})
		w.begin()
		var got scheduler.State
		w.faults = func(checkpoint.Op) checkpoint.Fault {
			w.faults = nil
			return checkpoint.Fault{Wait: func() {
				w.advance(20*time.Second, nil)
				got = w.env.Jobs.Status(testJob).State
			}}
		}
		w.node.LeaveThen(func() {})
		w.away()
		if got != want {
			t.Errorf("with a timeout of %v, the job is %v while its checkpoint takes 20 s; want %v", timeout, got, want)
		}
		w.close()
	}
}
