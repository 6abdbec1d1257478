package wait

import (
	"errors"
	"testing"
	"time"
)

// Patience is far above what anything takes on a busy machine under the race detector. Only a failing test waits that long.
const Patience = 5 * time.Minute

// The pause between two polls is a twentieth of the time waited so far, within these bounds. So a short wait ends
// promptly, and a long one costs little. A poll that takes longer, such as a command, is followed by an equally long
// pause of at most maxRest.
const minPause, maxPause, maxRest = time.Millisecond, 200 * time.Millisecond, time.Second

// Within calls try until it returns nil. After limit it returns the last error. It is for callers that have no test, or
// whose limit is part of what they check.
func Within(limit time.Duration, try func() error) error {
	for start := time.Now(); ; {
		began := time.Now()
		err := try()
		waited := time.Since(start)
		if err == nil || waited > limit {
			return err
		}
		time.Sleep(max(min(max(waited/20, minPause), maxPause), min(time.Since(began), maxRest)))
	}
}

// For returns when try returns nil, and fails the test with the last error after Patience. what completes "waiting
// until".
func For(t testing.TB, what string, try func() error) {
	t.Helper()
	if err := Within(Patience, try); errors.Is(err, errNotYet) {
		t.Fatalf("timed out waiting until %s", what)
	} else if err != nil {
		t.Fatalf("timed out waiting until %s: %v", what, err)
	}
}

var errNotYet = errors.New("not yet")

// Until is For with a condition that has nothing to report.
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	For(t, what, func() error {
		if holds() {
			return nil
		}
		return errNotYet
	})
}

// Elapse lets time pass where that is the point: a simulated latency, a ticket that must expire, a pause between two
// faults. It is not for waiting until something has happened. A house rule asks each caller for a comment with the reason.
func Elapse(d time.Duration) { time.Sleep(d) }

// Job is a job that runs in this process, such as a local.Execution.
type Job[Status any] interface {
	Done() <-chan struct{}
	Status() Status
}

// During is like Until, but fails at once, with the job's status, if the job ends first.
func During[Status any](t testing.TB, job Job[Status], what string, holds func() bool) {
	t.Helper()
	Until(t, what, func() bool {
		t.Helper()
		select {
		case <-job.Done():
			if !holds() {
				t.Fatalf("the job has ended while waiting until %s: %+v", what, job.Status())
			}
			return true
		default:
			return holds()
		}
	})
}
