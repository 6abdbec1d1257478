package overflow

import (
	"slices"
	"strings"
)

// A queue of keys in random order changes nearly every page of a large tree, so adding one queue after another would take quadratic time.
// Such a queue becomes a tree of its own instead, called a run, as in an LSM tree. Runs are merged for two reasons:
//
//   - fanIn runs of one tier merge into one of the next. So their number is logarithmic, and so is how often a key is written.
//   - Each search pays for moving some keys from the runs to the main tree. So an index that is searched often loses its runs.
//
// A merge proceeds in bounded steps, each of which removes the lowest keys from its sources and adds them to its target. No key is ever in
// two trees, so readers and snapshots need not know about merges.

// MinRunKeys is the fewest keys that become a run. Tests lower it.
var MinRunKeys = 1 << 12

const (
	fanIn = 8
	// maxRuns is far more than the tiers need. Beyond it, new keys go to the main tree.
	maxRuns = 100
	// movedPerSearch keys take about as long to move as one search of a run on disk.
	movedPerSearch = 16
	// stepRuns times MinRunKeys are moved at once.
	stepRuns = 4
	// maxKnownIndexes bounds Store.runs.
	maxKnownIndexes = 1 << 10

	// The number of a run's tree has its slot above the number of the index. Slot 0 is the main tree.
	slotShift = 8
	// listSlot is the tree that lists the runs. The key of an entry is the slot, and its number is tier<<8 | into.
	listSlot = 0xff
)

// run describes a tree that has some keys of an index.
type run struct {
	slot byte
	tier byte // from 1
	into byte // the slot of the run into which it is being merged, or 0
}

func (x Index) tree(slot byte) Tree {
	return x.main.store.Tree(x.main.Owner, int(slot)<<slotShift|x.main.Number)
}

func (x Index) treesOf(runs []run) []Tree {
	trees := make([]Tree, len(runs), len(runs)+1)
	for i, r := range runs {
		trees[i] = x.tree(r.slot)
	}
	return trees
}

// runs returns the runs in the order of their slots. The caller must not modify them.
func (x Index) runs() []run {
	runs, known := x.main.store.runs[x]
	if !known {
		for e := range x.tree(listSlot).From("") {
			runs = append(runs, run{e.Key[0], byte(e.N >> 8), byte(e.N)})
		}
		x.remember(runs)
	}
	return runs
}

func (x Index) remember(runs []run) {
	s := x.main.store
	if s.runs == nil || len(s.runs) >= maxKnownIndexes {
		s.runs = map[Index][]run{}
	}
	x.main.Owner = strings.Clone(x.main.Owner)
	s.runs[x] = runs
}

func (x Index) setRuns(runs []run) {
	if slices.Equal(runs, x.runs()) {
		return
	}
	var entries []Entry
	for _, r := range runs {
		entries = append(entries, Entry{string([]byte{r.slot}), int64(r.tier)<<8 | int64(r.into)})
	}
	x.tree(listSlot).Drop()
	x.tree(listSlot).SetAll(entries)
	x.remember(runs)
}

// newRun lists a run, and returns its tree, which the caller must fill.
func (x Index) newRun() Tree {
	runs, at := x.runs(), 0
	for at < len(runs) && int(runs[at].slot) == at+1 {
		at++
	}
	x.setRuns(slices.Insert(slices.Clone(runs), at, run{slot: byte(at + 1), tier: 1}))
	return x.tree(byte(at + 1))
}

// forgetEmptyRuns also ends the merges that have lost their target.
func (x Index) forgetEmptyRuns() {
	runs := slices.DeleteFunc(slices.Clone(x.runs()), func(r run) bool { return x.tree(r.slot).Empty() })
	for i := range runs {
		if !slices.ContainsFunc(runs, func(r run) bool { return r.slot == runs[i].into }) {
			runs[i].into = 0
		}
	}
	x.setRuns(runs)
}

func sourcesOf(runs []run, target run) []run {
	return slices.DeleteFunc(slices.Clone(runs), func(r run) bool { return r.into != target.slot })
}

// mergeRuns starts a merge in each tier that has enough runs, and advances all merges after some keys were added. Each moves twice as
// many, so that it ends before its tier is full again.
func (x Index) mergeRuns(added int) {
	runs, idle := slices.Clone(x.runs()), map[byte][]*run{}
	for i, r := range runs {
		if r.into != 0 || len(sourcesOf(runs, r)) > 0 {
			continue
		}
		idle[r.tier] = append(idle[r.tier], &runs[i])
		if full := idle[r.tier]; len(full) == fanIn {
			full[0].tier++
			for _, source := range full[1:] {
				source.into = full[0].slot
			}
		}
	}
	x.setRuns(runs)
	for _, r := range runs {
		if sources := sourcesOf(runs, r); len(sources) > 0 {
			move(x.treesOf(sources), x.tree(r.slot), 2*added)
		}
	}
	x.forgetEmptyRuns()
}

// payForSearches counts searches of runs, and moves keys to the main tree when they have paid for a step. It returns the remaining runs.
func (x Index) payForSearches(runs []run, searches int) []run {
	s := x.main.store
	s.movable += searches * movedPerSearch
	if s.movable < stepRuns*MinRunKeys {
		return runs
	}
	move(x.treesOf(runs), x.main, s.movable)
	s.movable = 0
	x.forgetEmptyRuns()
	return x.runs()
}

// move moves the n lowest keys of some trees to another, or all if they are fewer.
func move(sources []Tree, target Tree, n int) {
	var added []Entry
	removed := make([][]Entry, len(sources))
	for ; n > 0; n -= len(added) {
		added = added[:0]
		bytes := 0
		for c := range inOrder(whole(sources), "") {
			added, removed[c.tree] = append(added, c.Entry), append(removed[c.tree], Entry{Key: c.Key})
			bytes += len(c.Key)
			if len(added) == min(n, stepRuns*MinRunKeys) || bytes >= MaxQueuedBytes/stepRuns {
				break
			}
		}
		if len(added) == 0 {
			return
		}
		for i, t := range sources {
			t.SetAll(removed[i])
			removed[i] = removed[i][:0]
		}
		target.SetAll(added)
	}
}
