package actors

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// This file builds the operators and channels of a subtask, and releases them.

// open builds the chain and restores its state. It is the one place where a subtask waits for I/O in its own turn: it has
// nothing else to do before.
func (s *subtask) open(c actor.Context) {
	if s.self = c.Self(); s.standby != nil {
		s.activate(c)
		return
	}
	s.copies, s.completed = s.env.Copies.Of(s.jobID, s.id), s.deploy.Checkpoint
	restore, err := s.openRestore()
	if err != nil {
		s.Fail(err)
	}
	spec := s.spec(restore)
	account := s.accountHeap(restore)
	s.connect(spec.Ships)
	runner, err := operators.NewTaskRunner(spec, s)
	if err != nil {
		s.checkHeap()
		if lost := new(operators.NonRestoredError); errors.Is(err, state.ErrOtherType) || errors.As(err, &lost) {
			err = connectors.Permanent(err) // of the job, not of this attempt
		}
		s.Fail(s.damage(err))
	}
	for _, e := range restore.Evolved() {
		spec.Context.Log.Info("state is converted to its new type", "operator", e.Operator, "state", e.Name, "changes", e.Changes)
	}
	account.restored(runner)
	s.opened(c, runner)
}

// opened reports that the subtask is ready.
func (s *subtask) opened(c actor.Context, runner *operators.TaskRunner) {
	s.closeFiles()
	s.runner = runner
	s.publishWiring()
	s.env.note(s.self.Id, fmt.Sprintf("attempt %d is restored, from %s", int64(s.deploy.Attempt), s.origin()))
	s.flushedAt = s.env.Clock.Nanos()
	c.Send(s.slot, subtaskReady{s.id})
}

// connect gives the output edges their channels.
func (s *subtask) connect(ships []operators.Shipper) {
	if s.graph.Staged {
		s.writeShuffles(ships)
		return
	}
	edges := s.graph.Vertices[s.id.Vertex].Out
	for o, channels := range s.graph.Channels(s.id) {
		e, outbox := ships[o].(*edge), s.outboxFor(s.graph.Edges[edges[o]])
		for _, ch := range channels {
			to := s.slots[ch.To].child(subtaskName(ch.To, s.deploy.Attempt))
			c := outbox.connect(to.pid(), ch.Lane)
			if to.Address != s.self.Address {
				c.makeRemote()
				s.remote = append(s.remote, remoteChannel{c, to.nodeRef(), ChannelID{s.jobID, ch.To, s.deploy.Attempt, ch.Lane}, s.graph.Edges[edges[o]]})
			}
			if !s.env.Debloat.Disabled { // until the consumer has measured its rate
				c.Limit(1, operators.MinChannelFrames)
			}
			e.channels = append(e.channels, c)
		}
	}
}

// spec describes the runner. Its output edges have no channels until connect.
func (s *subtask) spec(restore *state.Restore) operators.TaskSpec {
	v := s.graph.Vertices[s.id.Vertex]
	spec := operators.TaskSpec{Steps: s.graph.StepsOf(s.id), Counters: s.stats.steps, Debloat: &s.env.Debloat}
	for _, l := range s.graph.Lanes(s.id) {
		spec.Lanes, spec.LaneEdges = append(spec.Lanes, l.Input), append(spec.LaneEdges, slices.Index(v.In, l.Edge))
	}
	if spec.Deferred = s.graph.Deferred(v.ID); s.graph.Batch { // no barrier waits for its data, so only wide rows limit batches
		spec.Debloat = &operators.Debloat{Disabled: s.env.Debloat.Disabled, Target: time.Hour}
	}
	for _, k := range v.Out {
		e := &edge{debloated: !s.env.Debloat.Disabled}
		if spec.Ships = append(spec.Ships, e); s.graph.Edges[k].Feedback {
			spec.Feedback = feedbackEdge{e}
		}
	}
	spec.Context = operators.Context{
		Job: s.jobID, Attempt: s.deploy.Attempt, Vertex: v.Name, Subtask: s.id.Index, Parallelism: v.Parallelism,
		MaxParallelism: v.MaxParallelism, Groups: flow.Range(s.id.Index, v.Parallelism, v.MaxParallelism), Clock: s.env.Clock,
		Restore: restore, RestoredCheckpoint: s.deploy.Checkpoint, Run: s.deploy.Run, CheckpointInterval: time.Duration(s.deploy.CheckpointInterval) * time.Millisecond,
		AllowNonRestoredState: s.deploy.AllowNonRestored,
		Log:                   s.env.Log.With("job", s.jobID, "subtask", s.id.String(), "attempt", int64(s.deploy.Attempt)),
		Wake:                  func() { s.env.System.Root.Send(s.self, wake{}) },
		Pace:                  s.paceInput,
		Tracer:                s.tracer(),
		Scratch:               s.env.Scratch,
		Stopped:               s.life.over,
		Lease:                 s.awaitLease,
		Supervise:             s.supervise,
		Fetch:                 s.env.Fetch,
	}
	if s.graph.Coordination != nil {
		s.events = newCoordinatorLink(s)
		spec.Context.Coordinator = s.events
	}
	if s.env.Workers != nil {
		spec.Context.Wait = func(done <-chan struct{}) { <-done }
	}
	if s.env.Cold != nil {
		var err error
		if s.cold, err = s.env.Cold(s.deploy.Backend); err != nil {
			s.Fail(err)
		}
	}
	if s.cold != nil {
		spec.Context.Cold = s.cold
		store := checkpoint.Remote(s.env.Store, s.life.over)
		store.Suspects = s.suspects
		s.cold.ReadFrom(store)
		s.cold.Wrote(s.deploy.Checkpoint, s.lineage)
		if s.cold.LeavesRuns(restore) {
			spec.Context.Log.Warn("converting state from the backend runs, which earlier releases called pebble, to a Pebble database; " +
				"Pebble takes more CPU when most look-ups miss the cache: set state.backend.type to runs to keep the previous engine")
		}
	}
	return spec
}

// close ends the incarnation. A panic here would leave a zombie behind, so there is none.
func (s *subtask) close() {
	s.interrupt()
	s.closed = true
	s.turns.Leave()
	s.freezeDetails()
	s.closeHeap()
	s.stats.mailbox.Store(nil)
	s.stats.ended.Store(int64(s.env.Clock.Now()))
	s.closeStandby()
	s.closeFiles()
	s.copies.Release()
	s.hangUp()
	defer s.closeCold()
	if s.runner == nil {
		return
	}
	defer func() {
		if r := recover(); r != nil {
			s.env.Log.Error("subtask panicked while closing", "subtask", s.id.String(), "error", failureOf(r))
		}
	}()
	if err := guarded(s.runner.Close); err != nil {
		s.env.Log.Warn("subtask did not close cleanly", "subtask", s.id.String(), "error", err)
	}
	s.publish()
	for i, c := range s.stats.steps {
		if n := c.LateDropped.Load(); n > 0 {
			s.env.Log.Warn("late records were dropped", "job", s.jobID, "subtask", s.id.String(), "operator",
				s.graph.Vertices[s.id.Vertex].Steps[i].Name, "number", n)
		}
	}
}

// closeCold gives back the memory and the disk that state has taken.
func (s *subtask) closeCold() {
	if s.cold == nil {
		return
	}
	if err := s.cold.Close(); err != nil {
		s.env.Log.Warn("state on disk was not deleted; it is when the process ends", "subtask", s.id.String(), "error", err)
	}
	s.cold = nil
}
