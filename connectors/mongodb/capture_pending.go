package mongodb

import (
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// This file keeps the list of pending snapshots, changesState.Snapshot. Only the first snapshot in that list is being read, and its
// position is changesState.Range. The positions of the other snapshots are in captureState.Ranges.

// schedule adds a snapshot, whose reads include all that the stream has reported (I2). A pending one starts over, and a stop ends.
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
	// If it is stopped, parse has skipped the changes of a successor with this name.
	f.rescheduled = f.rescheduled || f.states().of(name) != capture.Following
	f.states().unschedule(name)
	f.endProbe(name)
}

// nextReadable returns the index of the first pending snapshot that waits for no probe, or -1.
func (f *captureFollower) nextReadable() int {
	return slices.IndexFunc(f.at.Snapshot, func(name string) bool { return f.probes[name] == nil || f.probes[name].passed.Load() != nil })
}

// promote makes a pending snapshot the first, and ends its postponement.
func (f *captureFollower) promote(at int) error {
	pending := f.at.Snapshot
	if at == 0 && f.state.Postponed[pending[0]] == "" {
		return nil
	}
	f.states().promote(at)
	f.save()
	return f.flush(-1)
}
