package actors

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
)

// ledger is a Journal that asks the test what becomes of each call; the call blocks meanwhile, and all else goes on.
type ledger struct {
	Journal  // what no test here calls
	complete func(id flow.CheckpointID) error
	save     func(s Status) error
	lines    []string // calls that have succeeded
	saved    []string // the savepoints that the last Save was told of
	moves    int
}

// MoveToDisk implements MoveRecorder.
func (l *ledger) MoveToDisk(flow.Term, flow.JobID) error { l.moves++; return nil }

// Rescale implements Journal.
func (l *ledger) Rescale(flow.Term, flow.JobID, Code) error { return nil }

// Complete implements Journal.
func (l *ledger) Complete(_ flow.Term, _ flow.JobID, m *checkpoint.Manifest, _ string) error {
	err := l.complete(m.ID)
	if err == nil {
		l.lines = append(l.lines, fmt.Sprint("complete ", m.ID))
	}
	return err
}

// Save implements Journal.
func (l *ledger) Save(_ flow.Term, _ flow.JobID, s Status, savepoints []checkpoint.Stats) error {
	err := l.save(s)
	if err == nil {
		l.saved = nil
		for _, sp := range savepoints {
			l.saved = append(l.saved, sp.Savepoint)
		}
		l.lines = append(l.lines, fmt.Sprint("save ", s.State))
	}
	return err
}

// works is a process that is a whole cluster with a journal, and runs testJob.
type works struct {
	*stage
	ledger *ledger
	sink   *memory.Collector[int]
	node   *Node
	done   <-chan struct{}
	opened []string                             // in the checkpoint store
	faults func(checkpoint.Op) checkpoint.Fault // of that store; nil for none
	dir    string                               // of the job's checkpoints
}

const worksRecords = 200

func newWorks(t *testing.T, changes ...func(*JobSpec)) *works {
	w := &works{stage: newStage(t), sink: memory.Collect[int]()}
	w.ledger = &ledger{complete: func(flow.CheckpointID) error { return nil }, save: func(Status) error { return nil }}
	g := buildJob(t, worksRecords, w.sink)
	w.env.Graph = func(Code) (*jobgraph.JobGraph, error) { return g, nil }
	w.env.Journal, w.env.Members = w.ledger, nil
	w.env.Store = checkpoint.NewMemory(func(op checkpoint.Op) checkpoint.Fault {
		if op.Kind == checkpoint.OpOpen {
			w.opened = append(w.opened, op.Name)
		}
		if w.faults != nil {
			return w.faults(op)
		}
		return checkpoint.Fault{}
	})
	var err error
	if w.dir, err = checkpoint.JobDir(g.Name); err != nil {
		t.Fatal(err)
	}
	if w.node, err = StartNode(w.env, "works", 1, 2); err != nil {
		t.Fatal(err)
	}
	w.env.Jobs.Begin(1)
	spec := specOf(g)
	for _, change := range changes {
		change(&spec)
	}
	if w.done, err = w.env.Jobs.Load(JobRecord{Spec: spec}); err != nil {
		t.Fatal(err)
	}
	return w
}

// begin lets the process lead: the job starts.
func (w *works) begin() {
	w.t.Helper()
	w.node.Lead(1)
	w.run()
}

func (w *works) close() {
	w.t.Helper()
	w.stopAll(w.node.root)
}

// stored lists the checkpoints that have a manifest.
func (w *works) stored() []flow.CheckpointID {
	w.t.Helper()
	ids, err := checkpoint.Latest(w.env.Store, w.dir)
	if err != nil {
		w.t.Fatal(err)
	}
	return ids
}

// away lets everybody else go on for a while, as they do while a call of the journal blocks.
func (w *works) away() { w.advance(3*time.Second, nil) }

// finish runs the job to its end and holds its output to what it must be.
func (w *works) finish() {
	w.t.Helper()
	jobs := w.node.name + "/" + jobManagerName + "/job/"
	w.advance(10*time.Minute, func() bool { return w.env.Jobs.Status(testJob).State.Terminal() && len(w.alive(jobs)) == 0 })
	if s := w.env.Jobs.Status(testJob); s.State != scheduler.Finished {
		w.t.Fatalf("the job is %v: %s\n%s", s.State, s.Reason, w.logged.String())
	}
	var want []int
	for i := range worksRecords {
		if i%2 == 0 {
			want = append(want, i)
		}
	}
	if got := w.sink.Sorted(func(a, b int) int { return a - b }); !slices.Equal(got, want) {
		w.t.Errorf("committed %v, want %v", got, want)
	}
}

// TestNothingIsToldBeforeComplete: as long as Journal.Complete has not returned, no sink commits and no job ends (Journal).
func TestNothingIsToldBeforeComplete(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	calls, waiting := 0, false
	w.ledger.complete = func(id flow.CheckpointID) error {
		calls++
		if waiting {
			t.Errorf("%v is being completed beside another", id)
		}
		if !slices.Contains(w.stored(), id) {
			t.Errorf("%v has no manifest, and is recorded", id)
		}
		before := len(w.sink.Committed())
		completed := w.env.Jobs.Status(testJob).Completed
		waiting = true
		w.away()
		waiting = false
		if n := len(w.sink.Committed()); n != before {
			t.Errorf("%v: %d records were committed before it was recorded", id, n-before)
		}
		if n := w.env.Jobs.Status(testJob).Completed; n != completed {
			t.Errorf("%v: counted as complete before it was recorded", id)
		}
		if s := w.env.Jobs.Status(testJob).State; s.Terminal() {
			t.Errorf("%v: the job is %v before it was recorded", id, s)
		}
		return nil
	}
	w.begin()
	w.finish()
	if calls < 2 || len(w.sink.Committed()) == 0 {
		t.Errorf("%d checkpoints were completed, want several", calls)
	}
}

// A master dies while the journal records a checkpoint. If the next one restored an older checkpoint, it would discard output that
// the recorded one needs, and a later leader would restore that one. So it waits until the journal has it, and restores it.
func TestMasterDiesWhileACheckpointIsRecorded(t *testing.T) {
	for _, outcome := range []error{nil, errors.New("it is not known whether the command was applied")} {
		w := newWorks(t)
		var pending flow.CheckpointID
		w.ledger.complete = func(id flow.CheckpointID) error {
			w.ledger.complete, pending = func(flow.CheckpointID) error { return nil }, id
			attempt := w.env.Jobs.Status(testJob).Attempt
			w.env.System.Root.Send(Ref{here, w.alive(w.node.name + "/" + jobManagerName + "/job/")[0]}.pid(), Inject{Reason: "x"})
			if w.away(); w.env.Jobs.Status(testJob).Attempt != attempt {
				t.Errorf("a new attempt began before the journal had answered for %v", id)
			}
			w.opened = nil
			return outcome
		}
		w.begin()
		w.advance(time.Minute, func() bool { return pending != 0 && w.env.Jobs.Status(testJob).Attempt > flow.Term(1).Floor()+1 })
		restored := slices.ContainsFunc(w.opened, func(name string) bool {
			return strings.HasPrefix(name, checkpoint.Directory(w.dir, pending)+"/") && strings.HasSuffix(name, ".state")
		})
		if stored := slices.Contains(w.stored(), pending); !stored || !restored {
			t.Errorf("journal's answer %v: %v is stored: %t, restored: %t", outcome, pending, stored, restored)
		}
		w.finish()
		w.close()
	}
}

// After an error the journal may have the checkpoint, and the next leader would wait for it. So it is neither committed nor
// deleted until a write succeeds.
func TestCheckpointIsRecordedAgain(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	refusals := 0
	w.ledger.complete = func(id flow.CheckpointID) error {
		if id != 1 || len(w.sink.Committed()) > 0 || !slices.Contains(w.stored(), 1) {
			t.Errorf("%v is recorded with %d records committed, and the store has %v", id, len(w.sink.Committed()), w.stored())
		}
		if refusals++; refusals <= 3 {
			return errors.New("no majority")
		}
		w.ledger.complete = func(flow.CheckpointID) error { return nil }
		return nil
	}
	w.begin()
	w.finish()
	if s := w.env.Jobs.Status(testJob); refusals != 4 || s.Failed != 0 {
		t.Errorf("%d calls, and %d checkpoints have failed", refusals, s.Failed)
	}
}

// An attempt that the journal does not know might have replaced the one that the next leader adopts.
func TestAttemptIsRecordedBeforeItIsDeployed(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	w.ledger.save = func(Status) error { return errors.New("no majority") }
	w.begin()
	w.advance(time.Minute, nil)
	if subtasks := w.alive(w.node.name + "/" + taskManagerPrefix + "0/slot/job.0/"); len(subtasks) > 0 {
		t.Errorf("%v are deployed", subtasks)
	}
	w.ledger.save = func(Status) error { return nil }
	w.finish()
}

// TestEndIsSavedFirst: checkpoints are deleted only when the end of the job is on record, so that a leader that comes next
// always finds either the one or the others; until then the journal is asked again and again.
func TestEndIsSavedFirst(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	failures := 0
	w.ledger.save = func(s Status) error {
		if !s.State.Terminal() {
			return nil
		}
		w.away()
		if len(w.stored()) == 0 {
			t.Error("the last checkpoint is gone, and the end of the job is not recorded")
		}
		if len(w.alive(w.node.name+"/"+jobManagerName+"/job/")) == 0 {
			t.Error("the master has gone, and the end of the job is not recorded")
		}
		if failures++; failures <= 3 {
			return fmt.Errorf("no majority, for the %dth time", failures)
		}
		return nil
	}
	w.begin()
	w.finish()
	if failures != 4 {
		t.Errorf("the end was recorded at the %dth call, want the 4th", failures)
	}
	if left := w.stored(); len(left) > 0 {
		t.Errorf("these checkpoints of a finished job are kept: %v", left)
	}
	ends := 0
	for _, l := range w.ledger.lines {
		if l == "save "+scheduler.Finished.String() {
			ends++
		}
	}
	if ends != 1 || w.ledger.lines[len(w.ledger.lines)-1] != "save "+scheduler.Finished.String() {
		t.Errorf("the end is not the last line, or not there once: %q", w.ledger.lines)
	}
	if n := strings.Count(w.logged.String(), "cannot be recorded"); n != 3 {
		t.Errorf("%d of 3 failures are in the log", n)
	}
	select {
	case <-w.done:
	default:
		t.Error("nobody is told of the end")
	}
}

// TestSavesAreInOrder: one Save at a time, and the newest status last.
func TestSavesAreInOrder(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	writing, failed := false, false
	var states []scheduler.State
	w.ledger.save = func(s Status) error {
		if writing {
			t.Errorf("%v is saved beside another", s.State)
		}
		writing = true
		subtasks := w.alive(w.node.name + "/" + taskManagerPrefix + "0/slot/job.0/")
		fails := !failed && len(subtasks) > 0
		if fails { // there will be more to save soon
			w.env.System.Root.Send(Ref{here, subtasks[0]}.pid(), Inject{Reason: "x"})
		}
		w.advance(700*time.Millisecond, nil)
		writing = false
		if fails {
			failed = true
			return errors.New("not now")
		}
		states = append(states, s.State)
		return nil
	}
	w.begin()
	w.finish()
	if n := len(states); n < 2 || states[n-1] != scheduler.Finished {
		t.Errorf("saved %v, want what came meanwhile, and the end last", states)
	}
}

// TestSavepointIsRecorded: when the end of a stopped job is on record, so is where its savepoint lies.
func TestSavepointIsRecorded(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	w.begin()
	w.node.Ask(StopJob{Job: testJob, Savepoint: "sp", Request: "r"})
	w.advance(time.Minute, func() bool { return w.env.Jobs.Status(testJob).State.Terminal() })
	answer, _ := w.env.Jobs.Answer(testJob, "r")
	if s := w.env.Jobs.Status(testJob); s.State != scheduler.Stopped || answer.Savepoint == "" {
		t.Fatalf("the job is %v, and the answer %+v", s.State, answer)
	}
	if last := w.ledger.lines[len(w.ledger.lines)-1]; last != "save "+scheduler.Stopped.String() || !slices.Equal(w.ledger.saved, []string{answer.Savepoint}) {
		t.Errorf("%s with savepoints %q, want %s", last, w.ledger.saved, answer.Savepoint)
	}
}

// The master dies between the manifest of the last checkpoint and the record of its savepoint. The next one records it.
func TestSavepointOfAStopOutlivesTheMaster(t *testing.T) {
	w := newWorks(t)
	defer w.close()
	w.ledger.complete = func(id flow.CheckpointID) error {
		if m, err := checkpoint.Load(w.env.Store, w.dir, id); err == nil && m.Kind == flow.Stop {
			w.env.System.Root.Send(Ref{here, w.alive(w.node.name + "/" + jobManagerName + "/job/")[0]}.pid(), Inject{Reason: "x"})
			w.away()
		}
		return nil
	}
	w.begin()
	w.node.Ask(StopJob{Job: testJob, Savepoint: "sp", Request: "r"})
	w.advance(time.Minute, func() bool { return slices.Contains(w.ledger.lines, "save "+scheduler.Stopped.String()) })
	if len(w.ledger.saved) != 1 {
		t.Fatalf("the job is %v, with the savepoints %q", w.env.Jobs.Status(testJob).State, w.ledger.saved)
	}
	if _, err := checkpoint.LoadAt(w.env.Store, w.ledger.saved[0]); err != nil {
		t.Error(err)
	}
}
