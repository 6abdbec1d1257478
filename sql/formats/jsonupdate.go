package formats

import (
	"encoding/binary"
	"math/bits"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/types"
)

// This file reads the two rows of an update together. An update changes few columns, so most values have the same text
// in both rows, and are parsed and stored once. Positions are as in jsonquick.go.

// quickUpdate appends the rows of two objects that have the same keys in the same order. The position of an absent one
// is 0. If it returns false, to is unchanged.
func (r *jsonRow) quickUpdate(to *Rows, before, after int) bool {
	if before == 0 || after == 0 || r.text.Byte(before) != '{' || len(to.filter.Deferred) > 0 {
		return false
	}
	to.Begin(operators.UpdateBefore)
	to.Begin(operators.UpdateAfter)
	ok := r.pairedMembers(to, before, after-before)
	if !ok {
		to.Undo(to.Len() - 2)
	}
	return ok
}

// pairedMembers reads the object at i into the second last row, and the one at i+distance into the last.
func (r *jsonRow) pairedMembers(to *Rows, i, distance int) bool {
	x := &r.text
	differs := x.mismatch(i, distance)
	for m := &r.shape.start; ; {
		m = r.shape.follow(m, &x.JSON, i)
		if m == nil || i+m.size > differs {
			return false
		}
		if m.field == closing {
			return true
		}
		from := i + m.size
		i = r.memberValue(to, m.field, from)
		if i < 0 {
			return false
		}
		changed := i >= differs // the next byte counts too: 12 begins with 1
		if m.field != unread {
			to.copyToPrevious(m.field, changed)
		}
		if changed {
			end := r.memberValue(to, m.field, x.blanks(from+distance))
			if end < 0 {
				return false
			}
			distance = end - i
			differs = x.mismatch(i, distance)
		}
	}
}

// memberValue reads the value at i into a column of the last row, or skips it.
func (r *jsonRow) memberValue(to *Rows, column, i int) int {
	switch {
	case column == unread:
		return r.text.skip(i)
	case r.parsers[column].kind == quickText && r.text.Byte(i) == '"':
		return r.quickText(to, column, i+1)
	case r.parsers[column].exact:
		return r.quickNumber(to, column, i)
	}
	return r.quickValue(to, column, i)
}

// mismatch returns the first position from i on whose byte differs from the one at a distance, or has no such byte.
func (x *indexed) mismatch(i, distance int) int {
	end := len(x.Text()) - max(distance, 0)
	for ; i < end; i += 8 {
		if w := binary.LittleEndian.Uint64(x.Bytes(i)[:]) ^ binary.LittleEndian.Uint64(x.Bytes(i + distance)[:]); w != 0 {
			return min(i+bits.TrailingZeros64(w)/8, end)
		}
	}
	return end
}

// copyToPrevious copies column i of the last row to the row before it. With move, it zeroes the original.
func (r *Rows) copyToPrevious(i int, move bool) {
	c, last := &r.Batch.Columns[i], r.Batch.N-1
	switch r.forms[i] {
	case types.Ints:
		copyBack(c.Ints, last, move)
	case types.Floats:
		copyBack(c.Floats, last, move)
	case types.Texts:
		copyBack(c.Texts, last, move)
	}
	clearNull(c, last-1)
	c.Nulls[(last-1)>>6] |= c.Nulls[last>>6] >> (last & 63) & 1 << ((last - 1) & 63)
}

func copyBack[T any](values []T, i int, move bool) {
	values[i-1] = values[i]
	if move {
		var zero T
		values[i] = zero
	}
}
