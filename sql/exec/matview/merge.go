package matview

import "github.com/weirstream/weir/sql/exec/internal/opstate"

const (
	// mergesAfter is how many retractions a table publishes after a barrier before it holds changes back. So it never does that for a
	// trickle, or if it only gains rows.
	mergesAfter = 1024
	// maxMergedBytes bounds the changes that a table holds back, and so the work that its readers do during a checkpoint. They are outside
	// the memory budget of state.
	maxMergedBytes = 8 << 20
)

// merger holds back the changes of a table that is updated in bulk, as while its input fills, and keeps one net change for each key.
// Queries read only checkpoints, so nobody misses the rows in between, and each table above is spared its own changes for them.
//
// It stops for a while if it saves less than half of the rows. Nothing is held at a barrier, so it has no stored state.
type merger struct {
	changes opstate.NetChanges
	taken   int // the rows of the changes that were merged

	passed, extra int // passed counts retractions since the last release. Merging starts after mergesAfter plus extra
}

// take reports whether it has kept a change. It keeps c.After, and copies the other strings.
func (m *merger) take(c opstate.NetChange) bool {
	if m.passed < mergesAfter+m.extra {
		m.passed += min(len(c.Before), 1)
		return false
	}
	m.taken += c.Rows()
	m.changes.Add(c)
	return true
}

func (m *merger) isFull() bool { return m.changes.Bytes() >= maxMergedBytes }

// release publishes the net changes, in the order in which their keys first changed.
func (m *merger) release(publish func(opstate.NetChange)) {
	const maxExtra = 1 << 20
	published := 0
	m.changes.Release(func(c opstate.NetChange) {
		publish(c)
		published += c.Rows()
	})
	switch {
	case m.taken == 0:
		*m = merger{extra: m.extra / 2} // or it would never try again
	case m.taken < 2*published:
		*m = merger{extra: min(4*(m.extra+published), maxExtra)}
	default:
		*m = merger{}
	}
}
