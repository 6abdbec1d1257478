package state

import "slices"

// Sizes is, after WriteFile, the encoded size of each keyed or declared state, as its Memory. Keyed states are left out if they have a disk:
// Cold.Readings has them.
func (s *Snapshot) Sizes(withDisk bool) (all []Reading) {
	for _, e := range s.written {
		if keyed := e.Kind == Keyed; keyed && withDisk || !keyed && !e.declared() {
			continue
		}
		i := slices.IndexFunc(all, func(r Reading) bool { return r.Operator == e.Operator && r.State == e.Name })
		if i < 0 {
			i, all = len(all), append(all, Reading{Operator: e.Operator, State: e.Name})
		}
		all[i].Memory += e.len
	}
	return all
}
