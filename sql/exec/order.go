package exec

import (
	"cmp"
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

// nullByte is a null in an orderKey. Other values begin with 1.
func (o Order) nullByte() byte {
	if o.NullsLast {
		return 2
	}
	return 0
}

// direct inverts the bytes of a value if the order descends.
func (o Order) direct(value []byte) {
	for i := 0; o.Desc && i < len(value); i++ {
		value[i] = ^value[i]
	}
}

// orderKey packs the columns of an ORDER BY so that bytes compare as rows do.
type orderKey struct {
	by    []Order
	types []types.Type
}

func newOrderKey(by []Order, columns []types.Type) orderKey {
	k := orderKey{by: by}
	for _, o := range by {
		k.types = append(k.types, columns[o.Column])
	}
	return k
}

const signBit = 1 << 63

// append packs row i behind buf: a byte that places nulls, then the value, all bits turned over where the order descends.
func (k *orderKey) append(buf []byte, b *column.Batch, i int) []byte {
	for n, o := range k.by {
		c := &b.Columns[o.Column]
		if c.Nulls != nil && c.Null(i) {
			buf = append(buf, o.nullByte())
			continue
		}
		buf = append(buf, 1)
		from := len(buf)
		switch k.types[n].Physical() {
		case types.Ints:
			buf = binary.BigEndian.AppendUint64(buf, uint64(c.Ints[i])^signBit)
		case types.Floats:
			buf = binary.BigEndian.AppendUint64(buf, orderedFloat(c.Floats[i]))
		default:
			buf = appendOrdered(buf, c.Texts[i])
		}
		o.direct(buf[from:])
	}
	return buf
}

// orderedFloat has the order of floats, NaN above all.
func orderedFloat(v float64) uint64 {
	u := floatBits(v)
	if v == 0 {
		u = math.Float64bits(0)
	}
	if u&signBit != 0 {
		return ^u
	}
	return u | signBit
}

// appendOrdered writes a text with an end that is less than any byte that may follow.
func appendOrdered(buf []byte, s string) []byte {
	for i := range len(s) {
		if s[i] == 0 {
			buf = append(buf, 0, 1)
		} else {
			buf = append(buf, s[i])
		}
	}
	return append(buf, 0, 0)
}

// rankedRow is a packed row with its orderKey.
type rankedRow struct{ order, row string }

// splitRanked copies an orderKey of so many bytes and the row behind it, in one allocation.
func splitRanked(both []byte, orderBytes int) rankedRow {
	s := string(both)
	return rankedRow{s[:orderBytes], s[orderBytes:]}
}

func appendRanked(buf []byte, rows []rankedRow) []byte {
	buf = appendInt(buf, int64(len(rows)))
	for _, r := range rows {
		buf = appendText(appendText(buf, r.order), r.row)
	}
	return buf
}

func readRanked(d *decoder) (rows []rankedRow) {
	for range d.count() {
		rows = append(rows, rankedRow{d.text(), d.text()})
	}
	return rows
}

// compare orders two stored rows as their orderKeys would.
func (l *layout) compare(by []Order, a, b storedRow) int {
	l.visits++
	for _, o := range by {
		c, at := 0, l.at[o.Column]
		switch x, y := l.null(a, o.Column), l.null(b, o.Column); {
		case x != y && x == o.NullsLast:
			return 1
		case x != y:
			return -1
		case l.form[o.Column] == types.Ints:
			c = cmp.Compare(*a.word(at), *b.word(at))
		case l.form[o.Column] == types.Floats:
			c = cmp.Compare(orderedFloat(math.Float64frombits(uint64(*a.word(at)))), orderedFloat(math.Float64frombits(uint64(*b.word(at)))))
		default:
			c = strings.Compare(*a.text(at), *b.text(at))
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

// abbreviatedKey is the start of an orderKey, as big-endian words. Where two differ, they compare as their rows do.
type abbreviatedKey [3]uint64

func (l *layout) abbreviate(by []Order, r storedRow) (key abbreviatedKey) {
	const size = 8 * len(key)
	var room [4 * size]byte
	buf := room[:0]
	for ; len(by) > 0 && len(buf) < size; by = by[1:] {
		o, at, from := by[0], l.at[by[0].Column], len(buf)+1
		switch {
		case l.null(r, o.Column):
			buf = append(buf, o.nullByte())
		case l.form[o.Column] == types.Ints:
			buf = binary.BigEndian.AppendUint64(append(buf, 1), uint64(*r.word(at))^signBit)
		case l.form[o.Column] == types.Floats:
			buf = binary.BigEndian.AppendUint64(append(buf, 1), orderedFloat(math.Float64frombits(uint64(*r.word(at)))))
		default:
			text := *r.text(at)
			buf = appendOrdered(append(buf, 1), text[:min(len(text), size)])
		}
		o.direct(buf[from:])
	}
	for i := range key {
		key[i] = binary.BigEndian.Uint64(room[8*i:])
	}
	return key
}
