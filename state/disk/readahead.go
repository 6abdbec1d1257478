package disk

import "time"

const (
	// probedKeys are looked up to find out whether pages come from the disk or from the operating system's cache.
	probedKeys = 6
	// slowProbe is more than a look-up takes from the cache, and less than one read of a fast disk.
	slowProbe = 50 * time.Microsecond
	// probeEvery is after how many keys that is tried again while the cache has the pages.
	probeEvery = 2048
)

// ReadAhead implements state.ReadAheadDisk. A disk serves many reads side by side several times as fast as one after the other. For pages in the cache
// the request would only be one more system call, so it is made only while reads are slow.
func (a *area) ReadAhead(n int, key func(i int) []byte) {
	if a.untilProbe -= n; a.untilProbe > 0 || n < 2*probedKeys || a.failed != nil {
		return
	}
	i, took := 0, int64(0)
	for probed := 0; i < n && probed < probedKeys; i++ {
		if k := key(i); k != nil {
			start := a.store.clock.Nanos()
			_, _ = a.Get(k, func([]byte) error { return nil }) // an error comes again with the look-up itself
			probed, took = probed+1, max(took, a.store.clock.Nanos()-start)
		}
	}
	if time.Duration(took) < slowProbe {
		if a.fastProbes++; a.fastProbes > 2 { // one may have been lucky
			a.untilProbe = probeEvery
			return
		}
	} else {
		a.fastProbes = 0
	}
	for ; i < n; i++ {
		if k := key(i); k != nil {
			a.tree(tableOf(k)).partitionOf(k[tableBytes:]).request(k[tableBytes:])
		}
	}
}

// request has the page fetched that a look-up of key will read first, and does not wait for it.
func (p *partition) request(key []byte) {
	for _, r := range p.runs {
		if r.mayHave(key) {
			page := r.pages[r.pageOf(key):]
			_ = r.segment.file.Prefetch(r.offset+int64(page[0].offset), int64(page[1].offset-page[0].offset)) // it is a hint
			return
		}
	}
}
