package overflow

import "strings"

// These costs are relative to that of one integer in an unpaged key, which a checkpoint copies and encodes.
const (
	// changeCost is that of one change of a tree.
	changeCost = 32
	// moveCost is that of moving an entry to a tree.
	moveCost = 4
)

// Rewrites finds the large keys that checkpoints write whole for only a few changes. Unlike Traffic, it leaves a key of any size in
// memory until that has proved the more expensive. The zero value is ready to use.
type Rewrites struct {
	keys        map[trafficKey]*rewritten
	checkpoints int
}

type rewritten struct {
	excess     int // how much more the key's checkpoints have cost than a tree would have
	changes    int // since checkpoint
	checkpoint int
}

// Due counts changes of a key that has size entries in memory, and reports whether to move those to t now. entryCost is
// what a checkpoint spends on each.
func (r *Rewrites) Due(t Tree, changes, size, entryCost int) bool {
	key := trafficKey{t.Owner, t.Number}
	k := r.keys[key]
	if k == nil {
		if r.keys == nil || len(r.keys) >= maxWatchedKeys {
			r.keys = map[trafficKey]*rewritten{}
		}
		k = &rewritten{checkpoint: r.checkpoints}
		r.keys[trafficKey{strings.Clone(key.owner), key.number}] = k
	}
	if k.checkpoint != r.checkpoints { // one has written the key after its previous changes
		*k = rewritten{excess: max(0, k.excess+entryCost*size-changeCost*k.changes), checkpoint: r.checkpoints}
	}
	k.changes += changes
	if k.excess < moveCost*size {
		return false
	}
	delete(r.keys, key)
	return true
}

// Checkpoint notes that a checkpoint was taken.
func (r *Rewrites) Checkpoint() { r.checkpoints++ }
