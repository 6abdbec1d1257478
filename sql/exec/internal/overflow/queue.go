package overflow

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

// Keys that arrive in random order each change another page. A queue collects them until their index is next used, and then adds them in
// order, so that a page is written once for many keys.

// MaxQueuedBytes bounds all queues of a Store, which are outside the memory budget of state. Tests lower it.
var MaxQueuedBytes = 16 << 20

const (
	// queuedKeyBytes and queueBytes are the overhead of a key and of a queue.
	queuedKeyBytes, queueBytes = 4, 128
	// mergedKeys are passed to one call of SetAll.
	mergedKeys = 1 << 12
	// orderedKeys that have arrived in ascending order are stored at once, since waiting would save no write.
	orderedKeys = mergedKeys
)

// queue has the keys that are yet to be added to an index.
type queue struct {
	index Index
	keys  []byte
	ends  []uint32 // of each key in keys
	// unordered says that some key is below its predecessor.
	unordered bool
}

// Add adds a key that the index does not have, with the number 1.
func (x Index) Add(key string) {
	s := x.main.store
	q := s.lastQueue
	if q == nil || q.index != x {
		q = s.queueOf(x)
	}
	n := uint32(len(q.ends))
	q.unordered = q.unordered || n > 0 && key < q.key(n-1)
	q.keys = append(doubled(q.keys, len(key)), key...)
	q.ends = append(doubled(q.ends, 1), uint32(len(q.keys)))
	s.queued += len(key) + queuedKeyBytes
	if s.queued >= MaxQueuedBytes {
		s.Flush()
	} else if !q.unordered && len(q.ends) >= orderedKeys {
		x.settle()
	}
}

// doubled makes room for n elements. append grows a large slice by only a quarter, and so copies it five times over.
func doubled[T any](s []T, n int) []T {
	if len(s)+n <= cap(s) {
		return s
	}
	return slices.Grow(s, len(s)+n)
}

func (s *Store) queueOf(x Index) *queue {
	q := s.queues[x]
	if q == nil {
		if s.queues == nil {
			s.queues = map[Index]*queue{}
		}
		x.main.Owner = strings.Clone(x.main.Owner)
		q = &queue{index: x}
		s.queues[x] = q
		s.queued += len(x.main.Owner) + queueBytes
	}
	s.lastQueue = q
	return q
}

// Flush stores the keys of all calls of Index.Add. It may trim the table of pages.
func (s *Store) Flush() {
	// The order of changes decides that of a snapshot's rows, which must not be random.
	for _, x := range slices.SortedFunc(maps.Keys(s.queues), func(a, b Index) int {
		return cmp.Or(strings.Compare(a.main.Owner, b.main.Owner), a.main.Number-b.main.Number)
	}) {
		x.settle()
	}
	s.queues = nil
}

// takeQueue removes the index's queue from the store. It returns nil if there is none.
func (x Index) takeQueue() *queue {
	s := x.main.store
	q := s.queues[x]
	if q != nil {
		delete(s.queues, x)
		s.lastQueue = nil
		s.queued -= len(q.keys) + len(q.ends)*queuedKeyBytes + len(x.main.Owner) + queueBytes
	}
	return q
}

// settle stores the index's queue, if it has one: in the main tree if that changes few pages, and else as a run.
func (x Index) settle() {
	q := x.takeQueue()
	if q == nil {
		return
	}
	keys := q.sorted()
	if len(keys) < MinRunKeys || q.sharesPages(keys) || len(x.runs()) >= maxRuns {
		q.store(keys, x.main)
	} else {
		q.store(keys, x.newRun())
	}
	if len(keys) >= MinRunKeys {
		x.mergeRuns(len(keys))
	}
}

func (q *queue) store(keys []sortedKey, t Tree) {
	entries := make([]Entry, 0, min(len(keys), mergedKeys))
	for some := range slices.Chunk(keys, mergedKeys) {
		entries = entries[:0]
		for _, k := range some {
			entries = append(entries, Entry{q.key(k.place), 1})
		}
		t.SetAll(entries)
	}
}

// sharesPages estimates from a sample whether nearly all sorted keys have few keys of the main tree between them and their successors.
// That holds while the tree is small, and for keys that arrive roughly in order.
func (q *queue) sharesPages(keys []sortedKey) bool {
	const samples, sampledKeys, maxBetween, maxScattered = 16, 16, 2, 1
	n, scattered := min(sampledKeys, len(keys)-1), 0
	for i := 0; i < samples && scattered <= maxScattered; i++ {
		from, between := (len(keys)-n)*i/samples, 0
		for e := range q.index.main.From(q.key(keys[from].place)) {
			if e.Key > q.key(keys[from+n].place) {
				break
			}
			between++
			if between > maxBetween*n {
				scattered++
				break
			}
		}
	}
	return scattered <= maxScattered
}

func (q *queue) key(place uint32) string {
	var from uint32
	if place > 0 {
		from = q.ends[place-1]
	}
	return rowdata.View(q.keys[from:q.ends[place]])
}

// sortedKey stands for a key of a queue. head has its first eight bytes after those that all keys share, and settles most comparisons
// without a cache miss.
type sortedKey struct {
	head  uint64
	place uint32
}

func (q *queue) sorted() []sortedKey {
	keys, shared := make([]sortedKey, len(q.ends)), q.key(0)
	for i := range keys {
		keys[i].place = uint32(i)
	}
	if !q.unordered {
		return keys
	}
	for i := range keys {
		for !strings.HasPrefix(q.key(uint32(i)), shared) {
			shared = shared[:len(shared)-1]
		}
	}
	for i := range keys {
		var head [8]byte
		copy(head[:], q.key(uint32(i))[len(shared):])
		keys[i].head = binary.BigEndian.Uint64(head[:])
	}
	slices.SortFunc(keys, func(a, b sortedKey) int {
		if a.head != b.head {
			return cmp.Compare(a.head, b.head)
		}
		return strings.Compare(q.key(a.place), q.key(b.place))
	})
	return keys
}
