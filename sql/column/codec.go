package column

import (
	"encoding/binary"
	"errors"
	"math"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Codec writes the rows of a batch that count, column by column, and needs no types: each column says which slices it has.
//
//	rows, columns      as uvarints
//	flags              1: ops, 2: times
//	each column        1: Ints, 2: Floats, 4: Texts, 8: Nulls; then these in that order
//	integers      the lowest as a varint, the width of the rest in bytes, and what each is above the lowest
//	texts              the lengths, as integers; then the bytes
type Codec struct{}

func init() {
	if err := codec.Register[Batch](Codec{}); err != nil {
		panic(err)
	}
}

// Fingerprint implements flow.Codec.
func (Codec) Fingerprint() string { return "sql/column.Batch/1" }

const (
	hasOps   = 1
	hasTimes = 2

	hasInts   = 1
	hasFloats = 2
	hasTexts  = 4
	hasNulls  = 8
)

// Append implements flow.Codec.
func (Codec) Append(buf []byte, b *Batch) ([]byte, error) {
	rows := b.Selected()
	buf = binary.AppendUvarint(buf, uint64(len(rows)))
	buf = binary.AppendUvarint(buf, uint64(len(b.Columns)))
	flags := byte(0)
	if b.Ops != nil {
		flags |= hasOps
	}
	if b.Times != nil {
		flags |= hasTimes
	}
	buf = append(buf, flags)
	for i := range b.Columns {
		buf = b.Columns[i].append(buf, rows)
	}
	if b.Ops != nil {
		for _, r := range rows {
			buf = append(buf, byte(b.Ops[r]))
		}
	}
	if b.Times != nil {
		buf = appendInts(buf, b.Times, rows)
	}
	return buf, nil
}

func (c *Column) append(buf []byte, rows []int32) []byte {
	at := len(buf)
	buf = append(buf, 0)
	if len(c.Ints) > 0 {
		buf[at] |= hasInts
		buf = appendInts(buf, c.Ints, rows)
	}
	if len(c.Floats) > 0 {
		buf[at] |= hasFloats
		for _, r := range rows {
			buf = appendUint64(buf, math.Float64bits(c.Floats[r]))
		}
	}
	if len(c.Texts) > 0 {
		buf[at] |= hasTexts
		buf = appendTexts(buf, c.Texts, rows)
	}
	if c.Nulls != nil {
		buf[at] |= hasNulls
		word := uint64(0)
		for i, r := range rows {
			if c.Null(int(r)) {
				word |= 1 << (i & 63)
			}
			if i&63 == 63 || i == len(rows)-1 {
				buf = appendUint64(buf, word)
				word = 0
			}
		}
	}
	return buf
}

func appendUint64(buf []byte, v uint64) []byte { return binary.LittleEndian.AppendUint64(buf, v) }

func appendText(buf []byte, s string) []byte {
	return append(binary.AppendUvarint(buf, uint64(len(s))), s...)
}

func appendInts[T ~int64](buf []byte, values []T, rows []int32) []byte {
	if len(rows) == 0 {
		return buf
	}
	low, high := values[rows[0]], values[rows[0]]
	for _, r := range rows {
		low, high = min(low, values[r]), max(high, values[r])
	}
	buf, width := appendRange(buf, int64(low), int64(high), len(rows))
	at, room := len(buf), buf[:cap(buf)]
	for _, r := range rows {
		binary.LittleEndian.PutUint64(room[at:], uint64(values[r]-low))
		at += width
	}
	return room[:at]
}

// appendRange writes what precedes n integers, and returns their width. It leaves room to write each as a whole word, of which
// the next one overwrites the unused part.
func appendRange(buf []byte, low, high int64, n int) (_ []byte, width int) {
	width = (bits.Len64(uint64(high-low)) + 7) / 8
	return slices.Grow(append(binary.AppendVarint(buf, low), byte(width)), n*width+8), width
}

func appendTexts(buf []byte, texts []string, rows []int32) []byte {
	if len(rows) == 0 {
		return buf
	}
	low, high, bytes := math.MaxInt, 0, 0
	for _, r := range rows {
		n := len(texts[r])
		low, high, bytes = min(low, n), max(high, n), bytes+n
	}
	buf, width := appendRange(buf, int64(low), int64(high), len(rows))
	at, room := len(buf), buf[:cap(buf)]
	for _, r := range rows {
		binary.LittleEndian.PutUint64(room[at:], uint64(len(texts[r])-low))
		at += width
	}
	buf = slices.Grow(room[:at], bytes)
	for _, r := range rows {
		buf = append(buf, texts[r]...)
	}
	return buf
}

var errDamaged = errors.New("sql/column: a batch of rows is damaged")

// maxWireRows and maxWireCells are above what any sender makes of one batch: a column of equal numbers has few bytes that would
// limit it.
const (
	maxWireRows  = 1 << 16
	maxWireCells = 1 << 24
)

// Read implements flow.Codec.
func (Codec) Read(buf []byte, b *Batch) ([]byte, error) {
	*b = Batch{}
	return ChannelCodec{}.Read(buf, b)
}

// ChannelCodec is Codec for the batches of an exchange, which their consumers only borrow: Read overwrites the columns that the batch has.
type ChannelCodec struct{ Codec }

// ReadsCopies implements codec.Copier.
func (ChannelCodec) ReadsCopies() {}

// Read implements flow.Codec.
func (ChannelCodec) Read(buf []byte, b *Batch) ([]byte, error) {
	r := wire{buf: buf}
	n, columns := r.uvarint(), r.uvarint()
	flags := r.take(1)
	if r.bad || n > maxWireRows || columns > uint64(len(r.buf)) || n*columns > maxWireCells {
		return nil, errDamaged
	}
	oldOps := b.Ops
	*b = Batch{N: int(n), Columns: reused(b.Columns, int(columns))}
	for i := range b.Columns {
		r.column(&b.Columns[i], int(n))
	}
	if flags[0]&hasOps != 0 {
		if ops := r.take(int(n)); !r.bad {
			b.Ops = reused(oldOps, int(n))
			for i, op := range ops {
				b.Ops[i] = operators.Op(op & 3)
			}
		}
	}
	if flags[0]&hasTimes != 0 {
		if times := r.ints(nil, int(n)); !r.bad {
			b.Times = unsafe.Slice((*flow.Time)(unsafe.SliceData(times)), len(times))
		}
	}
	if r.bad {
		return nil, errDamaged
	}
	return r.buf, nil
}

type wire struct {
	buf []byte
	bad bool
}

func (r *wire) uvarint() uint64 {
	v, n := binary.Uvarint(r.buf)
	if n <= 0 {
		r.bad = true
		return 0
	}
	r.buf = r.buf[n:]
	return v
}

func (r *wire) take(n int) []byte {
	if n < 0 || n > len(r.buf) {
		r.bad = true
		return make([]byte, 1)
	}
	b := r.buf[:n]
	r.buf = r.buf[n:]
	return b
}

// packedInts are integers as they are stored.
type packedInts struct {
	low, mask uint64
	width     int
	data      []byte // may go on behind the numbers
}

func (p *packedInts) at(i int) int64 {
	if b := p.data[i*p.width:]; len(b) >= 8 {
		return int64(p.low + binary.LittleEndian.Uint64(b)&p.mask)
	}
	return p.nearEnd(i)
}

func (p *packedInts) nearEnd(i int) int64 {
	var word [8]byte
	copy(word[:], p.data[i*p.width:])
	return int64(p.low + binary.LittleEndian.Uint64(word[:])&p.mask)
}

// packed takes n integers, of which there is at least one.
func (r *wire) packed(n int) packedInts {
	low, size := binary.Varint(r.buf)
	if size <= 0 || size >= len(r.buf) || r.buf[size] > 8 {
		r.bad = true
		return packedInts{}
	}
	width := int(r.buf[size])
	r.buf = r.buf[size+1:]
	p := packedInts{low: uint64(low), mask: 1<<(8*width) - 1, width: width, data: r.buf}
	r.take(n * width)
	return p
}

func (r *wire) ints(old []int64, n int) []int64 {
	if n == 0 || r.bad {
		return nil
	}
	p := r.packed(n)
	if r.bad {
		return nil
	}
	out := reused(old, n)
	for i := range out {
		out[i] = p.at(i)
	}
	return out
}

// reused returns n values, in the memory of old if that is large enough.
func reused[T any](old []T, n int) []T {
	if old == nil || cap(old) < n {
		return slices.Grow([]T{}, n)[:n]
	}
	return old[:n]
}

func (r *wire) column(c *Column, n int) {
	flags, old := r.take(1)[0], *c
	if *c = (Column{}); r.bad {
		return
	}
	if flags&hasInts != 0 {
		c.Ints = r.ints(old.Ints, n)
	}
	if flags&hasFloats != 0 {
		if b := r.take(8 * n); !r.bad {
			c.Floats = reused(old.Floats, n)
			for i := range c.Floats {
				c.Floats[i] = math.Float64frombits(binary.LittleEndian.Uint64(b[8*i:]))
			}
		}
	}
	if flags&hasTexts != 0 {
		c.Texts = r.texts(old.Texts, n)
	}
	if flags&hasNulls != 0 {
		words := (n + 63) / 64
		if b := r.take(8 * words); !r.bad {
			c.Nulls = reused(old.Nulls, words)
			for i := range c.Nulls {
				c.Nulls[i] = binary.LittleEndian.Uint64(b[8*i:])
			}
		}
	}
}

// textPiece is how many bytes of texts share memory: a text that is kept keeps its piece alive.
const textPiece = 1 << 10

func (r *wire) texts(old []string, n int) []string {
	if n == 0 || r.bad {
		return []string{}
	}
	lengths := r.packed(n)
	if r.bad {
		return nil
	}
	out := reused(old, n)
	for from := 0; from < n; {
		to, size := from, 0
		for ; to < n; to++ {
			length := lengths.at(to)
			if length < 0 || length > int64(len(r.buf)) {
				r.bad = true
				return nil
			}
			if to > from && size+int(length) > textPiece {
				break
			}
			size += int(length)
		}
		piece := string(r.take(size))
		if r.bad {
			return nil
		}
		for i := from; i < to; i++ {
			length := lengths.at(i)
			out[i], piece = piece[:length], piece[length:]
		}
		from = to
	}
	return out
}
