package actors

import (
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
)

// This file spends a job's latency budget. A job that keeps up with its input would wake all of its subtasks for every few records.
// Instead, its unbounded sources pass their records on in waves, at times that they all share. Only sources wait, so a record waits
// once, however many exchanges follow.
//
// A reader that paces its own requests (connectors.ReaderContext.PaceInput) does the waiting itself. Any other reader is polled as
// usual, because only it could tell a backlog from a trickle, and its subtask keeps partly filled batches until the next wave.
// Full batches, barriers and the end of input never wait, nor does the first record after a period without any.

const (
	// DefaultBufferTimeout is Flink's.
	DefaultBufferTimeout = 100 * time.Millisecond
	// maxWavePeriod bounds the wait of a record. A longer one would save next to nothing, and let requests time out.
	maxWavePeriod = time.Second
	// wavesExtension has the message pacedDeploy.
	wavesExtension extension = "waves"
)

// wavePeriod leaves a quarter of a budget for the wave to pass the operators and the sinks' clients.
func wavePeriod(budget time.Duration) time.Duration {
	return min(budget-budget/4, maxWavePeriod).Truncate(time.Millisecond)
}

// pacedDeploy is deploy for a job with a latency budget.
type pacedDeploy struct {
	Deploy deploy
	// WavePeriod is in milliseconds.
	WavePeriod flow.Time
}

// withWaves returns the message that deploys d. A slot of an earlier release lets no record wait, which is within any budget.
func (j *job) withWaves(e scheduler.Deploy, d deploy) any {
	if period := wavePeriod(j.spec.BufferTimeout); period > 0 && j.slotSupports(e.Slot, e.Place, wavesExtension) {
		return pacedDeploy{d, flow.Duration(period)}
	}
	return d
}

// waves is the state of one subtask.
type waves struct {
	period time.Duration // of the job; 0 if it has no budget
	// holds says that this is a source that keeps its open batches between waves.
	holds bool
	next  flow.Time // the time until which it keeps them
	read  int64     // records of the source up to the last wave
	armed bool      // a timer will give it a turn at next
	// busySince is when it got input after it had run out of it, in Clock.Nanos; 0 while it has none.
	busySince int64
}

// setWaves must precede the opening of the source's reader. A bounded source is a backlog from its start to its end. The chains of a
// jar, which has a coordinator, spend its budget themselves.
func (s *subtask) setWaves(period flow.Time) {
	source := s.graph.Vertices[s.id.Vertex].Source
	s.waves.period = time.Duration(period) * time.Millisecond
	s.waves.holds = period > 0 && source != nil && !source.Bounded && s.graph.Coordination == nil
}

// paceInput implements connectors.ReaderContext.Pace. The reader now waits for the waves, so the subtask stops holding its batches.
func (s *subtask) paceInput() connectors.Waves {
	if source := s.graph.Vertices[s.id.Vertex].Source; source == nil || source.Bounded {
		return connectors.Waves{}
	}
	s.waves.holds = false
	return connectors.Waves{Period: s.waves.period, At: func(t flow.Time, f func()) { s.env.at(s.life, t, f) }}
}

// awaitsWave reports whether the open batches are to be kept for the next wave.
func (s *subtask) awaitsWave() bool {
	return s.waves.holds && s.runner.Phase() == operators.Running && !s.outbox.behind.Load() && s.env.Clock.Now() < s.waves.next
}

// inWave reports whether a subtask that is busy should leave its batches open. It will probably run out of input soon, and ship
// the whole wave in one frame for each channel. now is a reading of Clock.Nanos at the end of a turn.
func (s *subtask) inWave(now int64) bool {
	if s.waves.period == 0 || s.runner.Blocked() || s.outbox.Full() { // it does not get to idle while it waits
		return false
	}
	return now-s.waves.busySince <= flushNanos || s.awaitsWave()
}

// keepForWave is called instead of a flush when a source runs out of input between two waves. It sets a timer that wakes the subtask at
// the next wave, so that idle runs again and flushes.
func (s *subtask) keepForWave() {
	w := &s.waves
	if !s.runner.Rest() || w.armed {
		return
	}
	w.armed = true
	s.env.at(s.life, w.next, func() { s.mailbox.PostUserMessage(async{s.life.unless(func() { w.armed = false })}) })
}

// endWave is called after a subtask has run out of input and flushed. If its source has read anything since the last wave, further
// records wait for the next one.
func (s *subtask) endWave() {
	if w := &s.waves; w.holds && s.runner.Source().Read() != w.read {
		w.read, w.next = s.runner.Source().Read(), connectors.Waves{Period: w.period}.Next(s.env.Clock.Now())
	}
}
