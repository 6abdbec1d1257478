package exec

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"math"
	"strings"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Form is how rows of some columns are packed into bytes, for keys and for state: a bit for each column that is null, then the
// values that are not, 8 bytes each and texts behind their length. Equal rows have equal bytes; all NaN are equal.
type Form []types.Physical

// FormOf is the form of rows of these types.
func FormOf(ts ...types.Type) Form {
	f := make(Form, len(ts))
	for i, t := range ts {
		f[i] = t.Physical()
	}
	return f
}

// fingerprint names the form in snapshots.
func (f Form) fingerprint() string {
	var b strings.Builder
	b.WriteString("row1:")
	for _, p := range f {
		b.WriteByte("ift"[p])
	}
	return bounded(b.String())
}

// maxFormat is the most bytes of a form or of the names of aggregates in the format of a state, which snapshots hold in 4,096.
const maxFormat = 1000

// bounded is a text that tells formats apart, digested if it is long.
func bounded(text string) string {
	if len(text) <= maxFormat {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	return text[:strings.IndexAny(text, ":,")+1] + hex.EncodeToString(sum[:])
}

// canonicalNaN is the one NaN that is packed.
var canonicalNaN = math.Float64bits(math.NaN())

func floatBits(v float64) uint64 {
	if v != v {
		return canonicalNaN
	}
	return math.Float64bits(v)
}

// Append packs row i of the given columns behind buf.
func (f Form) Append(buf []byte, b *column.Batch, columns []int, i int) []byte {
	nulls := len(buf)
	for range (len(f) + 7) / 8 {
		buf = append(buf, 0)
	}
	for k, at := range columns {
		c := &b.Columns[at]
		if c.Nulls != nil && c.Null(i) {
			buf[nulls+k>>3] |= 1 << (k & 7)
			continue
		}
		switch f[k] {
		case types.Ints:
			buf = binary.LittleEndian.AppendUint64(buf, uint64(c.Ints[i]))
		case types.Floats:
			buf = binary.LittleEndian.AppendUint64(buf, floatBits(c.Floats[i]))
		default:
			buf = binary.AppendUvarint(buf, uint64(len(c.Texts[i])))
			buf = append(buf, c.Texts[i]...)
		}
	}
	return buf
}

// null says whether column k of a packed row is null.
func (f Form) null(row string, k int) bool { return row[k>>3]>>(k&7)&1 != 0 }

// anyNull says whether any column of a packed row is null.
func (f Form) anyNull(row string) bool {
	for i := range (len(f) + 7) / 8 {
		if row[i] != 0 {
			return true
		}
	}
	return false
}

// appendTo appends the values of a packed row to columns, of which each has n rows.
func (f Form) appendTo(row string, columns []column.Column, n int) {
	at := (len(f) + 7) / 8
	for k, p := range f {
		c := &columns[k]
		if f.null(row, k) {
			appendNull(c, p, n)
			continue
		}
		switch p {
		case types.Ints:
			c.Ints = append(c.Ints, int64(load(row[at:])))
			at += 8
		case types.Floats:
			c.Floats = append(c.Floats, math.Float64frombits(load(row[at:])))
			at += 8
		default:
			size, w := uvarint(row[at:])
			at += w
			c.Texts = append(c.Texts, row[at:at+size])
			at += size
		}
	}
}

func load(s string) uint64 {
	_ = s[7]
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
		uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}

func uvarint(s string) (v, w int) {
	for shift := 0; ; shift += 7 {
		b := s[w]
		w++
		v |= int(b&0x7f) << shift
		if b < 0x80 {
			return v, w
		}
	}
}

// appendNull appends a null to a column of n rows.
func appendNull(c *column.Column, p types.Physical, n int) {
	c.SetNull(n)
	switch p {
	case types.Ints:
		c.Ints = append(c.Ints, 0)
	case types.Floats:
		c.Floats = append(c.Floats, 0)
	default:
		c.Texts = append(c.Texts, "")
	}
}

// appendValue appends value i of from to a column of n rows.
func appendValue(c *column.Column, p types.Physical, n int, from *column.Column, i int) {
	if from.Nulls != nil && from.Null(i) {
		appendNull(c, p, n)
		return
	}
	switch p {
	case types.Ints:
		c.Ints = append(c.Ints, from.Ints[i])
	case types.Floats:
		c.Floats = append(c.Floats, from.Floats[i])
	default:
		c.Texts = append(c.Texts, from.Texts[i])
	}
}

// upTo is 0, 1, 2, … n-1.
func upTo(n int) []int {
	s := make([]int, n)
	for i := range s {
		s[i] = i
	}
	return s
}

// identity is the rows of a batch that has no selection.
var identity = func() []int32 {
	r := make([]int32, 4*column.BatchRows)
	for i := range r {
		r[i] = int32(i)
	}
	return r
}()

// rowsOf are the rows of b that count.
func rowsOf(b *column.Batch) []int32 {
	if b.Rows != nil {
		return b.Rows
	}
	if b.N <= len(identity) {
		return identity[:b.N:b.N]
	}
	r := make([]int32, b.N)
	for i := range r {
		r[i] = int32(i)
	}
	return r
}

// integer is column k of a packed row, which is not null.
func (f Form) integer(row string, k int) int64 { return int64(load(row[f.offset(row, k):])) }

// offset is where column k of a packed row begins, or where the row ends if k is its number of columns.
func (f Form) offset(row string, k int) int {
	at := (len(f) + 7) / 8
	for i, p := range f[:k] {
		switch {
		case f.null(row, i):
		case p == types.Texts:
			size, w := uvarint(row[at:])
			at += size + w
		default:
			at += 8
		}
	}
	return at
}
