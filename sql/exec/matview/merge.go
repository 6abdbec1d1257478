package matview

import "strings"

const (
	// mergesAfter is how many retractions a table publishes after a barrier before it holds changes back. So it never does that for a
	// trickle, or if it only gains rows.
	mergesAfter = 1024
	// maxMergedBytes bounds the changes that a table holds back, and so the work that its readers do during a checkpoint. They are outside
	// the memory budget of state. slotBytes is the size of a netChange.
	maxMergedBytes, slotBytes = 8 << 20, 48
)

// merger holds back the changes of a table that is updated in bulk, as while its input fills, and keeps one net change for each key.
// Queries read only checkpoints, so nobody misses the rows in between, and each table above is spared its own changes for them.
//
// It stops for a while if it saves less than half of the rows. Nothing is held at a barrier, so it has no stored state.
type merger struct {
	changes []netChange    // zero where they have cancelled out
	at      map[string]int // the indexes of the others, by key
	bytes   int
	taken   int // the rows of the changes that were merged

	passed, extra int // passed counts retractions since the last release. Merging starts after mergesAfter plus extra
}

// netChange has the packed rows of a key before and after some changes. An empty string stands for no row.
type netChange struct{ key, before, after string }

// rows counts those that a reader gets for c.
func (c netChange) rows() int { return min(len(c.before), 1) + min(len(c.after), 1) }

func (c netChange) size() int { return len(c.key) + len(c.before) + len(c.after) + entryOverhead }

// take reports whether it has kept a change. It keeps c.after, and copies the other strings.
func (m *merger) take(c netChange) bool {
	if m.passed < mergesAfter+m.extra {
		m.passed += min(len(c.before), 1)
		return false
	}
	m.taken += c.rows()
	i, isHeld := m.at[c.key]
	if !isHeld {
		if m.at == nil {
			m.at = map[string]int{}
		}
		c.key, c.before = strings.Clone(c.key), strings.Clone(c.before)
		m.at[c.key], m.changes, m.bytes = len(m.changes), append(m.changes, c), m.bytes+c.size()+slotBytes
		return true
	}
	held := &m.changes[i]
	m.bytes, held.after = m.bytes+len(c.after)-len(held.after), c.after
	if held.before == held.after {
		delete(m.at, c.key)
		m.bytes, *held = m.bytes-held.size(), netChange{}
	}
	return true
}

func (m *merger) isFull() bool { return m.bytes >= maxMergedBytes }

// release publishes the net changes, in the order in which they began.
func (m *merger) release(publish func(netChange)) {
	const maxExtra = 1 << 20
	published := 0
	for _, c := range m.changes {
		if c.rows() > 0 {
			publish(c)
			published += c.rows()
		}
	}
	switch {
	case m.taken == 0:
		*m = merger{extra: m.extra / 2} // or it would never try again
	case m.taken < 2*published:
		*m = merger{extra: min(4*(m.extra+published), maxExtra)}
	default:
		*m = merger{}
	}
}
