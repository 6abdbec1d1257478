package matview

import (
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// pruner replaces the unused columns of packed rows by null.
type pruner struct {
	unused []byte // their null bits
	// columns has one element for each column, up to the last one that is used.
	columns []cellSpan
	// spans covers the same columns, but merges adjacent numbers that are all used or all unused. It is the fast path
	// for rows without nulls. A null takes no bytes, so other rows must be read column by column.
	spans []cellSpan
}

// cellSpan is a string, or some adjacent numbers.
type cellSpan struct {
	size int // of the numbers; 0 for a string
	used bool
}

func newPruner(form rowdata.Form, unused []int) pruner {
	p := pruner{unused: make([]byte, (len(form)+7)/8)}
	for _, c := range unused {
		p.unused[c>>3] |= 1 << (c & 7)
	}
	for c, physical := range usedPrefix(form, unused) {
		cell := cellSpan{used: !slices.Contains(unused, c)}
		if physical != types.Texts {
			cell.size = 8
		}
		if c > 0 && cell.size > 0 && p.columns[c-1] == cell {
			p.spans[len(p.spans)-1].size += cell.size
		} else {
			p.spans = append(p.spans, cell)
		}
		p.columns = append(p.columns, cell)
	}
	return p
}

// usedPrefix returns the columns up to the last one that is used.
func usedPrefix(form rowdata.Form, unused []int) rowdata.Form {
	for len(form) > 0 && slices.Contains(unused, len(form)-1) {
		form = form[:len(form)-1]
	}
	return form
}

// oneByteSizes is the number of sizes, from 0, that fit in one byte as a signed varint. That byte is twice the size.
const oneByteSizes = 0x40

// append is appendStoredRow for the pruned row.
func (p *pruner) append(rows, row []byte, copies int64) []byte {
	start, nulls, cells := len(rows), byte(0), p.spans
	rows = append(rows, 0) // reserves one byte for the size
	for i, bits := range p.unused {
		rows, nulls = append(rows, row[i]|bits), nulls|row[i]
	}
	if nulls != 0 {
		cells = p.columns
	}
	at := len(p.unused)
	kept := at // where the bytes begin that are used, and not copied yet
	for c, cell := range cells {
		if nulls != 0 && row[c>>3]&(1<<(c&7)) != 0 {
			continue
		}
		end := at + cell.size
		if cell.size == 0 {
			size, width := rowdata.Uvarint(rowdata.View(row[at:]))
			end += width + size
		}
		if !cell.used {
			if kept < at {
				rows = append(rows, row[kept:at]...)
			}
			kept = end
		}
		at = end
	}
	rows = append(rows, row[kept:at]...)
	size := len(rows) - start - 1
	if size < oneByteSizes {
		rows[start] = byte(size << 1)
	} else {
		var buf [binary.MaxVarintLen64]byte
		rows = slices.Replace(rows, start, start+1, rowdata.AppendInt(buf[:0], int64(size))...)
	}
	return rowdata.AppendInt(rows, copies)
}
