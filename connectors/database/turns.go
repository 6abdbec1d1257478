package database

import (
	"slices"
	"time"

	"github.com/weirstream/weir/connectors/internal/chunked"
)

// The log and the snapshots share one goroutine. This file decides whose turn it is. It does no I/O and
// reads no clock; turns_follower.go acts on its decisions.
//
// Each table with a pending snapshot is in one of these states, which the position records:
//
//	queued   No row was read. Its changes are skipped, because the snapshot will see them.
//	begun    Some rows were read, so its changes are emitted between the turns. For a log, only those of the keys that were read are.
//	         Those of a table without a key wait for its last row: see turns_keyless.go.
//	blocked  Either of the above, while a lock or an open transaction is in the way. The other snapshots and the log go ahead.
//
// A turn begins by waiting until queries see every transaction that the log has shown, so no page is older than a change before it.

const (
	// Starting a session takes seconds with thousands of tables. The turn after it lasts setUpShare times as long, up to longestSetUp.
	setUpShare, longestSetUp = 4, 10 * time.Second
	// smallTable is the estimate of rows up to which a snapshot goes ahead of one that has already had a turn.
	smallTable = 100_000
	// A blocked snapshot is tried again after firstRetry. If trying delays others, the pause doubles up to longestRetry.
	firstRetry, longestRetry = 500 * time.Millisecond, 30 * time.Second
	// reportedAfter is how long a snapshot is blocked before that is reported. Shorter waits are normal on a busy table.
	reportedAfter = 2 * time.Second
)

// snapshotWait says why a snapshot is blocked. Times are readings of the monotonic clock. It is not stored.
type snapshotWait struct {
	reason         string
	since, retryAt int64
	reported       bool
	// writers lists the open transactions of PostgreSQL that the snapshot must see. It is nil until they are listed, and then
	// empty once they have ended.
	writers *string
}

// begun reports whether the snapshot has emitted rows that later changes apply to.
func (s *snapshot) begun() bool { return s.open || len(s.After) > 0 && s.Blocks == nil }

// voids reports whether the snapshot stands for all earlier changes of its table, so that those are skipped.
func (s *snapshot) voids() bool { return s.Partition == 0 && !s.Repairs && !s.begun() }

func (s *snapshot) isSmall() bool {
	return s.Keys != nil || s.Estimate == nil || *s.Estimate <= smallTable
}

// queued reports whether the changes of a table are left to a snapshot.
func (p *logPosition) queued(id string) bool {
	for i := range p.Snapshots {
		if s := &p.Snapshots[i]; s.Table == id && s.voids() {
			return true
		}
	}
	return false
}

// turns is the state of the schedule that is not in the position.
type turns struct {
	// all says that every snapshot takes turns, and not only those with snapshot.Yields.
	all    bool
	length time.Duration
	endsAt int64 // when the current turn is over
	// resumeAt is the place that the log must reach before the next turn. It is zero once it has.
	resumeAt binlogPlace
}

func newTurns(all bool, checkpointInterval time.Duration) turns {
	return turns{all: all, length: chunked.TurnLength(checkpointInterval)}
}

func (t *turns) yields(s *snapshot) bool { return t.all || s.Yields }

// begin starts a turn. setUp is how long the session took to get there.
func (t *turns) begin(now int64, setUp time.Duration) {
	t.endsAt = now + int64(max(t.length, min(setUpShare*setUp, longestSetUp)))
}

// next returns the index of the snapshot that is to be read before more of the log, or -1.
func (t *turns) next(p *logPosition, now int64) int {
	if len(p.Snapshots) == 0 || p.Within != nil {
		return -1
	}
	if first := &p.Snapshots[0]; !t.yields(first) {
		if p.isDue(first) {
			return 0
		}
		return -1
	}
	if p.place().before(t.resumeAt) {
		return -1
	}
	chosen := -1
	for i := range p.Snapshots {
		switch s := &p.Snapshots[i]; {
		case !t.yields(s) || !p.isDue(s) || now < s.wait.retryAt:
		case chosen >= 0 && !s.open && (s.Paused || !s.isSmall()):
		case slices.ContainsFunc(p.Snapshots[:i], func(earlier snapshot) bool { return earlier.Table == s.Table }):
		case !s.Paused:
			return i
		case chosen < 0 || !p.Snapshots[chosen].open: // an open transaction must not wait for the end of another table
			chosen = i
		}
	}
	return chosen
}

func (p *logPosition) isDue(s *snapshot) bool {
	return !p.place().before(binlogPlace{s.File, s.NotBefore})
}

// change modifies a pending snapshot, and leaves the earlier copies of the position as they are.
func (p *logPosition) change(i int, modify func(*snapshot)) {
	p.Snapshots = slices.Clone(p.Snapshots)
	modify(&p.Snapshots[i])
}

// bringForward makes a snapshot the first, which is the one that is being read.
func (p *logPosition) bringForward(i int) {
	p.Snapshots = slices.Concat(p.Snapshots[i:i+1], p.Snapshots[:i], p.Snapshots[i+1:])
}

// block postpones a snapshot. costly says that the attempt has delayed the log or the server's other clients. It returns true once for each
// wait, when that has lasted long enough to be reported.
func (s *snapshot) block(reason string, costly bool, now int64) (report bool) {
	w := &s.wait
	if w.reason == "" {
		w.since = now
	}
	waited, pause := time.Duration(now-w.since), firstRetry
	if costly {
		pause = min(max(waited, 2*firstRetry), longestRetry)
	}
	report = !w.reported && (costly || waited >= reportedAfter)
	w.reason, w.retryAt, w.reported = reason, now+int64(pause), w.reported || report
	return report
}

// unblock ends a wait.
func (s *snapshot) unblock() { s.wait = snapshotWait{writers: s.wait.writers} }

// waits describes the snapshots that have been blocked for a while.
func (p *logPosition) waits() (all []string) {
	for i := range p.Snapshots {
		if s := &p.Snapshots[i]; s.wait.reported && p.Captured[s.Table] != nil {
			all = append(all, "the snapshot of "+p.Captured[s.Table].String()+" waits for "+s.wait.reason)
		}
	}
	return all
}
