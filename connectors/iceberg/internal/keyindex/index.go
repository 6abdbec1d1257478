package iceberg

import (
	"bytes"
	"context"
	"encoding/binary"
	"sort"
	"strings"
	"sync"

	"github.com/weirstream/weir/internal/scratch"
)

const (
	// keyMemory is how many bytes of deleted keys an index keeps in a hash table, and how many it sorts in memory.
	keyMemory = 16 << 20
	// keyOverhead estimates what an entry of the hash table takes in addition to its key, in bytes.
	keyOverhead = 48
	// minPageSize is in bytes. A lookup reads and scans one page.
	minPageSize = 1 << 10
	// maxPages bounds the pages of an index, each of which takes about 100 bytes of memory. A larger index has larger pages.
	maxPages = 1 << 17
)

// keyIndex maps the keys of equality deletes to their highest sequence number. Beyond its memory it is a sorted temporary file.
// One goroutine calls add and then seal. After that, any may call lookup.
type keyIndex struct {
	memory int // in bytes
	recent map[string]int64
	used   int // bytes of recent

	// Guards the fields below after seal, because a Space is for one goroutine at a time.
	mu      sync.Mutex
	space   *scratch.Space // nil while all keys fit into recent
	sorter  scratch.RecordSorter
	spilled int // bytes given to sorter
	pages   *scratch.Log
	firsts  []string // the first key of each page
	buffer  []byte
}

func newKeyIndex(memory int) *keyIndex { return &keyIndex{memory: memory, recent: map[string]int64{}} }

// spillFailure carries an error of the temporary file out of package scratch, whose functions return none.
type spillFailure struct{ err error }

func catchSpillFailure(err *error) {
	switch p := recover().(type) {
	case nil:
	case spillFailure:
		*err = p.err
	default:
		panic(p)
	}
}

func (x *keyIndex) add(key []byte, sequence int64) error {
	old, known := x.recent[string(key)]
	if !known {
		x.used += len(key) + keyOverhead
	}
	if !known || old < sequence {
		x.recent[string(key)] = sequence
	}
	if x.used > x.memory {
		return x.spill()
	}
	return nil
}

// spill moves the recent keys to the sorter.
func (x *keyIndex) spill() (err error) {
	defer catchSpillFailure(&err)
	if x.space == nil {
		x.space = scratch.NewPool("", int64(x.memory)).Open(func(err error) { panic(spillFailure{err}) }, nil)
		x.sorter = scratch.NewRecordSorter(x.space, -1)
	}
	for key, sequence := range x.recent {
		x.buffer = binary.AppendVarint(append(x.buffer[:0], key...), sequence)
		x.sorter.Add(x.buffer, len(key))
		x.spilled += len(x.buffer)
	}
	clear(x.recent)
	x.used = 0
	return nil
}

// seal writes the pages of an index that has spilled. A page has entries of a key's length, the key and its sequence number.
func (x *keyIndex) seal(ctx context.Context) (err error) {
	if x.space == nil {
		return nil
	}
	if err := x.spill(); err != nil {
		return err
	}
	defer catchSpillFailure(&err)
	sorted, pageSize := x.sorter.Sorted(), max(minPageSize, x.spilled/maxPages)
	x.recent, x.sorter, x.pages = nil, scratch.RecordSorter{}, x.space.NewLog()
	var page []byte
	for r, more := sorted.Next(); more; {
		key, highest := r.Key(), int64(0)
		for ; more && r.Key() == key; r, more = sorted.Next() {
			sequence, _ := binary.Varint([]byte(r.Value()))
			highest = max(highest, sequence)
		}
		if len(page) == 0 {
			x.firsts = append(x.firsts, strings.Clone(key))
		}
		page = binary.AppendVarint(append(binary.AppendUvarint(page, uint64(len(key))), key...), highest)
		if len(page) >= pageSize || !more {
			if err := ctx.Err(); err != nil {
				return err
			}
			x.pages.Append(page)
			page = page[:0]
		}
	}
	return nil
}

// lookup returns the sequence number of a key, or 0.
func (x *keyIndex) lookup(key []byte) (int64, error) {
	if x.space == nil {
		return x.recent[string(key)], nil
	}
	return x.search(key)
}

func (x *keyIndex) search(key []byte) (_ int64, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	defer catchSpillFailure(&err)
	after := sort.Search(len(x.firsts), func(i int) bool { return x.firsts[i] > string(key) })
	if after == 0 {
		return 0, nil
	}
	for page := x.pages.Read(after-1, &x.buffer); len(page) > 0; {
		length, n := binary.Uvarint(page)
		end := n + int(length)
		sequence, m := binary.Varint(page[end:])
		if bytes.Equal(page[n:end], key) {
			return sequence, nil
		}
		page = page[end+m:]
	}
	return 0, nil
}

// close deletes the temporary file.
func (x *keyIndex) close() { _ = x.space.Close() } // nothing in it is needed any more
