package formats

import (
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/internal/bytescan"
	"github.com/weirstream/weir/internal/jsonscan"
	"github.com/weirstream/weir/sql/types"
)

// This file has the fast path of JSON for ROW, ARRAY and MAP, which makes their packed form without boxed values. Positions and errors
// are as in jsonquick.go.

// valueParser parses the values of one type.
type valueParser struct {
	quickParser
	t       *types.Type
	exact   bool          // it is an integer, or a DECIMAL whose scale is at most quickDigits
	opening byte          // the bracket of a value for composite; 0 for other types
	parts   []valueParser // the fields of a ROW, the element of an ARRAY, or the value of a MAP
	shape   *shape        // of a ROW
	keys    *mapKeys      // of a MAP
	strings dictionary    // of a column
	// from and to delimit the value of a field in the output, while its row is parsed. Both are 0 for an absent field.
	from, to int
}

func newValueParser(t *types.Type, iso bool) valueParser {
	p := valueParser{quickParser: newQuickParser(*t, iso), t: t}
	p.exact = p.kind == quickInt || p.kind == quickDecimal && p.scale <= quickDigits
	switch {
	case t.Kind == types.Array:
		p.opening, p.parts = '[', []valueParser{newValueParser(t.Elem, iso)}
	case t.Kind == types.Map && t.Key.IsText():
		p.opening, p.parts, p.keys = '{', []valueParser{newValueParser(t.Elem, iso)}, &mapKeys{}
	case t.Kind == types.Row:
		fields := map[string]int{}
		for i := range t.Fields {
			if _, repeated := fields[t.Fields[i].Name]; !repeated {
				fields[t.Fields[i].Name] = i
			}
			p.parts = append(p.parts, newValueParser(&t.Fields[i].Type, iso))
		}
		p.opening, p.shape = '{', newShape(fields)
	}
	return p
}

// composite appends the value whose opening bracket is at i.
func (p *valueParser) composite(r *jsonRow, out []byte, i int) ([]byte, int) {
	switch p.t.Kind {
	case types.Row:
		return p.row(r, out, i)
	case types.Array:
		return p.array(r, out, i)
	}
	return p.entries(r, out, i)
}

// blanks passes over white space.
func (x *indexed) blanks(i int) int {
	for c := x.Byte(i); c <= ' ' && (c == ' ' || c == '\n' || c == '\t' || c == '\r'); c = x.Byte(i) {
		i++
	}
	return i
}

// setUvarint replaces the byte at i, which is room enough for most counts and lengths.
func setUvarint(b []byte, i, n int) []byte {
	if n < 0x80 {
		b[i] = byte(n)
		return b
	}
	var room [binary.MaxVarintLen64]byte
	return slices.Replace(b, i, i+1, binary.AppendUvarint(room[:0], uint64(n))...)
}

func (p *valueParser) array(r *jsonRow, out []byte, i int) ([]byte, int) {
	x, start := &r.text, len(out)
	out = append(out, 0)
	if i = x.blanks(i + 1); x.Byte(i) == ']' {
		return out, i + 1
	}
	for n := 1; ; n++ {
		if out, i = p.parts[0].element(r, out, i); i < 0 {
			return out, -1
		}
		if i = x.blanks(i); x.Byte(i) == ']' {
			return setUvarint(out, start, n), i + 1
		}
		if x.Byte(i) != ',' {
			return out, -1
		}
		i = x.blanks(i + 1)
	}
}

// mapKeys finds a repeated key in the MAP that is being parsed.
type mapKeys struct {
	slots [256]uint8                  // an open hash table of indexes into spans, plus 1
	spans [128]struct{ from, to int } // of each key in the output
}

// add records key n, which is the packed element out[from:]. It returns false if that is repeated.
func (k *mapKeys) add(n int, out []byte, from int) bool {
	key := out[from:]
	sample := uint32(key[len(key)-1]) | uint32(key[len(key)-2])<<8 | uint32(key[len(key)/2])<<16 | uint32(len(key))<<24
	slot := uint8(sample * 0x9e3779b1 >> 24)
	for ; k.slots[slot] != 0; slot++ {
		if other := k.spans[k.slots[slot]-1]; string(out[other.from:other.to]) == string(key) {
			return false
		}
	}
	k.slots[slot], k.spans[n].from, k.spans[n].to = uint8(n+1), from, len(out)
	return true
}

// entries reads a MAP. It leaves one with a repeated key, or with too many keys to search for that, to the general path.
func (p *valueParser) entries(r *jsonRow, out []byte, i int) ([]byte, int) {
	x, start := &r.text, len(out)
	out = append(out, 0)
	if i = x.blanks(i + 1); x.Byte(i) == '}' {
		return out, i + 1
	}
	clear(p.keys.slots[:])
	for n := 0; n < len(p.keys.spans) && x.Byte(i) == '"'; n++ {
		from := len(out)
		if out, i = x.textElement(out, i+1); i < 0 {
			break
		}
		if !p.keys.add(n, out, from) {
			break
		}
		if i = x.blanks(i); x.Byte(i) != ':' {
			break
		}
		if out, i = p.parts[0].element(r, out, x.blanks(i+1)); i < 0 {
			break
		}
		if i = x.blanks(i); x.Byte(i) == '}' {
			return setUvarint(out, start, n+1), i + 1
		}
		if x.Byte(i) != ',' {
			break
		}
		i = x.blanks(i + 1)
	}
	return out, -1
}

func (p *valueParser) row(r *jsonRow, out []byte, i int) ([]byte, int) {
	for k := range p.parts {
		p.parts[k].from, p.parts[k].to = 0, 0
	}
	x, start, next, inOrder := &r.text, len(out), 0, true
	for m := &p.shape.start; m.field != closing; {
		if m = p.shape.follow(m, &x.JSON, i); m == nil {
			return out, -1
		}
		if i += m.size; m.field == unread {
			i = x.skip(i)
		} else if m.field >= 0 {
			f := &p.parts[m.field]
			f.from = len(out)
			out, i = f.element(r, out, i)
			f.to, inOrder, next = len(out), inOrder && m.field == next, m.field+1
		}
		if i < 0 {
			return out, -1
		}
	}
	if inOrder && next == len(p.parts) {
		return out, i
	}
	end := len(out)
	for k := range p.parts {
		if f := &p.parts[k]; f.to == 0 {
			out = append(out, 0)
		} else {
			out = append(out, out[f.from:f.to]...)
		}
	}
	return slices.Delete(out, start, end), i
}

// textElement appends the string whose first character is at i as a field or an element.
func (x *indexed) textElement(out []byte, i int) ([]byte, int) {
	end := x.Stop(i)
	if x.Byte(end) == '"' {
		const room = 2 + bytescan.Slack // for the flag, the length and a short string
		if n := len(out); end-i <= bytescan.Slack && cap(out)-n >= room {
			element, text := out[n:n+room], x.Bytes(i)
			element[0], element[1] = 1, byte(end-i)
			*(*[16]byte)(element[2:]) = [16]byte(text[:]) // larger copies would call memmove
			*(*[16]byte)(element[18:]) = [16]byte(text[16:])
			return out[:n+2+end-i], end + 1
		}
		return x.Append(binary.AppendUvarint(append(out, 1), uint64(end-i)), i, end), end + 1
	}
	if end = x.Quote(end); x.Byte(end) != '"' {
		return out, -1
	}
	start := len(out) + 2
	out = x.unescape(append(out, 1, 0), i, end)
	return setUvarint(out, start-1, len(out)-start), end + 1
}

// element appends the value at i as a field or an element.
func (p *valueParser) element(r *jsonRow, out []byte, i int) ([]byte, int) {
	x := &r.text
	switch c := x.Byte(i); {
	case c == '"' && p.kind == quickText:
		return x.textElement(out, i+1)
	case x.isNull(i):
		return append(out, 0), i + len("null")
	case p.opening == 0:
		if v, end := x.scalar(&p.quickParser, i); end >= 0 {
			return p.appendScalar(out, v), end
		}
	case p.opening == c:
		return p.composite(r, append(out, 1), i)
	}
	var v jsonscan.Token
	if i = x.token(i, &v); i < 0 {
		return out, -1
	}
	boxed, err := r.value(*p.t, v, "")
	if err != nil { // the general decoder reads the message again, and reports it
		return out, -1
	}
	return types.AppendElement(out, p.t, boxed), i
}

// appendScalar appends a result of parse as a field or an element.
func (p *valueParser) appendScalar(out []byte, v int64) []byte {
	switch p.kind {
	case quickBoolean:
		return append(out, 1, byte(v))
	case quickDouble:
		return binary.BigEndian.AppendUint64(append(out, 1), uint64(v))
	case quickDecimal:
		return append(append(out, 1), p.packer.Pack(types.Of128(v))...)
	}
	return types.AppendIntElement(out, v)
}
