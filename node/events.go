package node

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// Limits of what is remembered of jobs.
const (
	maxJobEvents   = 200 // of a job, the newest
	maxJobFailures = 20  // of a job, the newest, beside its events: those of a screen
	maxEventJobs   = 200 // jobs, those heard of last
)

// numbered is an event with its number among those of its job.
type numberedEvent struct {
	n int64
	actors.Event
}

// jobEvents remembers the newest events of the jobs that this process has led. Any goroutine may use it.
type jobEvents struct {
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

func newJobEvents() *jobEvents {
	return &jobEvents{jobs: map[flow.JobID]*jobTrail{}, changed: make(chan struct{})}
}

// add is actors.Env.Events.
func (j *jobEvents) add(e actors.Event) {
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
	t.events = append(newestOf(t.events, maxJobEvents-1), numberedEvent{n, e})
	switch e.Kind {
	case actors.JobChanged:
		if t.since == 0 || t.state != e.State {
			t.state, t.since = e.State, e.Time
		}
		t.entered[e.State] = cmp.Or(t.entered[e.State], e.Time)
	case actors.RegionFailed:
		t.failures = append(newestOf(t.failures, maxJobFailures-1), e)
	}
}

// newestOf is the end of all, at most n long. What others hold of all stays as it is.
func newestOf[T any](all []T, n int) []T {
	if len(all) <= n {
		return all
	}
	return slices.Clone(all[len(all)-n:])
}

// with calls f under the lock, if this process has heard of the job.
func (j *jobEvents) with(id flow.JobID, f func(t *jobTrail)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if t := j.jobs[id]; t != nil {
		f(t)
	}
}

// states says when a job came into its state, and first into each; false if this process has not heard of the job.
func (j *jobEvents) states(id flow.JobID) (since flow.Time, entered map[scheduler.State]flow.Time, ok bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	t := j.jobs[id]
	if t == nil || t.since == 0 {
		return 0, nil, false
	}
	return t.since, maps.Clone(t.entered), true
}

// failures are those of a job, the newest first.
func (j *jobEvents) failures(id flow.JobID) []actors.Event {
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
func (j *jobEvents) after(id flow.JobID, n int64) ([]numberedEvent, <-chan struct{}) {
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

// follow calls emit for each event of a job after number n, until over says that there will be none and all were emitted. What
// over returns is closed when it may say otherwise.
func (j *jobEvents) follow(ctx context.Context, id flow.JobID, n int64, over func() (bool, <-chan struct{}), emit func(numberedEvent) error) error {
	for {
		ended, moved := over()
		events, changed := j.after(id, n)
		for _, e := range events {
			if err := emit(e); err != nil {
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
