package avro

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/weirstream/weir/sql/types"
)

// This file encodes cells. A function returns false for a value that is invalid or needs a conversion: goavro then
// encodes the row, and all errors come from that path.

type cellWriter struct {
	of   *node // not a union; nil if only NULL can be written
	t    *types.Type
	form types.Physical
	// null and branch are the encoded indexes in a union, or -1.
	null, branch int
	parts        []cellWriter // the fields, or the element
	spans        []span
}

func newCellWriter(n *node, t *types.Type) cellWriter {
	w := cellWriter{t: t, form: t.Physical(), null: -1, branch: -1}
	if n.kind == unionKind {
		null := slices.IndexFunc(n.branches, func(b *node) bool { return b.kind == nullKind })
		if null < 0 || len(n.branches) != 2 {
			return w
		}
		w.null, w.branch, n = 2*null, 2*(1-null), n.branches[1-null]
	}
	if !holds(n, t) {
		return w
	}
	if w.of = n; n.elem != nil {
		w.parts = []cellWriter{newCellWriter(n.elem, t.Elem)}
	}
	for i, f := range n.fields {
		w.parts = append(w.parts, newCellWriter(f.of, &t.Fields[i].Type))
	}
	return w
}

// holds reports whether n stores the values of t without a conversion.
func holds(n *node, t *types.Type) bool {
	switch n.kind {
	case booleanKind:
		return t.Kind == types.Boolean
	case intKind, longKind:
		return t.IsWhole() || t.Kind == types.Date || t.Kind == types.Time || t.IsTimestamp()
	case floatKind:
		return t.Kind == types.Float
	case doubleKind:
		return t.Kind == types.Double
	case stringKind, enumKind:
		return t.IsText()
	case bytesKind:
		return t.IsBytes() && n.logical == "" || t.Kind == types.Decimal && n.logical == "decimal"
	case arrayKind:
		return t.Kind == types.Array
	case mapKind:
		return t.Kind == types.Map && t.Key.IsText()
	case recordKind:
		return t.Kind == types.Row && slices.EqualFunc(n.fields, t.Fields, func(a field, b types.Field) bool { return a.name == b.Name })
	}
	return false
}

func appendBytes(out, b []byte) []byte { return append(binary.AppendVarint(out, int64(len(b))), b...) }

func (w *cellWriter) cell(out []byte, c *Cell) ([]byte, bool) {
	switch {
	case c.Null:
		return append(out, byte(w.null)), w.null >= 0
	case w.of == nil:
		return out, false
	case w.branch >= 0:
		out = append(out, byte(w.branch))
	}
	switch w.of.kind {
	case booleanKind:
		return append(out, byte(c.Int)), true
	case intKind, longKind:
		v := c.Int
		if k := w.t.Kind; k == types.Time {
			v /= 1_000_000
		} else if (k == types.Timestamp || k == types.TimestampLtz) && w.t.Precision <= 3 {
			v = v/1000 + v%1000>>63 // rounded down
		}
		return binary.AppendVarint(out, v), w.of.kind == longKind || v == int64(int32(v))
	case floatKind:
		return binary.LittleEndian.AppendUint32(out, math.Float32bits(float32(math.Float64frombits(uint64(c.Int))))), true
	case doubleKind:
		return binary.LittleEndian.AppendUint64(out, uint64(c.Int)), true
	case stringKind, bytesKind:
		switch {
		case w.t.Kind != types.Decimal:
			return appendBytes(out, c.Bytes), true
		case w.form == types.Ints:
			return appendDecimal(out, types.Of128(c.Int)), true
		}
		return appendDecimal(out, types.UnpackDecimal(stringOf(c.Bytes))), true
	case enumKind:
		i := slices.Index(w.of.symbols, stringOf(c.Bytes))
		return binary.AppendVarint(out, int64(i)), i >= 0
	}
	return w.composite(out, types.NewUnpacker(stringOf(c.Bytes)))
}

// appendDecimal writes big-endian two's complement, in as few bytes as Java's BigInteger takes.
func appendDecimal(out []byte, x types.Int128) []byte {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], uint64(x.Hi))
	binary.BigEndian.PutUint64(b[8:], x.Lo)
	sign := x.Hi >> 63
	size := bits.Len64(x.Lo ^ uint64(sign))
	if x.Hi != sign {
		size = 64 + bits.Len64(uint64(x.Hi^sign))
	}
	return appendBytes(out, b[len(b)-1-size/8:])
}

func (w *cellWriter) element(out []byte, u *types.Unpacker) ([]byte, bool) {
	c := Cell{Null: u.Null()}
	switch {
	case c.Null:
	case w.form == types.Ints:
		c.Int = u.Int(w.t)
	case w.form == types.Floats:
		c.Int = int64(math.Float64bits(u.Float()))
	default:
		c.Bytes = bytesOf(u.Text(w.t))
	}
	return w.cell(out, &c)
}

func (w *cellWriter) composite(out []byte, u types.Unpacker) ([]byte, bool) {
	ok := true
	if w.of.kind == recordKind {
		for i := 0; ok && i < len(w.parts); i++ {
			out, ok = w.parts[i].element(out, &u)
		}
		return out, ok
	}
	count := u.Count()
	if w.spans = w.spans[:0]; count > 0 {
		out = binary.AppendVarint(out, int64(count))
	}
	for range count {
		entry := span{from: len(out)}
		if w.of.kind == mapKind {
			if u.Null() {
				return out, false
			}
			entry.key = bytesOf(u.Text(w.t.Key))
			out = appendBytes(out, entry.key)
		}
		if out, ok = w.parts[0].element(out, &u); !ok {
			return out, false
		}
		if entry.to = len(out); w.of.kind == mapKind {
			w.spans = append(w.spans, entry)
		}
	}
	out, ok = sortEntries(out, w.spans)
	return append(out, 0), ok
}
