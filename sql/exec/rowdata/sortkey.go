package rowdata

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Order is one column of ORDER BY.
type Order struct {
	Column    int
	Desc      bool
	NullsLast bool
}

// NullByte returns the byte that stands for null in a sort key. Other values begin with 1.
func (o Order) NullByte() byte {
	if o.NullsLast {
		return 2
	}
	return 0
}

// ApplyDirection inverts the bytes of a value if the order is descending.
func (o Order) ApplyDirection(value []byte) {
	for i := 0; o.Desc && i < len(value); i++ {
		value[i] = ^value[i]
	}
}

// SortKeyEncoder encodes the columns of an ORDER BY so that the bytes compare as the rows do.
type SortKeyEncoder struct {
	by    []Order
	types []types.Type
}

// NewSortKeyEncoder returns the encoder for an order of rows with these columns.
func NewSortKeyEncoder(by []Order, columns []types.Type) SortKeyEncoder {
	k := SortKeyEncoder{by: by}
	for _, o := range by {
		k.types = append(k.types, columns[o.Column])
	}
	return k
}

// SignBit is flipped in an integer so that it compares correctly as an unsigned one.
const SignBit = 1 << 63

// Append appends the sort key of row i to buf. Each column has a byte that orders nulls, and then its value, which is
// inverted if the order is descending.
func (k *SortKeyEncoder) Append(buf []byte, b *column.Batch, i int) []byte {
	for n, o := range k.by {
		c := &b.Columns[o.Column]
		if c.Nulls != nil && c.Null(i) {
			buf = append(buf, o.NullByte())
			continue
		}
		buf = append(buf, 1)
		from := len(buf)
		switch k.types[n].Physical() {
		case types.Ints:
			buf = binary.BigEndian.AppendUint64(buf, uint64(c.Ints[i])^SignBit)
		case types.Floats:
			buf = binary.BigEndian.AppendUint64(buf, OrderedFloat(c.Floats[i]))
		default:
			buf = AppendOrdered(buf, c.Texts[i])
		}
		o.ApplyDirection(buf[from:])
	}
	return buf
}

// OrderedFloat maps a float to an integer with the same order. NaN is the largest value, and -0 equals 0.
func OrderedFloat(v float64) uint64 {
	u := FloatBits(v)
	if v == 0 {
		u = math.Float64bits(0)
	}
	if u&SignBit != 0 {
		return ^u
	}
	return u | SignBit
}

// AppendOrdered appends a string so that it sorts before any longer string that begins with it. A zero byte is escaped
// as 0 1, and 0 0 ends the string.
func AppendOrdered(buf []byte, s string) []byte {
	for i := range len(s) {
		if s[i] == 0 {
			buf = append(buf, 0, 1)
		} else {
			buf = append(buf, s[i])
		}
	}
	return append(buf, 0, 0)
}

// SortedRow is a packed row with its sort key, which a SortKeyEncoder has written.
type SortedRow struct{ SortKey, Row string }

// SplitSortedRow makes a SortedRow with one allocation. both is a sort key of orderBytes bytes, followed by a packed
// row.
func SplitSortedRow(both []byte, orderBytes int) SortedRow {
	s := string(both)
	return SortedRow{s[:orderBytes], s[orderBytes:]}
}

// AppendSortedRows appends the encoding of a list of rows to buf.
func AppendSortedRows(buf []byte, rows []SortedRow) []byte {
	buf = AppendInt(buf, int64(len(rows)))
	for _, r := range rows {
		buf = AppendText(AppendText(buf, r.SortKey), r.Row)
	}
	return buf
}

// ReadSortedRows reads what AppendSortedRows has written.
func ReadSortedRows(d *Decoder) (rows []SortedRow) {
	for range d.Count() {
		rows = append(rows, SortedRow{d.Text(), d.Text()})
	}
	return rows
}

// CompareSortedRows compares two rows by their sort keys.
func CompareSortedRows(a, b SortedRow) int { return strings.Compare(a.SortKey, b.SortKey) }
