package multijoin

import (
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/state"
)

// This file loads state into the processor's cache for a group of accesses at once, so that their cache misses overlap.

// accessGroup is the most accesses of a group. Their pages fit into the cache of one core.
const accessGroup = 64

// pageGroup is the scratch memory for a group of accesses.
type pageGroup struct {
	// heads has page 0 for each access, as of the last call of load.
	heads [accessGroup]page
	// further has the pages that the entries select in large buckets, and places the position there for each such access.
	further [accessGroup]page
	places  [accessGroup]uint8
	keys    [accessGroup]uint64
	hashes  [accessGroup]uint64
	found   [accessGroup]*page
}

// load prepares n accesses, which either scan their pages or append to them. bucket returns the hash of the bucket of each. entry
// returns the entryHash that selects a page of a large bucket; it is nil for accesses that read all pages.
func (g *pageGroup) load(b *buckets, n int, scans bool, bucket, entry func(i int) uint32) {
	keys, hashes := g.keys[:0], g.hashes[:0]
	for i := range n {
		if key := pageKey(bucket(i), 0); i == 0 || key != keys[len(keys)-1] {
			keys, hashes = append(keys, key), append(hashes, hashOfPage(key))
		}
		g.places[i] = uint8(len(keys) - 1)
	}
	g.read(b, keys, hashes, g.heads[:], scans)
	for i := n - 1; i > int(g.places[i]); i-- {
		g.heads[i] = g.heads[g.places[i]]
	}
	if entry != nil {
		g.loadFurtherPages(b, n, scans, bucket, entry)
	}
}

// loadFurtherPages continues load for the large buckets.
func (g *pageGroup) loadFurtherPages(b *buckets, n int, scans bool, bucket, entry func(i int) uint32) {
	keys, hashes := g.keys[:0], g.hashes[:0]
	for i := range n {
		if pages := g.heads[i].pages; pages > 0 {
			key := pageKey(bucket(i), pageOf(entry(i), pages))
			g.places[i], keys, hashes = uint8(len(keys)), append(keys, key), append(hashes, hashOfPage(key))
		}
	}
	g.read(b, keys, hashes, g.further[:], scans)
}

// read copies the pages of some keys, and loads their entries.
func (g *pageGroup) read(b *buckets, keys, hashes []uint64, into []page, scans bool) {
	found := g.found[:len(keys)]
	state.FindLikely(b.table, hashes, keys, found)
	for i, p := range found {
		if p != nil {
			into[i] = *p
		}
	}
	for i, p := range found { // this may read the disk, after which the pointers are not valid
		if p != nil {
			continue
		}
		into[i] = page{}
		if p := b.table.Get(hashes[i], &keys[i]); p != nil {
			into[i] = *p
		}
	}
	for i := range into[:len(keys)] {
		if entries := into[i].entries; scans {
			prefetch.String(entries)
		} else if entries != "" {
			prefetch.String(entries[len(entries)-1:])
		}
	}
}
