package rowstore

import (
	"cmp"
	"encoding/binary"
	"math"
	"strings"

	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// IndexHash is 31 bits of the hash of a row, so that it fits the lower half of a suffix. Checkpoints depend on it.
func (l *Layout) IndexHash(r Row) int64 { return int64(l.hash(r) >> 33) }

// Bytes is about the memory of a row.
func (l *Layout) Bytes(r Row) int {
	const textHeader = 16
	n := 8*l.Words + textHeader*l.Texts
	for k := range l.Texts {
		n += len(*r.Text(k))
	}
	return n
}

// Compare orders two stored rows as their orderKeys would.
func (l *Layout) Compare(by []rowdata.Order, a, b Row) int {
	l.Visits++
	for _, o := range by {
		c, at := 0, l.offsets[o.Column]
		switch x, y := l.IsNull(a, o.Column), l.IsNull(b, o.Column); {
		case x != y && x == o.NullsLast:
			return 1
		case x != y:
			return -1
		case l.Form[o.Column] == types.Ints:
			c = cmp.Compare(*a.Word(at), *b.Word(at))
		case l.Form[o.Column] == types.Floats:
			c = cmp.Compare(rowdata.OrderedFloat(math.Float64frombits(uint64(*a.Word(at)))), rowdata.OrderedFloat(math.Float64frombits(uint64(*b.Word(at)))))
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

// AbbreviatedKey is the start of an SortKey, as big-endian words. Where two differ, they compare as their rows do.
type AbbreviatedKey [3]uint64

func (l *Layout) Abbreviate(by []rowdata.Order, r Row) (key AbbreviatedKey) {
	const size = 8 * len(key)
	var room [4 * size]byte
	buf := room[:0]
	for ; len(by) > 0 && len(buf) < size; by = by[1:] {
		o, at, from := by[0], l.offsets[by[0].Column], len(buf)+1
		switch {
		case l.IsNull(r, o.Column):
			buf = append(buf, o.NullByte())
		case l.Form[o.Column] == types.Ints:
			buf = binary.BigEndian.AppendUint64(append(buf, 1), uint64(*r.Word(at))^rowdata.SignBit)
		case l.Form[o.Column] == types.Floats:
			buf = binary.BigEndian.AppendUint64(append(buf, 1), rowdata.OrderedFloat(math.Float64frombits(uint64(*r.Word(at)))))
		default:
			text := *r.Text(at)
			buf = rowdata.AppendOrdered(append(buf, 1), text[:min(len(text), size)])
		}
		o.ApplyDirection(buf[from:])
	}
	for i := range key {
		key[i] = binary.BigEndian.Uint64(room[8*i:])
	}
	return key
}

// RankEntry is the position of a row in the list. Its abbreviated key decides most comparisons, which then need not read the row.
type RankEntry struct {
	Key AbbreviatedKey
	At  int32
}
