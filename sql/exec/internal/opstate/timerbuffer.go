package opstate

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// timerBuffer is the write buffer of Timers: a priority queue of keys by time, made of sorted runs. Most keys are due
// soon after they were added, and leave it without ever reaching the timer service. Keys of one time leave in the order
// in which they were added.
//
// As in an LSM tree, new entries collect unsorted. They are sorted into a run when there are many of them or one is
// due, and runs of similar lengths are merged. pop takes the earliest head of the few runs.
type timerBuffer struct {
	byKey bool // keys of one time leave in the order of their bytes instead

	unsorted []bufferEntry // the newest entries
	least    flow.Time     // the earliest time in unsorted
	runs     []sortedRun   // the oldest first; each is more than twice as long as the next was when that was made
	keys     []byte        // append-only, so that popped keys stay valid
	n        int           // the number of entries
	keyBytes int           // the bytes of their keys

	spare           [][]bufferEntry // emptied runs, for allocRun
	sortKeys, moved []uint64        // scratch memory of sorted
}

// bufferEntry is a time, and the position of its key in timerBuffer.keys.
type bufferEntry struct {
	time     flow.Time
	at, size uint32
}

// sortedRun is a sorted list of entries, of which those before next were popped. At least one is left.
type sortedRun struct {
	entries []bufferEntry
	next    int
}

func (r *sortedRun) rest() []bufferEntry { return r.entries[r.next:] }

const (
	entryBytes = 16 // the size of a bufferEntry
	// unsortedBits is the width of an index into timerBuffer.unsorted, which is sorted when it has 1<<unsortedBits
	// entries.
	unsortedBits = 11
	// minKeyBytes is the smallest allocation for keys.
	minKeyBytes = 4 << 10
	// maxSpareRuns is how many emptied runs are kept for their memory.
	maxSpareRuns = 4
)

// bytes is the size of the entries and their keys.
func (q *timerBuffer) bytes() int { return q.n*entryBytes + q.keyBytes }

func (q *timerBuffer) key(e bufferEntry) []byte { return q.keys[e.at:][:e.size] }

// add inserts a copy of key with the time t.
func (q *timerBuffer) add(t flow.Time, key string) {
	if cap(q.keys)-len(q.keys) < len(key) {
		q.compactKeys(len(key))
	}
	if len(q.unsorted) == 0 || t < q.least {
		q.least = t
	}
	q.unsorted = append(q.unsorted, bufferEntry{t, uint32(len(q.keys)), uint32(len(key))})
	q.keys = append(q.keys, key...)
	q.n, q.keyBytes = q.n+1, q.keyBytes+len(key)
	if len(q.unsorted) == 1<<unsortedBits {
		q.sortIntoRun()
	}
}

// compactKeys copies the keys of the remaining entries to new memory, with room for at least more bytes.
func (q *timerBuffer) compactKeys(more int) {
	keys := make([]byte, 0, max(minKeyBytes, 3*q.keyBytes+more))
	move := func(entries []bufferEntry) {
		for i, e := range entries {
			entries[i].at, keys = uint32(len(keys)), append(keys, q.key(e)...)
		}
	}
	for i := range q.runs {
		move(q.runs[i].rest())
	}
	move(q.unsorted)
	q.keys = keys
}

// before reports whether an entry leaves before one that was added earlier.
func (q *timerBuffer) before(newer, older bufferEntry) bool {
	return newer.time < older.time || q.byKey && newer.time == older.time && bytes.Compare(q.key(newer), q.key(older)) < 0
}

// next returns the earliest time, or flow.MaxTime if there is no entry.
func (q *timerBuffer) next() flow.Time {
	t := flow.MaxTime
	if len(q.unsorted) > 0 {
		t = q.least
	}
	for i := range q.runs {
		t = min(t, q.runs[i].rest()[0].time)
	}
	return t
}

// pop removes and returns the first entry, if it is due at now.
func (q *timerBuffer) pop(now flow.Time) (t flow.Time, key string, ok bool) {
	if len(q.unsorted) > 0 && q.least <= now {
		q.sortIntoRun()
	}
	first, e := -1, bufferEntry{} // the run with the earliest due entry, and that entry
	for i := range q.runs {
		r := &q.runs[i]
		if head := r.entries[r.next]; head.time <= now && (first < 0 || q.before(head, e)) {
			first, e = i, head
		}
	}
	if first < 0 {
		return 0, "", false
	}
	r := &q.runs[first]
	r.next++
	if r.next == len(r.entries) {
		q.releaseRun(r.entries)
		q.runs = slices.Delete(q.runs, first, first+1)
	}
	q.n, q.keyBytes = q.n-1, q.keyBytes-int(e.size)
	return e.time, rowdata.View(q.key(e)), true
}

// sortIntoRun turns the unsorted entries into a run, and merges runs of similar lengths.
func (q *timerBuffer) sortIntoRun() {
	run := q.sorted()
	q.unsorted = q.unsorted[:0]
	for ; len(q.runs) > 0; q.runs = q.runs[:len(q.runs)-1] {
		older := &q.runs[len(q.runs)-1]
		if len(older.rest()) > 2*len(run) {
			break
		}
		merged := q.merged(older.rest(), run)
		q.releaseRun(older.entries)
		q.releaseRun(run)
		run, *older = merged, sortedRun{}
	}
	q.runs = append(q.runs, sortedRun{entries: run})
}

// sorted returns a sorted copy of the unsorted entries. Sorting plain integers is fastest, so it packs each entry into
// one: the upper bits are its time minus the earliest time, and the lower unsortedBits its index. If the times are too
// far apart to fit, it sorts the entries themselves.
func (q *timerBuffer) sorted() []bufferEntry {
	var span uint64 // the OR of all time offsets, which has as many bits as the largest
	q.sortKeys = rowdata.Resize(q.sortKeys, len(q.unsorted))
	for i, e := range q.unsorted {
		ahead := uint64(e.time - q.least)
		q.sortKeys[i], span = ahead<<unsortedBits|uint64(i), span|ahead
	}
	run := q.allocRun(len(q.unsorted))
	if bits.LeadingZeros64(span) < unsortedBits {
		copy(run, q.unsorted)
		slices.SortStableFunc(run, func(a, b bufferEntry) int { return cmp.Compare(a.time, b.time) })
	} else {
		q.sortPacked(bits.Len64(span))
		for i, s := range q.sortKeys {
			run[i] = q.unsorted[s&(1<<unsortedBits-1)]
		}
	}
	// With byKey, sort each range run[from:to] of equal times by key.
	for from, to := 0, 1; q.byKey && to <= len(run); to++ {
		if to < len(run) && run[to].time == run[from].time {
			continue
		}
		if to-from > 1 {
			slices.SortFunc(run[from:to], func(a, b bufferEntry) int { return bytes.Compare(q.key(a), q.key(b)) })
		}
		from = to
	}
	return run
}

// sortPacked sorts sortKeys, whose times have a width in bits. Many keys take a radix sort, which mispredicts no
// branches. It is stable, so it can skip the bits of the indexes.
func (q *timerBuffer) sortPacked(width int) {
	const keysPerBit = 3 // with fewer, comparisons are faster
	if len(q.sortKeys) < keysPerBit*width {
		slices.Sort(q.sortKeys)
		return
	}
	from, to := q.sortKeys, rowdata.Resize(q.moved, len(q.sortKeys))
	for shift := uint(unsortedBits); shift < uint(unsortedBits+width); shift += 8 {
		var starts [256]uint32
		for _, key := range from {
			starts[byte(key>>shift)]++
		}
		sum := uint32(0)
		for digit, count := range &starts {
			starts[digit], sum = sum, sum+count
		}
		for _, key := range from {
			to[starts[byte(key>>shift)]] = key
			starts[byte(key>>shift)]++
		}
		from, to = to, from
	}
	q.sortKeys, q.moved = from, to
}

// merged merges two runs into a new one. Of equal entries, the older ones come first.
func (q *timerBuffer) merged(older, newer []bufferEntry) []bufferEntry {
	run, n := q.allocRun(len(older)+len(newer)), 0
	// Mostly all newer entries follow all older ones, and the runs are only concatenated.
	if q.before(newer[0], older[len(older)-1]) {
		for ; len(older) > 0 && len(newer) > 0; n++ {
			if q.before(newer[0], older[0]) {
				run[n], newer = newer[0], newer[1:]
			} else {
				run[n], older = older[0], older[1:]
			}
		}
	}
	n += copy(run[n:], older)
	copy(run[n:], newer)
	return run
}

// allocRun returns memory for a run of n entries: a spare run that is not much too large, or a new one whose capacity
// is a power of two.
func (q *timerBuffer) allocRun(n int) []bufferEntry {
	for i, run := range q.spare {
		if n <= cap(run) && cap(run) <= 4*n {
			q.spare = slices.Delete(q.spare, i, i+1)
			return run[:n]
		}
	}
	return make([]bufferEntry, n, 1<<bits.Len(uint(n-1)))
}

// releaseRun keeps the memory of a run for allocRun.
func (q *timerBuffer) releaseRun(run []bufferEntry) {
	if len(q.spare) == maxSpareRuns {
		q.spare = slices.Delete(q.spare, 0, 1)
	}
	q.spare = append(q.spare, run)
}
