package matview

import (
	"encoding/binary"
	"math"
	"strconv"

	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// indexLayout describes the entries of an index. An entry is the sort key of a row, as rowdata.SortKeyEncoder writes it,
// followed by the row's packed key. It has no other columns, so an update of those leaves the index alone.
type indexLayout struct {
	by   []rowdata.Order
	form rowdata.Form // of the table
}

// state is the name of the index's pages. It has the whole definition, so pages are never read by another one.
func (l indexLayout) state() string {
	name := "index"
	for _, o := range l.by {
		name += "-" + strconv.Itoa(o.Column)
		if o.Desc {
			name += "d"
		}
		if o.NullsLast {
			name += "n"
		}
	}
	return name
}

// appendEntry appends the entry of the row with some cells and a packed key.
func (l indexLayout) appendEntry(buf []byte, cells []string, key string) []byte {
	for _, o := range l.by {
		cell := cells[o.Column]
		if cell == "" {
			buf = append(buf, o.NullByte())
			continue
		}
		buf = append(buf, NotNull)
		from := len(buf)
		switch l.form[o.Column] {
		case types.Ints:
			buf = binary.BigEndian.AppendUint64(buf, rowdata.LoadUint64(cell)^rowdata.SignBit)
		case types.Floats:
			buf = binary.BigEndian.AppendUint64(buf, rowdata.OrderedFloat(math.Float64frombits(rowdata.LoadUint64(cell))))
		default:
			_, width := rowdata.Uvarint(cell)
			buf = rowdata.AppendOrdered(buf, cell[width:])
		}
		o.ApplyDirection(buf[from:])
	}
	return append(buf, key...)
}

// NotNull is the byte before each value in a sort key.
const NotNull = 1

// prefixBytes returns the size of the first n columns of an entry.
func (l indexLayout) prefixBytes(entry string, n int) (size int) {
	for _, o := range l.by[:n] {
		size++
		switch {
		case entry[size-1] != NotNull:
		case l.form[o.Column] != types.Texts:
			size += 8
		default:
			end := []byte{0, 0}
			o.ApplyDirection(end)
			for entry[size] != end[0] || entry[size+1] != end[1] {
				size++
			}
			size += len(end)
		}
	}
	return size
}

// keyOf returns the packed key in an entry.
func (l indexLayout) keyOf(entry string) string { return entry[l.prefixBytes(entry, len(l.by)):] }

// editBytes of edits are collected for one index before they are applied.
const editBytes = 16 << 20

// index maintains one subtask's part of an index.
type index struct {
	indexLayout
	tree  btree
	edits []edit
	size  int // of edits
	cells []string
	buf   []byte
	// building says that the tree may lack the entries of keys that have not been touched.
	building bool
}

// replace notes that the packed row of a key has changed. "" stands for no row. Call flush before that key changes again.
func (x *index) replace(key, before, after string) {
	if old, next := x.entryOf(key, before), x.entryOf(key, after); old != next {
		x.add(edit{old, true})
		x.add(edit{next, false})
	} else if x.building {
		x.add(edit{next, false})
	}
}

func (x *index) entryOf(key, row string) string {
	if row == "" {
		return ""
	}
	x.cells = x.form.Cells(x.cells[:0], row)
	x.buf = x.appendEntry(x.buf[:0], x.cells, key)
	return string(x.buf)
}

func (x *index) add(e edit) {
	const editSize = 24 // of the struct
	if e.entry != "" {
		x.edits, x.size = append(x.edits, e), x.size+len(e.entry)+editSize
	}
}

// flush applies the edits if they take more than limit bytes.
func (x *index) flush(limit int) {
	if x.size > limit {
		x.tree.apply(x.edits)
		x.edits, x.size = nil, 0
		if !x.building {
			x.tree.put(headerPage, appendInts(nil, x.tree.fields()...))
		}
	}
}
