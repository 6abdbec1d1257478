package actors

import (
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
)

// This file trades latency for CPU time. A job's latency budget is its buffer timeout: how long a record may be
// delayed. A job that keeps up with its input would wake all of its subtasks for every few records. Instead, its
// unbounded sources pass their records on in waves, at periodic times that they all share. With a budget of 100 ms,
// there is a wave every 75 ms. Only sources wait, so a record waits once, however many exchanges follow.
//
// The waiting happens in one of two places:
//
//   - A reader that paces its own requests (connectors.ReaderContext.PaceInput) waits for the wave itself.
//   - Any other reader is polled as usual, because only it could tell a backlog from a trickle. Its subtask holds its
//     open batches, which are the partly filled ones, until the next wave. When the subtask runs out of input,
//     subtask.idle calls keepForWave if that wave is still to come. Otherwise it flushes, and calls endWave.
//
// Full batches, barriers and the end of input never wait, nor does the first record after a period without any.

const (
	// DefaultBufferTimeout is Flink's.
	DefaultBufferTimeout = 100 * time.Millisecond
	// maxWavePeriod bounds the wait of a record. A longer one would save next to nothing, and let requests time out.
	maxWavePeriod = time.Second
	// wavesExtension has the message pacedDeploy.
	wavesExtension extension = "waves"
)

// wavePeriod returns the time between two waves. It leaves a quarter of the budget for a wave to pass through the
// operators and the sinks' clients.
func wavePeriod(budget time.Duration) time.Duration {
	return min(budget-budget/4, maxWavePeriod).Truncate(time.Millisecond)
}

// pacedDeploy is deploy for a job with a latency budget.
type pacedDeploy struct {
	Deploy deploy
	// WavePeriod is in milliseconds.
	WavePeriod flow.Time
}

// withWaves returns the message that deploys d: a pacedDeploy if the job has a budget and the slot supports waves, and
// otherwise d itself. A slot of an earlier release thus lets no record wait, which is within any budget.
func (j *job) withWaves(e scheduler.Deploy, d deploy) any {
	if period := wavePeriod(j.spec.BufferTimeout); period > 0 && j.slotSupports(e.Slot, e.Place, wavesExtension) {
		return pacedDeploy{d, flow.Duration(period)}
	}
	return d
}

// waves is what one subtask knows about its job's waves.
type waves struct {
	period time.Duration // of the job; 0 if it has no budget
	// holds says that this is a source that keeps its open batches between waves.
	holds bool
	next  flow.Time // the next wave, until which it keeps them
	read  int64     // how many records the source had read at the last wave
	armed bool      // a timer is set that wakes the subtask at next
	// busySince is when the subtask got its first input after being idle, in Clock.Nanos; 0 while it is idle.
	busySince int64
}

// setWaves sets the period, in milliseconds, and decides whether the subtask holds its batches. It must be called
// before the source's reader is opened, which may call paceInput. Two kinds of source hold none. A bounded source has a
// backlog from its start to its end. A job from a jar, whose graph has a Coordination, applies the budget itself.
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

// inWave reports whether a busy subtask should skip its periodic flush. It should if it awaits a wave, or if it has
// only just become busy: it will then probably run out of input soon, and ship the whole wave in one frame for each
// channel. now is a reading of Clock.Nanos at the end of a turn.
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
