package formats

import (
	"math"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// changeWriter writes each row of a changelog as a message. An update becomes a delete and an insert. The columns that
// it does not change are formatted once.
type changeWriter struct {
	row               *jsonWriter
	inserted, deleted [2]string // the text before and after a row
	// If the last row was an UpdateBefore, these are its members and values, and the index of the row after it.
	oldText []byte
	old     []writtenCell
	nextRow int // otherwise -1
}

// writtenCell is a column of a row that has been written.
type writtenCell struct {
	form  types.Physical
	value cellValue
	end   int // in oldText
}

// cellValue is a value of any physical form, or the zero value for NULL. Equal ones have the same text.
type cellValue struct {
	bits    uint64
	present bool
	text    string
}

// longestOldText is the most bytes of a row that are kept for the next one.
const longestOldText = 64 << 10

func newChangeWriter(c *Changelog, row *jsonWriter) *changeWriter {
	quoted := func(s string) string { return string(appendJSONText(nil, s)) }
	end := func(kinds []string) string { return "," + quoted(c.Op) + ":" + quoted(kinds[0]) + "}" }
	w, before, after := &changeWriter{row: row, nextRow: -1}, quoted(c.Before)+":", quoted(c.After)+":"
	switch {
	case c.Before != "old":
		w.inserted = [2]string{"{" + before + "null," + after, end(c.Inserts)}
		w.deleted = [2]string{"{" + before, "," + after + "null" + end(c.Deletes)}
	case c.Lists:
		w.inserted, w.deleted = [2]string{"{" + after + "[", "]" + end(c.Inserts)}, [2]string{"{" + after + "[", "]" + end(c.Deletes)}
	default:
		w.inserted, w.deleted = [2]string{"{" + after, end(c.Inserts)}, [2]string{"{" + after, end(c.Deletes)}
	}
	for _, f := range row.columns {
		w.old = append(w.old, writtenCell{form: f.Type.Physical()})
	}
	return w
}

func (w *changeWriter) encode(buf []byte, b *column.Batch, row int) (_ []byte, err error) {
	op, around := b.Op(row), &w.inserted
	if op.Retracts() {
		around = &w.deleted
	}
	out := append(buf, around[0]...)
	start := len(out)
	if op == operators.UpdateAfter && row == w.nextRow {
		out, err = w.appendUpdated(out, b, row)
	} else {
		out, err = w.row.appendMembers(out, b, row, 0, len(w.old))
	}
	w.nextRow = -1
	if err != nil {
		return buf, err
	}
	if op == operators.UpdateBefore && len(out)-start <= longestOldText && !w.row.options.general {
		w.oldText, w.nextRow = append(w.oldText[:0], out[start:]...), row+1
		for i := range w.old {
			old := &w.old[i]
			old.value, old.end = cellOf(&b.Columns[i], old.form, row), w.row.values[i].end-start
		}
	}
	return append(enclose(out, start, '{', '}'), around[1]...), nil
}

// appendUpdated writes the members of a row, and copies those that equal the old ones.
func (w *changeWriter) appendUpdated(buf []byte, b *column.Batch, row int) (_ []byte, err error) {
	from, to := 0, 0 // the part of oldText that is still to be copied
	for i := range w.old {
		old := &w.old[i]
		if old.value != cellOf(&b.Columns[i], old.form, row) {
			if buf, err = w.row.appendMembers(append(buf, w.oldText[from:to]...), b, row, i, i+1); err != nil {
				return buf, err
			}
			from = old.end
		}
		to = old.end
	}
	return append(buf, w.oldText[from:]...), nil
}

func cellOf(c *column.Column, form types.Physical, row int) cellValue {
	switch {
	case c.Null(row):
		return cellValue{}
	case form == types.Texts:
		return cellValue{present: true, text: c.Texts[row]}
	case form == types.Floats:
		return cellValue{present: true, bits: math.Float64bits(c.Floats[row])}
	}
	return cellValue{present: true, bits: uint64(c.Ints[row])}
}
