package state

import (
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Runs keep expired values until a sweep finds them. A restore with a longer time to live, with none, or at an earlier time would bring these back.
// So the Head of a table with a time to live ends with a cutoff for each state: the least stamp that was alive at the checkpoint.

const cutoffBytes = 8

// cutoff is the least stamp of a state that is alive at m.
func (m moment) cutoff(st declared) flow.Time {
	if life := st.lifetime(); life.on() {
		return m.of(st).Add(1 - life.d)
	}
	return flow.MinTime
}

func appendCutoffs(head []byte, states []declared, now moment) []byte {
	if slices.ContainsFunc(states, func(st declared) bool { return st.lifetime().on() }) {
		for _, st := range states {
			head = appendStamp(head, now.cutoff(st))
		}
	}
	return head
}

// cutoff is that of state number i of a table of statesForm.
func (t *StoredTable) cutoff(i int) flow.Time {
	at := t.leastHead() + i*cutoffBytes
	if len(t.Head) < at+cutoffBytes {
		return flow.MinTime
	}
	return flow.Time(binary.LittleEndian.Uint64(t.Head[at:]))
}

// revives reports whether values that had expired in t would be alive now. states are in the order of t.
func (t *StoredTable) revives(states []declared, now moment) bool {
	for i, st := range states {
		if now.cutoff(st) < t.cutoff(i) {
			return true
		}
	}
	return false
}

// storedCutoff is the cutoff of a state that is being read from runs. The zero storedCutoff is of no state.
type storedCutoff struct {
	state declared
	stamp flow.Time
}

// cutoffIn finds the cutoff of one key group of a state in r.
func (b *Backend) cutoffIn(r *Restore, st declared, group int) storedCutoff {
	for _, t := range r.tables(b.operator, statesForm, flow.KeyGroupRange{From: group, To: group + 1}) {
		if i := t.sectionOf(b.operator, sectionPrefix+st.name()); i >= 0 {
			return storedCutoff{st, t.cutoff(i)}
		}
	}
	return storedCutoff{}
}

// outlived reports whether a value that st is loading has expired, now or before the checkpoint.
func (b *Backend) outlived(st declared, stamp, now flow.Time) bool {
	life := st.lifetime()
	return life.on() && life.expired(stamp, now) || b.cutoff.state == st && stamp < b.cutoff.stamp
}
