package keyindex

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
	// keyOverhead estimates what an entry of the hash table takes in addition to its key, in bytes.
	keyOverhead = 48
	// minPageSize is in bytes. A lookup reads and scans one page.
	minPageSize = 1 << 10
	// maxPages bounds the pages of an index, each of which takes about 100 bytes of memory. A larger index has larger pages.
	maxPages = 1 << 17
)

// Index maps keys to their highest sequence number. One goroutine calls Add and then Seal. After that, any goroutine
// may call Lookup.
type Index struct {
	recent   map[string]int64 // the hash table: the keys that have not been spilled
	used     int              // the estimated size of recent, in bytes
	maxBytes int              // recent is spilled when used exceeds this

	// mu guards the fields below after Seal, because a scratch.Space is not safe for concurrent use.
	mu           sync.Mutex
	space        *scratch.Space       // owns the temporary file; nil while all keys fit into recent
	sorter       scratch.RecordSorter // has the spilled keys until Seal; a key occurs once for each spill that had it
	spilledBytes int                  // the size of the records in sorter
	pages        *scratch.Log         // the sorted entries after Seal; each block of the log is a page
	firstKeys    []string             // the first key of each page
	buffer       []byte               // reused for a record in spill, and for a page in search
}

// New returns an index that keeps up to maxBytes in its hash table. Its sorter may use the same amount again.
func New(maxBytes int) *Index { return &Index{maxBytes: maxBytes, recent: map[string]int64{}} }

// spillFailure is the value of a panic that carries an I/O error. The functions of package scratch return no errors:
// they call a callback that must not return. The callback in spill panics, and catchSpillFailure recovers.
type spillFailure struct{ err error }

// catchSpillFailure, when deferred, turns a panic with a spillFailure into an error.
func catchSpillFailure(err *error) {
	switch p := recover().(type) {
	case nil:
	case spillFailure:
		*err = p.err
	default:
		panic(p)
	}
}

// Add records the sequence number of a key, unless the key has a higher one.
func (x *Index) Add(key []byte, sequence int64) error {
	old, known := x.recent[string(key)]
	if !known {
		x.used += len(key) + keyOverhead
	}
	if !known || old < sequence {
		x.recent[string(key)] = sequence
	}
	if x.used > x.maxBytes {
		return x.spill()
	}
	return nil
}

// spill moves the recent keys to the sorter.
func (x *Index) spill() (err error) {
	defer catchSpillFailure(&err)
	if x.space == nil {
		const systemTempDir, allRecords = "", -1
		fail := func(err error) { panic(spillFailure{err}) }
		x.space = scratch.NewPool(systemTempDir, int64(x.maxBytes)).Open(fail, nil) // nil: no channel interrupts the sort
		x.sorter = scratch.NewRecordSorter(x.space, allRecords)
	}
	for key, sequence := range x.recent {
		x.buffer = binary.AppendVarint(append(x.buffer[:0], key...), sequence)
		x.sorter.Add(x.buffer, len(key)) // a record is the key, followed by the sequence number as its value
		x.spilledBytes += len(x.buffer)
	}
	clear(x.recent)
	x.used = 0
	return nil
}

// Seal prepares the index for lookups. If it has spilled, Seal merges the sorted keys and writes them to pages. An entry
// of a page is the key's length, the key, and its highest sequence number.
func (x *Index) Seal(ctx context.Context) (err error) {
	if x.space == nil {
		return nil
	}
	if err := x.spill(); err != nil {
		return err
	}
	defer catchSpillFailure(&err)
	sorted, pageSize := x.sorter.Sorted(), max(minPageSize, x.spilledBytes/maxPages)
	x.recent, x.sorter, x.pages = nil, scratch.RecordSorter{}, x.space.NewLog()
	var page []byte
	for r, more := sorted.Next(); more; {
		// Consume all records of one key. The inner loop leaves r at the first record of the next key.
		key, highest := r.Key(), int64(0)
		for ; more && r.Key() == key; r, more = sorted.Next() {
			sequence, _ := binary.Varint([]byte(r.Value()))
			highest = max(highest, sequence)
		}
		if len(page) == 0 {
			x.firstKeys = append(x.firstKeys, strings.Clone(key))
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

// Lookup returns the sequence number of a key, or 0.
func (x *Index) Lookup(key []byte) (int64, error) {
	if x.space == nil {
		return x.recent[string(key)], nil
	}
	return x.search(key)
}

// search finds the page of a key by binary search, and scans it.
func (x *Index) search(key []byte) (_ int64, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	defer catchSpillFailure(&err)
	after := sort.Search(len(x.firstKeys), func(i int) bool { return x.firstKeys[i] > string(key) })
	if after == 0 { // the key sorts before the first page; otherwise only page after-1 can have it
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

// Close deletes the temporary file.
func (x *Index) Close() { _ = x.space.Close() } // nothing in it is needed any more
