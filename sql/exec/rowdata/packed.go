package rowdata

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

// Fingerprint names the form in snapshots.
func (f Form) Fingerprint() string {
	var b strings.Builder
	b.WriteString("row1:")
	for _, p := range f {
		b.WriteByte("ift"[p])
	}
	return ShortenFormat(b.String())
}

// maxFormat is the most bytes of a form or of the names of aggregates in the format of a state, which snapshots hold in 4,096.
const maxFormat = 1000

// ShortenFormat is a text that tells formats apart, digested if it is long.
func ShortenFormat(text string) string {
	if len(text) <= maxFormat {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	return text[:strings.IndexAny(text, ":,")+1] + hex.EncodeToString(sum[:])
}

// canonicalNaN is the one NaN that is packed.
var canonicalNaN = math.Float64bits(math.NaN())

func FloatBits(v float64) uint64 {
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
			buf = binary.LittleEndian.AppendUint64(buf, FloatBits(c.Floats[i]))
		default:
			buf = binary.AppendUvarint(buf, uint64(len(c.Texts[i])))
			buf = append(buf, c.Texts[i]...)
		}
	}
	return buf
}

// IsNull says whether column k of a packed row is null.
func (f Form) IsNull(row string, k int) bool { return row[k>>3]>>(k&7)&1 != 0 }

// HasNull says whether any column of a packed row is null.
func (f Form) HasNull(row string) bool {
	for i := range (len(f) + 7) / 8 {
		if row[i] != 0 {
			return true
		}
	}
	return false
}

// Unpack appends the values of a packed row to columns, of which each has n rows.
func (f Form) Unpack(row string, columns []column.Column, n int) {
	at := (len(f) + 7) / 8
	for k, p := range f {
		c := &columns[k]
		if f.IsNull(row, k) {
			AppendNull(c, p, n)
			continue
		}
		switch p {
		case types.Ints:
			c.Ints = append(c.Ints, int64(LoadUint64(row[at:])))
			at += 8
		case types.Floats:
			c.Floats = append(c.Floats, math.Float64frombits(LoadUint64(row[at:])))
			at += 8
		default:
			size, w := Uvarint(row[at:])
			at += w
			c.Texts = append(c.Texts, row[at:at+size])
			at += size
		}
	}
}

func LoadUint64(s string) uint64 {
	_ = s[7]
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
		uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}

func Uvarint(s string) (v, w int) {
	for shift := 0; ; shift += 7 {
		b := s[w]
		w++
		v |= int(b&0x7f) << shift
		if b < 0x80 {
			return v, w
		}
	}
}

// AppendNull appends a null to a column of n rows.
func AppendNull(c *column.Column, p types.Physical, n int) {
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

// AppendValue appends value i of from to a column of n rows.
func AppendValue(c *column.Column, p types.Physical, n int, from *column.Column, i int) {
	if from.Nulls != nil && from.Null(i) {
		AppendNull(c, p, n)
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

// UpTo is 0, 1, 2, … n-1.
func UpTo(n int) []int {
	s := make([]int, n)
	for i := range s {
		s[i] = i
	}
	return s
}

// Identity is the rows of a batch that has no selection.
var Identity = func() []int32 {
	r := make([]int32, 4*column.BatchRows)
	for i := range r {
		r[i] = int32(i)
	}
	return r
}()

// RowsOf are the rows of b that count.
func RowsOf(b *column.Batch) []int32 {
	if b.Rows != nil {
		return b.Rows
	}
	if b.N <= len(Identity) {
		return Identity[:b.N:b.N]
	}
	r := make([]int32, b.N)
	for i := range r {
		r[i] = int32(i)
	}
	return r
}

// Int is column k of a packed row, which is not null.
func (f Form) Int(row string, k int) int64 { return int64(LoadUint64(row[f.Offset(row, k):])) }

// Offset is where column k of a packed row begins, or where the row ends if k is its number of columns.
func (f Form) Offset(row string, k int) int {
	at := (len(f) + 7) / 8
	for i, p := range f[:k] {
		switch {
		case f.IsNull(row, i):
		case p == types.Texts:
			size, w := Uvarint(row[at:])
			at += size + w
		default:
			at += 8
		}
	}
	return at
}

func Project(f Form, columns []int) Form {
	p := make(Form, len(columns))
	for i, c := range columns {
		p[i] = f[c]
	}
	return p
}

// EqualExcept reports whether two packed rows are equal in all columns that are not marked in skip.
func (f Form) EqualExcept(a, b string, skip []bool) bool {
	x, y := a[(len(f)+7)/8:], b[(len(f)+7)/8:]
	for k := range f {
		m, n := f.width(a, x, k), f.width(b, y, k)
		if !skip[k] && x[:m] != y[:n] {
			return false
		}
		x, y = x[m:], y[n:]
	}
	return true
}

// width is how many bytes column k of a packed row takes; 0 for null. rest is the row from that column on.
func (f Form) width(row, rest string, k int) int {
	switch {
	case f.IsNull(row, k):
		return 0
	case f[k] == types.Texts:
		size, w := Uvarint(rest)
		return size + w
	}
	return 8
}

// Cells appends the bytes of each column of a packed row; none for a null.
func (f Form) Cells(buf []string, row string) []string {
	at := (len(f) + 7) / 8
	for k, p := range f {
		size := 8
		if f.IsNull(row, k) {
			size = 0
		} else if p == types.Texts {
			n, w := Uvarint(row[at:])
			size = w + n
		}
		buf, at = append(buf, row[at:at+size]), at+size
	}
	return buf
}
