package disk

import (
	"cmp"
	"slices"
)

// This file is the compaction policy of the backend runs, which the comment of package state describes.

const (
	// maxRuns is how many runs a partition may have before Work compacts it. A look-up checks the filter of each.
	maxRuns = 6
	// stallRuns is the number of runs at which a write stalls and compacts the partition itself.
	stallRuns = 2 * maxRuns
	// stallPartitions is the size at which a write stalls, in multiples of a partition's target size.
	stallPartitions = 6
	// creditPerByte is how many bytes of uploaded runs may be compacted for each new byte. The next checkpoint must
	// upload them again.
	creditPerByte = 2
)

// Work implements state.Disk. It flushes and compacts about one partition, and moves some runs out of a file that is
// mostly garbage.
func (a *area) Work() error {
	for done := 0; len(a.todo) > 0 && done < a.store.sizes.partition && a.failed == nil; {
		p := a.todo[0]
		p.scheduled, a.todo = false, a.todo[1:]
		if n := p.buffer.Size(); n >= a.store.sizes.minFlush {
			a.flush(p)
			done += n
		} else {
			done += max(a.merge(p), a.store.sizes.page)
		}
	}
	a.flushCheckpointed()
	a.reclaim()
	return a.failed
}

// CatchUp implements state.LazyDisk.
func (a *area) CatchUp() (worked bool, err error) {
	due, written := len(a.todo) > 0 || a.checkpointed > 0, a.written
	err = a.Work()
	return due || a.written != written, err
}

// Unsaved implements state.LazyDisk. Less than a run's worth is left to the next change.
func (a *area) Unsaved() bool { return a.unsaved+a.buffered > a.store.sizes.minFlush }

// pickWithinCredit is pickRuns limited by the compaction credit, which it spends. This keeps checkpoints of even size
// when all partitions need compaction at once. Without credit it picks nothing until the partition has stallRuns runs,
// and then only the newest runs of similar size. At twice that number, or at the stall size, it ignores the credit.
func (a *area) pickWithinCredit(runs []*run) int {
	due := a.pickRuns(runs)
	n := due
	if uploadedSize(runs[:due]) > max(a.credit, 0) && !mostlyDeleted(runs) {
		for n = 1; n < due && runs[n].size() <= 2*sizeOf(runs[:n]); {
			n++
		}
		switch {
		case len(runs) >= 2*stallRuns || sizeOf(runs) >= stallPartitions*a.store.layout(true).partition:
			n = due
		case n == 1 || len(runs) < stallRuns:
			return 0
		}
	}
	a.credit -= uploadedSize(runs[:n])
	return n
}

// uploadedSize is the bytes of those runs that a checkpoint has.
func uploadedSize(runs []*run) (n int) {
	for _, r := range runs {
		if r.stored.Uploaded() {
			n += r.size()
		}
	}
	return n
}

// flushCheckpointed flushes some of the write buffers that a checkpoint has uploaded, so that the next one need not.
func (a *area) flushCheckpointed() {
	if n := min(a.checkpointed, a.store.sizes.partition); n > 0 {
		a.checkpointed -= n
		a.flushTo(a.buffered - n)
	}
}

func (a *area) schedule(p *partition) {
	if !p.scheduled {
		p.scheduled, a.todo = true, append(a.todo, p)
	}
}

// flush makes a run of the buffer of p.
func (a *area) flush(p *partition) {
	if a.flushOnly(p) {
		a.runAdded(p)
	}
}

// runAdded earns credit for the newest run of p, and schedules a compaction if one is due. In a stall it compacts now.
func (a *area) runAdded(p *partition) {
	stall := stallRuns
	if p.runs[len(p.runs)-1].stored.Uploaded() { // so many are usual while merges wait for credit
		stall *= 2
	}
	if a.credit += creditPerByte * p.runs[0].size(); a.pickRuns(p.runs) > 0 {
		if len(p.runs) >= stall || sizeOf(p.runs) >= stallPartitions*a.store.layout(true).partition {
			a.merge(p)
			a.reclaim()
		} else {
			a.schedule(p)
		}
	}
}

// flushOnly is flush without merging. It reports whether p has one more run.
func (a *area) flushOnly(p *partition) bool {
	if p.buffer.Empty() || a.failed != nil {
		return false
	}
	oldest := len(p.runs) == 0
	w := newRunWriter(a.store.layout(oldest))
	defer w.release()
	w.order = p.buffer.Sorted(w.order, func(key []byte, v version) {
		if !oldest || !v.Deleted() {
			w.add(key, v)
		}
	})
	a.buffered -= p.buffer.Cap()
	p.tree.buffered -= p.buffer.Cap()
	p.buffer.Release()
	fresh := a.finishRun(w, p.tree, nil)
	if len(fresh) == 0 {
		return false
	}
	// Keys that ascend, as those of timers and lists do, begin a new partition and are never merged.
	if fresh[0].follows(p.runs) && fresh[0].tombstones == 0 && sizeOf(p.runs) >= w.partition {
		p.tree.insertBehind(p, fresh)
		return false
	}
	p.runs = append(fresh, p.runs...)
	return true
}

// finishRun writes what w has, if anything, and appends the run to runs.
func (a *area) finishRun(w *runWriter, t *tree, runs []*run) []*run {
	if a.failed != nil || w.run.entries == 0 {
		return runs
	}
	r, data := w.finish()
	if a.failed = a.place(t, r, data); a.failed != nil {
		return runs
	}
	a.unsaved += len(data)
	return append(runs, r)
}

func sizeOf(runs []*run) (n int) {
	for _, r := range runs {
		n += r.size()
	}
	return n
}

func entriesOf(runs []*run) (entries int) {
	for _, r := range runs {
		entries += r.entries
	}
	return entries
}

// mostlyDeleted reports whether the tombstones may cover most keys. Runs may have the same keys, so the largest stands for all.
func mostlyDeleted(runs []*run) bool {
	tombstones, largest := 0, 0
	for _, r := range runs {
		tombstones, largest = tombstones+r.tombstones, max(largest, r.entries-r.tombstones)
	}
	return tombstones > 0 && (tombstones >= largest || 3*tombstones >= entriesOf(runs))
}

// pickRuns returns how many of the newest runs to merge, or 0. The policy is size-tiered: a run takes part if it is no
// larger than all newer ones together, so an entry is rewritten a logarithmic number of times. All runs take part if
// they are mostly tombstones, or if the partition has twice the size of its oldest run and twice its target size.
func (a *area) pickRuns(runs []*run) int {
	if len(runs) == 0 {
		return 0
	}
	size := sizeOf(runs)
	if mostlyDeleted(runs) || size >= 2*runs[len(runs)-1].size() && size >= 2*a.store.layout(true).partition {
		return len(runs)
	}
	if len(runs) <= maxRuns {
		return 0
	}
	n := 2
	for n < len(runs) && (runs[n].size() <= sizeOf(runs[:n]) || len(runs)-n >= maxRuns) {
		n++
	}
	return n
}

// merge merges runs of p if that is due, and returns how many bytes it has read.
func (a *area) merge(p *partition) (read int) {
	n := a.pickWithinCredit(p.runs)
	old := p.runs[:n]
	a.request(old)
	switch n {
	case 0:
	case len(p.runs):
		a.flushOnly(p)
		a.mergeAll(p, keyRange{}.has)
	default:
		w, m := newRunWriter(a.store.layout(false)), newMerger()
		defer w.release()
		defer m.release()
		err := m.versions(old, nil, nil, func(key []byte, v version) error { w.add(key, v); return nil })
		a.failed = cmp.Or(a.failed, err)
		p.runs = append(a.finishRun(w, p.tree, nil), p.runs[n:]...)
		a.free(p.tree, old)
	}
	return sizeOf(old) + len(old)*a.store.sizes.page // each run costs a read, however small it is
}

// mergeAll rewrites p, without tombstones and dropped keys, as partitions of one run each. The buffer of p must be empty.
func (a *area) mergeAll(p *partition, dropped func(key []byte) bool) {
	w, m := newRunWriter(a.store.layout(true)), newMerger()
	defer w.release()
	defer m.release()
	var fresh []*run
	total := entriesOf(p.runs)
	begun := 0 // m.read when the current run began
	err := m.versions(p.runs, nil, nil, func(key []byte, v version) error {
		if v.Deleted() || dropped(key) {
			return nil
		}
		// A small rest stays with the run before it.
		if len(w.data) >= w.partition && 2*(total-m.read) >= m.read-begun || len(w.data) >= 2*w.partition {
			fresh, begun = a.finishRun(w, p.tree, fresh), m.read
		}
		w.add(key, v)
		return a.failed
	})
	a.failed = cmp.Or(a.failed, err)
	a.replace(p, a.finishRun(w, p.tree, fresh))
}

// replace gives the keys of p to partitions of one run each. Without runs, a neighbour gets them. The buffer of p must be empty.
func (a *area) replace(p *partition, runs []*run) {
	t := p.tree
	a.free(t, p.runs)
	p.runs = nil
	switch {
	case len(runs) > 0:
		p.runs = []*run{runs[0]}
		t.insertBehind(p, runs[1:])
	case len(t.partitions) > 1:
		i := t.search(p.from)
		t.partitions = slices.Delete(t.partitions, i, i+1)
		t.starts = slices.Delete(t.starts, max(i, 1)-1, max(i, 1))
		t.partitions[0].from = nil
	}
}

// insertBehind adds a partition for each run.
func (t *tree) insertBehind(p *partition, runs []*run) {
	at := t.search(p.from) + 1
	for i, r := range runs {
		t.partitions = slices.Insert(t.partitions, at+i, &partition{span: span{r.first, []*run{r}}, tree: t})
		t.starts = slices.Insert(t.starts, at+i-1, abbreviate(r.first))
	}
}
