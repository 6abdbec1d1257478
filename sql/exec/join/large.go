package join

import (
	"encoding/binary"
	"math"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file stores a large side of a key in overflow trees. Such a side is called paged. A tree is a sorted map from
// strings to integers, and the integer of an entry is called its number.
//
// One tree, the log, has the rows in arrival order. Each row gets the next serial number of its side, and has this
// entry:
//
//	key     serial number (6 bytes, big-endian), TimeWord, columns
//	number  (match count - largeSide.pending) << 1 | 1, or 1 if the side counts no matches
//
// The other trees are the indexes of largeindex.go, which lead to serial numbers. The side's bag in joinState only
// buffers the newest rows, and is flushed to the trees before the other side reads them.

// largeSide is the summary of a paged side. It is stored with the joinState of its key, and not in the trees.
type largeSide struct {
	serial      int64 // of the next row; 0 unless the side is paged
	rows, bytes int64 // in the log
	// Without a condition, a row of the other side matches all rows of this one. To avoid rewriting each entry, it changes
	// only pending, which is added to each count that is read from the log. fewest is a lower bound of the resulting
	// counts. With it, a semi or anti join can tell that no row gains its first match or loses its last, without reading
	// any.
	pending, fewest int64
	// signature identifies the indexes, which are rebuilt if a changed query needs others.
	signature int64
	// widest is the greatest distance, as a uint64, that the two operands of an opspec.Range have had in a row: see
	// hasIntervals.
	widest int64
	flags  int64
}

// The bits of largeSide.flags.
const (
	// uncountedFlag says that each match count is 0 or rowstore.Uncounted: see largesemi.go.
	uncountedFlag = 1
	// failuresFlag says that an operand of the opspec.Range has failed for some row.
	failuresFlag = 2
	// The bits from scansShift on say how often the side is yet to be scanned before it gets its indexes: see delaysIndex.
	scansShift = 8
)

// words lists the fields in their stored order.
func (l *largeSide) words() [8]*int64 {
	return [...]*int64{&l.serial, &l.rows, &l.bytes, &l.pending, &l.fewest, &l.signature, &l.widest, &l.flags}
}

func (l *largeSide) uncounted() bool { return l.flags&uncountedFlag != 0 }

func (l *largeSide) scansLeft() int64 { return l.flags >> scansShift }

const (
	serialBytes = 6
	// treesPerSide numbers the trees: those of side s begin with its log, at s*treesPerSide.
	treesPerSide = 8
	// writtenRows is the most rows that are encoded and sorted together.
	writtenRows = 1 << 16
	// noFewest is largeSide.fewest before any row has lowered it. It is above any count, and leaves room for increments.
	noFewest = math.MaxInt64 / 2
)

// pagedSide accesses one paged side of one key.
type pagedSide struct {
	*largeSide
	*joinSide
	j     *symmetricJoin
	s     int
	owner string
	v     *joinState
}

// pagedSide makes side s of a key paged, if it is not yet, and brings its indexes up to date.
func (j *symmetricJoin) pagedSide(key string, v *joinState, s int) pagedSide {
	if v.large == nil {
		v.large = new([2]largeSide)
	}
	p := pagedSide{&v.large[s], &j.side[s], j, s, key, v}
	if p.serial == 0 || p.signature != p.indexSignature {
		p.rebuildIndexes(j.delaysIndex(s))
	}
	return p
}

func (p pagedSide) log() overflow.Tree { return p.j.trees.Tree(p.owner, p.s*treesPerSide) }

func (p pagedSide) index(i int) overflow.Index { return p.j.trees.Index(p.owner, p.s*treesPerSide+1+i) }

// flush moves the rows of the bag to the trees.
func (p pagedSide) flush() {
	bag := &p.v.sides[p.s]
	if bag.List.N == 0 {
		return
	}
	p.add(p.layout.LiveRows(bag))
	if bag.Index != nil || bag.List.Capacity > 2*column.BatchRows {
		*bag = rowstore.Bag{}
	} else {
		p.layout.Filter(&bag.List, func(rowstore.Row) bool { return false })
	}
}

// storedRow is a decoded row with its key in the log.
type storedRow struct {
	rowstore.Row
	key string
}

// add appends rows to the log, and indexes them.
func (p pagedSide) add(list *rowstore.List) {
	if p.rows == 0 {
		p.fewest = noFewest
	}
	for from := 0; from < list.Len(); from += writtenRows {
		rows, buf := p.j.written[:0], p.j.rowBuf[:0]
		for i := from; i < min(list.Len(), from+writtenRows); i++ {
			row, start := p.layout.Row(list, i), len(buf)
			buf = p.appendRow(appendSerial(buf, p.serial), row)
			rows = append(rows, storedRow{row, rowdata.View(buf[start:])})
			p.serial++
			p.rows++
			p.bytes += int64(p.layout.Bytes(row))
			if p.countsMatches {
				p.dropCount(row)
				p.fewest = min(p.fewest, *row.Word(rowstore.MatchesWord))
			}
		}
		p.setInLog(rows, true)
		p.setInIndexes(rows, true)
		clear(rows)
		p.j.written, p.j.rowBuf = reusable(rows), reusable(buf)
	}
}

// reusable returns scratch memory for the next use, unless it is too large to keep.
func reusable[T any](s []T) []T {
	const maxKept = 1 << 17 // elements
	if cap(s) > maxKept {
		return nil
	}
	return s[:0]
}

// remove deletes rows, which are in arrival order.
func (p pagedSide) remove(rows []storedRow) {
	for _, r := range rows {
		p.rows--
		p.bytes -= int64(p.layout.Bytes(r.Row))
	}
	p.setInLog(rows, false)
	p.setInIndexes(rows, false)
}

func (p pagedSide) setInLog(rows []storedRow, present bool) {
	changes := p.j.changes[:0]
	for _, r := range rows {
		e := overflow.Entry{Key: r.key}
		if present {
			e.N = p.numberOf(r.Row)
		}
		changes = append(changes, e)
	}
	p.j.apply(p.log(), changes)
}

// apply changes a tree, and keeps the memory of changes in j.changes.
func (j *symmetricJoin) apply(t overflow.Tree, changes []overflow.Entry) {
	t.SetAll(changes)
	clear(changes)
	j.changes = reusable(changes)
}

// numberOf returns the number of a row's entry in the log. It is odd, because 0 stands for no entry.
func (p pagedSide) numberOf(row rowstore.Row) int64 {
	if !p.countsMatches {
		return 1
	}
	return (*row.Word(rowstore.MatchesWord)-p.pending)<<1 | 1
}

// setCount undoes numberOf.
func (p pagedSide) setCount(row rowstore.Row, number int64) {
	if p.countsMatches {
		*row.Word(rowstore.MatchesWord) = number>>1 + p.pending
	}
}

// find returns the newest row of the log that equals row, apart from its time and its match count. It searches the
// first index, or scans the log backwards if the side has no index yet. The result is valid until the side is read
// again.
func (p pagedSide) find(row rowstore.Row) (found storedRow, ok bool) {
	var newest overflow.Entry
	p.j.rowBuf = p.appendColumns(p.j.rowBuf[:0], row)
	consider := func(e overflow.Entry) bool {
		_, width := rowdata.Uvarint(e.Key[serialBytes:])
		equal := e.Key[serialBytes+width:] == string(p.j.rowBuf)
		if equal && e.Key > newest.Key {
			newest = e
		}
		p.j.trees.Trim()
		return equal
	}
	if len(p.indexes) == 0 || p.scansLeft() > 0 { // no retraction was expected
		p.log().Below(afterAll)(func(e overflow.Entry) bool { return !consider(e) })
	} else {
		value := p.appendIdentity(nil, 0, row, p.operandsOf(row))
		for _, class := range p.classes() {
			prefix := class + string(value)
			for e := range p.index(0).From(prefix) {
				if !strings.HasPrefix(e.Key, prefix) || consider(p.entryOf(serialInIndex(e.Key))) {
					break
				}
			}
		}
	}
	if newest.N == 0 {
		return found, false
	}
	p.part.entries = append(p.part.entries[:0], newest)
	p.decode(&p.part)
	return p.rowOf(&p.part, 0), true
}

// entryOf returns the log's entry for a serial number. It fails the subtask if there is none.
func (p pagedSide) entryOf(serial int64) overflow.Entry {
	var buf [serialBytes]byte
	return p.checked(p.log().First(string(appendSerial(buf[:0], serial))), serial)
}

// retract removes the newest row that equals row, if there is one.
func (p pagedSide) retract(row rowstore.Row) {
	bag := &p.v.sides[p.s]
	before := bag.Len()
	p.layout.Retract(bag, row)
	if bag.Len() < before {
		return
	}
	if found, ok := p.find(row); ok {
		p.remove([]storedRow{found})
	}
}

// isStored reports whether side s of a key has a row.
func (j *symmetricJoin) isStored(s int, key string, v *joinState, row rowstore.Row) bool {
	stored := j.side[s].layout.Contains(&v.sides[s], row)
	if !stored && v.paged(s) {
		_, stored = j.pagedSide(key, v, s).find(row)
	}
	return stored
}

func appendSerial(buf []byte, n int64) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint16(buf, uint16(n>>32)), uint32(n))
}

// serialOf reads the serial number with which key begins.
func serialOf(key string) (n int64) {
	for i := range serialBytes {
		n = n<<8 | int64(key[i])
	}
	return n
}

// appendRow encodes a row without its match count.
func (side *joinSide) appendRow(buf []byte, row rowstore.Row) []byte {
	return side.appendColumns(rowdata.AppendInt(buf, *row.Word(rowstore.TimeWord)), row)
}

func (side *joinSide) appendColumns(buf []byte, row rowstore.Row) []byte {
	for k := side.layout.NullWord; k < side.layout.Words; k++ {
		buf = rowdata.AppendInt(buf, *row.Word(k))
	}
	for k := range side.layout.Texts {
		buf = rowdata.AppendText(buf, *row.Text(k))
	}
	return buf
}

// readRows replaces the rows of a list by those of some entries of a log. It does not set their match counts.
func (side *joinSide) readRows(list *rowstore.List, entries []overflow.Entry) (damaged bool) {
	l := side.layout
	list.N = 0
	l.Reserve(list, len(entries))
	list.N = int32(len(entries))
	for i, e := range entries {
		row, d := l.Row(list, i), rowdata.Decoder{Buf: unsafe.Slice(unsafe.StringData(e.Key), len(e.Key))[serialBytes:]}
		*row.Word(rowstore.TimeWord) = d.Int()
		for k := l.NullWord; k < l.Words; k++ {
			*row.Word(k) = d.Int()
		}
		for k := range l.Texts {
			*row.Text(k) = d.Text()
		}
		damaged = damaged || d.Damaged
	}
	return damaged
}
