package join

import (
	"fmt"
	"iter"
	"slices"
	"sort"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// This file reads the rows of a paged side, in arrival order and in parts of a bounded size.
//
// The main entry point is candidates, which chooses between two ways to read. It looks up rows by the serial numbers
// that an index has for some spans (serialsIn, withSerials). If those are too many, it scans the whole log (all).
//
// If several more rows of the current batch will read the same side, a complete scan also caches the decoded side. Both
// ways then read from that cache. The match counts that change in a cached side are written to the log only by
// dropCaches.

// part has some decoded rows of a paged side. It presents them as a bag of a joinState, so that the methods for keys
// that are not paged can match against them.
type part struct {
	joinState
	entries []overflow.Entry // of the log, by position
}

// parts yields parts, each with the positions to visit. A part is valid until the next one.
type parts = iter.Seq2[*part, []int32]

// cachedSide is a whole side that several rows of the current batch read. Its match counts are saved after the batch.
type cachedSide struct {
	part
	of pagedSide
}

const (
	// A part has firstPartRows at first, for a reader that stops early, and doubles up to partRows or partBytes.
	firstPartRows, partRows, partBytes = 8, 512, 256 << 10
	// lookupCost is about how many rows a scan reads in the time of one look-up.
	lookupCost = 24
	// minLookups are always worth trying, and maxLookups bounds the memory for their serial numbers.
	minLookups, maxLookups = 16, 1 << 20
	// maxCachedBytes bounds the cached sides of a batch, and cachedRowBytes is what each of their rows takes beyond its columns.
	maxCachedBytes, cachedRowBytes = 64 << 20, 32
)

var errDamagedSide = fmt.Errorf("%w: a row of a large join key is missing or does not parse", state.ErrDamaged)

// checked returns e, which must be the entry of a serial number.
func (p pagedSide) checked(e overflow.Entry, serial int64) overflow.Entry {
	if e.N == 0 || serialOf(e.Key) != serial {
		p.j.ctx.Fail(errDamagedSide)
	}
	return e
}

func (p pagedSide) rowOf(in *part, at int32) storedRow {
	return storedRow{p.layout.Row(&in.sides[p.s].List, int(at)), in.entries[at].Key}
}

func (p pagedSide) rowsOf(in *part, positions []int32) []storedRow {
	rows := make([]storedRow, len(positions))
	for i, at := range positions {
		rows[i] = p.rowOf(in, at)
	}
	return rows
}

// decode sets the rows of a part from its entries.
func (p pagedSide) decode(in *part) {
	list := &in.sides[p.s].List
	if p.readRows(list, in.entries) {
		p.j.ctx.Fail(errDamagedSide)
	}
	for i := 0; p.countsMatches && i < list.Len(); i++ {
		p.setCount(p.layout.Row(list, i), in.entries[i].N)
	}
	p.layout.Visits += list.Len()
	p.j.trees.Trim()
}

// saveCounts stores the match counts of a part that have changed.
func (p pagedSide) saveCounts(in *part) {
	changes := p.j.changes[:0]
	for i, e := range in.entries {
		if n := p.numberOf(p.layout.Row(&in.sides[p.s].List, i)); n != e.N {
			changes = append(changes, overflow.Entry{Key: e.Key, N: n})
		}
	}
	p.j.apply(p.log(), changes)
}

// storesEachCount reports whether a match changes the count in a row's entry, and not largeSide.pending.
func (p pagedSide) storesEachCount() bool { return p.countsMatches && p.j.testsPairs() }

// inParts decodes entries of the log.
func (p pagedSide) inParts(entries iter.Seq[overflow.Entry]) parts {
	return func(yield func(*part, []int32) bool) {
		in, rows, bytes := &p.part, firstPartRows, 0
		in.entries = in.entries[:0]
		for e := range entries {
			in.entries, bytes = append(in.entries, e), bytes+len(e.Key)
			if len(in.entries) < rows && bytes < partBytes {
				continue
			}
			p.decode(in)
			if !yield(in, rowdata.Identity[:len(in.entries)]) {
				return
			}
			in.entries, rows, bytes = in.entries[:0], min(2*rows, partRows), 0
		}
		if len(in.entries) > 0 {
			p.decode(in)
			yield(in, rowdata.Identity[:len(in.entries)])
		}
	}
}

// all reads the whole log.
func (p pagedSide) all() parts {
	return func(yield func(*part, []int32) bool) {
		c := p.j.cached[p.largeSide]
		if c == nil {
			for in, positions := range p.inParts(p.log().From("")) {
				if !yield(in, positions) {
					return
				}
			}
			p.cache()
			return
		}
		for from, rows := 0, firstPartRows; from < len(c.entries); from, rows = from+rows, min(2*rows, partRows) {
			p.chosen = p.chosen[:0]
			for at := from; at < min(from+rows, len(c.entries)); at++ {
				p.chosen = append(p.chosen, int32(at))
			}
			if !yield(&c.part, p.chosen) {
				return
			}
		}
	}
}

// cache decodes the whole side for the rest of the batch. It does nothing if fewer than minProbes rows are yet to read
// the side, or if the cached sides would exceed maxCachedBytes or hugeValues times the store's HugeValue.
func (p pagedSide) cache() {
	const minProbes, hugeValues = 3, 8
	j, bytes := p.j, int(p.bytes+cachedRowBytes*p.rows)
	if p.probes < minProbes || (j.cachedBytes+bytes)/hugeValues > min(j.ctx.State().HugeValue(), maxCachedBytes/hugeValues) {
		return
	}
	c := &cachedSide{of: p}
	c.entries = slices.AppendSeq(make([]overflow.Entry, 0, p.rows), p.log().From(""))
	p.decode(&c.part)
	j.cached[p.largeSide], j.cachedInOrder, j.cachedBytes = c, append(j.cachedInOrder, c), j.cachedBytes+bytes
}

// dropCaches saves the match counts of all cached sides, and forgets those sides. It must be called before a cached
// side gains or loses a row.
func (j *symmetricJoin) dropCaches() {
	for _, c := range j.cachedInOrder {
		if c.of.storesEachCount() {
			c.of.saveCounts(&c.part)
		}
	}
	clear(j.cached)
	j.cachedInOrder, j.cachedBytes, j.side[0].probes, j.side[1].probes = nil, 0, 0, 0
}

// withSerials reads the rows that have some ascending serial numbers.
func (p pagedSide) withSerials(serials []int64) parts {
	if c := p.j.cached[p.largeSide]; c != nil {
		p.chosen = p.chosen[:0]
		for _, n := range serials {
			p.chosen = append(p.chosen, int32(sort.Search(len(c.entries), func(i int) bool { return serialOf(c.entries[i].Key) >= n })))
		}
		return func(yield func(*part, []int32) bool) { yield(&c.part, p.chosen) }
	}
	return p.inParts(func(yield func(overflow.Entry) bool) {
		var buf [serialBytes]byte
		i := 0
		keys := func(yield func(string) bool) {
			for i < len(serials) && yield(rowdata.View(appendSerial(buf[:0], serials[i]))) {
				i++
			}
		}
		p.log().FirstOfEach(keys)(func(e overflow.Entry) bool { return yield(p.checked(e, serials[i])) })
	})
}

// serialsIn returns up to limit serial numbers from some spans of some classes, in the order of the index. complete
// says that it has found fewer than limit, and therefore all. The result is valid until the next call.
func (p pagedSide) serialsIn(spans []span, classes []string, limit int) (serials []int64, complete bool) {
	serials = reusable(p.serials)
	for _, class := range classes {
		for _, in := range spans {
			if in.from >= in.to {
				continue
			}
			for e := range p.index(in.index).From(class + in.from) {
				if len(serials) == limit || e.Key[:len(class)] != class || e.Key[len(class):] >= in.to {
					break
				}
				serials = append(serials, serialInIndex(e.Key))
				p.j.trees.Trim()
			}
		}
	}
	p.serials = serials
	p.layout.Visits += len(serials)
	return serials, len(serials) < limit
}

// inArrivalOrder sorts serial numbers, and drops those that several spans have found.
func inArrivalOrder(serials []int64) []int64 {
	slices.Sort(serials)
	return slices.Compact(serials)
}

// lookupLimit is the number of candidates from which a scan is cheaper.
func (p pagedSide) lookupLimit() int { return min(max(int(p.rows)/lookupCost, minLookups), maxLookups) }

// candidates reads at least the rows in some spans of some classes, or all rows if spans is nil. It may yield any other
// rows too, so the caller must test each. It saves the match counts that the caller's loop changes.
func (p pagedSide) candidates(spans []span, classes []string) parts {
	return func(yield func(*part, []int32) bool) {
		source := p.all()
		if serials, complete := p.serialsIn(spans, classes, p.lookupLimit()); spans != nil && complete {
			source = p.withSerials(inArrivalOrder(serials))
		}
		for in, positions := range source {
			isCached := in != &p.part
			if isCached && p.countsMatches && !p.storesEachCount() { // pending may have changed
				for _, at := range positions {
					p.setCount(p.layout.Row(&in.sides[p.s].List, int(at)), in.entries[at].N)
				}
			}
			more := yield(in, positions)
			if !isCached && p.storesEachCount() {
				p.saveCounts(in)
			}
			if !more {
				return
			}
		}
	}
}

func matchesOf(row rowstore.Row) int64 { return *row.Word(rowstore.MatchesWord) }
