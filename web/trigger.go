package web

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// triggerKind is what a trigger does.
type triggerKind string

const (
	savepointTrigger  triggerKind = "savepoint"
	checkpointTrigger triggerKind = "checkpoint"
	stopTrigger       triggerKind = "stop"
	rescaleTrigger    triggerKind = "rescale"
	reloadTrigger     triggerKind = "reload"
	disposalTrigger   triggerKind = "removal"
)

// Limits of triggered work.
const (
	// maxTriggers are remembered, running or not.
	maxTriggers = 1000
	// maxRunning run at once: the cluster refuses far fewer for one job.
	maxRunning = 128
	// triggerKept is how long the result of one is remembered: Flink's rest.async.store-duration.
	triggerKept flow.Time = 5 * 60 * 1000
	// triggerTime bounds the work of one; a savepoint of very much state takes minutes.
	triggerTime = time.Hour
)

// trigger is work that outlives the request that asked for it.
type trigger struct {
	id, job string
	kind    triggerKind
	number  int64 // in the order of begin
	done    bool
	ended   flow.Time
	// what came of it
	location string
	err      error
}

// triggers is the table of all. A leader that falls takes its table with it: its work goes on or fails by itself, and whoever
// asks the new leader for it is told that it is not known.
type triggers struct {
	clock timeservice.Clock

	mu      sync.Mutex // guards what follows
	byID    map[string]*trigger
	running int
	last    int64
}

func newTriggers(c timeservice.Clock) *triggers {
	return &triggers{clock: c, byID: map[string]*trigger{}}
}

// begin enters a trigger. It is not fresh when the same was begun before under that id: then there is nothing to do.
func (t *triggers) begin(id, job string, kind triggerKind) (got trigger, fresh bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expire()
	if old := t.byID[id]; old != nil {
		if old.job != job || old.kind != kind {
			return trigger{}, false, Conflictf("trigger %s is a %s of job %s: use another id", id, old.kind, old.job)
		}
		return *old, false, nil
	}
	if t.running >= maxRunning {
		return trigger{}, false, Unavailablef("%d savepoints, stops and rescalings run already: ask again when one has ended", t.running)
	}
	if len(t.byID) >= maxTriggers {
		t.dropOldest()
	}
	t.last++
	tr := &trigger{id: id, job: job, kind: kind, number: t.last}
	t.byID[id] = tr
	t.running++
	return *tr, true, nil
}

// end notes what came of a trigger.
func (t *triggers) end(id, location string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	tr := t.byID[id]
	tr.done, tr.ended, tr.location, tr.err = true, t.clock.Now(), location, err
	t.running--
}

// get returns a trigger of job. kind "" is any.
func (t *triggers) get(id, job string, kind triggerKind) (trigger, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expire()
	tr := t.byID[id]
	if tr == nil || tr.job != job || kind != "" && tr.kind != kind {
		return trigger{}, NotFoundf("no operation %.64q of job %s is known: results are kept for %v, and not over a change of the leader", id, job, time.Duration(triggerKept)*time.Millisecond)
	}
	return *tr, nil
}

func (t *triggers) expire() {
	now := t.clock.Now()
	for id, tr := range t.byID {
		if tr.done && now >= tr.ended.Add(triggerKept) {
			delete(t.byID, id)
		}
	}
}

// dropOldest forgets the one that ended and was begun first. There is one: fewer run than are remembered.
func (t *triggers) dropOldest() {
	var oldest *trigger
	for _, tr := range t.byID {
		if tr.done && (oldest == nil || tr.number < oldest.number) {
			oldest = tr
		}
	}
	delete(t.byID, oldest.id)
}

// start runs work on a goroutine of its own, which ends with the work, after triggerTime or with Shutdown.
func (s *Server) start(id, job string, kind triggerKind, work func(context.Context) (string, error)) (string, error) {
	if id == "" {
		id = newHexID()
	}
	if !isHexID(id) {
		return "", Invalidf("trigger id %.64q: it must be %d lower-case hex digits", id, hexDigits)
	}
	if err := s.life.Err(); err != nil {
		return "", Unavailablef("this node is leaving: ask another one")
	}
	_, fresh, err := s.triggers.begin(id, job, kind)
	if err != nil || !fresh {
		return id, err
	}
	s.work.Go(func() {
		ctx, cancel := context.WithTimeout(s.life, triggerTime)
		defer cancel()
		location, err := s.guarded(ctx, kind, job, work)
		s.triggers.end(id, location, err)
	})
	return id, nil
}

// guarded turns a panic of work into its error.
func (s *Server) guarded(ctx context.Context, kind triggerKind, job string, work func(context.Context) (string, error)) (location string, err error) {
	defer func() {
		if p := recover(); p != nil {
			s.cfg.Log.Error("triggered work has panicked: this is a bug", "kind", string(kind), "job", job, "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("internal error: the node's log says more")
		}
	}()
	location, err = work(ctx)
	if s.life.Err() != nil && err != nil {
		err = Unavailablef("this node was shut down meanwhile: %v", err)
	}
	return location, err
}
