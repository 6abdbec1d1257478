package multijoin

// This file loads state into the processor's cache for a group of accesses at once, so that their cache misses overlap.

const (
	// accessGroup is the most accesses of a group. Their pages fit into the cache of one core.
	accessGroup = 64
	// cacheLine is the distance in bytes between the reads that load a page, and maxPrefetched how much of a page they cover.
	cacheLine, maxPrefetched = 64, 1024
)

// pageGroup is the scratch memory for a group of accesses.
type pageGroup struct {
	// heads has page 0 for each access, as of the last call of load.
	heads   [accessGroup]page
	keys    [accessGroup]uint64
	hashes  [accessGroup]uint64
	entries [accessGroup]string
	sum     byte // keeps the compiler from dropping the reads
}

// load prepares n accesses, which either scan their pages or append to them. bucket returns the hash of the bucket of each. entry
// returns the entryHash that selects a page of a large bucket; it is nil for accesses that read all pages.
func (g *pageGroup) load(b *buckets, n int, scans bool, bucket, entry func(i int) uint32) {
	keys, hashes, entries := g.keys[:n], g.hashes[:0], g.entries[:0]
	for i := range keys {
		keys[i] = pageKey(bucket(i), 0)
		if i == 0 || keys[i] != keys[i-1] {
			hashes = append(hashes, hashOfPage(keys[i]))
		}
	}
	b.table.Rows.Prefetch(hashes)
	for i := range keys {
		if i > 0 && keys[i] == keys[i-1] {
			g.heads[i] = g.heads[i-1]
			continue
		}
		g.heads[i] = page{}
		if p := b.table.Get(hashes[0], &keys[i]); p != nil {
			g.heads[i], entries = *p, append(entries, p.entries)
		}
		hashes = hashes[1:]
	}
	g.touch(entries, scans)
	if entry != nil {
		g.loadFurtherPages(b, n, scans, entry)
	}
}

// loadFurtherPages continues load for the large buckets.
func (g *pageGroup) loadFurtherPages(b *buckets, n int, scans bool, entry func(i int) uint32) {
	keys, hashes, entries := g.keys[:0], g.hashes[:0], g.entries[:0]
	for i := range n {
		if pages := g.heads[i].pages; pages > 0 {
			key := g.keys[i] | uint64(pageOf(entry(i), pages))
			keys, hashes = append(keys, key), append(hashes, hashOfPage(key))
		}
	}
	b.table.Rows.Prefetch(hashes)
	for i := range keys {
		if p := b.table.Get(hashes[i], &keys[i]); p != nil {
			entries = append(entries, p.entries)
		}
	}
	g.touch(entries, scans)
}

// touch reads the last byte of some pages, and for a scan one of each cache line. It then forgets them.
func (g *pageGroup) touch(pages []string, scans bool) {
	sum := g.sum
	for _, entries := range pages {
		if entries != "" {
			sum += entries[len(entries)-1]
		}
		for at := 0; scans && at < min(len(entries), maxPrefetched); at += cacheLine {
			sum += entries[at]
		}
	}
	g.sum = sum
	clear(pages)
}
