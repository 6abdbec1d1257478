package server

import (
	"context"
	"time"

	"github.com/weirstream/weir/node/memguard"
)

// awaitStep waits for the next step of the guards, and reports false if ctx is done first. Steps are at multiples of their interval, so
// that the guards share one wake-up with each other and with the timers of jobs.
func awaitStep(ctx context.Context) bool {
	const interval = memguard.Interval
	select {
	case <-ctx.Done():
		return false
	case <-time.After(interval - time.Duration(time.Now().UnixNano())%interval):
		return true
	}
}
