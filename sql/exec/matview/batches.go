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

	form rowdata.Form
	d    rowdata.Decoder
	next storedRow // the current row, with the copies that are left
	rows []string  // of the current batch
	at   []int     // where each has its next column
}

// NewStoredRows returns a reader of stored rows with these types. The strings of its batches share the memory of rows.
func NewStoredRows(ts []types.Type, rows []byte) *StoredRows {
	return &StoredRows{form: rowdata.FormOf(ts...), d: rowdata.Decoder{Buf: rows}}
}

// Continue gives further rows to a reader that has ended.
func (r *StoredRows) Continue(rows []byte) { r.d.Buf = rows }

// Next returns a new batch with all columns. It is empty after the last row.
func (r *StoredRows) Next() (b column.Batch, err error) {
	defer func() {
		if p := recover(); p != nil { // packed rows are read without checks
			err = fmt.Errorf("%w: %v", state.ErrDamaged, p)
		}
	}()
	r.rows, r.at = r.rows[:0], r.at[:0]
	for len(r.rows) < column.BatchRows && (r.next.copies > 0 || len(r.d.Buf) > 0) {
		if r.next.copies <= 0 {
			r.next = storedRow{rowdata.View(r.d.Bytes()), r.d.Int()}
			continue
		}
		r.rows, r.at = append(r.rows, r.next.row), append(r.at, (len(r.form)+7)/8)
		r.next.copies--
	}
	b.N, b.Columns = len(r.rows), make([]column.Column, len(r.form))
	for k := range r.form {
		if !slices.Contains(r.Unused, k) {
			r.decode(k, &b.Columns[k])
		}
	}
	_, err = r.d.Rest()
	return b, err
}

// decode reads the next column, k, of all rows.
func (r *StoredRows) decode(k int, c *column.Column) {
	physical := r.form[k]
	switch physical {
	case types.Ints:
		c.Ints = make([]int64, len(r.rows))
	case types.Floats:
		c.Floats = make([]float64, len(r.rows))
	default:
		c.Texts = make([]string, len(r.rows))
	}
	for i, row := range r.rows {
		switch cell := row[r.at[i]:]; {
		case r.form.IsNull(row, k):
			c.SetNull(i)
		case physical == types.Ints:
			c.Ints[i] = int64(rowdata.LoadUint64(cell))
			r.at[i] += 8
		case physical == types.Floats:
			c.Floats[i] = math.Float64frombits(rowdata.LoadUint64(cell))
			r.at[i] += 8
		default:
			size, width := rowdata.Uvarint(cell)
			c.Texts[i] = cell[width : width+size]
			r.at[i] += width + size
		}
	}
}

// SortRows returns the first limit of stored rows in an order, or all if limit is 0. Equal rows keep their order.
func SortRows(rows []byte, ts []types.Type, by []rowdata.Order, limit int) (sorted []byte) {
	type keyed struct {
		key []byte
		storedRow
	}
	var all []keyed
	var cells []string
	layout := indexLayout{by, rowdata.FormOf(ts...)}
	for d := (rowdata.Decoder{Buf: rows}); len(d.Buf) > 0; {
		next := storedRow{rowdata.View(d.Bytes()), d.Int()}
		cells = layout.form.Cells(cells[:0], next.row)
		all = append(all, keyed{layout.appendEntry(nil, cells, ""), next})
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
