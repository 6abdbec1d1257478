package actors

import (
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
)

// crashed is a cluster whose only node has ended after some checkpoints.
type crashed struct {
	*works
	// records are the metadata as of each checkpoint, from before the first.
	records []JobRecord
}

func newCrashed(t *testing.T, retained int) *crashed {
	c := &crashed{works: newWorks(t)}
	spec, _ := c.env.Jobs.Spec(testJob)
	spec.Store, spec.Checkpointing.Retained = "/mnt/checkpoints", retained
	c.records = []JobRecord{{Spec: spec}}
	c.ledger.complete = func(id flow.CheckpointID) error {
		completed := append([]flow.CheckpointID{}, c.records[len(c.records)-1].Completed...)
		c.records = append(c.records, JobRecord{Spec: spec, Status: c.env.Jobs.Status(testJob), Completed: append(completed, id)})
		return nil
	}
	c.env.Jobs.Begin(5)
	c.env.Jobs.Load(c.records[0])
	c.node.Lead(5)
	c.advance(time.Minute, func() bool { return len(c.records) > 3 })
	c.close()
	if n := len(c.sink.Committed()); n == 0 || n == worksRecords/2 {
		t.Fatalf("%d records are committed: the test shows nothing", n)
	}
	return c
}

func (c *crashed) newest() JobRecord { return c.records[len(c.records)-1] }

// restart starts a node with a record.
func (c *crashed) restart(term flow.Term, record JobRecord) {
	c.node, _ = StartNode(c.env, "again", 1, 2)
	c.env.Members = c.node.TaskManagers
	c.t.Cleanup(c.close)
	c.run()
	c.env.Jobs.Begin(term)
	c.env.Jobs.Load(record)
	c.node.Lead(term)
	c.run()
}

// hide removes the files below dir from the store, and returns a function that puts them back.
func (c *crashed) hide(dir string) (back func()) {
	files, _ := c.env.Store.List(dir)
	data := map[string][]byte{}
	for _, f := range files {
		data[f.Name], _ = checkpoint.ReadAll(c.env.Store, f.Name, f.Size)
		c.env.Store.Delete(f.Name)
	}
	return func() {
		for name, b := range data {
			c.env.Store.CreateIfAbsent(name, b)
		}
	}
}

func (c *crashed) mustBe(state scheduler.State, says ...string) {
	c.t.Helper()
	s := c.env.Jobs.Status(testJob)
	for _, text := range says {
		if s.State != state || !strings.Contains(s.Reason, text) {
			c.t.Fatalf("the job is %v: %s; want %v and %q", s.State, s.Reason, state, text)
		}
	}
}

func TestJobWaitsForItsCheckpoint(t *testing.T) {
	for hidden, instead := range map[string]string{"job": "a savepoint", "job/chk-3": "/mnt/checkpoints/job/chk-2"} {
		c := newCrashed(t, 2)
		back, committed := c.hide(hidden), len(c.sink.Committed())
		c.restart(6, c.newest())
		c.advance(10*time.Minute, nil)
		c.mustBe(scheduler.Restarting, "waiting for checkpoint chk-3", "/mnt/checkpoints/job/chk-3", "start it from "+instead)
		if n := len(c.sink.Committed()); n != committed {
			t.Errorf("%d records were committed without the checkpoint", n-committed)
		}
		c.node.Ask(SavepointJob{Job: testJob, Request: "r"})
		c.run()
		if a, _ := c.env.Jobs.Answer(testJob, "r"); !strings.Contains(a.Err, "waiting for checkpoint") {
			t.Errorf("a savepoint is answered with %+v", a)
		}
		back()
		c.finish()
	}
}

func TestWaitingJobCanBeCancelled(t *testing.T) {
	c := newCrashed(t, 2)
	c.hide("job/chk-3")
	c.restart(6, c.newest())
	c.node.Ask(CancelJob{testJob})
	c.advance(time.Second, nil)
	c.mustBe(scheduler.Cancelled, "")
	if last := c.ledger.lines[len(c.ledger.lines)-1]; last != "save CANCELLED" || len(c.stored()) != 1 {
		t.Errorf("the journal ends with %q, and the store has %v", last, c.stored())
	}
}

// A region that restarts while the store is unmounted does not take its checkpoint for damaged.
func TestRegionWaitsForItsCheckpoint(t *testing.T) {
	c := newCrashed(t, 1)
	c.restart(6, c.newest())
	back := c.hide("job")
	c.env.System.Root.Send(Ref{here, c.alive("again/" + taskManagerPrefix + "0/slot/job.0/")[0]}.pid(), Inject{Reason: "x"})
	c.advance(time.Minute, nil)
	c.mustBe(scheduler.Restarting, "chk-3 is not in job/chk-3")
	back()
	c.finish()
}

// The record is from a backup, and Raft's terms repeat.
func TestJobResumesFromAStoreThatIsAhead(t *testing.T) {
	for _, retained := range []int{1, 3} {
		for backup := range 3 {
			c := newCrashed(t, retained)
			c.restart(2, c.records[backup])
			if a := c.env.Jobs.Status(testJob).Attempt; a.Term() <= 5 {
				t.Errorf("attempt %v may have been used before", a)
			}
			c.finish()
			if left := c.stored(); len(left) > 0 {
				t.Errorf("backup %d, %d retained: %v are left", backup, retained, left)
			}
		}
	}
}

// The job was restarted without a checkpoint that a deposed leader completed late. Sinks have discarded its output.
func TestAbandonedCheckpointIsNeitherRestoredNorDeleted(t *testing.T) {
	c := newCrashed(t, 2)
	record := c.records[2]
	record.Status.Attempt++
	c.restart(6, record)
	if got := c.env.Jobs.Checkpoints(testJob).Restored.ID; got != 2 || c.stored()[0] != 3 {
		t.Errorf("restored %v, and the store has %v", got, c.stored())
	}
}

func TestDamagedManifest(t *testing.T) {
	for _, tc := range []struct {
		retained int
		policy   scheduler.DamagePolicy
		says     string
	}{{1, scheduler.FallBack, "there is no older checkpoint"}, {2, scheduler.FailOnDamage, "job/chk-2"}, {2, scheduler.FallBack, ""}} {
		c := newCrashed(t, tc.retained)
		c.env.Store.Delete("job/chk-3/manifest.json")
		c.env.Store.CreateIfAbsent("job/chk-3/manifest.json", []byte("{"))
		record := c.newest()
		record.Spec.OnDamage = tc.policy
		c.restart(6, record)
		c.advance(checkpoint.DamageReads*checkpoint.RereadPause, nil)
		if tc.says != "" {
			c.mustBe(scheduler.Failed, "chk-3 in /mnt/checkpoints/job is damaged", tc.says)
		} else if got := c.env.Jobs.Checkpoints(testJob).Restored.ID; got != 2 {
			t.Errorf("restored %v", got)
		}
	}
}

func TestEndedJobsAreFreed(t *testing.T) {
	jobs := NewJobs()
	for i := range 3 * keptJobs {
		id := flow.JobID(rune('a' + i))
		jobs.Add(JobSpec{ID: id})
		jobs.retire(0, id)
	}
	if _, newest := jobs.Spec(flow.JobID(rune('a' + 3*keptJobs - 1))); !newest || len(jobs.jobs) != keptJobs {
		t.Errorf("%d jobs are kept; the newest: %t", len(jobs.jobs), newest)
	}
}

func TestFewLargeJobsAreKept(t *testing.T) {
	for vertices, want := range map[int]int{keptVertices / 20: 20, keptVertices: keptLargeJobs} {
		jobs, stats := NewJobs(), NewStats()
		jobs.Add(JobSpec{ID: "small"})
		jobs.retire(0, "small")
		for i := range keptJobs - 1 {
			id := flow.JobID(rune('a' + i))
			jobs.Add(JobSpec{ID: id, Graph: &jobgraph.JobGraph{Vertices: make([]*jobgraph.Vertex, vertices)}})
			jobs.retire(0, id)
			for v := range vertices {
				stats.subtask(id, flow.SubtaskID{Vertex: flow.VertexID(v)}, &jobgraph.Vertex{}).ended.Store(int64(i + 1))
			}
		}
		stats.subtask("running", flow.SubtaskID{}, &jobgraph.Vertex{})
		if jobs.jobs["small"] == nil || len(jobs.jobs) != want+1 || len(stats.subtasks) != want+1 {
			t.Errorf("of jobs with %d vertices, %d are kept, and the numbers of %d", vertices, len(jobs.jobs)-1, len(stats.subtasks)-1)
		}
	}
}

func TestDamagedManifestThatTheBackupLacks(t *testing.T) {
	c := newCrashed(t, 2)
	c.env.Store.Delete("job/chk-3/manifest.json")
	c.env.Store.CreateIfAbsent("job/chk-3/manifest.json", []byte("{"))
	record := c.records[1]
	record.Spec.OnDamage = scheduler.FailOnDamage
	c.restart(6, record)
	c.advance(checkpoint.DamageReads*checkpoint.RereadPause, nil)
	c.mustBe(scheduler.Failed, "chk-3 in /mnt/checkpoints/job is damaged")
}

// elect lets the running node of c lead again, with the newest record.
func (c *crashed) elect(term flow.Term) {
	c.env.Jobs.Begin(term)
	c.env.Jobs.Load(c.newest())
	c.node.Lead(term)
	c.run()
}

func TestAdoptionNeedsTheNewestCheckpoint(t *testing.T) {
	for _, damaged := range []bool{false, true} {
		c := newCrashed(t, 2)
		c.restart(6, c.newest())
		c.advance(time.Minute, func() bool { return len(c.records) > 5 })
		if name := checkpoint.FileName("job", c.stored()[0], "manifest.json"); damaged {
			c.env.Store.Delete(name)
			c.env.Store.CreateIfAbsent(name, []byte("{"))
		}
		c.elect(7)
		c.advance(checkpoint.DamageReads*checkpoint.RereadPause, nil)
		if adopted := c.env.Jobs.Checkpoints(testJob).Restores == 0; adopted == damaged {
			t.Errorf("damaged: %t, adopted: %t", damaged, adopted)
		}
		if !damaged {
			c.finish()
		}
	}
}

func TestWaitingJobLetsItsNodeLeave(t *testing.T) {
	c := newCrashed(t, 2)
	c.restart(6, c.newest())
	c.hide("job")
	c.elect(7)
	left := false
	c.node.LeaveThen(func() { left = true })
	c.advance(time.Minute, func() bool { return left })
	c.mustBe(scheduler.Restarting, "waiting for checkpoint")
	if !left {
		t.Error("the node still has slots")
	}
}
