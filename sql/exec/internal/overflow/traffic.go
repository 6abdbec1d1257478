package overflow

import "strings"

// MaxBusy is the most entries that a busy key keeps in memory. Tests lower it.
var MaxBusy = 1 << 18

// maxWatchedKeys bounds a Traffic in a job without checkpoints.
const maxWatchedKeys = 1 << 14

// Traffic finds the large keys that change so often that they are cheaper in memory than in a tree: writing such a key whole at a
// checkpoint costs no more than its changes did. The zero value is ready to use.
type Traffic struct {
	current, previous map[trafficKey]*int // the changes since the last checkpoint, and in the interval before
}

type trafficKey struct {
	owner  string
	number int
}

// Busy counts changes of a large key, which has size entries, and reports whether it belongs in memory and not in t. A key that only
// grows is never busy. One that is paged needs twice the changes, so that it does not move back and forth.
func (f *Traffic) Busy(t Tree, changes, size int, paged bool) bool {
	if size > MaxBusy {
		return false
	}
	key := trafficKey{t.Owner, t.Number}
	count := f.current[key]
	if count == nil {
		if f.current == nil || len(f.current) >= maxWatchedKeys {
			f.current = map[trafficKey]*int{}
		}
		count, key.owner = new(int), strings.Clone(key.owner)
		f.current[key] = count
	}
	*count += changes
	recent := *count
	if before := f.previous[key]; before != nil {
		recent += *before
	}
	return recent > 2*size || !paged && recent > size
}

// Checkpoint starts the next interval.
func (f *Traffic) Checkpoint() { f.current, f.previous = nil, f.current }
