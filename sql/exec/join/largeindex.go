package join

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file has the indexes of a paged side. The key of an entry consists of:
//   - the row's class, which is empty unless the side is uncounted (largesemi.go);
//   - the value by which the index sorts. No value is a prefix of another;
//   - the row's hash, by which a retraction finds it in the first index;
//   - the inverted serial number, so that the newest of equal rows comes first.
//
// An entry has no columns. A reader collects the serial numbers in some ranges of an index, called spans, and then
// reads those rows from the log (largeread.go). The rows in the spans are only candidates, which the join's condition
// still tests.
//
// If a side is indexed by a column v, and a row of the other side matches the values of v from 10 to 20, then the span
// is
//
//	from  value 10
//	to    value 20, followed by afterAll

// indexKind says by what an index sorts. The names are part of largeSide.signature.
type indexKind string

const (
	byColumn  indexKind = "column"  // rowstore.Layout.SortValue, for spec.Band and spec.AnyOf
	byOperand indexKind = "operand" // the first operand of spec.Range
	byExpiry  indexKind = "expiry"  // the TimeWord of an interval join
	// byPrefix sorts by the first bytes of a column that is no key. It only serves retractions. That column is often an ascending
	// identifier, so that new rows share a page, which they would not by their hash alone.
	byPrefix indexKind = "prefix"
)

type sideIndex struct {
	kind   indexKind
	column int
}

// span selects the entries of an index from one value up to, but not including, another. Its bounds have no class. In a
// list of spans, nil stands for all rows, and an empty list for none.
type span struct {
	index    int
	from, to string
}

// afterAll is above the first byte of any hash or serial number. So value+afterAll is above all entries with that value.
const afterAll = "\xff"

// everyValue is the whole first index. It ends above the greatest integer.
var everyValue = span{to: strings.Repeat(afterAll, 9)}

// chooseIndexes sets the indexes that side s has when it is paged.
func (j *symmetricJoin) chooseIndexes(s int) {
	spec, side, operands := &j.spec, &j.side[s], ""
	switch {
	case spec.Windows && s == 0: // no row probes it
	case spec.Band != nil:
		side.indexes = []sideIndex{{byColumn, spec.Band.Columns[s]}}
	case spec.AnyOf != nil:
		for _, c := range spec.AnyOf {
			side.indexes = append(side.indexes, sideIndex{byColumn, c.Columns[s]})
		}
	case spec.Range != nil:
		side.indexes, operands = []sideIndex{{kind: byOperand}}, fmt.Sprint(spec.Range.Names[s], j.delaysIndex(s))
	case !side.AppendOnly || s == 0 && spec.Kind.IsSemiOrAnti() && j.testsPairs():
		first := slices.IndexFunc(rowdata.UpTo(len(side.Types)), func(c int) bool { return !slices.Contains(side.Keys, c) })
		side.indexes = []sideIndex{{byPrefix, first}}
	}
	if j.indexesExpiry() {
		side.indexes = append(side.indexes, sideIndex{kind: byExpiry})
	}
	side.indexSignature = int64(flow.HashString(fmt.Sprint(side.indexes, operands, j.testsPairs(), j.stopsCounting())))
}

// indexesExpiry reports whether rows may expire in another order than they arrive.
func (j *symmetricJoin) indexesExpiry() bool { return j.spec.Interval && !j.spec.Windows }

// scansPerIndex is the number of scans of a side that take about as long as building its index.
const scansPerIndex = 64

// delaysIndex reports whether side s gets the index of its range only once it has been scanned often. Events that are joined with a
// table that never changes need none.
func (j *symmetricJoin) delaysIndex(s int) bool {
	return j.spec.Range != nil && j.side[s].AppendOnly && j.spec.Updates == nil && j.spec.Kind.EmitsPairs() && !j.defersUnmatched()
}

// expectProbes must be called before n rows of the other side probe this one. If the side's index is delayed, it counts
// those scans, and builds the index once they reach scansPerIndex.
func (p pagedSide) expectProbes(n int64) {
	if p.scansLeft() > n {
		p.flags -= n << scansShift
	} else if p.scansLeft() > 0 {
		p.rebuildIndexes(false)
	}
}

// rebuildIndexes gives a new or restored side the indexes that this join needs, and decides whether the side is
// uncounted. With delayed, a side that is not uncounted gets no entries in its indexes until expectProbes asks for
// them.
//
// Dropped match counts cannot be recovered. So it fails the job if a changed query needs the counts of an uncounted
// side.
func (p pagedSide) rebuildIndexes(delayed bool) {
	uncounted := p.s == 0 && p.j.testsPairs() && !p.j.spec.Windows && (p.j.stopsCounting() || p.uncounted())
	if p.uncounted() && !uncounted && !p.j.spec.Right.AppendOnly {
		p.j.ctx.Fail(errCountsDropped)
	}
	p.serial, p.signature, p.fewest, p.widest, p.flags = max(p.serial, 1), p.indexSignature, 0, 0, 0
	if uncounted {
		p.flags = uncountedFlag
	} else if delayed {
		p.flags = scansPerIndex << scansShift
	}
	if p.rows == 0 {
		return
	}
	for i := range treesPerSide - 1 {
		p.index(i).Drop()
	}
	for in, positions := range p.inParts(p.log().From("")) {
		rows := p.rowsOf(in, positions)
		for _, r := range rows {
			p.dropCount(r.Row)
		}
		p.saveCounts(in)
		p.setInIndexes(rows, true)
	}
}

// setInIndexes adds or removes the entries of some rows.
func (p pagedSide) setInIndexes(rows []storedRow, present bool) {
	if p.scansLeft() > 0 {
		return
	}
	for i, index := range p.indexes {
		var all []operands
		if index.kind == byOperand {
			all = p.j.evaluator(p.s).evaluate(rows)
		}
		keys, changes, buf := p.index(i), p.j.changes[:0], p.j.indexBuf[:0]
		for k, r := range rows {
			var values operands
			if all != nil {
				values = all[k]
				p.noteOperands(values)
			}
			start := len(buf)
			buf = appendSerial(p.appendIdentity(append(buf, p.classOf(r.Row)...), i, r.Row, values), ^serialOf(r.key))
			if present {
				keys.Add(rowdata.View(buf[start:]))
				buf = buf[:start]
			} else {
				changes = append(changes, overflow.Entry{Key: rowdata.View(buf[start:])})
			}
		}
		slices.SortFunc(changes, func(a, b overflow.Entry) int { return strings.Compare(a.Key, b.Key) })
		keys.RemoveAll(changes)
		clear(changes)
		p.j.changes, p.j.indexBuf = reusable(changes), reusable(buf)
	}
}

// appendIdentity appends the value of a row in index i, and its hash.
func (p pagedSide) appendIdentity(buf []byte, i int, row rowstore.Row, values operands) []byte {
	const prefixBytes = 16
	switch index := p.indexes[i]; {
	case index.kind == byColumn:
		buf = appendOrderedInt(buf, p.layout.SortValue(row, index.column))
	case index.kind == byOperand:
		buf = append(buf, values[0]...)
	case index.kind == byExpiry:
		buf = appendOrderedInt(buf, *row.Word(rowstore.TimeWord))
	case index.column >= 0:
		var prefix [3 * prefixBytes]byte
		buf = append(buf, p.layout.AppendSortKey(prefix[:0], []rowdata.Order{{Column: index.column}}, row, prefixBytes)...)
	}
	return binary.BigEndian.AppendUint32(buf, uint32(p.layout.IndexHash(row)))
}

func appendOrderedInt(buf []byte, n int64) []byte {
	return binary.BigEndian.AppendUint64(buf, uint64(n)^rowdata.SignBit)
}

func serialInIndex(key string) int64 {
	return serialOf(key[len(key)-serialBytes:]) ^ (1<<(8*serialBytes) - 1)
}

// intSpan selects the values from low to high, inclusive.
func intSpan(index int, low, high int64) span {
	var buf [8]byte
	from := string(appendOrderedInt(buf[:0], low))
	return span{index, from, string(appendOrderedInt(buf[:0], high)) + afterAll}
}

// spansFor returns the spans that have all matches of a row of the other side, or nil if any row may match.
func (p pagedSide) spansFor(row rowstore.Row) []span {
	spec, s := &p.j.spec, 1-p.s
	layout, spans := p.j.side[s].layout, []span{}
	switch {
	case spec.Band != nil:
		if !layout.IsNull(row, spec.Band.Columns[s]) {
			low, high := p.j.bandOf(s, row)
			spans = append(spans, intSpan(0, low, high))
		}
		return spans
	case spec.AnyOf != nil:
		for i, c := range spec.AnyOf {
			if !layout.IsNull(row, c.Columns[s]) {
				low, high := c.Bounds(s, layout.SortValue(row, c.Columns[s]))
				spans = append(spans, intSpan(i, low, high))
			} else if c.OrNull {
				return nil
			}
			if c.OrNull {
				spans = append(spans, intSpan(i, rowstore.NullValue, rowstore.NullValue))
			}
		}
		return spans
	case spec.Range != nil && !spec.Range.Downstream && p.scansLeft() == 0:
		if in, ok := p.rangeFor(row); ok {
			return p.withFailures(in)
		}
	}
	return nil
}
