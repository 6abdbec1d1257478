package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
)

func TestDiagnoseInfrastructure(t *testing.T) {
	pending := func(c *Checkpoints, age flow.Time, acked int) {
		c.History = append([]Checkpoint{{ID: 9, Status: InProgress, Triggered: noon - age, Subtasks: 4, Acked: acked,
			Vertices: []CheckpointVertex{{ID: "0", Subtasks: 1, Acked: 1}, {ID: "1", Subtasks: 1}}}}, c.History...)
	}
	fail := func(c *Checkpoints, id int64, age flow.Time) {
		c.History = append([]Checkpoint{{ID: id, Status: Failed, FailedAt: noon - age, Cause: "no space left on device"}}, c.History...)
	}
	silent := func(j *Job, lag *Lag) {
		j.Vertices[1].Subtasks[0].Waits = nil
		j.Vertices[0].Operators = []Operator{{Name: "clicks", Received: noon - 90_000, Emitted: noon - 90_000}}
		j.Vertices[0].Subtasks[0].Splits = []Split{{ID: "a", Moved: noon - 90_000, Lag: lag}}
	}
	const well = "no bottleneck"
	for name, c := range map[string]struct {
		do   func(j *Job, c *Checkpoints)
		want string
	}{
		"well": {func(_ *Job, c *Checkpoints) { pending(c, 2000, 1) }, well},
		"overdue": {func(_ *Job, c *Checkpoints) { pending(c, 140_000, 1) },
			"2 min 20 s for checkpoint 9: 1 of 4 subtasks acknowledged it, and per minute"},
		"store hangs": {func(_ *Job, c *Checkpoints) { pending(c, 40_000, 4) },
			"not stored yet. The last one completed 5.0 s ago. Check the checkpoint store s3://b."},
		"always slow": {func(_ *Job, c *Checkpoints) { pending(c, 40_000, 1); c.Completed.Triggered -= 60_000 }, well},
		"none starts": {func(_ *Job, c *Checkpoints) { c.Completed.Completed = noon - 95_000 },
			"has started no checkpoint for 1 min 35 s"},
		"failing": {func(_ *Job, c *Checkpoints) { fail(c, 7, 3000); fail(c, 8, 2000) },
			"no space left on device 2 checkpoints in a row"},
		"aborted by a restart": {func(j *Job, c *Checkpoints) { fail(c, 7, 3000); j.Changed = noon - 1000 }, well},
		"failed savepoint":     {func(_ *Job, c *Checkpoints) { fail(c, 7, 3000); c.History[0].Savepoint = true }, well},
		"late by backpressure": {func(j *Job, c *Checkpoints) { pending(c, 40_000, 1); j.Vertices[0].Subtasks[0].Busy = 1 }, "is the bottleneck"},
		"silent source":        {func(j *Job, _ *Checkpoints) { silent(j, nil) }, "clicks has read nothing for 1 min 30 s."},
		"stuck source":         {func(j *Job, _ *Checkpoints) { silent(j, &Lag{Pending: 70}) }, "though 70 records are pending"},
		"missing checkpoints": {func(j *Job, _ *Checkpoints) {
			j.State, j.Failures = "RESTARTING", []Failure{{Cause: "chk-6 is missing"}}
		}, "it is restarting. chk-6 is missing"},
		"missing after failures": {func(j *Job, _ *Checkpoints) {
			j.State, j.Reason = "RESTARTING", "chk-6 is missing"
			j.Failures = []Failure{{Time: noon - 1000, Attempt: 2, Cause: "no room"}, {Time: noon - 9000, Attempt: 1}}
		}, "chk-6 is missing"},
		"year 9999": {func(j *Job, _ *Checkpoints) {
			const far = 253_402_300_799_000
			s := &j.Vertices[1].Subtasks[0]
			j.Vertices[0].Subtasks[0].Watermark, s.Watermark, s.LateDropped = far, far, 5
		}, "a timestamp 7976 years in the future"},
	} {
		j, done := stalled(), Checkpoint{ID: 6, Status: Completed, Triggered: noon - 5100, Completed: noon - 5000}
		all := &Checkpoints{Settings: CheckpointSettings{Interval: 10_000, Storage: "s3://b"}, Completed: &done, History: []Checkpoint{done}}
		c.do(j, all)
		d := (&Facts{Now: noon}).diagnose(&JobFacts{Job: j, Checks: *all})
		if got := d.Answer.Subject + " " + d.Answer.Text + " " + d.Answer.More; !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// withFullDisk is a node whose data directory has no space left.
type withFullDisk struct{ *fakeCluster }

func (withFullDisk) Disks() []Disk {
	return []Disk{{"data", "/data", 4096, 10 << 30}, {"checkpoint", "/small", 1 << 20, 2 << 20}}
}

func (withFullDisk) WhyNoLeader() string { return "the disk is full" }

func TestFullDiskIsNamed(t *testing.T) {
	f := newFake("a")
	s := serve(t, f, func(c *Config) { c.Cluster = withFullDisk{f} })
	for _, path := range []string{"/weir/v1/watch", "/weir/v1/jobs/" + runningJob(t, f).ID + "/diagnosis"} {
		_, text, _ := s.do(t, http.MethodGet, path, "")
		if !strings.Contains(text, "the data directory /data is full") || strings.Contains(text, "/small") {
			t.Errorf("%s: %s", path, text)
		}
	}
	f = newFake("b")
	f.leading = &NotLeader{}
	s = serve(t, f, func(c *Config) { c.Cluster = withFullDisk{f} })
	status, text, _ := s.do(t, http.MethodGet, "/weir/v1/jobs", "")
	if status != http.StatusServiceUnavailable || !strings.Contains(text, "no leader") || !strings.Contains(text, "the disk is full") {
		t.Errorf("%d %s", status, text)
	}
}

func TestFullDiskConcernsTheJobsOfItsNode(t *testing.T) {
	for node, want := range map[string]int{"full": 1, "other": 0} {
		f, j := soundFacts()
		f.FullNodes, j.Vertices[1].Subtasks[0].TaskManager = []string{"full"}, node
		if got := Judge(f); len(got.FullDisks) != 1 || len(got.Jobs[0].Causes) != want {
			t.Errorf("on %s: %+v, %+v", node, got.FullDisks, got.Jobs)
		}
	}
}

func runningJob(t *testing.T, f *fakeCluster) *Job {
	for i := range f.jobs {
		if f.jobs[i].State == "RUNNING" {
			return &f.jobs[i]
		}
	}
	t.Fatal("the fake has no running job")
	return nil
}

// TestViewersGetNoRecords asks every route that a viewer may use, at the leader and through another node.
func TestViewersGetNoRecords(t *testing.T) {
	u, f, follower := newUsers(t, ""), newFake("a"), newFake("b")
	j := runningJob(t, f)
	for _, v := range j.Vertices {
		for i := range v.Subtasks {
			s := &v.Subtasks[i]
			s.Busy, s.HotKeys, s.RejectReason = 1, []HotKey{{`"patient-7"`, 0.9}}, `cannot parse "patient-7"`
			s.CostlyKeys = []CostlyKey{{"join", `"patient-7"`, 50_000, flow.MaxTime / 2}}
		}
	}
	leader := u.serve(t, f)
	follower.leading = &NotLeader{Leader: leader.url}
	fill := strings.NewReplacer("{jobid}", j.ID, "{vertexid}", j.Vertices[0].ID, "{subtaskindex}", "0")
	for _, s := range []*served{leader, u.serve(t, follower)} {
		for user, want := range map[string]bool{"viewer": false, "operator": false, "owner": true, "admin": true} {
			var quoting []string
			for _, route := range routes {
				path := fill.Replace(route.path)
				if route.method != get || route.stream != nil || strings.Contains(path, "{") || want && !strings.HasPrefix(path, "/weir/") {
					continue
				}
				if _, text := u.do(t, s, user, get, path, ""); strings.Contains(text, "patient-7") {
					quoting = append(quoting, path)
				}
			}
			if len(quoting) > 0 != want {
				t.Errorf("%s gets a key from %v", user, quoting)
			}
		}
	}
}

func TestAdviceNamesTheRightRemedy(t *testing.T) {
	j := stalled()
	sink := &j.Vertices[len(j.Vertices)-1]
	sink.Subtasks[0].Busy = 1
	overdue, _ := checkpointFault(j, &Checkpoints{History: []Checkpoint{{Status: InProgress, Triggered: noon - 90_000, Subtasks: 4}}}, noon)
	if !strings.Contains(overdue.More, sink.Name+" is busy") || strings.Contains(overdue.More, "store") {
		t.Errorf("with a blocked sink: %s", overdue.More)
	}
	for _, resumes := range []bool{false, true} {
		j.StoppedTables = []PipelineTable{{Name: "orders", Resumes: resumes}}
		if advice := stoppedTables(j).More; strings.Contains(advice, "reload") == resumes {
			t.Errorf("with a table that resumes (%v): %s", resumes, advice)
		}
	}
	j.State = "FAILED"
	ended := (&Facts{Now: noon}).judgeEnded(&JobFacts{Job: j, Checks: Checkpoints{Completed: &Checkpoint{}}}, &Condition{})
	if !strings.Contains(ended.More, "weir resume "+j.ID+" --from-savepoint "+j.ID) {
		t.Errorf("with a checkpoint: %s", ended.More)
	}
}
