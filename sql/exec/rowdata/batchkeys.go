package rowdata

import (
	"math/bits"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// BatchKeys finds the distinct keys of a batch, so that state is read once for each key, and for many keys in one call.
// Rows are grouped by a fast hash that is computed column by column. Only the first row of each key is packed. Keys are
// numbered in the order of their first rows.
type BatchKeys struct {
	Keys     []string // packed
	Hashes   []uint64 // of Keys, as state tables need them
	FirstRow []int32  // for each key, the index of its first row in the batch
	Counts   []int32  // for each key, the number of its rows
	KeyOfRow []int32  // for each of the given rows, the number of its key

	fastHashes []uint64 // for each of the given rows
	varying    []int    // the key columns that may differ between rows
	slots      []int32  // open addressing: the number of a key plus 1, or 0 for a free slot
	bytes      []byte   // the memory of Keys
}

// Find sets all exported fields for some rows of b. columns are the key, and f is their form. The results are valid
// until the next call.
func (d *BatchKeys) Find(f Form, b *column.Batch, columns []int, rows []int32) {
	d.AssignNumbers(f, b, columns, rows)
	d.Pack(f, b, columns)
}

// Pack sets Keys and Hashes, by packing the first row of each key. It follows AssignNumbers.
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

// AssignNumbers gives each distinct key of the rows a number, and sets KeyOfRow, FirstRow and Counts. It groups the
// rows by a fast hash of their key columns, and then checks that no two keys have shared a hash. It skips the columns
// that are the same in all rows, as the bounds of a window mostly are.
func (d *BatchKeys) AssignNumbers(f Form, b *column.Batch, columns []int, rows []int32) {
	d.fastHashes, d.KeyOfRow, d.varying = Resize(d.fastHashes, len(rows)), Resize(d.KeyOfRow, len(rows)), d.varying[:0]
	for k, at := range columns {
		if !IsUniform(&b.Columns[at], f[k], rows) {
			d.varying = append(d.varying, k)
		}
	}
	if len(d.varying) == 0 && len(rows) > 0 { // all rows have one key; without rows, the code below finds no keys
		clear(d.KeyOfRow)
		d.FirstRow, d.Counts = append(d.FirstRow[:0], rows[0]), append(d.Counts[:0], int32(len(rows)))
		return
	}
	clear(d.fastHashes)
	for _, k := range d.varying {
		MixColumn(d.fastHashes, &b.Columns[columns[k]], f[k], rows)
	}
	d.numberByHash(rows)
	for _, k := range d.varying {
		c := &b.Columns[columns[k]]
		// MixHash of a single number is one-to-one, so such keys cannot collide.
		exact := len(d.varying) == 1 && f[k] != types.Texts && c.Nulls == nil
		if !exact && !d.matchesFirstRows(c, f[k], rows) {
			d.numberByBytes(f, b, columns, rows)
			return
		}
	}
}

// numberByHash numbers the keys as if rows with equal fast hashes had equal keys. It uses Hashes as scratch memory.
func (d *BatchKeys) numberByHash(rows []int32) {
	width := bits.Len(uint(3 * len(rows))) // the bits of a slot index, for a table that is at most a third full
	d.slots = Resize(d.slots, 1<<width)
	clear(d.slots)
	slots, keyOfRow, keyHashes := d.slots, d.KeyOfRow, Resize(d.Hashes, len(rows))
	first, counts, n := Resize(d.FirstRow, len(rows)), Resize(d.Counts, len(rows)), int32(0)
	for i, h := range d.fastHashes {
		at := int(h >> ((64 - width) & 63)) // the upper bits of h; the mask spares the check for a shift by 64
		for slots[at] != 0 && keyHashes[slots[at]-1] != h {
			at = (at + 1) & (len(slots) - 1)
		}
		if slots[at] == 0 {
			keyHashes[n], first[n], counts[n] = h, rows[i], 0
			n++
			slots[at] = n
		}
		k := slots[at] - 1
		keyOfRow[i] = k
		counts[k]++
	}
	d.Hashes, d.FirstRow, d.Counts = keyHashes, first[:n], counts[:n]
}

// matchesFirstRows reports whether each row has the same value in c as the first row of its key.
func (d *BatchKeys) matchesFirstRows(c *column.Column, p types.Physical, rows []int32) bool {
	first, keyOfRow := d.FirstRow, d.KeyOfRow[:len(rows)]
	switch {
	// Each row is the first of its own key, so there is nothing to compare.
	case len(first) == len(rows):
	case c.Nulls == nil && p == types.Ints:
		ints, differ := c.Ints, int64(0)
		for i, r := range rows {
			differ |= ints[r] ^ ints[first[keyOfRow[i]]]
		}
		return differ == 0
	case c.Nulls == nil && p == types.Texts:
		for i, r := range rows {
			if a, b := c.Texts[r], c.Texts[first[keyOfRow[i]]]; !sameMemory(a, b) && a != b {
				return false
			}
		}
	default:
		for i, r := range rows {
			if !SameValue(c, p, r, first[keyOfRow[i]]) {
				return false
			}
		}
	}
	return true
}

// numberByBytes numbers the keys by their packed bytes. It is for the rare batch in which two keys have the same fast
// hash.
func (d *BatchKeys) numberByBytes(f Form, b *column.Batch, columns []int, rows []int32) {
	known := map[string]int32{}
	d.FirstRow, d.Counts = d.FirstRow[:0], d.Counts[:0]
	for i, r := range rows {
		d.bytes = f.Append(d.bytes[:0], b, columns, int(r))
		k, ok := known[string(d.bytes)]
		if !ok {
			k = int32(len(d.FirstRow))
			known[string(d.bytes)] = k
			d.FirstRow, d.Counts = append(d.FirstRow, r), append(d.Counts, 0)
		}
		d.KeyOfRow[i] = k
		d.Counts[k]++
	}
}

// GroupByKey fills to with rows, grouped by key, and in their order within a key. starts is scratch memory with an
// element for each key.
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

// MixHash adds a value to a fast hash. The upper bits of the result are the best distributed.
func MixHash(h, v uint64) uint64 { return (bits.RotateLeft64(h, 29) ^ v) * 0x9e3779b97f4a7c15 }

// NullMark stands for null in fast hashes. Any rare number would do.
const NullMark = 0x9ae16a3b2f90404f

// MixColumn adds the values of rows to their fast hashes.
func MixColumn(hashes []uint64, c *column.Column, p types.Physical, rows []int32) {
	hashes = hashes[:len(rows)]
	if ints := c.Ints; p == types.Ints && c.Nulls == nil {
		for i, r := range rows {
			hashes[i] = MixHash(hashes[i], uint64(ints[r]))
		}
		return
	}
	prefetch.Strings(c.Texts, rows)
	last, lastHash := "", flow.HashString("") // a string that repeats is hashed only once
	for i, r := range rows {
		var v uint64
		switch {
		case c.Null(int(r)):
			v = NullMark
		case p == types.Texts:
			if s := c.Texts[r]; !sameMemory(s, last) {
				last, lastHash = s, flow.HashString(s)
			}
			v = lastHash
		case p == types.Ints:
			v = uint64(c.Ints[r])
		default:
			v = FloatBits(c.Floats[r])
		}
		hashes[i] = MixHash(hashes[i], v)
	}
}
