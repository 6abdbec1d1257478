package disk

import (
	"bytes"
	"slices"

	"github.com/weirstream/weir/flow"
)

// locatedKeys is how many keys are located side by side. What that reads is still in the core's cache when the last of them is looked up.
const locatedKeys = 64

// lookup is the search for one key.
type lookup struct {
	key []byte // without the number of its table
	signature
	tree      *tree
	partition *partition
	// run is the first of the partition's runs that may have the key, or the number of its runs. page is the page of the key in that run.
	run, page int
}

func newLookup(t *tree, key []byte) lookup {
	return lookup{key: key, signature: signatureOf(flow.HashBytes(key)), tree: t}
}

// skipRuns moves l.run on to a run that may have the key, and returns that run; nil if there is none.
func (l *lookup) skipRuns() *run {
	short := abbreviate(l.key)
	for runs := l.partition.runs; l.run < len(runs); l.run++ {
		if r := runs[l.run]; r.filter.block(&l.signature).has(&l.signature) && r.least <= short && short <= r.most {
			return r
		}
	}
	return nil
}

// aim is skipRuns, and finds the page too.
func (l *lookup) aim() {
	if r := l.skipRuns(); r != nil {
		l.page = r.pageOf(l.key)
	}
}

// lookups are the keys that ReadAhead has announced. They are a hint: Get may skip some, or ask for others.
type lookups struct {
	all  []lookup
	keys []byte // the memory of their keys
	// Get has passed all[:next]. The partitions, runs and pages of all[next:located] are known.
	next, located int

	blocks []*filterBlock
	near   uint64 // takes what is read only to have it near
}

func (b *lookups) reset() {
	if clear(b.all); cap(b.keys) > maxKept {
		b.keys = nil
	}
	b.all, b.keys, b.next, b.located = b.all[:0], b.keys[:0], 0, 0
}

func (b *lookups) add(t *tree, key []byte) {
	b.keys = append(b.keys, key...)
	b.all = append(b.all, newLookup(t, b.keys[len(b.keys)-len(key):]))
}

// invalidate is called when a run comes or goes.
func (b *lookups) invalidate() { b.located = 0 }

// take returns the located lookup of a key, which is soonest found if the key is among the next that were announced.
func (b *lookups) take(t *tree, key []byte) lookup {
	soon := b.all[b.next:min(b.next+locatedKeys/4, len(b.all))]
	for i := range soon {
		if l := &soon[i]; l.tree == t && bytes.Equal(l.key, key) {
			if b.next += i; b.next >= b.located {
				b.located = min(b.next+locatedKeys, len(b.all))
				b.locate(b.all[b.next:b.located])
			}
			b.next++
			return *l
		}
	}
	one := [1]lookup{newLookup(t, key)}
	b.locate(one[:])
	return one[0]
}

// locate finds partitions, runs and pages, and reads no file. Each step is likely to miss the cache. So one step is done for all keys before the next,
// in a loop of nothing else, and the core has many misses under way.
func (b *lookups) locate(all []lookup) {
	for some := range slices.Chunk(all, locatedKeys) {
		b.nearFilters(some)
		var runs [locatedKeys]*run
		var guesses [locatedKeys]*pageStart
		for i := range some {
			if runs[i] = some[i].skipRuns(); runs[i] != nil {
				guesses[i] = &runs[i].pages[runs[i].guessPage(some[i].key)]
			}
		}
		b.nearIndexes(runs[:len(some)], guesses[:len(some)])
		for i, r := range runs[:len(some)] {
			if r != nil {
				some[i].page = r.pageOf(some[i].key)
			}
		}
	}
}

// nearFilters finds the partitions, and brings the filter blocks of their runs into the cache.
func (b *lookups) nearFilters(some []lookup) {
	near, blocks := uint64(0), b.blocks[:0]
	for i := range some {
		some[i].partition, some[i].run = some[i].tree.partitionOf(some[i].key), 0
	}
	for i := range some {
		if p := some[i].partition; len(p.runs) > 0 {
			near += p.runs[0].least + uint64(p.buffer.Len())
		}
	}
	for i := range some {
		for _, r := range some[i].partition.runs {
			blocks = append(blocks, r.filter.block(&some[i].signature))
			near += uint64(len(r.separators))
		}
	}
	for _, block := range blocks {
		near += block[0]
	}
	clear(blocks)
	b.near, b.blocks = b.near+near, blocks
}

// nearIndexes brings the guessed places in the indexes of runs into the cache.
func (b *lookups) nearIndexes(runs []*run, guesses []*pageStart) {
	near := uint64(0)
	for _, g := range guesses {
		if g != nil {
			near += uint64(g.offset)
		}
	}
	for i, g := range guesses {
		if g != nil && int(g.separator) < len(runs[i].separators) {
			near += uint64(runs[i].separators[g.separator])
		}
	}
	b.near += near
}
