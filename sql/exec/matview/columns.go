package matview

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// A scan's rows wait in an encrypted file until all have arrived, so its cost follows their size. A column block holds one batch
// compactly, and may stand between stored rows. It never leaves its process, so its format may change:
//
//	block   blockMark, the number of rows, each used column, and 8 bytes of padding
//	column  the number of nulls, their rows, the cells of a string column, and a packed number for each row
//
// The number of a string is the offset of its cell, which most equal strings share. That of a null is 0.

const (
	// blockMark is a negative size, with which no stored row begins.
	blockMark = 1
	// blockTextBytes of strings end a block early.
	blockTextBytes = 256 << 10
	// sharedCellBytes is the longest cell that is compared with earlier ones.
	sharedCellBytes = 64
)

// blockWriter collects packed rows by column.
type blockWriter struct {
	nullBytes int
	// columns go up to the last one that is used. steps are for a row without nulls, and lack the unused numbers.
	columns, steps []*blockColumn
	rows, size     int // size counts the bytes of cells
}

type blockColumn struct {
	used, text bool
	skip       int // bytes between the previous step and this one
	numbers    []int64
	nulls      []int64
	cells      []byte       // they begin with the empty string
	recent     *[256]uint32 // offsets in cells, by hash; they are only hints
}

func newBlockWriter(form rowdata.Form, unused []int) *blockWriter {
	w, skip := &blockWriter{nullBytes: (len(form) + 7) / 8}, 0
	for k, physical := range usedPrefix(form, unused) {
		c := &blockColumn{used: !slices.Contains(unused, k), text: physical == types.Texts, skip: skip}
		if c.used && c.text {
			c.cells, c.recent = []byte{0}, new([256]uint32)
		}
		w.columns, skip = append(w.columns, c), skip+8
		if c.used || c.text {
			w.steps, skip = append(w.steps, c), 0
		}
	}
	return w
}

// add takes a packed row, and reports whether the block is full.
func (w *blockWriter) add(row []byte) (full bool) {
	at, nulls, columns := w.nullBytes, byte(0), w.steps
	for _, b := range row[:at] {
		nulls |= b
	}
	if nulls != 0 {
		columns = w.columns
	}
	for k, c := range columns {
		if nulls == 0 {
			at += c.skip
		} else if row[k>>3]&(1<<(k&7)) != 0 {
			if c.used {
				c.numbers, c.nulls = append(c.numbers, 0), append(c.nulls, int64(w.rows))
			}
			continue
		}
		if !c.text {
			if c.used {
				c.numbers = append(c.numbers, int64(binary.LittleEndian.Uint64(row[at:])))
			}
			at += 8
			continue
		}
		rest := rowdata.View(row[at:])
		size, width := rowdata.Uvarint(rest)
		if c.used {
			w.size += c.addCell(rest[:width+size])
		}
		at += width + size
	}
	w.rows++
	return w.rows == column.BatchRows || w.size >= blockTextBytes
}

// addCell returns by how many bytes cells has grown.
func (c *blockColumn) addCell(cell string) int {
	if len(cell) <= sharedCellBytes {
		hint := &c.recent[slotOf(cell)]
		if at := int(*hint); at+len(cell) <= len(c.cells) && string(c.cells[at:at+len(cell)]) == cell {
			c.numbers = append(c.numbers, int64(at))
			return 0
		}
		*hint = uint32(len(c.cells))
	}
	c.numbers = append(c.numbers, int64(len(c.cells)))
	c.cells = append(c.cells, cell...)
	return len(cell)
}

// slotOf hashes the ends of a cell.
func slotOf(cell string) byte {
	var h uint64
	if n := len(cell); n >= 8 {
		h = rowdata.LoadUint64(cell) + bits.RotateLeft64(rowdata.LoadUint64(cell[n-8:]), 29)
	} else {
		for i := range n {
			h = h<<8 | uint64(cell[i])
		}
	}
	return byte(h * 0x9e3779b97f4a7c15 >> 56)
}

// flush appends the block, unless it is empty, and begins the next.
func (w *blockWriter) flush(buf []byte) []byte {
	if w.rows == 0 {
		return buf
	}
	buf = rowdata.AppendInt(append(buf, blockMark), int64(w.rows))
	for _, c := range w.steps {
		if !c.used {
			continue
		}
		buf = packNumbers(rowdata.AppendInt(buf, int64(len(c.nulls))), c.nulls)
		if c.text {
			buf, c.cells = rowdata.AppendText(buf, rowdata.View(c.cells)), c.cells[:1]
		}
		buf, c.numbers, c.nulls = packNumbers(buf, c.numbers), c.numbers[:0], c.nulls[:0]
	}
	w.rows, w.size = 0, 0
	return binary.LittleEndian.AppendUint64(buf, 0)
}

// packNumbers appends the least number, a width in bytes, and each number's distance from the least.
func packNumbers(buf []byte, numbers []int64) []byte {
	least, most := int64(math.MaxInt64), int64(math.MinInt64)
	for _, n := range numbers {
		least, most = min(least, n), max(most, n)
	}
	width := (bits.Len64(uint64(most-least)) + 7) / 8
	buf = rowdata.AppendInt(rowdata.AppendInt(buf, least), int64(width))
	at := len(buf)
	buf = slices.Grow(buf, width*len(numbers)+8)
	for _, n := range numbers {
		binary.LittleEndian.PutUint64(buf[at:at+8], uint64(n-least))
		at += width
	}
	return buf[:at]
}

// unpackNumbers reads n numbers into the memory of to. It needs the padding of the block.
func unpackNumbers(d *rowdata.Decoder, to []int64, n int) []int64 {
	least, width := d.Int(), int(d.Int())
	buf, at, mask := d.Buf, 0, uint64(1)<<(8*width)-1
	to = rowdata.Resize(to, n)
	for i := range to {
		to[i] = least + int64(binary.LittleEndian.Uint64(buf[at:at+8])&mask)
		at += width
	}
	d.Buf = buf[at:]
	return to
}

// readBlock decodes the column block at r.end into r.columns, and returns its number of rows.
func (r *StoredRows) readBlock() int {
	d := rowdata.Decoder{Buf: r.buf[r.end+1:]}
	n := int(d.Int())
	for k, physical := range r.form {
		if slices.Contains(r.Unused, k) {
			continue
		}
		c := &r.columns[k]
		c.Nulls, r.numbers = nil, unpackNumbers(&d, r.numbers, int(d.Int()))
		for _, row := range r.numbers {
			c.SetNull(int(row))
		}
		switch physical {
		case types.Ints:
			c.Ints = unpackNumbers(&d, c.Ints, n)
		case types.Floats:
			c.Floats, r.numbers = rowdata.Resize(c.Floats, n), unpackNumbers(&d, r.numbers, n)
			for i, number := range r.numbers {
				c.Floats[i] = math.Float64frombits(uint64(number))
			}
		default:
			cells, texts := rowdata.View(d.Bytes()), rowdata.Resize(c.Texts, n)
			c.Texts, r.numbers = texts, unpackNumbers(&d, r.numbers, n)
			for i, at := range r.numbers {
				size, width := rowdata.Uvarint(cells[at:])
				texts[i] = cells[int(at)+width:][:size]
			}
		}
	}
	r.end = len(r.buf) - len(d.Buf[8:])
	return n
}
