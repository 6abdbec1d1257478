package partialcommit

import "time"

// Error is the result of a connectors.Committer that has committed all but a rest. It does not count as a failed try.
//
// The engine keeps the rest in checkpoints in place of the committables. It passes the rest to Commit again after the pause, or when the
// next checkpoint completes, followed by the committables of that checkpoint. Meanwhile it reports the reason as the sink's error, the
// commit lag grows, and the job cannot end. A connectors.CommitHearer hears of the call as if it had succeeded.
type Error struct {
	Rest   [][]byte // not empty
	Pause  time.Duration
	Reason string
}

func (e *Error) Error() string { return e.Reason }
