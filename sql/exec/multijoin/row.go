package multijoin

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// rowFormat is the encoding of the rows of one input, in state and between subtasks: a null bitmap, and then a cell for
// each column that is not NULL. An integer is a signed varint, a float has 8 bytes, and a string follows its length. The
// columns of the join keys come first, so that a key is found without reading the rest.
//
// Equal rows have equal bytes. No row is empty, so the empty string stands for the NULLs that pad an outer join.
type rowFormat struct {
	columns []int        // the input's column in each cell
	form    rowdata.Form // by cell
	bitmap  int          // bytes
}

// key lists the cells of a join key.
type key []int

// newRowFormat returns the format of rows with these types. first are the columns of the join keys, and may repeat.
func newRowFormat(ts []types.Type, first []int) *rowFormat {
	f := &rowFormat{bitmap: (len(ts) + 7) / 8}
	placed := make([]bool, len(ts))
	for _, c := range slices.Concat(first, rowdata.UpTo(len(ts))) {
		if !placed[c] {
			placed[c] = true
			f.columns, f.form = append(f.columns, c), append(f.form, ts[c].Physical())
		}
	}
	return f
}

// keyOf returns the cells of some columns.
func (f *rowFormat) keyOf(columns []int) (k key) {
	for _, c := range columns {
		k = append(k, slices.Index(f.columns, c))
	}
	return k
}

// encode appends row i of b to buf.
func (f *rowFormat) encode(buf []byte, b *column.Batch, i int) []byte {
	bitmap := len(buf)
	for range f.bitmap {
		buf = append(buf, 0)
	}
	for k, at := range f.columns {
		switch c := &b.Columns[at]; {
		case c.Null(i):
			buf[bitmap+k>>3] |= 1 << (k & 7)
		case f.form[k] == types.Ints:
			buf = binary.AppendVarint(buf, c.Ints[i])
		case f.form[k] == types.Floats:
			buf = binary.LittleEndian.AppendUint64(buf, rowdata.FloatBits(c.Floats[i]))
		default:
			buf = append(binary.AppendUvarint(buf, uint64(len(c.Texts[i]))), c.Texts[i]...)
		}
	}
	return buf
}

// convert appends a row of another format to buf. columns has the column of that format for each of this one.
func (f *rowFormat) convert(buf []byte, row string, from *rowFormat, columns []int) []byte {
	bitmap := len(buf)
	buf = append(buf, make([]byte, f.bitmap)...)
	for k, c := range f.columns {
		if cell := slices.Index(from.columns, columns[c]); isNull(row, cell) {
			buf[bitmap+k>>3] |= 1 << (k & 7)
		} else {
			buf = append(buf, from.cell(row, cell)...)
		}
	}
	return buf
}

func isNull(row string, cell int) bool { return row[cell>>3]>>(cell&7)&1 != 0 }

// hasNull reports whether a row is padding, or has a NULL in a key. It then matches no row.
func hasNull(row string, k key) bool {
	if row == "" {
		return true
	}
	for _, cell := range k {
		if isNull(row, cell) {
			return true
		}
	}
	return false
}

// cell returns the bytes of a cell that is not NULL.
func (f *rowFormat) cell(row string, k int) string {
	for i, at := 0, f.bitmap; ; i++ {
		if isNull(row, i) {
			continue
		}
		end := at + 8
		switch f.form[i] {
		case types.Ints:
			for end = at + 1; row[end-1] >= 0x80; {
				end++
			}
		case types.Texts:
			size, w := rowdata.Uvarint(row[at:])
			end = at + w + size
		}
		if i == k {
			return row[at:end]
		}
		at = end
	}
}

// varint reads a signed varint from the front of s, and returns its value and its width.
func varint(s string) (int64, int) {
	u, w := rowdata.Uvarint(s)
	return int64(uint64(u)>>1) ^ -int64(u&1), w
}

// appendKey appends a key in the form of rowdata.Form.Append, which exchanges hash. row may be padding.
func (f *rowFormat) appendKey(buf []byte, row string, k key) []byte {
	bitmap := len(buf)
	for range (len(k) + 7) / 8 {
		buf = append(buf, 0)
	}
	for i, cell := range k {
		switch {
		case row == "" || isNull(row, cell):
			buf[bitmap+i>>3] |= 1 << (i & 7)
		case f.form[cell] == types.Ints:
			v, _ := varint(f.cell(row, cell))
			buf = binary.LittleEndian.AppendUint64(buf, uint64(v))
		default:
			buf = append(buf, f.cell(row, cell)...)
		}
	}
	return buf
}

// hash returns the half of a key's hash that selects its key group. Checkpoints depend on it.
func (f *rowFormat) hash(row string, k key) uint32 {
	if len(k) == 1 && f.form[k[0]] == types.Ints && !hasNull(row, k) { // most keys are
		cell := row[f.bitmap:]
		if k[0] > 0 {
			cell = f.cell(row, k[0])
		}
		v, _ := varint(cell)
		return uint32(flow.HashZeroAndWord(uint64(v))>>32) & hashMask // the bitmap and the value
	}
	var room [64]byte
	return uint32(flow.HashBytes(f.appendKey(room[:0], row, k))>>32) & hashMask
}

// hashMask is a variable so that tests can make keys collide. They keep the upper bits, which select the key group.
var hashMask uint32 = math.MaxUint32

// keyValue is the value of a key without NULLs: the cells of a row.
type keyValue []string

// value returns the cells of a key that has no NULL, in the memory of into.
func (f *rowFormat) value(into keyValue, row string, k key) keyValue {
	into = into[:0]
	for _, cell := range k {
		into = append(into, f.cell(row, cell))
	}
	return into
}

// matches reports whether a row has the value v in a key.
func (f *rowFormat) matches(row string, k key, v keyValue) bool {
	if len(k) == 1 && k[0] == 0 { // no cell is a prefix of another
		return !isNull(row, 0) && strings.HasPrefix(row[f.bitmap:], v[0])
	}
	for i, cell := range k {
		if isNull(row, cell) || f.cell(row, cell) != v[i] {
			return false
		}
	}
	return true
}

// decode writes a row, or padding, to position n of columns that have room for it. Strings share the memory of row.
func (f *rowFormat) decode(row string, columns []column.Column, n int) {
	at := f.bitmap
	for k, p := range f.form {
		switch c := &columns[f.columns[k]]; {
		case row == "" || isNull(row, k):
			setNull(c, p, n)
		case p == types.Ints:
			v, w := varint(row[at:])
			c.Ints[n], at = v, at+w
		case p == types.Floats:
			c.Floats[n], at = math.Float64frombits(rowdata.LoadUint64(row[at:])), at+8
		default:
			size, w := rowdata.Uvarint(row[at:])
			c.Texts[n], at = row[at+w:at+w+size], at+w+size
		}
	}
}

func setNull(c *column.Column, p types.Physical, n int) {
	c.SetNull(n)
	switch p {
	case types.Ints:
		c.Ints[n] = 0
	case types.Floats:
		c.Floats[n] = 0
	default:
		c.Texts[n] = ""
	}
}

// arenaChunk is the size in bytes of the blocks of an arena. It is small because an operator downstream that stores one
// string of a result keeps the whole block alive.
const arenaChunk = 4 << 10

// arena copies rows into shared blocks of memory, which are never overwritten.
type arena struct{ block []byte }

func (a *arena) add(row []byte) string {
	if len(row) > cap(a.block)-len(a.block) {
		a.block = make([]byte, 0, max(arenaChunk, len(row)))
	}
	a.block = append(a.block, row...)
	return rowdata.View(a.block[len(a.block)-len(row):])
}
