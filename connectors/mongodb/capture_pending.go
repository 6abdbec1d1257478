package mongodb

import "slices"

// This file keeps the list of pending snapshots. The position in the first is changesState.Range, and those in the others are in
// captureState.Ranges.

// unread returns the part of a collection that its pending snapshot has not read.
func (f *captureFollower) unread(name string) idRange {
	if len(f.at.Snapshot) > 0 && f.at.Snapshot[0] == name {
		return f.at.Range
	}
	return f.state.Ranges[name]
}

// setPending replaces the list, and keeps the position in each snapshot.
func (f *captureFollower) setPending(names []string) {
	if f.at.Range.From != nil {
		f.state.Ranges = with(f.state.Ranges, f.at.Snapshot[0], f.at.Range)
	}
	f.at.Snapshot, f.at.Range = names, idRange{}
	if len(names) > 0 {
		f.at.Range, f.state.Ranges = f.state.Ranges[names[0]], without(f.state.Ranges, names[0])
	}
}

// schedule adds a snapshot, whose reads include all that the stream has reported (I2). A pending one starts over, and a stop ends.
func (f *captureFollower) schedule(name string) {
	if at := reportedTime(f.at.Token); at.After(f.at.Start) {
		f.at.Start = at
	}
	switch slices.Index(f.at.Snapshot, name) {
	case -1:
		f.at.Snapshot, f.state.Behind = append(slices.Clip(f.at.Snapshot), name), true
	case 0:
		f.at.Range = idRange{}
	default:
		f.state.Ranges = without(f.state.Ranges, name)
	}
	f.clearFailure(name)
	f.rescheduled = true
}

// unschedule forgets the snapshot and the failure of a collection, if it has any.
func (f *captureFollower) unschedule(name string) {
	if at := slices.Index(f.at.Snapshot, name); at >= 0 {
		f.setPending(slices.Concat(f.at.Snapshot[:at], f.at.Snapshot[at+1:]))
		f.rescheduled = true
	}
	f.rescheduled = f.rescheduled || f.isStopped(name) // parse has skipped the changes of a successor with this name
	f.state.Later, f.state.Ranges = without(f.state.Later, name), without(f.state.Ranges, name)
	f.clearFailure(name)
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
	f.setPending(slices.Concat(pending[at:at+1], pending[:at], pending[at+1:]))
	f.state.Postponed = without(f.state.Postponed, pending[at])
	f.save()
	return f.flush(-1)
}
