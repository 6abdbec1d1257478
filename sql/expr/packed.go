package expr

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// Functions of collections move elements in their packed form, which begins with the flag for NULL, so that they box no value.
// A map is a list of keys and values in turns.

const (
	nullElement = "\x00"
	present     = 1 // begins all other elements
)

// elements returns the elements of argument i, an ARRAY or a MAP. They are valid until the next call.
func (r *row) elements(i int) []string {
	r.parts = r.appendElements(r.parts[:0], i)
	return r.parts
}

// allElements is elements for all arguments, one after the other.
func (r *row) allElements() []string {
	r.parts = r.parts[:0]
	for i := range r.args {
		r.parts = r.appendElements(r.parts, i)
	}
	return r.parts
}

func (r *row) appendElements(list []string, i int) []string {
	t := &r.types[i]
	count, rest := cutCount(r.text(i))
	r.checkElements(len(list) + count)
	for ; count > 0; count-- {
		if t.Kind == types.Map {
			n := elementSize(t.Key, rest)
			list, rest = append(list, rest[:n]), rest[n:]
		}
		n := elementSize(t.Elem, rest)
		list, rest = append(list, rest[:n]), rest[n:]
	}
	return list
}

// cutCount splits a packed collection into its count and its elements.
func cutCount(s string) (count int, elements string) {
	if s != "" && s[0] < 0x80 {
		return int(s[0]), s[1:]
	}
	u := types.NewUnpacker(s)
	count = u.Count()
	return count, u.Rest()
}

// open is cutCount for argument i, within the limit.
func (r *row) open(i int) (count int, elements string) {
	count, elements = cutCount(r.text(i))
	r.checkElements(count)
	return count, elements
}

// collection begins a result for frozen. It has the count, and room to append exactly size bytes.
func (r *row) collection(count, size int) []byte {
	r.reserve(binary.MaxVarintLen32 + int64(size))
	return binary.AppendUvarint(r.alloc((bits.Len(uint(count)|1)+6)/7 + size)[:0], uint64(count))
}

// skipElements returns what follows the first n elements of s.
func skipElements(t *types.Type, s string, n int) string {
	for range n {
		s = s[elementSize(t, s):]
	}
	return s
}

// isString reports whether t is a string, without the copy that t.IsText makes.
func isString(t *types.Type) bool { return t.Kind == types.Varchar || t.Kind == types.Char }

// elementSize returns the length of the element with which s begins.
func elementSize(t *types.Type, s string) int {
	if isString(t) && len(s) > 1 && s[0] == present && s[1] < 0x80 {
		return min(2+int(s[1]), len(s))
	}
	u := types.NewUnpacker(s)
	return len(u.Element(t))
}

// appendArgument appends argument i as an element.
func (r *row) appendArgument(b []byte, i int) []byte {
	t, c, at := &r.types[i], r.args[i], int(r.at)
	if t.Kind == types.Null || c.Null(at) {
		return append(b, nullElement...)
	}
	switch t.Kind {
	case types.Char, types.Varchar, types.Binary, types.Varbinary:
		s := c.Texts[at]
		r.reserve(int64(len(b) + len(s)))
		if len(s) < 0x80 {
			return append(append(b, present, byte(len(s))), s...)
		}
		return appendText(b, s)
	case types.TinyInt, types.SmallInt, types.Int, types.BigInt, types.Date, types.Time, types.Timestamp, types.TimestampLtz:
		return types.AppendIntElement(b, c.Ints[at])
	case types.Array, types.Map, types.Row:
		r.reserve(int64(len(b) + len(c.Texts[at])))
		return append(append(b, present), c.Texts[at]...)
	}
	if t.Physical() == types.Texts {
		r.reserve(int64(len(b) + len(r.text(i))))
	}
	return types.AppendElement(b, t, r.value(i))
}

// element returns argument i as an element. A function may use it for only one argument. Equal arguments in consecutive rows
// share the memory, and a constant is packed once.
func (r *row) element(i int) string {
	if _, constant := r.call.Args[i].(*Literal); constant && r.last != "" {
		return r.last
	}
	r.bytes = r.appendArgument(r.buffer(), i)
	if r.last != string(r.bytes) {
		r.last = string(r.bytes)
	}
	return r.last
}

func appendText(b []byte, s string) []byte {
	return append(binary.AppendUvarint(append(b, present), uint64(len(s))), s...)
}

func appendNullableText(b []byte, s string, ok bool) []byte {
	if !ok {
		return append(b, nullElement...)
	}
	return appendText(b, s)
}

// counted begins a result that has n elements or entries.
func (r *row) counted(n int) []byte { return binary.AppendUvarint(r.direct(), uint64(n)) }

func (r *row) packArray(elements []string) string { return r.pack(len(elements), elements) }

func (r *row) pack(n int, elements []string) string {
	size := 0
	for _, e := range elements {
		size += len(e)
	}
	b := r.collection(n, size)
	for _, e := range elements {
		b = append(b, e...)
	}
	return frozen(b)
}

// packMap writes over pairs. A repeated key keeps its first place and gets its last value.
func (r *row) packMap(key *types.Type, pairs []string) string {
	kept := pairs[:0]
	for pair := pairs; len(pair) > 1; pair = pair[2:] {
		i := 0
		for i < len(kept) && !equalElements(key, kept[i], pair[0]) {
			i += 2
		}
		if i == len(kept) {
			kept = append(kept, pair[0], pair[1])
		} else {
			kept[i+1] = pair[1]
		}
	}
	return r.pack(len(kept)/2, kept)
}

// equalElements is types.Equal. Only -0.0 and the order of a map give equal values different bytes.
func equalElements(t *types.Type, a, b string) bool {
	switch t.Kind {
	case types.Float, types.Double, types.Array, types.Map, types.Multiset, types.Row:
		return a == b || types.Equal(*t, boxed(t, a), boxed(t, b))
	}
	return equalBytes(a, b)
}

// equalBytes is a == b. The comparison of the last bytes mostly saves a call.
func equalBytes(a, b string) bool {
	return len(a) == len(b) && (a == "" || a[len(a)-1] == b[len(a)-1]) && a == b
}

// compareElements is types.Compare for two elements that are not NULL.
func compareElements(t *types.Type, a, b string) int {
	if isString(t) && len(a) > 2 && len(b) > 2 && a[1]|b[1] < 0x80 && a[2] != b[2] {
		return int(a[2]) - int(b[2]) // the first bytes of two short strings decide
	}
	x, y := types.NewUnpacker(a[1:]), types.NewUnpacker(b[1:])
	switch t.Kind {
	case types.Char, types.Varchar, types.Binary, types.Varbinary, types.Decimal: // packed decimals sort as their values do
		return strings.Compare(x.Text(t), y.Text(t))
	case types.Float, types.Double:
		return types.CompareFloats(x.Float(), y.Float())
	case types.TinyInt, types.SmallInt, types.Int, types.BigInt, types.Date, types.Time, types.Timestamp, types.TimestampLtz:
		return cmp.Compare(x.Int(t), y.Int(t))
	}
	return types.Compare(*t, x.Value(t), y.Value(t))
}

func boxed(t *types.Type, element string) types.Value {
	if u := types.NewUnpacker(element); !u.Null() {
		return u.Value(t)
	}
	return nil
}

// fewElements is up to where a search is quicker than a hash table.
const fewElements = 16

// distinctElements keeps the first of the elements that have the same bytes. It writes over its argument.
func distinctElements(elements []string) []string {
	kept := elements[:0]
	var seen map[string]bool
	if len(elements) > fewElements {
		seen = make(map[string]bool, len(elements))
	}
	for _, e := range elements {
		if seen[e] || seen == nil && slices.Contains(kept, e) {
			continue
		}
		if kept = append(kept, e); seen != nil {
			seen[e] = true
		}
	}
	return kept
}

// elementReader is the function whose result is an element of type t. find returns bytes that begin with it.
func elementReader(t *types.Type, find func(r *row) string) any {
	switch t.Physical() {
	case types.Ints:
		return intFunc(func(r *row) int64 {
			if u := types.NewUnpacker(find(r)); !u.Null() {
				return u.Int(t)
			}
			r.setNull()
			return 0
		})
	case types.Floats:
		return floatFunc(func(r *row) float64 {
			if u := types.NewUnpacker(find(r)); !u.Null() {
				return u.Float()
			}
			r.setNull()
			return 0
		})
	}
	return textFunc(func(r *row) string {
		if u := types.NewUnpacker(find(r)); !u.Null() {
			return u.Text(t)
		}
		r.setNull()
		return ""
	})
}
