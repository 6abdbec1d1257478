package observe

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// Limits of what is remembered of jobs.
const (
	maxJobEvents   = 200 // of a job, the newest
	maxJobFailures = 20  // of a job, the newest, beside its events: those of a screen
	maxEventJobs   = 200 // jobs, those heard of last
)

// numberedEvent is an event with its number among those of its job.
type numberedEvent struct {
	n int64
	actors.Event
}

// Events remembers the newest events of the jobs that this process has led. Any goroutine may use it.
type Events struct {
	*proc.Scope
	env    *actors.Env
	tracer *Tracer

	mu      sync.Mutex // guards all below
	jobs    map[flow.JobID]*jobTrail
	order   []flow.JobID // in which jobs were first heard of
	changed chan struct{}
}

// jobTrail is what is remembered of one job.
type jobTrail struct {
	events   []numberedEvent
	failures []actors.Event // RegionFailed, the oldest first
	rescales []*web.Rescale // the oldest first
	state    scheduler.State
	since    flow.Time                     // of state
	entered  map[scheduler.State]flow.Time // when the job first came into each
}

func newEvents(scope *proc.Scope, env *actors.Env, tracer *Tracer) *Events {
	return &Events{Scope: scope, env: env, tracer: tracer, jobs: map[flow.JobID]*jobTrail{}, changed: make(chan struct{})}
}

// Add remembers and logs what has become of a job: actors.Env.Events.
func (j *Events) Add(e actors.Event) {
	e.Text, e.Cause = secret.Scrub(e.Text), secret.Scrub(e.Cause)
	j.add(e)
	j.traceEvent(e)
	switch e.Kind {
	case actors.JobChanged:
		j.Log.Info("a job's state has changed", "job", string(e.Job), "state", e.State.String(), "text", e.Text)
	case actors.RegionFailed:
		j.Log.Warn("a part of a job has failed", "job", string(e.Job), "subtask", e.Subtask, "attempt", int64(e.Attempt), "error", e.Cause,
			"task", j.taskOf(e))
	case actors.CheckpointEnded:
		if e.Cause == "" {
			return
		}
		hint := "the job continues, up to execution.checkpointing.tolerable-failed-checkpoints failures in a row"
		if strings.Contains(e.Cause, "the file is missing") {
			hint = "do all nodes reach the same execution.checkpointing.dir?"
		}
		j.Log.Warn("a checkpoint has failed: "+hint, "job", string(e.Job), "error", e.Text)
	case actors.JobRescaled:
		j.Log.Info(e.Text, "job", string(e.Job))
	case actors.CheckpointDamaged:
		j.Log.Warn("a checkpoint is damaged", "job", string(e.Job), "error", e.Text)
	}
}

func (j *Events) add(e actors.Event) {
	j.mu.Lock()
	defer j.mu.Unlock()
	t := j.jobs[e.Job]
	if t == nil {
		t = &jobTrail{entered: map[scheduler.State]flow.Time{}}
		j.jobs[e.Job] = t
		j.order = append(j.order, e.Job)
		if len(j.order) > maxEventJobs {
			delete(j.jobs, j.order[0])
			j.order = append(j.order[:0], j.order[1:]...)
		}
	}
	t.add(e)
	close(j.changed)
	j.changed = make(chan struct{})
}

func (t *jobTrail) add(e actors.Event) {
	n := int64(1)
	if len(t.events) > 0 {
		n = t.events[len(t.events)-1].n + 1
	}
	if len(t.events) == maxJobEvents { // routine checkpoints go first: what a restart did last night stays
		routine := func(e numberedEvent) bool { return e.Kind == actors.CheckpointEnded && e.Cause == "" }
		if at := slices.IndexFunc(t.events[:maxJobEvents*3/4], routine); at >= 0 {
			t.events = slices.Delete(t.events, at, at+1)
		}
	}
	t.events = append(NewestOf(t.events, maxJobEvents-1), numberedEvent{n, e})
	switch e.Kind {
	case actors.JobChanged:
		if t.since == 0 || t.state != e.State {
			t.state, t.since = e.State, e.Time
		}
		t.entered[e.State] = cmp.Or(t.entered[e.State], e.Time)
	case actors.RegionFailed:
		t.failures = append(NewestOf(t.failures, maxJobFailures-1), e)
	}
}

// NewestOf is the end of all, at most n long. What others hold of all stays as it is.
func NewestOf[T any](all []T, n int) []T {
	if len(all) <= n {
		return all
	}
	return slices.Clone(all[len(all)-n:])
}

// with calls f under the lock, if this process has heard of the job.
func (j *Events) with(id flow.JobID, f func(t *jobTrail)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if t := j.jobs[id]; t != nil {
		f(t)
	}
}

// States says when a job came into its state, and first into each; false if this process has not heard of the job.
func (j *Events) States(id flow.JobID) (since flow.Time, entered map[scheduler.State]flow.Time, ok bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	t := j.jobs[id]
	if t == nil || t.since == 0 {
		return 0, nil, false
	}
	return t.since, maps.Clone(t.entered), true
}

// Failures are those of a job, the newest first.
func (j *Events) Failures(id flow.JobID) []actors.Event {
	j.mu.Lock()
	defer j.mu.Unlock()
	t := j.jobs[id]
	if t == nil {
		return nil
	}
	all := slices.Clone(t.failures)
	slices.Reverse(all)
	return all
}

// after lists the events of a job that have a higher number than n, and what is closed when there are more.
func (j *Events) after(id flow.JobID, n int64) ([]numberedEvent, <-chan struct{}) {
	j.mu.Lock()
	defer j.mu.Unlock()
	var newer []numberedEvent
	if t := j.jobs[id]; t != nil {
		for _, e := range t.events {
			if e.n > n {
				newer = append(newer, e)
			}
		}
	}
	return newer, j.changed
}

// Follow calls emit for each event of a job after number n, until over says that there will be none and all were
// emitted. What over returns is closed when it may say otherwise.
func (j *Events) Follow(ctx context.Context, id flow.JobID, n int64, over func() (bool, <-chan struct{}),
	emit func(web.Event) error) error {
	for {
		ended, moved := over()
		events, changed := j.after(id, n)
		for _, e := range events {
			if err := emit(web.Event{Number: e.n, Time: e.Time, Kind: e.Kind.String(), Text: e.Text}); err != nil {
				return err
			}
			n = e.n
		}
		if ended {
			return nil
		}
		select {
		case <-changed:
		case <-moved:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Rescales are those of a job, the oldest first.
func (j *Events) Rescales(job string) (all []web.Rescale) {
	j.with(flow.JobID(job), func(t *jobTrail) {
		for _, r := range t.rescales {
			all = append(all, *r)
		}
	})
	return all
}

// NoteRescale remembers a rescale that begins now. end is called with its outcome, and sends its trace.
func (j *Events) NoteRescale(job flow.JobID, parallelism int) (end func(error)) {
	r := &web.Rescale{Number: 1, Started: j.Clock.Now(), Parallelism: parallelism, Before: j.shapeOf(job)}
	phases, seen := []web.Phase{{From: r.Started}}, int64(0)
	j.with(job, func(t *jobTrail) {
		if n := len(t.rescales); n > 0 {
			r.Number = t.rescales[n-1].Number + 1
		}
		t.rescales = append(NewestOf(t.rescales, web.MaxRescales-1), r)
		phases[0].State, seen = web.JobState(t.state.String()), t.events[len(t.events)-1].n
	})
	return func(err error) {
		j.traceRescale(job, parallelism, r.Started, err)
		events, _ := j.after(job, seen)
		for _, e := range events {
			if e.Kind == actors.JobChanged {
				phases[len(phases)-1].To = e.Time
				phases = append(phases, web.Phase{State: web.JobState(e.State.String()), From: e.Time})
			}
		}
		now, after := j.Clock.Now(), j.shapeOf(job)
		phases[len(phases)-1].To = now
		j.with(job, func(*jobTrail) {
			if r.Ended, r.Phases, r.After = now, phases, after; err != nil {
				r.Error, r.After = secret.Scrub(err.Error()), nil
			}
		})
	}
}

// shapeOf is the vertices of a job as they are now, without subtasks.
func (j *Events) shapeOf(job flow.JobID) (all []web.Vertex) {
	if spec, ok := j.env.Jobs.Spec(job); ok && spec.Graph != nil {
		for _, v := range spec.Graph.Vertices {
			all = append(all, web.Vertex{ID: VertexID(v.ID), Name: v.PlanName, Title: v.Name, Group: v.Group, Parallelism: v.Parallelism})
		}
	}
	return all
}

// taskOf returns the title of the subtask that an event is about; "" for none.
func (j *Events) taskOf(e actors.Event) string {
	id, named := SubtaskNamed(e.Subtask)
	if spec, ok := j.env.Jobs.Spec(e.Job); ok && named && spec.Graph != nil && Within(spec.Graph, id) {
		return actors.SubtaskTitle(spec.Graph, id)
	}
	return ""
}
