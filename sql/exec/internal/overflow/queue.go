package overflow

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

// Keys that arrive in random order each change another page. A queue collects them until their tree is next used, and then adds them in
// order, so that a tree that only grows has each page rewritten once for many keys.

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

// queue has the keys that are yet to be added to a tree.
type queue struct {
	tree Tree
	keys []byte
	ends []uint32 // of each key in keys
	// unordered says that some key is below its predecessor.
	unordered bool
}

// Add gives a key the number 1. The tree must not have that key. Its owner must call Store.Flush before each snapshot.
func (t Tree) Add(key string) {
	s := t.store
	q := s.lastQueue
	if q == nil || q.tree != t {
		q = s.queueOf(t)
	}
	n := uint32(len(q.ends))
	q.unordered = q.unordered || n > 0 && key < q.key(n-1)
	q.keys = append(doubled(q.keys, len(key)), key...)
	q.ends = append(doubled(q.ends, 1), uint32(len(q.keys)))
	s.queued += len(key) + queuedKeyBytes
	if s.queued >= MaxQueuedBytes {
		s.Flush()
	} else if !q.unordered && len(q.ends) >= orderedKeys {
		t.settle()
	}
}

// doubled makes room for n elements. append grows a large slice by only a quarter, and so copies it five times over.
func doubled[T any](s []T, n int) []T {
	if len(s)+n <= cap(s) {
		return s
	}
	return slices.Grow(s, len(s)+n)
}

func (s *Store) queueOf(t Tree) *queue {
	q := s.queues[t]
	if q == nil {
		if s.queues == nil {
			s.queues = map[Tree]*queue{}
		}
		t.Owner = strings.Clone(t.Owner)
		q = &queue{tree: t}
		s.queues[t] = q
		s.queued += len(t.Owner) + queueBytes
	}
	s.lastQueue = q
	return q
}

// Flush stores the keys of all calls of Add. It may trim the table of pages.
func (s *Store) Flush() {
	trees := make([]Tree, 0, len(s.queues))
	for t := range s.queues {
		trees = append(trees, t)
	}
	// The order of changes decides that of a snapshot's rows, which must not be random.
	slices.SortFunc(trees, func(a, b Tree) int { return cmp.Or(strings.Compare(a.Owner, b.Owner), a.Number-b.Number) })
	for _, t := range trees {
		t.settle()
	}
	s.queues = nil
}

// settle stores the tree's queue, if it has one.
func (t Tree) settle() {
	s := t.store
	q := s.queues[t]
	if q == nil {
		return
	}
	delete(s.queues, t)
	s.lastQueue = nil
	s.queued -= len(q.keys) + len(q.ends)*queuedKeyBytes + len(t.Owner) + queueBytes
	entries := make([]Entry, 0, min(len(q.ends), mergedKeys))
	for some := range slices.Chunk(q.sorted(), mergedKeys) {
		entries = entries[:0]
		for _, k := range some {
			entries = append(entries, Entry{q.key(k.place), 1})
		}
		t.SetAll(entries)
	}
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
