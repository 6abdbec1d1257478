package rowdata

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Identity is 0, 1, 2 and so on. Its prefixes select all rows of a batch. It must not be modified.
var Identity = func() []int32 {
	r := make([]int32, 4*column.BatchRows)
	for i := range r {
		r[i] = int32(i)
	}
	return r
}()

// RowsOf returns the indexes of the selected rows of b, which must not be modified.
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

// UpTo returns 0, 1, 2, … n-1.
func UpTo(n int) []int {
	s := make([]int, n)
	for i := range s {
		s[i] = i
	}
	return s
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

// Compact returns a copy of the selected rows of b.
func Compact(b *column.Batch, form Form) column.Batch {
	var out column.Batch
	CopyRows(&out, b, form, RowsOf(b))
	return out
}

// CopyRows sets out to a copy of the given rows of b. It reuses the memory of out.
func CopyRows(out, b *column.Batch, form Form, rows []int32) {
	out.Columns, out.N = Resize(out.Columns, len(b.Columns)), len(rows)
	for k := range b.Columns {
		Gather(&out.Columns[k], &b.Columns[k], form[k], rows)
	}
	if b.Ops == nil {
		out.Ops = nil
	} else {
		out.Ops = picked(out.Ops, b.Ops, rows)
	}
}

// Gather sets out to a copy of the given rows of c. It reuses the memory of out.
func Gather(out, c *column.Column, p types.Physical, rows []int32) {
	out.Nulls = nil
	switch p {
	case types.Ints:
		out.Ints = picked(out.Ints, c.Ints, rows)
	case types.Floats:
		out.Floats = picked(out.Floats, c.Floats, rows)
	default:
		out.Texts = picked(out.Texts, c.Texts, rows)
	}
	if c.Nulls == nil {
		return
	}
	for word := (len(rows)+63)/64 - 1; word >= 0; word-- { // backwards, so that the first null tells the length
		var nulls uint64
		for i, r := range rows[64*word : min(64*word+64, len(rows))] {
			if int(r>>6) < len(c.Nulls) {
				nulls |= c.Nulls[r>>6] >> (r & 63) & 1 << (i & 63)
			}
		}
		if nulls == 0 {
			continue
		}
		if out.Nulls == nil {
			out.Nulls = make([]uint64, word+1)
		}
		out.Nulls[word] = nulls
	}
}

// picked returns the values of rows. It reuses the memory of to if that is large enough.
func picked[T any](to, from []T, rows []int32) []T {
	to = Resize(to, len(rows))
	if len(rows) > 0 && &rows[0] == &Identity[0] { // rows is a prefix of Identity, so the values are contiguous
		copy(to, from)
		return to
	}
	for i, r := range rows {
		to[i] = from[r]
	}
	return to
}

// Reset empties a batch, and keeps its memory.
func Reset(b *column.Batch) {
	b.N, b.Ops = 0, nil
	for i := range b.Columns {
		c := &b.Columns[i]
		clear(c.Texts)
		c.Ints, c.Floats, c.Texts, c.Nulls = c.Ints[:0], c.Floats[:0], c.Texts[:0], nil
	}
}

// IsUniform reports whether a quick check shows that all rows have the same value. It may return false although they
// do.
func IsUniform(c *column.Column, p types.Physical, rows []int32) bool {
	if c.Nulls != nil || p == types.Floats || len(rows) == 0 {
		return false
	}
	if p == types.Ints {
		return AllWithin(c.Ints, rows, c.Ints[rows[0]], 1)
	}
	first := c.Texts[rows[0]]
	return !slices.ContainsFunc(rows, func(r int32) bool { return !sameMemory(c.Texts[r], first) })
}

// AllWithin reports whether from ≤ v < from + size for the values v of all rows.
func AllWithin(values []int64, rows []int32, from, size int64) bool {
	for _, r := range rows {
		if uint64(values[r]-from) >= uint64(size) { // a value below from wraps around to a large number
			return false
		}
	}
	return true
}

// RunLength returns how many of rows, from the first on, have the value of the first.
func RunLength(values []int64, rows []int32) int {
	first := values[rows[0]]
	for n, r := range rows {
		if values[r] != first {
			return n
		}
	}
	return len(rows)
}

// SameValue reports whether two rows of a column are equal as keys: null equals null, and NaN equals NaN.
func SameValue(c *column.Column, p types.Physical, a, b int32) bool {
	return EqualValues(c, c, p, a, b)
}

// EqualValues is SameValue for row a of c and row b of d.
func EqualValues(c, d *column.Column, p types.Physical, a, b int32) bool {
	switch x, y := c.Null(int(a)), d.Null(int(b)); {
	case x || y:
		return x == y
	case p == types.Ints:
		return c.Ints[a] == d.Ints[b]
	case p == types.Floats:
		return FloatBits(c.Floats[a]) == FloatBits(d.Floats[b])
	}
	return c.Texts[a] == d.Texts[b]
}

// sameMemory reports whether two strings are the same bytes in memory, which is faster than comparing them.
func sameMemory(a, b string) bool {
	return unsafe.StringData(a) == unsafe.StringData(b) && len(a) == len(b)
}

// Resize returns a slice of length n with unspecified values. It reuses the memory of s if that is large enough.
func Resize[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// PrefetchTexts prefetches the strings of some rows, which have left the processor's caches if b comes from an exchange.
func PrefetchTexts(b *column.Batch, rows []int32) {
	for k := range b.Columns {
		prefetch.Strings(b.Columns[k].Texts, rows)
	}
}
