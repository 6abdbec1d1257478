package disk

import (
	"bytes"
	"math/bits"
	"sort"

	"github.com/weirstream/weir/internal/writebuf"
)

type (
	buffer  = writebuf.Buffer
	version = writebuf.Version
)

const kindTombstone, kindValue = writebuf.Tombstone, writebuf.Value

func abbreviate(key []byte) uint64 { return writebuf.Abbreviate(key) }

// tree is the entries of one table.
type tree struct {
	partitions []*partition // in the order of their keys; never none
	starts     []uint64     // the abbreviated first keys of all partitions but the first
	frozen     []span       // the partitions as views have them; nil after a change
	bytes      int64        // of all runs
	buffered   int          // bytes in write buffers
}

// span is the runs of the keys from a key on, up to the next span.
type span struct {
	from []byte // nil for the first of a tree
	runs []*run // the newest first
}

// spanOf is the number of the span that key belongs to.
func spanOf(spans []span, key []byte) int {
	return sort.Search(len(spans)-1, func(i int) bool { return bytes.Compare(spans[i+1].from, key) > 0 })
}

// partition is a span that is written to.
type partition struct {
	span
	tree             *tree
	buffer           buffer // newer than all runs
	dirty, scheduled bool   // it is in area.dirty, in area.todo
}

func newTree() *tree {
	t := &tree{}
	t.partitions = []*partition{{tree: t}}
	return t
}

// search is the number of the partition of key.
func (t *tree) search(key []byte) int {
	if key == nil {
		return 0
	}
	// The loop has no branch that depends on the key, so a core runs the searches of several keys side by side.
	short, i := abbreviate(key), 0
	for n := len(t.starts) + 1; n > 1; n -= n / 2 {
		_, less := bits.Sub64(t.starts[i+n/2-1], short, 0)
		i += n / 2 & -int(less)
	}
	if i == len(t.starts) || t.starts[i] != short {
		return i
	}
	return i + sort.Search(len(t.starts)-i, func(k int) bool { return t.starts[i+k] > short || bytes.Compare(t.partitions[i+k+1].from, key) > 0 })
}

func (t *tree) partitionOf(key []byte) *partition { return t.partitions[t.search(key)] }

// end is the first key behind partition i; nil for the last partition.
func (t *tree) end(i int) []byte {
	if i+1 == len(t.partitions) {
		return nil
	}
	return t.partitions[i+1].from
}

func (t *tree) freeze() []span {
	if t.frozen == nil {
		for _, p := range t.partitions {
			t.frozen = append(t.frozen, p.span)
		}
	}
	return t.frozen
}

// before reports whether key is less than end. A nil end is behind all keys.
func before(key, end []byte) bool { return end == nil || bytes.Compare(key, end) < 0 }

// keyRange is the keys with from ≤ key < to. The zero keyRange is empty.
type keyRange struct{ from, to []byte }

func (k keyRange) has(key []byte) bool {
	return k.from != nil && !before(key, k.from) && before(key, k.to)
}

// covers reports whether some keys of runs may be in k, and whether all are.
func (k keyRange) covers(runs []*run) (some, all bool) {
	all = true
	for _, r := range runs {
		some = some || before(r.first, k.to) && !before(r.last, k.from)
		all = all && k.has(r.first) && k.has(r.last)
	}
	return some, all
}
