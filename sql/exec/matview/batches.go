package matview

import (
	"fmt"
	"math"
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// StoredRows reads stored rows as batches, column by column.
type StoredRows struct {
	// Unused are those of the StoreFilter that the rows have passed, and so take no bytes. They stay empty in the batches.
	Unused []int
	// Reuse makes each batch valid only until the next one. Its strings stay valid.
	Reuse bool

	columns []column.Column // of the current batch
	form    rowdata.Form
	buf     []byte
	end     int         // of what has been read of buf
	row     rowCursor   // the current row
	copies  int64       // of it that are left
	rows    []rowCursor // of the current batch
	numbers []int64     // scratch memory
}

// rowCursor has the offsets of a packed row and of its next column. Without pointers, it costs the garbage collector nothing.
type rowCursor struct{ start, at int }

// NewStoredRows returns a reader of stored rows with these types. The strings of its batches share the memory of rows.
func NewStoredRows(ts []types.Type, rows []byte) *StoredRows {
	return &StoredRows{form: rowdata.FormOf(ts...), buf: rows}
}

// Continue gives further rows to a reader that has ended.
func (r *StoredRows) Continue(rows []byte) { r.buf, r.end = rows, 0 }

// More reports whether rows are left.
func (r *StoredRows) More() bool { return r.copies > 0 || r.end < len(r.buf) }

// Next returns a batch with all columns. It is empty after the last row.
func (r *StoredRows) Next() (b column.Batch, err error) {
	defer func() {
		if p := recover(); p != nil { // packed rows are read without checks
			err = fmt.Errorf("%w: %v", state.ErrDamaged, p)
		}
	}()
	if r.columns == nil || !r.Reuse {
		r.columns = make([]column.Column, len(r.form))
	}
	if r.copies == 0 && r.end < len(r.buf) && r.buf[r.end] == blockMark {
		return column.Batch{N: r.readBlock(), Columns: r.columns}, nil
	}
	r.rows = slices.Grow(r.rows[:0], min((len(r.buf)-r.end)/(8*len(r.form)+1), column.BatchRows))
	for len(r.rows) < column.BatchRows && (r.copies > 0 || r.end < len(r.buf) && r.buf[r.end] != blockMark) {
		if r.copies == 0 {
			_, copies, rest := cutStoredRow(r.buf[r.end:])
			if copies <= 0 {
				return b, state.ErrDamaged
			}
			start := r.end + 1
			for r.buf[start-1] >= 0x80 { // the rest of the size
				start++
			}
			r.row, r.copies, r.end = rowCursor{start, start + (len(r.form)+7)/8}, copies, len(r.buf)-len(rest)
		}
		r.rows = append(r.rows, r.row)
		r.copies--
	}
	b.N, b.Columns = len(r.rows), r.columns
	for k := range r.form {
		if !slices.Contains(r.Unused, k) {
			r.decode(k, &b.Columns[k])
		}
	}
	return b, nil
}

// decode reads the next column, k, of all rows.
func (r *StoredRows) decode(k int, c *column.Column) {
	physical := r.form[k]
	c.Nulls = nil
	switch physical {
	case types.Ints:
		c.Ints = append(c.Ints[:0], make([]int64, len(r.rows))...)
	case types.Floats:
		c.Floats = append(c.Floats[:0], make([]float64, len(r.rows))...)
	default:
		c.Texts = append(c.Texts[:0], make([]string, len(r.rows))...)
	}
	buf, rows, nullByte, nullBit := rowdata.View(r.buf), r.rows, k>>3, byte(1)<<(k&7)
	for i, row := range rows {
		switch cell := buf[row.at:]; {
		case buf[row.start+nullByte]&nullBit != 0:
			c.SetNull(i)
		case physical == types.Ints:
			c.Ints[i] = int64(rowdata.LoadUint64(cell))
			rows[i].at += 8
		case physical == types.Floats:
			c.Floats[i] = math.Float64frombits(rowdata.LoadUint64(cell))
			rows[i].at += 8
		default:
			size, width := rowdata.Uvarint(cell)
			c.Texts[i] = cell[width : width+size]
			rows[i].at += width + size
		}
	}
}

// SortRows returns the first limit of stored rows in an order, or all if limit is 0. Equal rows keep their order.
func SortRows(rows []byte, ts []types.Type, by []rowdata.Order, limit int) []byte {
	type keyed struct {
		key []byte
		storedRow
	}
	all, sorted := make([]keyed, 0, CountRows(rows)), make([]byte, 0, len(rows))
	keys, cells := make([]byte, 0, usualKey*len(by)*cap(all)), make([]string, 0, len(ts))
	layout := indexLayout{by, rowdata.FormOf(ts...)}
	for d := (rowdata.Decoder{Buf: rows}); len(d.Buf) > 0; {
		next := storedRow{rowdata.View(d.Bytes()), d.Int()}
		cells = layout.form.Cells(cells[:0], next.row)
		from := len(keys)
		keys = layout.appendEntry(keys, cells, "")
		all = append(all, keyed{keys[from:], next})
	}
	slices.SortStableFunc(all, func(a, b keyed) int { return slices.Compare(a.key, b.key) })
	left := int64(limit)
	if limit == 0 {
		left = math.MaxInt64
	}
	for i := 0; i < len(all) && left > 0; i++ {
		sorted = appendRowEntry(sorted, &storedRow{all[i].row, min(all[i].copies, left)})
		left -= all[i].copies
	}
	return sorted
}

// CountRows returns the number of stored rows, with their copies.
func CountRows(rows []byte) (n int64) {
	for d := (rowdata.Decoder{Buf: rows}); len(d.Buf) > 0; n += d.Int() {
		d.Bytes() // skips the row
	}
	return n
}
