package rowdata

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"math"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Form lists the physical types of the columns of a packed row. The package comment describes the format. Equal rows
// have equal bytes, and all NaNs are equal.
type Form []types.Physical

// FormOf returns the form of rows of these types.
func FormOf(ts ...types.Type) Form {
	f := make(Form, len(ts))
	for i, t := range ts {
		f[i] = t.Physical()
	}
	return f
}

// Project returns the form of some of the columns of f.
func Project(f Form, columns []int) Form {
	p := make(Form, len(columns))
	for i, c := range columns {
		p[i] = f[c]
	}
	return p
}

// Fingerprint identifies the form in the name of a state format, which a restore compares with that of the stored state. For
// a BIGINT and a STRING it is "row1:it".
func (f Form) Fingerprint() string {
	var b strings.Builder
	b.WriteString("row1:")
	for _, p := range f {
		b.WriteByte("ift"[p]) // for types.Ints, types.Floats and types.Texts
	}
	return ShortenFormat(b.String())
}

// maxFormat is the most bytes that a form, or a list of aggregates, takes in the name of a state format. Snapshots
// allow 4,096 bytes for the whole name.
const maxFormat = 1000

// ShortenFormat returns a part of the name of a state format unchanged if it is short. Otherwise it replaces all after
// the first colon or comma by a digest.
func ShortenFormat(text string) string {
	if len(text) <= maxFormat {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	return text[:strings.IndexAny(text, ":,")+1] + hex.EncodeToString(sum[:])
}

// Append packs row i of the given columns of b, and appends it to buf. f is the form of those columns.
func (f Form) Append(buf []byte, b *column.Batch, columns []int, i int) []byte {
	nulls := len(buf) // where the null bitmap begins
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

// IsNull reports whether column k of a packed row is null.
func (f Form) IsNull(row string, k int) bool { return row[k>>3]>>(k&7)&1 != 0 }

// HasNull reports whether any column of a packed row is null.
func (f Form) HasNull(row string) bool {
	for i := range (len(f) + 7) / 8 {
		if row[i] != 0 {
			return true
		}
	}
	return false
}

// Unpack appends the values of a packed row to columns, each of which has n rows. Strings share the memory of row.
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

// Int returns integer column k of a packed row, which must not be null.
func (f Form) Int(row string, k int) int64 { return int64(LoadUint64(row[f.Offset(row, k):])) }

// Offset returns where column k of a packed row begins. For k = len(f) it is the end of the row.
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

// Cells appends the encoded bytes of each column of a packed row to buf, and an empty string for a null.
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
		buf = append(buf, row[at:at+size])
		at += size
	}
	return buf
}

// canonicalNaN is the one NaN that is packed.
var canonicalNaN = math.Float64bits(math.NaN())

// FloatBits is math.Float64bits with the same bits for all NaNs.
func FloatBits(v float64) uint64 {
	if v != v {
		return canonicalNaN
	}
	return math.Float64bits(v)
}

// LoadUint64 reads a little-endian number from the first 8 bytes of s.
func LoadUint64(s string) uint64 {
	_ = s[7] // one bounds check for all bytes
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
		uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}

// Uvarint reads an unsigned varint from the front of s, and returns its value and its width. It panics if s is too
// short.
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

// View returns b as a string without a copy, which is valid until b is modified. State tables copy the keys that they
// keep.
func View(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
