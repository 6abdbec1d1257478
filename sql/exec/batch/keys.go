package batch

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// hashKeys returns a hash of the given columns for each of rows, reusing the memory of to. The upper bits are the best
// mixed.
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
			s := c.Texts[r]
			switch {
			case c.Nulls != nil && c.Null(int(r)): // v stays the hash of NULL
			case len(s) == 1: // a flag or status code: its byte is cheaper than a string hash
				v = uint64(s[0])
			default:
				v = flow.HashString(s)
			}
			to[i] = rowdata.MixHash(to[i], v)
		}
	}
	return to
}

// appendUnequal compares the columns c and d, both of physical type p, at pairs of rows. It appends to found each i for
// which row a[i] of c differs from row b[i] of d. Two NULLs count as equal.
func appendUnequal(found []int32, c, d *column.Column, p types.Physical, a, b []int32) []int32 {
	b = b[:len(a)]
	noNulls := c.Nulls == nil && d.Nulls == nil
	switch {
	case noNulls && p == types.Ints:
		x, y := c.Ints, d.Ints
		for i, r := range a {
			if x[r] != y[b[i]] {
				found = append(found, int32(i))
			}
		}
	case noNulls && p == types.Texts:
		x, y := c.Texts, d.Texts
		for i, r := range a {
			s, t := x[r], y[b[i]]
			// This is s != t, with a shortcut for equal strings of one byte.
			if (len(s) != 1 || len(t) != 1 || s[0] != t[0]) && s != t {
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
