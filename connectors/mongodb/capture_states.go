package mongodb

import (
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// This file is the state machine of a collection. It does no I/O and reads no clock, and a transition changes no other collection. The
// states are those of a table, except that a postponed collection keeps getting the changes of the part that has been read.
//
//	schedule    leads from any state to Queued, and the first page from there to Copying.
//	unschedule  leads from any state to Following: the last page is read, or the collection is gone.
//	postpone    leads from Queued or Copying to Postponed, and promote returns from there.
//	stop        leads from any state to Stopped.

// stoppedCollection says why the changes of a collection are skipped, and since when, in milliseconds since 1970.
type stoppedCollection struct {
	Reason      string `json:"reason"`
	Since       int64  `json:"since"`
	NeedsImages bool   `json:"needsImages,omitempty"`
	// Partial says that only the changes without their images are skipped.
	Partial bool `json:"partial,omitempty"`
}

// collectionStates is a view of the parts of a position that hold the states. capture_pending.go describes the list of snapshots.
type collectionStates struct {
	at    *changesState
	state *captureState
}

func (f *captureFollower) states() collectionStates { return collectionStates{&f.at, &f.state} }

// of returns the state of a selected collection.
func (c collectionStates) of(name string) capture.State {
	switch _, stopped := c.state.Stopped[name]; {
	case stopped:
		return capture.Stopped
	case c.state.Postponed[name] != "":
		return capture.Postponed
	case !slices.Contains(c.at.Snapshot, name):
		return capture.Following
	case c.unread(name).From == nil:
		return capture.Queued
	}
	return capture.Copying
}

// unread returns the part of a collection that its pending snapshot has not read.
func (c collectionStates) unread(name string) idRange {
	if len(c.at.Snapshot) > 0 && c.at.Snapshot[0] == name {
		return c.at.Range
	}
	return c.state.Ranges[name]
}

// setPending replaces the list, and keeps the position in each snapshot.
func (c collectionStates) setPending(names []string) {
	if c.at.Range.From != nil {
		c.state.Ranges = with(c.state.Ranges, c.at.Snapshot[0], c.at.Range)
	}
	c.at.Snapshot, c.at.Range = names, idRange{}
	if len(names) > 0 {
		c.at.Range, c.state.Ranges = c.state.Ranges[names[0]], without(c.state.Ranges, names[0])
	}
}

// schedule adds a snapshot. A pending one starts over.
func (c collectionStates) schedule(name string) {
	switch slices.Index(c.at.Snapshot, name) {
	case -1:
		c.at.Snapshot, c.state.Behind = append(slices.Clip(c.at.Snapshot), name), true
	case 0:
		c.at.Range = idRange{}
	default:
		c.state.Ranges = without(c.state.Ranges, name)
	}
	c.clearFailure(name)
}

func (c collectionStates) unschedule(name string) {
	if at := slices.Index(c.at.Snapshot, name); at >= 0 {
		c.setPending(slices.Concat(c.at.Snapshot[:at], c.at.Snapshot[at+1:]))
	}
	c.state.Later, c.state.Ranges = without(c.state.Later, name), without(c.state.Ranges, name)
	c.clearFailure(name)
}

func (c collectionStates) postpone(name, warning string) {
	c.state.Postponed = with(c.state.Postponed, name, warning)
}

// promote makes the pending snapshot with an index the first.
func (c collectionStates) promote(at int) {
	pending := c.at.Snapshot
	c.setPending(slices.Concat(pending[at:at+1], pending[:at], pending[at+1:]))
	c.state.Postponed = without(c.state.Postponed, pending[at])
}

func (c collectionStates) stop(name string, s stoppedCollection) {
	c.unschedule(name)
	c.state.Stopped = with(c.state.Stopped, name, s)
	if !s.Partial {
		c.state.Copies = without(c.state.Copies, name)
	}
}

func (c collectionStates) clearFailure(name string) {
	c.state.Stopped, c.state.Postponed = without(c.state.Stopped, name), without(c.state.Postponed, name)
}
