package batch

import (
	"unsafe"

	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// rowBlockBytes is the size at which a block of a rowLog is full, even if it has fewer than column.BatchRows rows.
const rowBlockBytes = 64 << 10

// workspace is the scratch space of a batch operator, with the buffers that its logs share.
type workspace struct {
	*scratch.Space
	words []int64 // the block that is being encoded
}

// rowLog stores rows in order, in memory or in a temporary file. It encodes them in blocks of 64-bit words:
//
//	the number of rows
//	for each column:
//	    the number of words in its null bitmap, and the bitmap
//	    a word for each row: its value, or the length of its string
//	    for strings, the bytes of all of them, padded to a whole word
type rowLog struct {
	form    rowdata.Form
	space   *workspace
	log     *scratch.Log
	blocks  []blockSize // the size of each block in log
	total   blockSize
	pending column.Batch // rows that are not in a block yet
	bytes   int64        // the memory of pending
}

// blockSize is a number of rows, and the memory that they take as columns.
type blockSize struct {
	rows  int
	bytes int64
}

func (s blockSize) plus(other blockSize) blockSize {
	return blockSize{s.rows + other.rows, s.bytes + other.bytes}
}

func (w *workspace) newRowLog(form rowdata.Form) *rowLog {
	return &rowLog{form: form, space: w, log: w.NewLog(), pending: column.Batch{Columns: make([]column.Column, len(form))}}
}

// add appends rows of b.
func (l *rowLog) add(b *column.Batch, rows []int32) {
	for len(rows) > 0 {
		n := min(len(rows), chunkRows(b), column.BatchRows-l.pending.N)
		for k, p := range l.form {
			c := &l.pending.Columns[k]
			c.Gather(p, l.pending.N, &b.Columns[k], rows[:n])
			l.bytes += 8 * int64(n)
			if p == types.Texts {
				for _, s := range c.Texts[l.pending.N:] {
					l.bytes += 8 + int64(len(s)) // a string header has a second word
				}
			}
		}
		l.pending.N += n
		rows = rows[n:]
		if l.pending.N == column.BatchRows || l.bytes >= rowBlockBytes {
			l.flush()
		}
	}
}

// flush encodes the pending rows as a block.
func (l *rowLog) flush() {
	if l.pending.N == 0 {
		return
	}
	w := append(l.space.words[:0], int64(l.pending.N))
	for k, p := range l.form {
		c := &l.pending.Columns[k]
		w = append(append(w, int64(len(c.Nulls))), recast[int64](c.Nulls)...)
		switch p {
		case types.Ints:
			w = append(w, c.Ints...)
		case types.Floats:
			w = append(w, recast[int64](c.Floats)...)
		default:
			size := 0
			for _, s := range c.Texts {
				w = append(w, int64(len(s)))
				size += len(s)
			}
			from := len(w)
			w = append(w, make([]int64, (size+7)/8)...)
			to := recast[byte](w[from:])
			for _, s := range c.Texts {
				to = to[copy(to, s):]
			}
		}
	}
	l.log.Append(recast[byte](w))
	size := blockSize{l.pending.N, l.bytes}
	l.blocks = append(l.blocks, size)
	l.total = l.total.plus(size)
	l.bytes = 0
	l.space.words = w
	rowdata.Reset(&l.pending)
}

// seal flushes the log. No rows may be added afterwards.
func (l *rowLog) seal() {
	l.flush()
	l.pending = column.Batch{}
}

// recast returns the memory of s as a slice of another type without pointers.
func recast[To, From any](s []From) []To {
	if len(s) == 0 {
		return nil
	}
	return unsafe.Slice((*To)(unsafe.Pointer(&s[0])), uintptr(len(s))*unsafe.Sizeof(s[0])/unsafe.Sizeof(*new(To)))
}

// scan visits the blocks [from, to) of a sealed log. A batch is valid only during the call, but its strings may be
// kept.
func (l *rowLog) scan(from, to int, visit func(b *column.Batch)) {
	var buf []byte
	var b column.Batch
	for i := from; i < to; i++ {
		l.read(i, &b, &buf)
		visit(&b)
	}
}

// read sets b to block i of a sealed log. Except for its strings, b is valid until buf is used again.
func (l *rowLog) read(i int, b *column.Batch, buf *[]byte) {
	b.Columns = rowdata.Resize(b.Columns, len(l.form))
	w := recast[int64](l.log.Read(i, buf))
	n := int(w[0])
	b.N = n
	w = w[1:]
	for k, p := range l.form {
		c := &b.Columns[k]
		valuesAt := 1 + int(w[0]) // the values follow the length of the null bitmap, and the bitmap
		c.Nulls = recast[uint64](w[1:valuesAt])
		values := w[valuesAt : valuesAt+n : valuesAt+n]
		w = w[valuesAt+n:]
		switch p {
		case types.Ints:
			c.Ints = values
		case types.Floats:
			c.Floats = recast[float64](values)
		default:
			size := int64(0)
			for _, length := range values {
				size += length
			}
			text := string(recast[byte](w)[:size])
			c.Texts = rowdata.Resize(c.Texts, n)
			w = w[(size+7)/8:]
			for r, length := range values {
				c.Texts[r], text = text[:length], text[length:]
			}
		}
	}
}

// drain visits all rows and discards the log.
func (l *rowLog) drain(visit func(b *column.Batch)) {
	l.seal()
	l.scan(0, len(l.blocks), visit)
	l.log.Free()
}
