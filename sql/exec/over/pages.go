package over

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// In the mode OnEveryChange, a large partition keeps its rows in two trees of package overflow, instead of in history.rows:
//
//	tree      key                                    number
//	byOrder   sort key, serial, row, result, mark    the length of the sort key, plus one
//	byValue   sort key, hash of the row, serial      1
//
// byValue finds a retracted row among many peers. It is empty until the first such retraction.
const byOrder, byValue = 0, 1

// pageKind distinguishes these pages from those of other operators.
const pageKind = "over1"

const serialBytes = 8

// pagedMarker takes the place of the number of waiting rows in a stored partition that is paged. It is no valid count, so earlier
// releases refuse the state.
const pagedMarker = 3

// pagedRows describes the trees of a partition.
type pagedRows struct {
	count   int
	indexed bool  // byValue has all rows
	basis   int64 // the result of markBasis for the query that has computed the results and marks
}

// markBasis hashes what results and marks depend on, and what may differ in a query that restores them.
func (o *overAggregate) markBasis() int64 {
	text := fmt.Sprint(o.spec.Rows, o.spec.Preceding, o.spec.Span, o.spec.Top)
	for _, a := range o.spec.Aggregates {
		if a.Func != nil {
			text += fmt.Sprint(a.Args, a.Filter, a.Func.Type)
			continue
		}
		switch acc := a.New().(type) {
		case *lag:
			text += fmt.Sprint(a.Args, "lag", acc.offset, acc.null)
		case *ranking:
			text += fmt.Sprint(a.Args, "rank", acc.dense)
		default:
			text += "number"
		}
	}
	return int64(flow.HashString(text))
}

// storedRow is a row with the key of its entry in byOrder.
type storedRow struct {
	overRow
	entry string
}

func (a rowKey) appendTo(buf []byte) []byte {
	return binary.BigEndian.AppendUint64(append(buf, a.sortKey...), uint64(a.serial))
}

func serialAt(s string) int64 { return int64(binary.BigEndian.Uint64([]byte(s[:serialBytes]))) }

// entryOf returns the entry of a row in byOrder. Its key is valid until the next call.
func (o *overAggregate) entryOf(r *overRow) overflow.Entry {
	buf := r.appendTo(o.entryKey[:0])
	buf = append(binary.AppendUvarint(buf, uint64(len(r.row))), r.row...)
	buf = append(binary.AppendUvarint(buf, uint64(len(r.result))), r.result...)
	if r.mark != nil {
		buf = append(binary.AppendUvarint(buf, uint64(r.mark.frame)), r.mark.signature...)
	}
	o.entryKey = buf
	return overflow.Entry{Key: rowdata.View(buf), N: int64(len(r.sortKey)) + 1}
}

func rowOf(e overflow.Entry) storedRow {
	r, rest := storedRow{entry: e.Key}, e.Key[e.N-1:]
	r.rowKey = rowKey{e.Key[:e.N-1], serialAt(rest)}
	r.row, rest = cutText(rest[serialBytes:])
	r.result, rest = cutText(rest)
	if rest != "" {
		frame, width := rowdata.Uvarint(rest)
		r.mark = &mark{frame, rest[width:]}
	}
	return r
}

func cutText(s string) (text, rest string) {
	size, width := rowdata.Uvarint(s)
	return s[width : width+size], s[width+size:]
}

// valueKey returns the key of a row in byValue.
func valueKey(r *overRow) string {
	buf := binary.BigEndian.AppendUint64([]byte(r.sortKey), flow.HashString(r.row))
	return string(binary.BigEndian.AppendUint64(buf, uint64(r.serial)))
}

// pagedPartition accesses the trees of one partition.
type pagedPartition struct {
	*overAggregate
	h            *history
	rows, values overflow.Writer
}

func (o *overAggregate) pagesOf(key string, h *history) *pagedPartition {
	return &pagedPartition{o, h, overflow.Writer{Tree: o.pages.Tree(key, byOrder)}, overflow.Writer{Tree: o.pages.Tree(key, byValue)}}
}

// from returns the rows at or after key, in order.
func (t *pagedPartition) from(key rowKey) iter.Seq[storedRow] {
	if key == (rowKey{}) {
		return t.decoded(t.rows.Tree.From(""))
	}
	return t.decoded(t.rows.Tree.From(string(key.appendTo(nil))))
}

// before returns the rows before key, the nearest first.
func (t *pagedPartition) before(key rowKey) iter.Seq[storedRow] {
	if key == (rowKey{}) {
		return t.decoded(t.rows.Tree.Below(""))
	}
	return t.decoded(t.rows.Tree.Below(string(key.appendTo(nil))))
}

func (t *pagedPartition) decoded(entries iter.Seq[overflow.Entry]) iter.Seq[storedRow] {
	return func(yield func(storedRow) bool) {
		var last int64
		for e := range entries {
			r := rowOf(e)
			if r.serial == last { // the loop has rewritten this row, and its new entry sorts after the old one
				continue
			}
			last = r.serial
			t.visits++
			t.pages.Trim()
			if !yield(r) {
				return
			}
		}
	}
}

// rewrite stores the result and the mark of a row, if they have changed.
func (t *pagedPartition) rewrite(r *storedRow) {
	if e := t.entryOf(&r.overRow); e.Key != r.entry {
		e.Key = strings.Clone(e.Key)
		t.rows.Replace(r.entry, e)
	}
}

func (t *pagedPartition) add(r *overRow) {
	e := t.entryOf(r)
	t.rows.Set(strings.Clone(e.Key), e.N)
	t.h.paged.count++
	if t.h.paged.indexed {
		t.values.Set(valueKey(r), 1)
	}
}

// pageOut moves the rows from the history to the tree.
func (t *pagedPartition) pageOut() {
	h := t.h
	h.paged = &pagedRows{basis: t.basis}
	for r := range h.rows.From(0) {
		t.add(r)
	}
	t.rows.Flush()
	*h = history{serial: h.serial, tail: h.tail, tailOf: h.tailOf, paged: h.paged}
}

// pageIn undoes pageOut.
func (t *pagedPartition) pageIn() {
	for r := range t.from(rowKey{}) {
		t.h.rows.Push(r.detached())
	}
	t.drop()
	t.h.paged = nil
}

// detached returns a copy that does not keep the row's page in memory.
func (r *storedRow) detached() overRow {
	return rowOf(overflow.Entry{Key: strings.Clone(r.entry), N: int64(len(r.sortKey)) + 1}).overRow
}

func (t *pagedPartition) drop() {
	t.rows.Tree.Drop()
	t.values.Tree.Drop()
}

// applyRows inserts and removes rows, whose sort keys have the prefix of their kind of change, and notes them as dirty.
func (t *pagedPartition) applyRows(changes []rowdata.SortedRow) {
	h, c := t.h, &t.changes
	inserted := make([]overRow, 0, len(changes))
	var retracted []overRow // each has the serial number of the last row that arrived before it
	for _, r := range changes {
		to := &retracted
		if r.SortKey[0] == insertPrefix {
			to = &inserted
			h.serial++
		}
		*to = append(*to, overRow{rowKey: rowKey{r.SortKey[1:], h.serial}, row: r.Row})
	}
	slices.SortFunc(inserted, func(a, b overRow) int { return a.compare(b.rowKey) })
	for i := range inserted {
		t.add(&inserted[i])
		c.dirty = append(c.dirty, inserted[i].rowKey)
	}
	t.rows.Flush()
	t.values.Flush()
	for _, wanted := range retracted {
		r, found := t.locate(&wanted)
		if !found || r.serial > wanted.serial {
			continue
		}
		t.rows.Tree.Set(r.entry, 0)
		if h.paged.indexed {
			t.values.Tree.Set(valueKey(&r.overRow), 0)
		}
		h.paged.count--
		removed := r.detached()
		c.dirty = append(c.dirty, removed.rowKey)
		c.retract(&removed)
	}
}

// locate returns the oldest row that equals the given one. Like history.locate, it builds an index when it first meets many peers.
func (t *pagedPartition) locate(wanted *overRow) (_ storedRow, found bool) {
	if !t.h.paged.indexed {
		peers := 0
		for r := range t.from(rowKey{sortKey: wanted.sortKey}) {
			if r.sortKey != wanted.sortKey || r.row == wanted.row {
				return r, r.sortKey == wanted.sortKey
			}
			peers++
			if peers == fewRows {
				break
			}
		}
		if peers < fewRows {
			return storedRow{}, false
		}
		for r := range t.from(rowKey{}) {
			t.values.Set(valueKey(&r.overRow), 1)
		}
		t.values.Flush()
		t.h.paged.indexed = true
	}
	key := valueKey(wanted)
	prefix := key[:len(key)-serialBytes]
	for e := range t.values.Tree.From(prefix) {
		serial, ok := strings.CutPrefix(e.Key, prefix)
		if !ok {
			break
		}
		if r, _ := first(t.from(rowKey{wanted.sortKey, serialAt(serial)})); r.row == wanted.row {
			return r, true
		}
	}
	return storedRow{}, false
}

func first(rows iter.Seq[storedRow]) (_ storedRow, found bool) {
	for r := range rows {
		return r, true
	}
	return storedRow{}, false
}
