package batch

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

const (
	// rowBlockBytes is the size at which a block of a rowLog is full, if it has fewer than column.BatchRows rows.
	rowBlockBytes = 64 << 10
	// partitionBits is the binary logarithm of the number of partitions into which rows are split that do not fit in memory.
	partitionBits = 4
)

// workspace is the scratch space of a batch operator, with the buffers that its logs share.
type workspace struct {
	*scratch.Space
	words []int64 // the block that is being encoded
}

// rowLog stores rows in order, in memory or in a temporary file. A block consists of 64-bit words: for each column the length
// of its null bitmap, the bitmap, and a word for each row. For strings that word is the length, and their bytes follow.
type rowLog struct {
	form   rowdata.Form
	space  *workspace
	log    *scratch.Log
	blocks []blockSize
	total  blockSize
	open   column.Batch // rows that are in no block yet
	bytes  int64        // of open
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
	return &rowLog{form: form, space: w, log: w.NewLog(), open: column.Batch{Columns: make([]column.Column, len(form))}}
}

// add appends rows of b.
func (l *rowLog) add(b *column.Batch, rows []int32) {
	for len(rows) > 0 {
		n := min(len(rows), column.BatchRows-l.open.N)
		for k, p := range l.form {
			c := &l.open.Columns[k]
			c.Gather(p, l.open.N, &b.Columns[k], rows[:n])
			l.bytes += 8 * int64(n)
			if p == types.Texts {
				for _, s := range c.Texts[l.open.N:] {
					l.bytes += 8 + int64(len(s))
				}
			}
		}
		l.open.N, rows = l.open.N+n, rows[n:]
		if l.open.N == column.BatchRows || l.bytes >= rowBlockBytes {
			l.flush()
		}
	}
}

func (l *rowLog) flush() {
	if l.open.N == 0 {
		return
	}
	w := append(l.space.words[:0], int64(l.open.N))
	for k, p := range l.form {
		c := &l.open.Columns[k]
		w = append(append(w, int64(len(c.Nulls))), recast[int64](c.Nulls)...)
		switch p {
		case types.Ints:
			w = append(w, c.Ints...)
		case types.Floats:
			w = append(w, recast[int64](c.Floats)...)
		default:
			size := 0
			for _, s := range c.Texts {
				w, size = append(w, int64(len(s))), size+len(s)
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
	size := blockSize{l.open.N, l.bytes}
	l.blocks, l.total, l.bytes, l.space.words = append(l.blocks, size), l.total.plus(size), 0, w
	rowdata.Reset(&l.open)
}

// seal ends the writing.
func (l *rowLog) seal() {
	l.flush()
	l.open = column.Batch{}
}

// recast returns the memory of s as a slice of another type without pointers.
func recast[To, From any](s []From) []To {
	if len(s) == 0 {
		return nil
	}
	return unsafe.Slice((*To)(unsafe.Pointer(&s[0])), uintptr(len(s))*unsafe.Sizeof(s[0])/unsafe.Sizeof(*new(To)))
}

// scan visits the blocks from ≤ i < to of a sealed log. A batch is valid during the call, and its strings may be kept.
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
	b.N, w = n, w[1:]
	for k, p := range l.form {
		c, nulls := &b.Columns[k], 1+int(w[0])
		c.Nulls = recast[uint64](w[1:nulls])
		values := w[nulls : nulls+n : nulls+n]
		w = w[nulls+n:]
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
			c.Texts, w = rowdata.Resize(c.Texts, n), w[(size+7)/8:]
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

// partitions splits rows by the hash of their keys.
type partitions struct {
	logs   [1 << partitionBits]*rowLog
	rows   [1 << partitionBits][]int32
	keys   []int
	key    rowdata.Form
	seed   uint64
	hashes []uint64
}

// newPartitions returns empty partitions. Rows that shared a partition at one depth are spread at the next.
func (w *workspace) newPartitions(form rowdata.Form, keys []int, depth int) *partitions {
	p := &partitions{keys: keys, key: rowdata.Project(form, keys), seed: flow.HashUint64(uint64(depth) + 1)}
	for i := range p.logs {
		p.logs[i] = w.newRowLog(form)
	}
	return p
}

func (p *partitions) add(b *column.Batch, rows []int32) {
	p.hashes = hashKeys(p.hashes, p.key, b, p.keys, rows)
	for i, h := range p.hashes {
		to := &p.rows[flow.HashUint64(h^p.seed)>>(64-partitionBits)]
		*to = append(*to, rows[i])
	}
	for i, l := range p.logs {
		l.add(b, p.rows[i])
		p.rows[i] = p.rows[i][:0]
	}
}

func (p *partitions) seal() {
	for _, l := range p.logs {
		l.seal()
	}
}

// hashKeys returns a hash of some columns for each of rows, in the memory of to. Its upper bits are the best.
func hashKeys(to []uint64, key rowdata.Form, b *column.Batch, columns []int, rows []int32) []uint64 {
	to = rowdata.Resize(to, len(rows))
	clear(to)
	for k, at := range columns {
		c := &b.Columns[at]
		if key[k] != types.Texts {
			rowdata.MixColumn(to, c, key[k], rows)
			continue
		}
		for i, r := range rows {
			v := uint64(rowdata.NullMark)
			switch s := c.Texts[r]; {
			case c.Nulls != nil && c.Null(int(r)):
			case len(s) == 1: // flags and status codes
				v = uint64(s[0])
			default:
				v = flow.HashString(s)
			}
			to[i] = rowdata.MixHash(to[i], v)
		}
	}
	return to
}

// differing appends to found each i for which row a[i] of c and row b[i] of d are not equal as keys.
func differing(found []int32, c, d *column.Column, p types.Physical, a, b []int32) []int32 {
	b = b[:len(a)]
	switch plain := c.Nulls == nil && d.Nulls == nil; {
	case plain && p == types.Ints:
		x, y := c.Ints, d.Ints
		for i, r := range a {
			if x[r] != y[b[i]] {
				found = append(found, int32(i))
			}
		}
	case plain && p == types.Texts:
		x, y := c.Texts, d.Texts
		for i, r := range a {
			if s, t := x[r], y[b[i]]; (len(s) != 1 || len(t) != 1 || s[0] != t[0]) && s != t {
				found = append(found, int32(i))
			}
		}
	default:
		for i, r := range a {
			if !rowdata.EqualValues(c, d, p, r, b[i]) {
				found = append(found, int32(i))
			}
		}
	}
	return found
}

// rowRanges calls visit with the row numbers 0 to n-1, a batch at a time. visit may change the slice.
func rowRanges(n int, visit func(rows []int32)) {
	rows := make([]int32, min(n, column.BatchRows))
	for from := 0; from < n; from += len(rows) {
		rows = rows[:min(len(rows), n-from)]
		for i := range rows {
			rows[i] = int32(from + i)
		}
		visit(rows)
	}
}

// rowChunks calls visit with the rows of b, at most column.BatchRows at a time.
func rowChunks(b *column.Batch, visit func(rows []int32)) {
	for rows := range slices.Chunk(rowdata.RowsOf(b), column.BatchRows) {
		visit(rows)
	}
}
