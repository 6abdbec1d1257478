package pebbledb

import (
	"fmt"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// extentCache keeps on the local disk what was read of remote sstables. Keys are ordered by their hashes, so the neighbors of a block
// are of no use, and the cache keeps exactly the ranges that were read. It appends them to segment files, and deletes the oldest
// segment when it is full. The zero value is empty.
type extentCache struct {
	bytes, entries atomic.Int64

	// mu guards segments, their contents, and the extents of all sstables. Readers hold it while they read a segment.
	mu       sync.RWMutex
	segments []*segment // the oldest first
}

const (
	// extentShare is which part of the disk's limit the cache may take, and segmentsPerCache into how many files that is cut.
	extentShare, segmentsPerCache = 4, 8
	// extentMemory is the bytes of memory that an extent takes, and extentMemoryShare which part of the budget all may take.
	extentMemory, extentMemoryShare = 40, 32
	// maxSegment is in bytes.
	maxSegment = 64 << 20
)

type segment struct {
	path   string
	file   vfs.File
	size   int64
	tables map[*tableFile]bool // that have extents in it
}

// extent is a range of an sstable in a segment. No extent of an sstable contains another, so their starts and their ends both ascend.
type extent struct {
	offset   int64
	size, at int32
	in       *segment
}

func (x extent) end() int64 { return x.offset + int64(x.size) }

// startingAfter is the index of the first extent of t that starts after offset.
func (t *tableFile) startingAfter(offset int64) int {
	return sort.Search(len(t.extents), func(i int) bool { return t.extents[i].offset > offset })
}

// read fills into if one extent has all of it. Otherwise before is the size of an extent that the read continues, or 0.
func (c *extentCache) read(t *tableFile, into []byte, offset int64) (hit bool, before int64, err error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	i := t.startingAfter(offset) - 1
	if i < 0 || t.extents[i].end() < offset {
		return false, 0, nil
	}
	x := t.extents[i]
	if x.end() < offset+int64(len(into)) {
		return false, int64(x.size), nil
	}
	if n, err := x.in.file.ReadAt(into, int64(x.at)+offset-x.offset); n < len(into) {
		return false, 0, fmt.Errorf("read %s: %w", x.in.path, err)
	}
	return true, 0, nil
}

// has reports whether read would hit.
func (c *extentCache) has(t *tableFile, offset, size int64) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return t.covers(offset, size)
}

func (t *tableFile) covers(offset, size int64) bool {
	i := t.startingAfter(offset)
	return i > 0 && t.extents[i-1].end() >= offset+size
}

// segmentBytes is the size at which a segment is full.
func (e *engine) segmentBytes() int64 { return min(e.limit()/extentShare/segmentsPerCache, maxSegment) }

// caches reports whether a read of so many bytes is kept. Larger ones are mostly those of compactions and scans.
func (e *engine) caches(size int64) bool {
	return size < int64(e.sizes.request/2) && size <= e.segmentBytes()
}

// add keeps data, which t has at offset. It may overwrite data.
func (c *extentCache) add(e *engine, t *tableFile, data []byte, offset int64) error {
	grown, err := c.append(e, t, data, offset)
	if grown {
		e.trim()
	}
	return err
}

func (c *extentCache) append(e *engine, t *tableFile, data []byte, offset int64) (grown bool, err error) {
	size, full := int64(len(data)), e.segmentBytes()
	c.mu.Lock()
	defer c.mu.Unlock()
	if size > full || t.deleted || !t.remote.Load() || t.covers(offset, size) {
		return false, nil
	}
	mostEntries := e.Memory() / extentMemoryShare / extentMemory
	for len(c.segments) > 0 && (c.bytes.Load()+size > e.limit()/extentShare || c.entries.Load() >= mostEntries) {
		c.remove(e, c.segments[0])
	}
	if grown = len(c.segments) == 0 || c.segments[len(c.segments)-1].size+size > full; grown {
		s := &segment{path: e.FS.PathJoin(e.Dir, fmt.Sprintf("%06d.cache", e.lastFile.Add(1))), tables: map[*tableFile]bool{}}
		if s.file, err = e.FS.OpenReadWrite(s.path, vfs.WriteCategoryUnspecified); err != nil {
			return false, err
		}
		c.segments = append(c.segments, s)
	}
	s := c.segments[len(c.segments)-1]
	if _, err := s.file.WriteAt(data, s.size); err != nil {
		c.remove(e, s)
		return false, err
	}
	x := extent{offset, int32(size), int32(s.size), s}
	from := t.startingAfter(offset - 1)
	to := from
	for to < len(t.extents) && t.extents[to].end() <= x.end() {
		to++
	}
	t.extents, s.size, s.tables[t] = slices.Replace(t.extents, from, to, x), s.size+size, true
	c.bytes.Add(size)
	c.entries.Add(int64(1 - (to - from)))
	return grown, nil
}

// remove deletes a segment. The caller holds mu.
func (c *extentCache) remove(e *engine, s *segment) {
	for t := range s.tables {
		had := len(t.extents)
		t.extents = slices.DeleteFunc(t.extents, func(x extent) bool { return x.in == s })
		c.entries.Add(int64(len(t.extents) - had))
	}
	c.segments = slices.DeleteFunc(c.segments, func(other *segment) bool { return other == s })
	c.bytes.Add(-s.size)
	_ = s.file.Close()      // its content is not needed
	_ = e.FS.Remove(s.path) // or it goes with the store's directory
}

// forget frees the extents of an sstable that is local again, or deleted, and the segments that then have none.
func (c *extentCache) forget(e *engine, t *tableFile, deleted bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Add(-int64(len(t.extents)))
	t.extents, t.deleted = nil, deleted
	for _, s := range slices.Clone(c.segments) {
		if delete(s.tables, t); len(s.tables) == 0 {
			c.remove(e, s)
		}
	}
}
