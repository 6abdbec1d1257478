package actors

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
)

// outage is a job that may move to disk, and whose store refuses manifests while it is down.
type outage struct {
	*works
	down      bool
	manifests int // that were tried
}

func newOutage(t *testing.T) *outage {
	o := &outage{down: true, works: newWorks(t, func(s *JobSpec) { s.Auto.Enabled, s.Checkpointing.Interval = true, 1000 })}
	o.env.Store = checkpoint.NewMemory(func(op checkpoint.Op) (f checkpoint.Fault) {
		if op.Kind == checkpoint.OpCreateIfAbsent && strings.HasSuffix(op.Name, "manifest.json") {
			if o.manifests++; o.down {
				f.Err = errors.New("the store is down")
			}
		}
		return f
	})
	t.Cleanup(o.close)
	o.begin()
	o.advance(100*time.Millisecond, nil)
	return o
}

// ask sends a subtask's request so many times, and returns how many checkpoints that has caused.
func (o *outage) ask(times int, m requestSplits) int {
	before := o.manifests
	for range times {
		for s := range o.env.Heap.subtasks {
			if s.id == m.Subtask {
				m.Attempt = s.attempt()
				o.env.send(s.job, m)
			}
		}
		o.run()
	}
	return o.manifests - before
}

func (o *outage) end() {
	o.down = false
	o.advance(time.Minute, func() bool { return len(o.stored()) > 0 })
}

func (o *outage) told(text string) bool {
	return slices.ContainsFunc(o.events, func(e string) bool { return strings.Contains(e, text) })
}

func TestEarlyCheckpointsBackOff(t *testing.T) {
	o, request := newOutage(t), requestSplits{Request: checkpointRequest, UID: needPrefix}
	if n := o.ask(10, request); n != 2 {
		t.Errorf("%d checkpoints during the outage, want 2", n)
	}
	if o.end(); o.ask(3, request) != 3 {
		t.Error("requests are ignored after a periodic checkpoint has succeeded")
	}
	o.finish()
}

func TestAFailedCheckpointCallsTheMoveOff(t *testing.T) {
	const moved = "the state moves from the heap"
	o, request := newOutage(t), requestSplits{Request: moveRequest, UID: movePrefix + "it is large"}
	if n := o.ask(10, request); n != 2 || !o.told("to disk is called off") || o.told(moved) {
		t.Fatalf("%d checkpoints during the outage, want 2 and no move: %q", n, o.events)
	}
	o.end()
	if o.ask(1, request); !o.told(moved) || o.ledger.moves != 1 {
		t.Fatalf("%d moves after the outage: %q", o.ledger.moves, o.events)
	}
	o.finish()
}

func TestJobsThatDoNotMove(t *testing.T) {
	for name, set := range map[string]func(*JobSpec){
		"an explicit heap":      func(s *JobSpec) { s.Auto.Enabled, s.Backend = true, "heap" },
		"of an earlier release": func(s *JobSpec) { s.Auto.Enabled = false },
	} {
		t.Run(name, func(t *testing.T) {
			o := &outage{works: newWorks(t, set)}
			t.Cleanup(o.close)
			o.begin()
			o.advance(100*time.Millisecond, nil)
			if o.ask(3, requestSplits{Request: moveRequest, UID: movePrefix + "it is large"}); o.ledger.moves != 0 {
				t.Errorf("the job has moved: %q", o.events)
			}
			o.finish()
		})
	}
}
