package rowdata

import (
	"math/bits"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// BatchKeys are the different keys of the current rows: state is asked for each once, for many at a time. Rows are told apart by a cheap
// hash that is made column by column. Only the first row of each key is packed.
type BatchKeys struct {
	Keys     []string // packed
	Hashes   []uint64 // of keys, as tables want them
	FirstRow []int32  // of each key: its first row in the batch
	Counts   []int32  // of each key: how many rows have it
	KeyOfRow []int32  // of each of the rows: the number of its key

	cheap   []uint64 // of each of the rows
	varying []int    // of the columns of the key
	slots   []int32  // an open table of the numbers of keys, plus 1
	bytes   []byte   // of keys
}

// Find finds the keys of rows. All is valid until the next call.
func (d *BatchKeys) Find(f Form, b *column.Batch, columns []int, rows []int32) {
	d.Number(f, b, columns, rows)
	d.Pack(f, b, columns)
}

// Pack sets keys and hashes to those of the rows in first.
func (d *BatchKeys) Pack(f Form, b *column.Batch, columns []int) {
	d.bytes, d.Keys, d.Hashes = d.bytes[:0], Resize(d.Keys, len(d.FirstRow)), Resize(d.Hashes, len(d.FirstRow))
	for k, r := range d.FirstRow {
		from := len(d.bytes)
		d.bytes = f.Append(d.bytes, b, columns, int(r))
		d.Keys[k] = View(d.bytes[from:])
	}
	for k, key := range d.Keys {
		d.Hashes[k] = flow.HashString(key)
	}
}

// Number sets place, first and counts. Columns that are the same in all rows are left out, as the bounds of a window mostly are.
func (d *BatchKeys) Number(f Form, b *column.Batch, columns []int, rows []int32) {
	d.cheap, d.KeyOfRow, d.varying = Resize(d.cheap, len(rows)), Resize(d.KeyOfRow, len(rows)), d.varying[:0]
	for k, at := range columns {
		if !IsUniform(&b.Columns[at], f[k], rows) {
			d.varying = append(d.varying, k)
		}
	}
	if len(d.varying) == 0 && len(rows) > 0 {
		clear(d.KeyOfRow)
		d.FirstRow, d.Counts = append(d.FirstRow[:0], rows[0]), append(d.Counts[:0], int32(len(rows)))
		return
	}
	clear(d.cheap)
	for _, k := range d.varying {
		MixColumn(d.cheap, &b.Columns[columns[k]], f[k], rows)
	}
	d.byHash(rows)
	for _, k := range d.varying {
		c := &b.Columns[columns[k]]
		exact := len(d.varying) == 1 && f[k] != types.Texts && c.Nulls == nil // mix is one-to-one
		if !exact && !d.agree(c, f[k], rows) {
			d.byBytes(f, b, columns, rows)
			return
		}
	}
}

// IsUniform says whether a quick look shows that all rows have the same value.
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

// AllWithin says whether from ≤ v < from + size for the values v of all rows.
func AllWithin(values []int64, rows []int32, from, size int64) bool {
	for _, r := range rows {
		if uint64(values[r]-from) >= uint64(size) {
			return false
		}
	}
	return true
}

// MixHash adds a value to a cheap hash, whose upper bits are its best.
func MixHash(h, v uint64) uint64 { return (bits.RotateLeft64(h, 29) ^ v) * 0x9e3779b97f4a7c15 }

// NullMark stands for null in cheap hashes. Any rare number does.
const NullMark = 0x9ae16a3b2f90404f

// MixColumn adds the values of rows to their hashes.
func MixColumn(hashes []uint64, c *column.Column, p types.Physical, rows []int32) {
	hashes = hashes[:len(rows)]
	if ints := c.Ints; p == types.Ints && c.Nulls == nil {
		for i, r := range rows {
			hashes[i] = MixHash(hashes[i], uint64(ints[r]))
		}
		return
	}
	last, ofLast := "", flow.HashString("")
	for i, r := range rows {
		var v uint64
		switch {
		case c.Null(int(r)):
			v = NullMark
		case p == types.Texts:
			if s := c.Texts[r]; !sameMemory(s, last) {
				last, ofLast = s, flow.HashString(s)
			}
			v = ofLast
		case p == types.Ints:
			v = uint64(c.Ints[r])
		default:
			v = FloatBits(c.Floats[r])
		}
		hashes[i] = MixHash(hashes[i], v)
	}
}

func sameMemory(a, b string) bool {
	return unsafe.StringData(a) == unsafe.StringData(b) && len(a) == len(b)
}

// byHash numbers the keys as if rows with equal cheap hashes had equal keys.
func (d *BatchKeys) byHash(rows []int32) {
	width := bits.Len(uint(3 * len(rows)))
	d.slots = Resize(d.slots, 1<<width)
	clear(d.slots)
	slots, place, seen := d.slots, d.KeyOfRow, Resize(d.Hashes, len(rows))
	first, counts, n := Resize(d.FirstRow, len(rows)), Resize(d.Counts, len(rows)), int32(0)
	for i, h := range d.cheap {
		at := int(h >> ((64 - width) & 63))
		for slots[at] != 0 && seen[slots[at]-1] != h {
			at = (at + 1) & (len(slots) - 1)
		}
		if slots[at] == 0 {
			seen[n], first[n], counts[n] = h, rows[i], 0
			n++
			slots[at] = n
		}
		k := slots[at] - 1
		place[i] = k
		counts[k]++
	}
	d.Hashes, d.FirstRow, d.Counts = seen, first[:n], counts[:n]
}

// agree says whether each row has in a column what the first row of its key has.
func (d *BatchKeys) agree(c *column.Column, p types.Physical, rows []int32) bool {
	first, place := d.FirstRow, d.KeyOfRow[:len(rows)]
	switch {
	case len(first) == len(rows):
	case c.Nulls == nil && p == types.Ints:
		ints, differ := c.Ints, int64(0)
		for i, r := range rows {
			differ |= ints[r] ^ ints[first[place[i]]]
		}
		return differ == 0
	case c.Nulls == nil && p == types.Texts:
		for i, r := range rows {
			if a, b := c.Texts[r], c.Texts[first[place[i]]]; !sameMemory(a, b) && a != b {
				return false
			}
		}
	default:
		for i, r := range rows {
			if !SameValue(c, p, r, first[place[i]]) {
				return false
			}
		}
	}
	return true
}

// SameValue says whether two rows of a column are equal as keys are: null is equal to null, and NaN to NaN.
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

// byBytes numbers the keys of the rare batch in which two of them have the same cheap hash.
func (d *BatchKeys) byBytes(f Form, b *column.Batch, columns []int, rows []int32) {
	known := map[string]int32{}
	d.FirstRow, d.Counts = d.FirstRow[:0], d.Counts[:0]
	for i, r := range rows {
		d.bytes = f.Append(d.bytes[:0], b, columns, int(r))
		k, ok := known[string(d.bytes)]
		if !ok {
			k = int32(len(d.FirstRow))
			known[string(d.bytes)], d.FirstRow, d.Counts = k, append(d.FirstRow, r), append(d.Counts, 0)
		}
		d.KeyOfRow[i] = k
		d.Counts[k]++
	}
}

// GroupByKey fills to with the rows key by key, those of one key in their order. starts is memory for it to use.
func (d *BatchKeys) GroupByKey(to, starts, rows []int32) {
	n := int32(0)
	for k, count := range d.Counts {
		starts[k] = n
		n += count
	}
	for i, k := range d.KeyOfRow {
		to[starts[k]] = rows[i]
		starts[k]++
	}
}

// View is b as a text that is valid as long as b is not written to. Tables copy the keys that they keep.
func View(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// Resize is s with n places, of which the values do not count.
func Resize[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// RunLength is how many rows at the front have the value of the first.
func RunLength(values []int64, rows []int32) int {
	first := values[rows[0]]
	for n, r := range rows {
		if values[r] != first {
			return n
		}
	}
	return len(rows)
}
