package matview

import (
	"container/heap"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
)

// This file builds an index in short steps, while its table goes on changing. It is an external sort: key groups are read into
// sorted runs, which are then merged into the tree. So each leaf is written once, however many checkpoints the build spans.
//
// The Tracker adds the entries of the keys that change meanwhile, as it does to a complete index. A run may have an outdated entry
// of such a key, so the merge checks those against the table. The tree gets its header last. Without that, readers scan the table,
// and a restore deletes the pages and starts again.

const (
	// stepEntries are sorted or merged in one step, which takes some milliseconds. A key group is never split.
	stepEntries = 1 << 15
	// runPageBytes of each run are in memory during the merge.
	runPageBytes = 16 << 10
	// filterBits is the size of a keyFilter. A false positive costs one lookup.
	filterBits = 1 << 23
)

// keyFilter is a set of keys with false positives.
type keyFilter []uint64

func (f *keyFilter) add(key string) {
	if *f == nil {
		*f = make(keyFilter, filterBits/64)
	}
	bit := flow.HashString(key) % filterBits
	(*f)[bit/64] |= 1 << (bit % 64)
}

func (f keyFilter) mayHave(key string) bool {
	bit := flow.HashString(key) % filterBits
	return f != nil && f[bit/64]&(1<<(bit%64)) != 0
}

// sortedRun is the rest of a run. Its pages are in the state of the index, with numbers that count down from -1.
type sortedRun struct {
	items     []item // of the current page
	page, end int64  // the current page, and the last
}

// runHeap orders runs by their next entries: heap.Interface.
type runHeap []*sortedRun

func (h runHeap) Len() int           { return len(h) }
func (h runHeap) Less(i, j int) bool { return h[i].items[0].key < h[j].items[0].key }
func (h runHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *runHeap) Push(r any)        { *h = append(*h, r.(*sortedRun)) }

func (h *runHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// indexBuild is the progress of one index.
type indexBuild struct {
	*index
	groups   flow.KeyGroupRange // those that are still to be read
	runs     runHeap
	lastPage int64
}

// Build takes the next step of the indexes that are incomplete. The operator calls it from ProcessingTime. It leaves at least half
// of the time to the table's input.
func (t *Tracker) Build() {
	if len(t.builds) == 0 {
		return
	}
	if began := t.ctx.Clock.Now(); began >= t.nextStep {
		t.step()
		now := t.ctx.Clock.Now()
		t.nextStep = now + max(now-began, 1)
	}
	t.ctx.Task.WakeAt(t.nextStep)
}

// step advances the first build. It reports whether that has ended one of its two phases, and so may have been short.
func (t *Tracker) step() (ended bool) {
	defer t.ctx.State().Trim()
	b := t.builds[0]
	if b.groups.Len() > 0 {
		b.sortGroups(t.readGroup)
		return b.groups.Len() == 0
	}
	b.merge(func(entry string) bool {
		key := b.keyOf(entry)
		return !t.changed.mayHave(key) || b.entryOf(key, t.settled(key).row) == entry
	})
	if len(b.runs) > 0 {
		return false
	}
	t.drain() // a run may lack a key that was touched, and has its former row again
	b.building, t.builds = false, t.builds[1:]
	b.flush(-1) // writes the header
	if len(t.builds) == 0 {
		t.changed = nil
	}
	return true
}

// sortGroups reads the next key groups into runs.
func (b *indexBuild) sortGroups(read groupReader) {
	var items []item
	size, total := 0, 0
	for ; b.groups.Len() > 0 && len(items) < stepEntries && total < editBytes; b.groups.From++ {
		read(b.groups.From, func(key string, stored storedRow) {
			entry := b.entryOf(key, stored.row)
			items, size, total = append(items, item{key: entry}), size+len(entry), total+len(entry)
			if size >= editBytes {
				b.writeRun(items)
				items, size = items[:0], 0
			}
		})
	}
	if len(items) > 0 {
		b.writeRun(items)
	}
}

func (b *indexBuild) writeRun(items []item) {
	slices.SortFunc(items, func(x, y item) int { return strings.Compare(x.key, y.key) })
	first := b.lastPage - 1
	for len(items) > 0 {
		n := 0
		for size := 0; n < len(items) && size < runPageBytes; n++ {
			size += len(items[n].key)
		}
		b.lastPage--
		b.buf, items = appendNode(b.buf[:0], items[:n]), items[n:]
		b.tree.put(b.lastPage, b.buf)
	}
	heap.Push(&b.runs, &sortedRun{b.takePage(first), first, b.lastPage})
}

func (b *indexBuild) takePage(id int64) []item {
	defer b.tree.remove(id)
	return decodeNode(b.tree.get(id))
}

// merge moves the next entries of the runs to the tree, if they are valid.
func (b *indexBuild) merge(valid func(entry string) bool) {
	for n := 1; n <= stepEntries && b.size < editBytes && len(b.runs) > 0; n++ {
		r := b.runs[0]
		if entry := r.items[0].key; valid(entry) {
			b.add(edit{entry: entry})
		}
		r.items = r.items[1:]
		if len(r.items) == 0 && r.page > r.end {
			r.page--
			r.items = b.takePage(r.page)
		}
		if len(r.items) > 0 {
			heap.Fix(&b.runs, 0)
		} else {
			heap.Pop(&b.runs)
		}
		if n%pagesPerTrim == 0 {
			b.tree.ctx.State().Trim()
		}
	}
	b.flush(0)
}
