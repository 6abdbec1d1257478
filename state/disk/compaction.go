package disk

import (
	"cmp"
	"slices"
)

const (
	// maxRuns is how many runs a partition may have before Work merges some. A look-up asks the filter of each.
	maxRuns = 6
	// stallRuns is from how many runs on a write merges them itself, because Work is not called often enough.
	stallRuns = 2 * maxRuns
	// creditPerByte is how many bytes of uploaded runs may be merged for each new byte. The next checkpoint has to upload them again.
	creditPerByte = 2
	// stallPartitions is the same for the size of a partition, in multiples of the size that it should have.
	stallPartitions = 6
)

// Work implements state.Disk. It flushes and merges about one partition, or moves as many bytes out of a file that is mostly garbage.
func (a *area) Work() error {
	for done := 0; len(a.todo) > 0 && done < a.store.sizes.partition && a.failed == nil; {
		p := a.todo[0]
		p.scheduled, a.todo = false, a.todo[1:]
		if n := p.buffer.Size(); n >= a.store.sizes.ripe {
			a.flush(p)
			done += n
		} else {
			done += max(a.merge(p), a.store.sizes.page)
		}
	}
	a.flushOverdue()
	a.reclaim()
	return a.failed
}

// affordable is toMerge as far as there is credit, which it spends. So checkpoints are of even size, though partitions ripen together. Without credit only
// the newest runs of like size are merged, when there are too many. The others are due again with the partition's next run.
func (a *area) affordable(runs []*run) int {
	due := a.toMerge(runs)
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
		if r.stored.Load() != nil {
			n += r.size()
		}
	}
	return n
}

// flushOverdue flushes some of the oldest buffers, if a checkpoint has seen them.
func (a *area) flushOverdue() {
	if n := min(a.overdue, a.store.sizes.partition); n > 0 {
		a.overdue -= n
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
		a.grown(p)
	}
}

// grown has the runs of p merged, if that is due now that it has one more.
func (a *area) grown(p *partition) {
	stall := stallRuns
	if p.runs[len(p.runs)-1].stored.Load() != nil { // so many are usual while merges wait for credit
		stall *= 2
	}
	if a.credit += creditPerByte * p.runs[0].size(); a.toMerge(p.runs) > 0 {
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

// toMerge is how many of the newest runs should become one; 0 for none. A run takes part when it is not much larger than all newer ones
// together, so an entry is written a logarithmic number of times.
func (a *area) toMerge(runs []*run) int {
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
	n := a.affordable(p.runs)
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

// mergeAll writes p anew, without tombstones and dropped keys, as partitions of one run each. The buffer of p must be empty.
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
