package capture

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
)

// This file is the state machine of a captured table. It does no I/O and reads no clock. A backend finds out what has happened to a table,
// and calls the transition, which changes the state of no other table.
//
//	            Reload           first page            last page
//	Unknown ──────────> Queued ──────────> Copying ─────────────> Following
//
//	Reload    leads from any state to Queued: DDL has changed rows, a stopped table has passed its checks, or a user has asked.
//	Stop      leads from any state to Stopped: the table has failed a check or a query.
//	Postpone  leads to Postponed, and CaughtUp returns from there: a lock keeps the source from decoding the table's changes.
//	Release   leads from any state to Unknown: the table was dropped, or is no longer selected.
//
// turns.go decides when the pages are read. The state is not stored, but derived from the position, which earlier releases have written
// too.

// State says what happens to the changes of a table.
type State uint8

const (
	// Unknown is the state of a table that the position does not have.
	Unknown State = iota
	// Queued skips the changes, because a snapshot that has not begun will see them. See log.go and overwrite.go for exceptions.
	Queued
	// Copying emits the changes between the pages of a snapshot.
	Copying
	// Following emits the changes.
	Following
	// Postponed leaves the changes in the log, from which they are read later. The table's snapshots wait for that.
	Postponed
	// Stopped skips the changes.
	Stopped
)

// Cursor is the place in the log of a postponed table. Its fields are as in Position.
type Cursor struct {
	LSN    uint64              `json:"lsn"`
	Within *PartialTransaction `json:"within,omitempty"`
}

// Includes reports whether a message precedes the cursor, and so was already emitted. commit is the commit LSN of the message's
// transaction, and index counts the earlier messages of the same relation in that transaction.
func (c *Cursor) Includes(commit, relation uint64, index int) bool {
	return commit < c.LSN || c.Within != nil && c.Within.Commit == commit && index < c.Within.Messages[relation]
}

// merge returns the place that includes the messages of both cursors.
func (c Cursor) merge(other Cursor) Cursor {
	c.LSN = max(c.LSN, other.LSN)
	switch a, b := c.Within, other.Within; {
	case b == nil:
	case a == nil || a.Commit < b.Commit:
		c.Within = b
	case a.Commit == b.Commit:
		c.Within = &PartialTransaction{a.Commit, map[uint64]int{}}
		maps.Copy(c.Within.Messages, a.Messages)
		for relation, n := range b.Messages {
			c.Within.Messages[relation] = max(n, a.Messages[relation])
		}
	}
	if c.Within != nil && c.Within.Commit < c.LSN {
		c.Within = nil
	}
	return c
}

// StateOf returns the state of a table that is captured with its schema.
func (p *Position) StateOf(id string) State {
	switch t := p.Captured[id]; {
	case t == nil:
		return Unknown
	case t.Stopped:
		return Stopped
	case p.Cursors[id] != nil:
		return Postponed
	case p.Queued(id):
		return Queued
	case p.Scheduled(id):
		return Copying
	case t.Definition == nil: // it has failed its first checks
		return Stopped
	}
	return Following
}

// Capture adds a table, or replaces its definition.
func (p *Position) Capture(id string, t Table) { p.Captured = with(p.Captured, id, &t) }

// Reload replaces the snapshots of a table by one that starts from scratch.
func (p *Position) Reload(s Snapshot) {
	p.Resume(s.Table)
	p.forgetSnapshots(s.Table)
	p.Schedule(s)
}

// mostRepairs is how often within an hour a table is read again because the log lacks its rows. Otherwise each write could cost a copy.
const mostRepairs = 10

// repairs counts such copies of one table.
type repairs struct {
	Since flow.Time `json:"since"`
	Count int       `json:"count"`
}

// CountRepair counts a Reload that is needed because the log lacks a table's rows. It fails if the table has had mostRepairs of them
// within an hour, and must be stopped instead.
func (p *Position) CountRepair(id, reason string, now flow.Time) error {
	if state := p.StateOf(id); state == Unknown || state == Queued { // that costs no further copy
		return nil
	}
	r := p.Repairs[id]
	if now >= r.Since.Add(flow.Duration(time.Hour)) {
		r = repairs{Since: now}
	}
	if r.Count == mostRepairs {
		return fmt.Errorf("it was copied %d times within an hour, because %s: remove that cause, and copy it again", r.Count, reason)
	}
	r.Count++
	p.Repairs = with(p.Repairs, id, r)
	return nil
}

// Resume ends a stop. The caller must schedule a snapshot, because changes were skipped.
func (p *Position) Resume(id string) { p.setStopped(id, false) }

// Stop gives up the snapshots and the postponed changes of a table. It keeps its last definition.
func (p *Position) Stop(id string) {
	p.forgetSnapshots(id)
	p.CaughtUp(id)
	p.setStopped(id, p.Captured[id].Definition != nil)
}

func (p *Position) setStopped(id string, stopped bool) {
	if t := *p.Captured[id]; t.Stopped != stopped {
		t.Stopped = stopped
		p.Capture(id, t)
	}
}

// Postpone records up to where the changes of a table were emitted, while those of the others go ahead.
func (p *Position) Postpone(id string, at Cursor) {
	p.Cursors = with(p.Cursors, id, &at)
	p.Behind, p.Horizon = true, nil
}

// Replayed moves postponed tables up to a place, except for those that are further.
func (p *Position) Replayed(ids []string, upTo Cursor) {
	p.Cursors, p.WithinReplay = maps.Clone(p.Cursors), upTo.Within != nil
	for _, id := range ids {
		p.Cursors[id] = new(p.Cursors[id].merge(upTo))
	}
}

// CaughtUp lets a postponed table continue with the others.
func (p *Position) CaughtUp(id string) { p.Cursors = without(p.Cursors, id) }

// Release forgets a table.
func (p *Position) Release(id string) {
	p.Captured, p.Repairs = without(p.Captured, id), without(p.Repairs, id)
	p.Unschedule(id)
	p.CaughtUp(id)
}

// Schedule adds a snapshot.
func (p *Position) Schedule(s Snapshot) {
	p.Snapshots = append(slices.Clip(p.Snapshots), s)
	p.Fill()
}

// Unschedule forgets the snapshots of a table, and what they have seen.
func (p *Position) Unschedule(id string) {
	p.Seen, p.ReadAt = without(p.Seen, id), without(p.ReadAt, id)
	p.forgetRanges(id)
	p.Snapshots = slices.DeleteFunc(slices.Clone(p.Snapshots), func(s Snapshot) bool { return s.Table == id })
}

// forgetSnapshots cancels the snapshots of a table, and forgets that any has begun. So its next snapshot takes the definition from the
// catalog.
func (p *Position) forgetSnapshots(id string) {
	p.Unschedule(id)
	p.Read = slices.DeleteFunc(slices.Clone(p.Read), func(read string) bool { return read == id })
}

// Scheduled reports whether a table has a pending snapshot.
func (p *Position) Scheduled(id string) bool {
	return slices.ContainsFunc(p.Snapshots, func(s Snapshot) bool { return s.Table == id })
}

// CursorOf returns the place up to which the changes of a table were emitted.
func (p *Position) CursorOf(id string) Cursor {
	if c := p.Cursors[id]; c != nil {
		return *c
	}
	return Cursor{p.LSN, p.Within}
}

// OldestLSN is the place from which the server must keep its log.
func (p *Position) OldestLSN() uint64 {
	oldest := p.LSN
	for _, c := range p.Cursors {
		oldest = min(oldest, c.LSN)
	}
	return oldest
}

// with and without leave their map as it is, because earlier positions share it.
func with[K comparable, V any](m map[K]V, key K, value V) map[K]V {
	all := make(map[K]V, len(m)+1)
	maps.Copy(all, m)
	all[key] = value
	return all
}

func without[K comparable, V any](m map[K]V, key K) map[K]V {
	if _, has := m[key]; has {
		m = maps.Clone(m)
		delete(m, key)
	}
	return m
}
