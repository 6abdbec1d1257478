package connectors

import (
	"time"

	"github.com/weirstream/weir/flow"
)

// Waves are the times at which a job that keeps up with its input passes records on. All sources of the job share them, in
// all processes, so that its operators wake up once for the records of a whole period.
type Waves struct {
	// Period is the time between two waves, which follows from execution.buffer-timeout. Below a millisecond nothing waits.
	Period time.Duration
	// At calls f at processing time t, on any goroutine, unless the subtask has been stopped. f must not block. The calls for one
	// time share one wake-up of the process. Any goroutine may call At. It may be nil if nothing waits.
	At func(t flow.Time, f func())
}

// Next returns the time of the first wave after now. It returns now if nothing is to wait.
func (w Waves) Next(now flow.Time) flow.Time {
	period := flow.Time(w.Period.Milliseconds())
	if period <= 0 {
		return now
	}
	return (now/period + 1) * period
}

// PaceInput lets a reader spend the job's latency budget on its requests. Call it in Source.Reader.
//
// By default, the subtask polls a reader whenever it has input, and keeps partly filled batches until the next wave. After
// this call it sends them at once, and the reader does the waiting: when it has read records and has caught up with its
// input, it asks for more only at Waves.Next. It must not wait while it has a backlog, or after a request that found nothing.
func (c *ReaderContext) PaceInput() Waves {
	if c.Pace == nil {
		return Waves{}
	}
	return c.Pace()
}
