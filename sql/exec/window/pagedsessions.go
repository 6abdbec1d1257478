package window

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file moves the rows of a large key's sessions to a tree, in which each session has a range. An entry's key is the position of a
// row in its session, and then the encoded row. So new rows change only the last pages, and rows are emitted in the same order as from
// memory. A session's rows in memory follow those in the tree.
//
// The first retraction of a row that is not in memory gives the session a range in a second tree. Its keys are the hash of each row, and
// the row's position.

// sessionPages follows overflow.Format in the name of the pages' encoding.
const sessionPages = "sessionrows1"

const (
	rowsTree = iota
	hashesTree
)

const (
	positionBytes = 8
	// firstPosition leaves room for the rows of earlier sessions, which a merge may put before it.
	firstPosition = 1 << 62
	// sortedHashes are added to their tree at once.
	sortedHashes = 1 << 16
)

// pagedRows describes the ranges of a session.
type pagedRows struct {
	number      int64 // of the ranges
	first, next int64 // the positions of all rows are in [first, next)
	hashed      bool  // the session has a range of hashes
	ending      bool  // some rows are emitted already, so the session takes no more changes
}

// isEnding reports whether the session is partly emitted. Only the first of a key can be.
func (s *session) isEnding() bool { return s.paged != nil && s.paged.ending }

// rowPages has the trees of an operator's sessions.
type rowPages struct {
	layout *rowstore.Layout
	trees  *overflow.Store
	sets   overflow.Sets
	buf    []byte
}

func (p *rowPages) open(ctx *operators.Context, layout *rowstore.Layout) (err error) {
	p.layout, p.sets = layout, overflow.NewSets(ctx, 1)
	p.trees, err = overflow.OpenAs(ctx, "sessions.pages", sessionPages)
	return err
}

func (p *rowPages) rangeOf(key string, s *pagedRows, tree int) overflow.Range {
	return p.trees.Tree(key, tree).Range(s.number)
}

// encodeRow returns a string that is valid until the next call. It is the same for equal rows.
func (p *rowPages) encodeRow(row rowstore.Row) string {
	p.buf = p.layout.Append(p.buf[:0], &rowstore.List{First: row, N: 1, Capacity: 1})
	return rowdata.View(p.buf)
}

// decodeEntry returns a list with the row of a key in a range of rows.
func decodeEntry(layout *rowstore.Layout, key string) rowstore.List {
	return layout.Read(&rowdata.Decoder{Buf: []byte(key[positionBytes:])})
}

func positionKey(position int64) string {
	return string(binary.BigEndian.AppendUint64(make([]byte, 0, positionBytes), uint64(position)))
}

// hashKey returns the prefix of a row's key in a range of hashes. Checkpoints depend on it.
func hashKey(row string) string {
	return string(binary.BigEndian.AppendUint32(make([]byte, 0, 4), uint32(flow.HashString(row))))
}

// rowWriter adds rows to the ranges of a session.
type rowWriter struct {
	rows, hashes overflow.Range
	hashed       bool
	writer       overflow.Writer
	unsorted     []overflow.Entry // for hashes
}

func (p *rowPages) writerOf(key string, s *pagedRows) *rowWriter {
	rows := p.rangeOf(key, s, rowsTree)
	return &rowWriter{rows: rows, hashes: p.rangeOf(key, s, hashesTree), hashed: s.hashed, writer: overflow.Writer{Tree: rows.Tree}}
}

// add adds an encoded row. Positions should ascend.
func (w *rowWriter) add(position int64, row string) {
	at := positionKey(position)
	w.writer.Set(w.rows.Prefix+at+row, 1)
	if w.hashed {
		w.addHash(at, row)
	}
}

func (w *rowWriter) addHash(position, row string) {
	w.unsorted = append(w.unsorted, overflow.Entry{Key: w.hashes.Prefix + hashKey(row) + position, N: 1})
	if len(w.unsorted) == sortedHashes {
		w.flush()
	}
}

func (w *rowWriter) flush() {
	w.writer.Flush()
	slices.SortFunc(w.unsorted, func(a, b overflow.Entry) int { return strings.Compare(a.Key, b.Key) })
	w.hashes.Tree.SetAll(w.unsorted)
	w.unsorted = w.unsorted[:0]
}

// review follows some rows of a key. It pages out all its sessions if together they have grown too large.
func (p *rowPages) review(key string, v *openSessions, rows int) {
	size := overflow.SetSize{Values: int(v.rows), Bytes: v.bytes, ValueCost: p.layout.Words + p.layout.Texts, Paged: v.paged}
	if !p.sets.IsDue(p.trees.Tree(key, rowsTree), rows, size) {
		return
	}
	last := lastRangeNumber(v)
	for i := range v.all {
		p.pageOut(key, v, &v.all[i], &last)
	}
}

// lastRangeNumber returns the highest number that the ranges of a key have.
func lastRangeNumber(v *openSessions) (last int64) {
	for i := range v.all {
		if s := v.all[i].paged; s != nil {
			last = max(last, s.number)
		}
	}
	return last
}

// pageOut moves the rows of a session from memory to its ranges. If it has none yet, they get the number after last.
func (p *rowPages) pageOut(key string, v *openSessions, s *session, last *int64) {
	if s.paged == nil {
		*last++
		s.paged, v.paged = &pagedRows{number: *last, first: firstPosition, next: firstPosition}, true
	}
	w, rows := p.writerOf(key, s.paged), p.layout.LiveRows(&s.rows)
	for i := range rows.Len() {
		w.add(s.paged.next, p.encodeRow(p.layout.Row(rows, i)))
		s.paged.next++
	}
	w.flush()
	v.countAll(p.layout, rows, -1)
	s.rows = rowstore.Bag{}
}

// join appends the rows of a paged session to the previous session s. The larger of the two keeps its ranges, so a row is moved only a
// logarithmic number of times.
func (p *rowPages) join(key string, v *openSessions, s, later *session) {
	last := lastRangeNumber(v)
	p.pageOut(key, v, s, &last)
	from, to := later.paged, s.paged
	shift := to.next - from.first
	if to.next-to.first < from.next-from.first {
		from, to, shift = to, from, -shift
	}
	w := p.writerOf(key, to)
	for e := range p.rangeOf(key, from, rowsTree).From("") {
		w.add(int64(binary.BigEndian.Uint64([]byte(e.Key[:positionBytes])))+shift, e.Key[positionBytes:])
	}
	w.flush()
	p.drop(key, from)
	to.first, to.next = min(to.first, from.first+shift), max(to.next, from.next+shift)
	s.paged, s.rows = to, later.rows
}

// retract removes the newest row of a session's ranges that equals row, if there is one.
func (p *rowPages) retract(key string, s *pagedRows, row rowstore.Row) {
	rows, hashes := p.rangeOf(key, s, rowsTree), p.rangeOf(key, s, hashesTree)
	if !s.hashed {
		s.hashed = true
		w := p.writerOf(key, s)
		for e := range rows.From("") {
			w.addHash(e.Key[:positionBytes], e.Key[positionBytes:])
		}
		w.flush()
	}
	encoded := p.encodeRow(row)
	hashes.Prefix += hashKey(encoded)
	for e := range hashes.Below(positionKey(s.next)) {
		if rows.Set(e.Key+encoded, 0) != 0 { // otherwise another row has the same hash
			hashes.Set(e.Key, 0)
			return
		}
	}
}

// drain removes the first rows of a session's ranges, about partBytes of them, and passes each to emit. It reports whether those were all.
func (p *rowPages) drain(key string, s *pagedRows, emit func(rows *rowstore.List)) (done bool) {
	s.ending = true
	rows, bytes := p.rangeOf(key, s, rowsTree), 0
	w := overflow.Writer{Tree: rows.Tree}
	for e := range rows.From("") {
		if bytes >= partBytes {
			w.Flush()
			return false
		}
		emit(new(decodeEntry(p.layout, e.Key)))
		w.Set(rows.Prefix+e.Key, 0)
		bytes += len(e.Key)
	}
	p.drop(key, s)
	return true
}

func (p *rowPages) drop(key string, s *pagedRows) {
	p.rangeOf(key, s, rowsTree).Drop()
	p.rangeOf(key, s, hashesTree).Drop()
}

// The flags of an encoded pagedRows.
const (
	hashedFlag = 1 << iota
	endingFlag
)

// appendPagedRows appends what each session has after pagedMarker. s may be nil.
func appendPagedRows(buf []byte, s *pagedRows) []byte {
	if s == nil {
		return rowdata.AppendInt(buf, 0)
	}
	var flags int64
	if s.hashed {
		flags |= hashedFlag
	}
	if s.ending {
		flags |= endingFlag
	}
	for _, n := range []int64{s.number, s.first - firstPosition, s.next - firstPosition, flags} {
		buf = rowdata.AppendInt(buf, n)
	}
	return buf
}

func readPagedRows(d *rowdata.Decoder) *pagedRows {
	number := d.Int()
	if number == 0 {
		return nil
	}
	first, next, flags := d.Int(), d.Int(), d.Int()
	return &pagedRows{number, first + firstPosition, next + firstPosition, flags&hashedFlag != 0, flags&endingFlag != 0}
}
