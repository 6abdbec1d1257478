package rowstore

import (
	"cmp"
	"encoding/binary"
	"math"
	"strings"

	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Compare orders two rows by the columns of an ORDER BY. The result agrees with comparing their binary sort keys
// (see rowdata.SortKeyEncoder).
func (l *Layout) Compare(by []rowdata.Order, a, b Row) int {
	l.Visits++ // counts work, for tests
	for _, o := range by {
		c, at := 0, l.offsets[o.Column] // at is the index of the column's word or string
		switch aNull, bNull := l.IsNull(a, o.Column), l.IsNull(b, o.Column); {
		case aNull != bNull && aNull == o.NullsLast:
			return 1
		case aNull != bNull:
			return -1
		case l.Form[o.Column] == types.Ints:
			c = cmp.Compare(*a.Word(at), *b.Word(at))
		case l.Form[o.Column] == types.Floats:
			floatA, floatB := math.Float64frombits(uint64(*a.Word(at))), math.Float64frombits(uint64(*b.Word(at)))
			c = cmp.Compare(rowdata.OrderedFloat(floatA), rowdata.OrderedFloat(floatB))
		default:
			c = strings.Compare(*a.Text(at), *b.Text(at))
		}
		if o.Desc {
			c = -c
		}
		if c != 0 {
			return c
		}
	}
	return 0
}

// AbbreviatedKey is the first 24 bytes of a binary sort key, as big-endian words. If two differ, they compare as their
// rows do.
type AbbreviatedKey [3]uint64

// Abbreviate returns the AbbreviatedKey of a row in an order.
func (l *Layout) Abbreviate(by []rowdata.Order, r Row) (key AbbreviatedKey) {
	const size = 8 * len(key)
	var array [4 * size]byte // has room for the column that crosses size, so the key never leaves it
	l.AppendSortKey(array[:0], by, r, size)
	for i := range key {
		key[i] = binary.BigEndian.Uint64(array[8*i:])
	}
	return key
}

// AppendSortKey appends the sort key of a row, of which only the bytes up to a length of size need to be right. Each column has a byte
// that orders NULL against other values, and then the value in a form whose bytes compare correctly. Checkpoints have such keys.
func (l *Layout) AppendSortKey(buf []byte, by []rowdata.Order, r Row, size int) []byte {
	const notNull = 1 // sorts between the bytes of NULLS FIRST and NULLS LAST
	for ; len(by) > 0 && len(buf) < size; by = by[1:] {
		o, at, from := by[0], l.offsets[by[0].Column], len(buf)+1 // the value begins at from, after the null byte
		switch {
		case l.IsNull(r, o.Column):
			buf = append(buf, o.NullByte())
		case l.Form[o.Column] == types.Ints:
			buf = binary.BigEndian.AppendUint64(append(buf, notNull), uint64(*r.Word(at))^rowdata.SignBit)
		case l.Form[o.Column] == types.Floats:
			buf = binary.BigEndian.AppendUint64(append(buf, notNull), rowdata.OrderedFloat(math.Float64frombits(uint64(*r.Word(at)))))
		default:
			text := *r.Text(at)
			buf = rowdata.AppendOrdered(append(buf, notNull), text[:min(len(text), size)])
		}
		o.ApplyDirection(buf[from:])
	}
	return buf
}

// RankEntry is an item of a Top-N's index: the position of a row in its list. The abbreviated key decides most
// comparisons, which then need not read the row.
type RankEntry struct {
	Key AbbreviatedKey
	At  int32
}
