package mongodb

import (
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// This file keeps the list of pending snapshots, changesState.Snapshot. Only the first snapshot in that list is being read, and its
// position is changesState.Range. The positions of the other snapshots are in captureState.Ranges.
//
// capture_states.go has the transitions themselves. The methods here add their side effects on the follower: they end
// probes (capture_failures.go), and set captureFollower.rescheduled. That flag is needed because follower.parse drops
// changes according to the collections' states, a whole reply at a time. When a state changes, the rest of the reply
// may have been filtered wrongly, so the flag ends the stream's turn, and those changes are read again.

// schedule adds a snapshot of a collection, whose reads will include all changes that the stream has reported (I2). If
// a snapshot of it is already pending, that starts over. If the collection is stopped or postponed, it no longer is.
func (f *captureFollower) schedule(name string) {
	if at := reportedTime(f.at.Token); at.After(f.at.Start) {
		f.at.Start = at
	}
	f.states().schedule(name)
	f.endProbe(name)
	f.rescheduled = true
}

// unschedule forgets the snapshot and the failure of a collection, if it has any.
func (f *captureFollower) unschedule(name string) {
	// Unless the collection is Following, parse may have dropped the changes of a new collection that has the same name.
	f.rescheduled = f.rescheduled || f.states().of(name) != capture.Following
	f.states().unschedule(name)
	f.endProbe(name)
}

// nextReadable returns the index of the first pending snapshot that waits for no probe, or -1.
func (f *captureFollower) nextReadable() int {
	return slices.IndexFunc(f.at.Snapshot, func(name string) bool { return f.probes[name] == nil || f.probes[name].passed.Load() != nil })
}

// promote moves the pending snapshot with the index at to the front of the list, ends its postponement, and sends the
// new state.
func (f *captureFollower) promote(at int) error {
	pending := f.at.Snapshot
	if at == 0 && f.state.Postponed[pending[0]] == "" {
		return nil
	}
	f.states().promote(at)
	f.save()
	return f.flush(-1)
}
