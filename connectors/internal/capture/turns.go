package capture

import (
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/internal/chunked"
)

// The log and the snapshots share one goroutine, so they take turns. This file decides whose turn it is. It does no I/O
// and reads no clock; turns_follower.go acts on its decisions. A pending snapshot is described with these terms:
//
//   - It yields if it takes turns with the log. Otherwise it is read to its end at once.
//   - It is due once the log has reached its NotBefore, unless its table is postponed.
//   - It is blocked while a lock or an open transaction is in its way. The other snapshots and the log then go ahead.
//   - It is paused once the log has had a turn since the snapshot began.
//   - It is open if it keeps a transaction open between its turns, as that of a table without a key does.
//
// Once a snapshot has begun, the changes of its table are emitted between its turns. If the consumer is a log, that
// applies only to the keys that were already read. The changes of a table without a key wait for the snapshot's last
// row: see turns_keyless.go.
//
// A turn begins by waiting until queries see every transaction that the log has shown. So no page overwrites an emitted
// change with an older row.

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
	// Writers lists the open transactions of PostgreSQL that the snapshot must see. It is nil until they are listed, and then
	// empty once they have ended.
	Writers *string
}

// Begun reports whether the snapshot has emitted rows that later changes apply to.
func (s *Snapshot) Begun() bool { return s.Open || len(s.After) > 0 && s.Blocks == nil }

// voids reports whether the snapshot stands for all earlier changes of its table, so that those are skipped.
func (s *Snapshot) voids() bool { return s.Partition == 0 && !s.Begun() }

func (s *Snapshot) isSmall() bool {
	return s.Estimate == nil || *s.Estimate <= smallTable
}

// Queued reports whether the changes of a table are left to a snapshot.
func (p *Position) Queued(id string) bool {
	for i := range p.Snapshots {
		if s := &p.Snapshots[i]; s.Table == id && s.voids() {
			return true
		}
	}
	return false
}

// turns is the state of the schedule that is not in the position.
type turns struct {
	// All says that every snapshot takes turns, and not only those with Snapshot.Yields.
	All    bool
	length time.Duration
	endsAt int64 // when the current turn is over
	// ResumeAt is the place that the log must reach before the next turn. It is zero once it has.
	ResumeAt Place
}

func newTurns(all bool, checkpointInterval time.Duration) turns {
	return turns{All: all, length: chunked.TurnLength(checkpointInterval)}
}

// Yields reports whether a snapshot takes turns with the log. Otherwise it is read to its end at once.
func (t *turns) Yields(s *Snapshot) bool { return t.All || s.Yields }

// begin starts a turn. setUp is how long the session took to get there.
func (t *turns) begin(now int64, setUp time.Duration) {
	t.endsAt = now + int64(max(t.length, min(setUpShare*setUp, longestSetUp)))
}

// next returns the index of the snapshot to read now, or -1 if it is the log's turn. The log keeps its turn within a
// transaction and, if the first snapshot yields, until it has reached ResumeAt.
//
// next chooses the first snapshot that is due and not blocked. If that one is paused, a later one may go first: a small
// one that is not paused, so that it does not wait for a large table, or an open one. The snapshots of one table never
// overtake each other.
func (t *turns) next(p *Position, now int64) int {
	if len(p.Snapshots) == 0 || p.Within != nil {
		return -1
	}
	if first := &p.Snapshots[0]; !t.Yields(first) {
		if p.isDue(first) {
			return 0
		}
		return -1
	}
	if p.Place().Before(t.ResumeAt) {
		return -1
	}
	chosen := -1
	for i := range p.Snapshots {
		switch s := &p.Snapshots[i]; {
		case !t.Yields(s) || !p.isDue(s) || now < s.Wait.retryAt:
		case chosen >= 0 && !s.Open && (s.Paused || !s.isSmall()):
		case slices.ContainsFunc(p.Snapshots[:i], func(earlier Snapshot) bool { return earlier.Table == s.Table }):
		case !s.Paused:
			return i
		case chosen < 0 || !p.Snapshots[chosen].Open: // an open transaction must not wait for the end of another table
			chosen = i
		}
	}
	return chosen
}

// isDue reports whether the log has reached the place at which a snapshot may begin, and its table is not postponed.
func (p *Position) isDue(s *Snapshot) bool {
	return !p.Place().Before(Place{s.File, s.NotBefore}) && p.Cursors[s.Table] == nil
}

// Change modifies a pending snapshot, and leaves the earlier copies of the position as they are.
func (p *Position) Change(i int, modify func(*Snapshot)) {
	p.Snapshots = slices.Clone(p.Snapshots)
	modify(&p.Snapshots[i])
}

// bringForward makes a snapshot the first, which is the one that is being read.
func (p *Position) bringForward(i int) {
	p.Snapshots = slices.Concat(p.Snapshots[i:i+1], p.Snapshots[:i], p.Snapshots[i+1:])
}

// block records why a snapshot cannot be read, and sets the time of its next try. costly says that the attempt has
// delayed the log or the server's other clients, so the pause grows with the time waited. It returns true once for each
// wait, when the caller should report it: after a costly attempt, or after reportedAfter.
func (s *Snapshot) block(reason string, costly bool, now int64) (report bool) {
	w := &s.Wait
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
func (s *Snapshot) unblock() { s.Wait = snapshotWait{Writers: s.Wait.Writers} }

// waits describes the postponed tables, and the snapshots that have been blocked for a while.
func (p *Position) waits() (all []string) {
	for id := range p.Cursors {
		all = append(all, "the changes of "+p.Captured[id].String()+changesWait+" on it or on a table with the same target, "+
			"such as that of a migration, because the log lacks large or generated values")
	}
	slices.Sort(all)
	for i := range p.Snapshots {
		if s := &p.Snapshots[i]; s.Wait.reported && p.Captured[s.Table] != nil {
			all = append(all, "the snapshot of "+p.Captured[s.Table].String()+snapshotWaits+s.Wait.reason)
		}
	}
	return all
}

// The phrases that mark the lines of Position.waits among the warnings in a checkpoint.
const changesWait, snapshotWaits = " wait for a lock", " waits for "

// IsWait reports whether a warning in a checkpoint says that a table is blocked.
func IsWait(warning string) bool {
	return strings.Contains(warning, changesWait) || strings.Contains(warning, snapshotWaits)
}
