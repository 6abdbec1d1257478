package pebbledb

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

// The local disk is a cache with a limit. Above it, the engine deletes the local copies of sstables that a completed checkpoint has.
// It cannot delete the others, so it asks for a checkpoint when they take half of the limit, and slows writes down above it.

// Sizes in bytes.
const (
	// maxReserve, or a tenth of a smaller file system, is left free whatever the limit is.
	maxReserve = 4 << 30
	// leastLimit is allowed however full the file system is.
	leastLimit = 64 << 20
	// maxSlack, or an eighth of a smaller limit, is kept free for the files that are being written.
	maxSlack = 64 << 20
)

// limiter tracks the disk usage of an engine.
type limiter struct {
	local     atomic.Int64  // bytes of sstables, except links
	available atomic.Int64  // bytes that the file system could give to the engine at the last look
	downloads chan struct{} // has an element for each download in the background

	// trimming is held by the one goroutine that evicts.
	trimming sync.Mutex
	// mu guards databases.
	mu        sync.Mutex
	databases map[*files]bool // that can read the checkpoint store
}

func (l *limiter) add(f *files) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.databases[f] = true
}

func (l *limiter) remove(f *files) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.databases, f)
}

func (l *limiter) list() []*files {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Keys(l.databases))
}

func (e *engine) used() int64 { return e.limiter.local.Load() + e.extents.bytes.Load() }

// limit is how many bytes the engine may have on the disk.
func (e *engine) limit() int64 {
	limit := e.limiter.available.Load()
	if e.DiskLimit != nil {
		if set := e.DiskLimit(); set > 0 {
			return min(limit, set)
		}
	}
	return limit
}

// measureDisk looks at the free space, which other processes change too.
func (e *engine) measureDisk() {
	available := int64(math.MaxInt64)
	if u, err := e.FS.GetDiskUsage(e.Dir); err == nil && u.TotalBytes > 0 { // without a measurement, only the configured limit applies
		available = max(e.used()+int64(u.AvailBytes)-int64(min(u.TotalBytes/10, maxReserve)), leastLimit)
	}
	e.limiter.available.Store(available)
}

// hasRoomFor reports whether an sstable is worth a download.
func (e *engine) hasRoomFor(size int64) bool { return size <= e.downloadRoom() }

// downloadRoom is how many more bytes may be downloaded. It leaves the extent cache its share, or they would soon be evicted.
func (e *engine) downloadRoom() int64 {
	limit := e.limit()
	return limit - limit/extentShare - e.limiter.local.Load()
}

// trim evicts sstables until the engine is within its limit, or none can be evicted. It may wait for the disk.
func (e *engine) trim() {
	e.limiter.trimming.Lock()
	defer e.limiter.trimming.Unlock()
	e.measureDisk()
	limit := e.limit()
	target := limit - min(limit/8, maxSlack)
	if e.used() <= target {
		for _, f := range e.limiter.list() {
			if f.wantsCheckpoint.Load() {
				f.reviewCheckpoint(limit)
			}
		}
		return
	}
	type victim struct {
		*tableFile
		files *files
		heat  float64 // reads for each byte, and for each file that was made since
	}
	var all []victim
	now := e.lastFile.Load()
	for _, f := range e.limiter.list() {
		f.reviewCheckpoint(limit)
		f.mu.Lock()
		for t := range f.all {
			if t.confirmed && !t.remote.Load() && !t.awaited.Load() {
				reads := t.reads.Load() + 1 + t.size/bufferBytes // a new sstable has had no time to be read
				all = append(all, victim{t, f, float64(reads) / float64(t.size) / float64(max(now-t.number, 1))})
			}
		}
		f.mu.Unlock()
	}
	slices.SortFunc(all, func(a, b victim) int { return cmp.Or(cmp.Compare(a.heat, b.heat), cmp.Compare(a.number, b.number)) })
	for i := 0; i < len(all) && e.used() > target; i++ {
		all[i].files.evict(all[i].tableFile)
	}
}

// reviewCheckpoint sets wantsCheckpoint by the bytes that no checkpoint has.
func (f *files) reviewCheckpoint(limit int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var unsaved int64
	for t := range f.all {
		if !t.confirmed {
			unsaved += t.written.Load()
		}
	}
	f.wantsCheckpoint.Store(unsaved >= max(limit/2/max(f.engine.databases.Load(), 1), f.engine.sizes.earlyCheckpoint))
}

// evict deletes the local copy of t, if a completed checkpoint still has it.
func (f *files) evict(t *tableFile) {
	if !t.moving.TryLock() {
		return
	}
	defer t.moving.Unlock()
	f.mu.Lock()
	can := t.confirmed && f.all[t] && !t.remote.Load()
	f.mu.Unlock()
	if !can {
		return
	}
	f.setRemote(t)
	_ = f.engine.FS.Remove(t.path) // or it goes with the store's directory
	f.engine.limiter.local.Add(-t.size)
}
