package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/yaml"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/spec"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// world is a fake of the API server and of a session cluster, for one WeirSessionJob. Package e2e has the real ones.
//
// A job counts: each tick adds one to its state and takes a checkpoint. The world fails the test if two jobs run at once.
type world struct {
	*testing.T
	fakeLeader
	now    time.Time
	began  time.Time // of the operator's process
	spec   spec.Spec
	status api.Status // as stored
	fleet  api.Record
	tasks  *Tasks
	events []string

	stops int // requests to stop with a savepoint
	jobs  []*fakeJob
	files map[string]snapshot // by location
	// What the cluster is like.
	interval        int64
	deleteOnCancel  bool
	commits         bool
	stopFails       bool
	loseSubmission  bool
	overlapAllowed  bool
	deleting        bool
	wasSuspended    bool
	discards        bool   // upgrades are stateless
	scriptSavepoint string // that the job itself names

	// effects counts the moments before and after each write and request. At number crashAt the operator dies.
	effects, crashAt int
	dead             bool
}

type snapshot struct{ id, count int64 }

type fakeJob struct {
	web.Job
	cluster, from, version string
	began, count, pending  int64
	history                []web.Checkpoint // the newest first
}

func newWorld(t *testing.T, job string) *world {
	w := &world{T: t, now: time.Unix(1e9, 0), files: map[string]snapshot{"/initial": {1, 1000}}, interval: 1000}
	w.tasks = NewTasks(t.Context(), time.Hour)
	w.replaceCluster()
	w.apply(`deploymentName: session, job: {entryClass: count, args: [version=1], ` + job + `}`)
	return w
}

// apply merges fields into the spec.
func (w *world) apply(fields string) {
	w.Helper()
	if err := yaml.Unmarshal([]byte("{"+fields+"}"), &w.spec); err != nil {
		w.Fatal(err)
	}
}

// replaceCluster loses the cluster with all that it knows.
func (w *world) replaceCluster() {
	id := w.fleet.Target + "c"
	w.changes = nil
	w.fleet = api.Record{Target: id, Clusters: []api.Cluster{{ID: id, Phase: api.Running, Store: "/" + id}}}
	for _, j := range w.running() {
		j.State = api.Lost
	}
}

func (w *world) running() []*fakeJob {
	return slices.DeleteFunc(slices.Clone(w.jobs), func(j *fakeJob) bool { return j.State != "RUNNING" && j.State != "RESTARTING" })
}

func (w *world) last() *fakeJob { return w.jobs[len(w.jobs)-1] }

func (w *world) store(j *fakeJob, dir string, savepoint, stops bool) string {
	id := int64(len(w.files) + 1)
	location := fmt.Sprintf("%s/chk-%d", dir, id)
	w.files[location] = snapshot{id, j.count}
	taken := web.Checkpoint{ID: id, Status: web.Completed, Location: location, Savepoint: savepoint, Stops: stops}
	j.history = slices.Insert(j.history, 0, taken)
	return location
}

func (w *world) tick() {
	w.now = w.now.Add(time.Second)
	for _, j := range w.running() {
		if j.State == "RUNNING" {
			if j.count++; w.interval > 0 {
				w.store(j, "/"+j.cluster+"/"+j.ID, false, false)
			}
		}
	}
	for _, c := range w.changes {
		w.advance(c)
	}
}

func (w *world) pass() {
	status := api.Clone(&w.status)
	p := &Pass{
		Name: "job", Now: w.now, Attended: w.began, Deleting: w.deleting, Status: status, Tasks: w.tasks, Fleet: &w.fleet,
		Event:   func(_ bool, reason, _ string) { w.events = append(w.events, reason) },
		Connect: func(string) (Cluster, error) { return w, nil },
		Save: func() error {
			if string(api.JSON(status)) == string(api.JSON(w.status)) && !w.dead {
				return nil
			}
			return w.effect(func() error { w.status = *api.Clone(status); return nil })
		},
	}
	err := p.Adopt(*api.Clone(&w.spec))
	if err == nil {
		err = p.Job(w.Context(), nil)
	}
	p.Report(err)
	if p.Save(); w.dead {
		w.restart()
	}
}

// restart replaces the operator's process.
func (w *world) restart() { w.dead, w.tasks, w.began = false, NewTasks(w.Context(), time.Hour), w.now }

func (w *world) effect(do func() error) error {
	step := func() bool {
		w.effects++
		w.dead = w.dead || w.effects == w.crashAt
		return w.dead
	}
	if step() {
		return errors.New("killed")
	}
	if err := do(); !step() {
		return err
	}
	return errors.New("killed")
}

// await lets time pass until the condition Ready has this reason.
func (w *world) await(reason string) {
	w.Helper()
	for range 1000 {
		before := w.effects
		w.pass()
		killed := before < w.crashAt && w.crashAt <= w.effects
		if ready := meta.FindStatusCondition(w.status.Conditions, "Ready"); !killed && ready != nil && ready.Reason == reason {
			return
		}
		w.tick()
	}
	w.Fatalf("the reason is not %s: %s", reason, api.JSON(w.status))
}

func (w *world) idle(seconds int) {
	for range seconds {
		w.tick()
		w.pass()
	}
}

// expect checks the versions of all jobs so far, that only the last runs, and that each has begun where its predecessor has ended.
func (w *world) expect(versions string) {
	w.Helper()
	var got []string
	for i, j := range w.jobs {
		got = append(got, j.version)
		if i == 0 || w.discards && j.began == 0 && (j.version != w.jobs[i-1].version || w.wasSuspended) {
			continue
		}
		if j.began != w.jobs[i-1].count || w.discards && j.began > 0 && j.version != w.jobs[i-1].version {
			w.Errorf("job %d has begun at %d (%s), but its predecessor had reached %d", i, j.began, j.from, w.jobs[i-1].count)
		}
	}
	if strings.Join(got, " ") != versions || len(w.running()) != 1 || w.last().ID != w.status.JobStatus.JobID {
		w.Errorf("the versions are %v, want %s, and %d run", got, versions, len(w.running()))
	}
}

func refusal(status int, text string) error {
	return &client.Error{Status: status, Errors: []string{text}}
}

func (w *world) find(id string) *fakeJob {
	for _, j := range w.jobs {
		if j.ID == id && j.cluster == w.fleet.Target {
			return j
		}
	}
	return nil
}

func (w *world) Job(_ context.Context, id string) (web.Job, error) {
	j := w.find(id)
	if j == nil {
		return web.Job{}, refusal(http.StatusNotFound, "no such job")
	}
	j.Vertices = []web.Vertex{{
		Parallelism: j.Parallelism,
		Operators:   []web.Operator{{Name: "out", Sink: &web.SinkInfo{Commits: w.commits || strings.HasPrefix(j.version, "commits")}}},
		Subtasks:    []web.Subtask{{Idle: true, Splits: []web.Split{{Lag: &web.Lag{Pending: j.pending}}}}},
	}}
	return j.Job, nil
}

func (w *world) Checkpoints(_ context.Context, id string) (web.Checkpoints, error) {
	settings := web.CheckpointSettings{Interval: w.interval, DeleteOnCancel: w.deleteOnCancel}
	return web.Checkpoints{History: w.find(id).history, Settings: settings}, nil
}

func (w *world) Slots(context.Context) (web.Slots, error) { return web.Slots{Total: 1}, nil }

func (w *world) Prepare(_ context.Context, p web.Preparation) (web.Prepared, error) {
	out := web.Prepared{Submission: p.Submission}
	out.Submission.FromSavepoint = w.scriptSavepoint
	if p.Submission.Params["version"] == "commits" && p.FindCommitters {
		out.Committers = []string{"out"}
	}
	if p.Submission.Params["version"] == "drops" && p.Submission.FromSavepoint != "" {
		out.Restore = &web.RestorePreview{Changed: []web.ChangedState{{Operator: "sum", Name: "totals", Dropped: []string{"Cents"}}}}
	}
	return out, nil
}

func (w *world) NewestCheckpoint(_ context.Context, directories []string) (newest web.Newest, err error) {
	for location, s := range w.files {
		if slices.Contains(directories, path.Dir(location)) && s.id > newest.ID {
			newest = web.Newest{ID: s.id, Location: location}
		}
	}
	return newest, nil
}

func (w *world) Submit(_ context.Context, s web.Submission) (id string, err error) {
	return web.JobID(s.Program, s.Key), w.effect(func() error { return w.launch(s) })
}

func (w *world) launch(s web.Submission) error {
	id := web.JobID(s.Program, s.Key)
	from, found := w.files[s.FromSavepoint]
	switch {
	case w.loseSubmission:
		return errors.New("timeout")
	case w.find(id) != nil:
		return nil
	case !found && s.FromSavepoint != "", s.Params["version"] == "refused":
		return refusal(http.StatusBadRequest, "cannot restore")
	case len(w.running()) > 0 && !w.overlapAllowed:
		w.Errorf("job %s is submitted while %s runs", id, w.running()[0].ID)
	}
	j := &fakeJob{cluster: w.fleet.Target, from: s.FromSavepoint, version: s.Params["version"], began: from.count, count: from.count}
	j.ID, j.State, j.Parallelism, j.Config.FromSavepoint = id, "RUNNING", cmp.Or(s.Parallelism, 1), s.FromSavepoint
	switch j.version {
	case "restarts":
		j.State = "RESTARTING"
	case "fails":
		j.State = "FAILED"
	case "slow":
		j.pending = 1e6
	}
	w.jobs = append(w.jobs, j)
	return nil
}

func (w *world) Cancel(_ context.Context, id string) error {
	return w.effect(func() error {
		j := w.find(id)
		for i := range j.history {
			if j.history[i].Discarded = w.deleteOnCancel; w.deleteOnCancel {
				delete(w.files, j.history[i].Location)
			}
		}
		j.State = "CANCELLED"
		return nil
	})
}

// Stop leaves no checkpoint with the last count in the job's own directory, as with a savepoint directory outside the store.
func (w *world) Stop(_ context.Context, id string, s web.Stop) (location string, err error) {
	err = w.effect(func() error {
		if w.stopFails {
			return refusal(http.StatusConflict, "the disk is full")
		}
		j := w.find(id)
		if w.stops++; j.State != "RUNNING" {
			return refusal(http.StatusConflict, "the job is not running")
		}
		j.count++
		location, j.State = w.store(j, s.Directory, true, true), "STOPPED"
		return nil
	})
	return location, err
}

func (w *world) Savepoint(_ context.Context, id, _ string) (location string, err error) {
	err = w.effect(func() error { location = w.store(w.find(id), "/savepoints", true, false); return nil })
	return location, err
}

func (w *world) Checkpoint(_ context.Context, id string) error {
	return w.effect(func() error { j := w.find(id); w.store(j, "/"+j.cluster+"/"+id, false, false); return nil })
}

// Graph implements Cluster. The fake jobs are not SQL jobs.
func (*world) Graph(context.Context, web.Submission) (web.Graph, error) { return web.Graph{}, nil }
