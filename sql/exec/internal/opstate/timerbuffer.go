package opstate

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// timerBuffer is the write buffer of an agenda: a priority queue of keys by time, made of sorted runs. Most keys are due soon after they
// were added, and leave it without ever having had a timer. Keys of one time leave in the order in which they were added.
type timerBuffer struct {
	byKey bool // keys of one time leave in their own order instead

	open  []dueEntry // unsorted
	least flow.Time  // of open
	runs  []dueRun   // the oldest first; each is more than twice as long as the next was when that was made
	keys  []byte     // only appended to, so the keys that were taken stay valid
	n     int        // of entries
	live  int        // the bytes of their keys

	spare   [][]dueEntry
	sorting []uint64
}

// dueEntry is a time, and where its key is in timerBuffer.keys.
type dueEntry struct {
	time     flow.Time
	at, size uint32
}

// dueRun is sorted entries, of which those before next have left. At least one has not.
type dueRun struct {
	entries []dueEntry
	next    int
}

func (r *dueRun) rest() []dueEntry { return r.entries[r.next:] }

const (
	dueEntryBytes = 16
	// openBits are enough to number the entries that are sorted at once.
	openBits = 11
	// minDueKeyBytes is the least memory that is allocated for keys.
	minDueKeyBytes = 4 << 10
	// maxSpareRuns is how many emptied runs are kept for their memory.
	maxSpareRuns = 4
)

// bytes is the size of the entries and their keys.
func (q *timerBuffer) bytes() int { return q.n*dueEntryBytes + q.live }

func (q *timerBuffer) key(e dueEntry) []byte { return q.keys[e.at:][:e.size] }

// add notes a copy of a key for a time.
func (q *timerBuffer) add(t flow.Time, key string) {
	if cap(q.keys)-len(q.keys) < len(key) {
		q.moveKeys(len(key))
	}
	if len(q.open) == 0 || t < q.least {
		q.least = t
	}
	q.open = append(q.open, dueEntry{t, uint32(len(q.keys)), uint32(len(key))})
	q.keys = append(q.keys, key...)
	q.n, q.live = q.n+1, q.live+len(key)
	if len(q.open) == 1<<openBits {
		q.sortOpen()
	}
}

// moveKeys copies the keys that have not left to new memory, with room for more.
func (q *timerBuffer) moveKeys(more int) {
	keys := make([]byte, 0, max(minDueKeyBytes, 3*q.live+more))
	move := func(entries []dueEntry) {
		for i, e := range entries {
			entries[i].at, keys = uint32(len(keys)), append(keys, q.key(e)...)
		}
	}
	for i := range q.runs {
		move(q.runs[i].rest())
	}
	move(q.open)
	q.keys = keys
}

// before reports whether an entry leaves before one that was added earlier.
func (q *timerBuffer) before(newer, older dueEntry) bool {
	return newer.time < older.time || q.byKey && newer.time == older.time && bytes.Compare(q.key(newer), q.key(older)) < 0
}

// next is the earliest time; flow.MaxTime if there is no entry.
func (q *timerBuffer) next() flow.Time {
	t := flow.MaxTime
	if len(q.open) > 0 {
		t = q.least
	}
	for i := range q.runs {
		t = min(t, q.runs[i].rest()[0].time)
	}
	return t
}

// pop takes out the first entry, if its time has come by now.
func (q *timerBuffer) pop(now flow.Time) (t flow.Time, key string, ok bool) {
	if len(q.open) > 0 && q.least <= now {
		q.sortOpen()
	}
	first, e := -1, dueEntry{}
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
		q.release(r.entries)
		q.runs = slices.Delete(q.runs, first, first+1)
	}
	q.n, q.live = q.n-1, q.live-int(e.size)
	return e.time, rowdata.View(q.key(e)), true
}

// sortOpen makes a run of the open entries, and merges runs of similar lengths.
func (q *timerBuffer) sortOpen() {
	run := q.sorted()
	for q.open = q.open[:0]; len(q.runs) > 0; q.runs = q.runs[:len(q.runs)-1] {
		older := &q.runs[len(q.runs)-1]
		if len(older.rest()) > 2*len(run) {
			break
		}
		merged := q.merged(older.rest(), run)
		q.release(older.entries)
		q.release(run)
		run, *older = merged, dueRun{}
	}
	q.runs = append(q.runs, dueRun{entries: run})
}

// sorted is a sorted copy of the open entries.
func (q *timerBuffer) sorted() []dueEntry {
	var span uint64
	q.sorting = rowdata.Resize(q.sorting, len(q.open))
	for i, e := range q.open {
		ahead := uint64(e.time - q.least)
		q.sorting[i], span = ahead<<openBits|uint64(i), span|ahead
	}
	run := q.allot(len(q.open))
	if bits.LeadingZeros64(span) < openBits {
		copy(run, q.open)
		slices.SortStableFunc(run, func(a, b dueEntry) int { return cmp.Compare(a.time, b.time) })
	} else {
		slices.Sort(q.sorting)
		for i, s := range q.sorting {
			run[i] = q.open[s&(1<<openBits-1)]
		}
	}
	for from, to := 0, 1; q.byKey && to <= len(run); to++ {
		if to < len(run) && run[to].time == run[from].time {
			continue
		}
		if to-from > 1 {
			slices.SortFunc(run[from:to], func(a, b dueEntry) int { return bytes.Compare(q.key(a), q.key(b)) })
		}
		from = to
	}
	return run
}

func (q *timerBuffer) merged(older, newer []dueEntry) []dueEntry {
	run, n := q.allot(len(older)+len(newer)), 0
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

// allot returns memory for a run of n entries.
func (q *timerBuffer) allot(n int) []dueEntry {
	for i, run := range q.spare {
		if n <= cap(run) && cap(run) <= 4*n {
			q.spare = slices.Delete(q.spare, i, i+1)
			return run[:n]
		}
	}
	return make([]dueEntry, n, 1<<bits.Len(uint(n-1)))
}

func (q *timerBuffer) release(run []dueEntry) {
	if len(q.spare) == maxSpareRuns {
		q.spare = slices.Delete(q.spare, 0, 1)
	}
	q.spare = append(q.spare, run)
}
