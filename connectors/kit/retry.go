package kit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

const firstPause, longestPause = 25 * time.Millisecond, 2 * time.Second

// ErrNeedsTime marks a timeout after which the next attempt gets more time. It starts a new series of failures, so
// whoever returns it must stop doing so at some limit.
var ErrNeedsTime = errors.New("the next attempt gets more time")

// Retry paces the attempts at one operation. The pauses double from 25 ms to 2 s, and each is shortened by up to half
// at random. It retries every error that is not connectors.Permanent. One goroutine uses it at a time.
type Retry struct {
	// GiveUp is how long failures may last, in wall-clock time from the first one. With 0 nothing is retried.
	GiveUp time.Duration
	// Log, if not nil, gets the first failure of each series.
	Log *slog.Logger

	failing bool
	since   int64 // of the first failure
	pauses  backoff.Exponential
}

// Reset ends a series of failures.
func (r *Retry) Reset() { r.failing = false }

// Failed pauses and returns nil if another attempt is due. Otherwise it returns the error to fail with. Under the
// context that a Writer passes to Send, it also waits for the writer's lease.
func (r *Retry) Failed(ctx context.Context, err error) error {
	if connectors.IsPermanent(err) || ctx.Err() != nil {
		return err
	}
	if errors.Is(err, ErrNeedsTime) {
		r.Reset()
	}
	now := timeservice.Wall{}.Nanos()
	if !r.failing {
		r.failing, r.since = true, now
		r.pauses = backoff.Exponential{First: firstPause, Longest: longestPause, Jitter: true}
		if r.Log != nil {
			r.Log.Warn("retrying", "error", err)
		}
	}
	if time.Duration(now-r.since) >= r.GiveUp {
		return fmt.Errorf("%w (retried for %v)", err, r.GiveUp)
	}
	connectors.ReportRetry(ctx, err)
	if !r.pauses.Wait(ctx) {
		return err
	}
	if w, fenced := ctx.Value(leaseKey{}).(*connectors.WriterContext); fenced {
		return w.AwaitLease()
	}
	return nil
}

// leaseKey is the context key of the *connectors.WriterContext whose lease a Retry waits for.
type leaseKey struct{}

// Do calls f until it succeeds, or Failed says to stop.
func (r *Retry) Do(ctx context.Context, f func() error) error {
	for {
		err := f()
		if err == nil {
			r.Reset()
			return nil
		}
		if err = r.Failed(ctx, err); err != nil {
			return err
		}
	}
}

// Pause waits for d, and reports false if ctx ended first.
func Pause(ctx context.Context, d time.Duration) bool { return backoff.Sleep(ctx, d) }
