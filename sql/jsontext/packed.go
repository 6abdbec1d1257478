package jsontext

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/numtext"
	"github.com/weirstream/weir/sql/types"
)

// Writer writes packed values of one type as Append writes the result of Of, but builds no tree. It serves one goroutine.
type Writer struct {
	t     *types.Type
	text  bool      // t is a string type
	parts []*Writer // the fields of a ROW, the element of an ARRAY, or the value of a MAP
	order []int     // the fields of a ROW by name; of equal names only the last
	// Scratch memory for one value.
	fields  []string
	entries []mapEntry
}

// mapEntry locates an entry in a packed MAP. Its key ends where its value begins.
type mapEntry struct {
	head       uint64 // the first bytes of the key, in big-endian order
	key, value int32
}

// maxWritten is the size in bytes of the input and the output up to which a Writer works. A caller measures larger
// results with Size before it builds them.
const maxWritten = 1 << 20

// plainScale is the largest scale with which no DECIMAL gets an exponent.
const plainScale = 6

// NewWriter returns a Writer for values of type t.
func NewWriter(t *types.Type) *Writer {
	w := &Writer{t: t, text: t.IsText(), fields: make([]string, len(t.Fields))}
	if t.Kind == types.Array || t.Kind == types.Map && t.Key.IsText() {
		w.parts = []*Writer{NewWriter(t.Elem)}
	}
	for i := range t.Fields {
		w.parts, w.order = append(w.parts, NewWriter(&t.Fields[i].Type)), append(w.order, i)
	}
	slices.SortFunc(w.order, func(a, b int) int { return cmp.Or(cmp.Compare(t.Fields[a].Name, t.Fields[b].Name), b-a) })
	w.order = slices.CompactFunc(w.order, func(a, b int) bool { return t.Fields[a].Name == t.Fields[b].Name })
	return w
}

// Append appends a packed collection or row. It reports false if that is large, has a repeated key, or if JSON cannot
// hold it.
func (w *Writer) Append(b []byte, packed string) ([]byte, bool) {
	if len(packed) > maxWritten {
		return b, false
	}
	u := types.NewUnpacker(packed)
	return w.value(b, &u)
}

// AppendDecimal appends a DECIMAL of 64 bits. It returns b and false if that may need an exponent.
func AppendDecimal(b []byte, x types.Int128, scale int) ([]byte, bool) {
	if v, small := x.Int64(); small && v != math.MinInt64 && scale <= plainScale {
		return numtext.AppendDecimal(b, v, scale, true), true
	}
	return b, false
}

func (w *Writer) element(b []byte, u *types.Unpacker) ([]byte, bool) {
	if u.Null() {
		return append(b, "null"...), true
	}
	return w.value(b, u)
}

func (w *Writer) value(b []byte, u *types.Unpacker) (_ []byte, ok bool) {
	if len(b) > maxWritten {
		return b, false
	}
	start := *u
	switch w.t.Kind {
	case types.Char, types.Varchar:
		return AppendString(b, u.Text(w.t)), true
	case types.TinyInt, types.SmallInt, types.Int, types.BigInt:
		return numtext.AppendInt(b, u.Int(w.t)), true
	case types.Float, types.Double:
		b, ok = numtext.AppendDouble(b, u.Float())
	case types.Decimal:
		b, ok = AppendDecimal(b, types.UnpackDecimal(u.Text(w.t)), w.t.Scale)
	case types.Array:
		return w.array(b, u)
	case types.Row:
		return w.row(b, u)
	case types.Map:
		if w.parts != nil {
			return w.object(b, u)
		}
	}
	if ok {
		return b, true
	}
	*u = start
	tree, ok := Of(*w.t, u.Value(w.t))
	return Append(b, tree), ok
}

// closed replaces the comma after the last item, if there is one, by a bracket.
func closed(b []byte, bracket byte) []byte {
	if b[len(b)-1] == ',' {
		b = b[:len(b)-1]
	}
	return append(b, bracket)
}

func (w *Writer) array(b []byte, u *types.Unpacker) ([]byte, bool) {
	b = append(b, '[')
	for range u.Count() {
		out, ok := w.parts[0].element(b, u)
		if !ok {
			return out, false
		}
		b = append(out, ',')
	}
	return closed(b, ']'), true
}

// member appends a key, the element with which packed begins, and a comma.
func (w *Writer) member(b []byte, key, packed string) ([]byte, bool) {
	b = append(AppendString(b, key), ':')
	if text, _, short := types.CutShortText(packed); short && w.text && len(b) <= maxWritten {
		return append(AppendString(b, text), ','), true
	}
	u := types.NewUnpacker(packed)
	b, ok := w.element(b, &u)
	return append(b, ','), ok
}

func (w *Writer) row(b []byte, u *types.Unpacker) (_ []byte, ok bool) {
	for i, field := range w.parts {
		w.fields[i] = u.Element(field.t)
	}
	b = append(b, '{')
	for _, i := range w.order {
		b, ok = w.parts[i].member(b, w.t.Fields[i].Name, w.fields[i])
		if !ok {
			return b, false
		}
	}
	return closed(b, '}'), true
}

// locate reads a MAP, and returns the positions of its entries within u.Rest(). It reports false for a NULL key.
func (w *Writer) locate(u *types.Unpacker) ([]mapEntry, bool) {
	packed, entries := u.Rest(), w.entries[:0]
	n := u.Count()
	rest := u.Rest()
	for range n {
		key, value, short := types.CutShortText(rest)
		if !short {
			long := types.NewUnpacker(rest)
			if long.Null() {
				return nil, false
			}
			key = long.Text(w.t.Key)
			value = long.Rest()
		}
		at := len(packed) - len(value)
		entries = append(entries, mapEntry{head(packed[at-len(key):], len(key)), int32(at - len(key)), int32(at)})
		_, rest, short = types.CutShortText(value)
		if !short || !w.parts[0].text {
			other := types.NewUnpacker(value)
			other.Skip(w.t.Elem)
			rest = other.Rest()
		}
	}
	*u, w.entries = types.NewUnpacker(rest), entries
	return entries, true
}

func (w *Writer) object(b []byte, u *types.Unpacker) (_ []byte, ok bool) {
	packed := u.Rest()
	entries, ok := w.locate(u)
	if !ok {
		return b, false
	}
	sortEntries(entries, packed)
	b = append(b, '{')
	for i, e := range entries {
		if i+1 < len(entries) && e.head == entries[i+1].head && e.keyIn(packed) == entries[i+1].keyIn(packed) {
			return b, false
		}
		b, ok = w.parts[0].member(b, e.keyIn(packed), packed[e.value:])
		if !ok {
			return b, false
		}
	}
	return closed(b, '}'), true
}

func (e mapEntry) keyIn(packed string) string { return packed[e.key:e.value] }

// head returns mapEntry.head for the key s[:size].
func head(s string, size int) uint64 {
	var first [8]byte
	if len(s) >= len(first) {
		copy(first[:], s[:len(first)]) // a single move
	} else {
		copy(first[:], s)
	}
	return binary.BigEndian.Uint64(first[:]) &^ (math.MaxUint64 >> (8 * uint(size)))
}

// sortEntries is a stable sort by key.
func sortEntries(entries []mapEntry, packed string) {
	const few = 32 // up to which an insertion sort is faster
	if len(entries) > few {
		slices.SortStableFunc(entries, func(a, b mapEntry) int { return strings.Compare(a.keyIn(packed), b.keyIn(packed)) })
		return
	}
	for i, e := range entries {
		for ; i > 0 && (entries[i-1].head > e.head || entries[i-1].head == e.head && entries[i-1].keyIn(packed) > e.keyIn(packed)); i-- {
			entries[i] = entries[i-1]
		}
		entries[i] = e
	}
}
