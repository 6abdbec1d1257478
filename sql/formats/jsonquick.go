package formats

import (
	"encoding/binary"
	"math/bits"
	"unsafe"

	"github.com/weirstream/weir/internal/bytescan"
	"github.com/weirstream/weir/internal/jsonscan"
	"github.com/weirstream/weir/sql/types"
)

// This file has the fast path of reading JSON objects. It works on an index of the message, and on positions in that. A function returns
// the position after what it has read, or -1 for any error: the general path then reads the object again, and reports the error.

// indexed is the message that is being read.
type indexed struct {
	indexedText
	// aside is the other of two texts: the message, and a row that was rewritten from it. A message may have many such rows,
	// and must not be indexed again after each.
	aside  indexedText
	inside bool // the current text is such a row
}

type indexedText struct {
	bytescan.JSON
	source []byte // of which JSON has a copy; nil between messages
	usable bool
}

// find returns the position of part in the source, or -1.
func (t *indexedText) find(part []byte) int {
	at := uintptr(unsafe.Pointer(unsafe.SliceData(part))) - uintptr(unsafe.Pointer(unsafe.SliceData(t.source)))
	if at >= uintptr(len(t.source)) || int(at)+len(part) > len(t.source) {
		return -1
	}
	return int(at)
}

func (x *indexed) swap() { x.indexedText, x.aside, x.inside = x.aside, x.indexedText, !x.inside }

// locate returns the position of the start of part in the index, or -1. It indexes part unless that is within a current source.
func (x *indexed) locate(part []byte) int {
	at := x.find(part)
	if at < 0 && x.source != nil && (!x.inside || x.aside.find(part) >= 0) {
		x.swap()
		at = x.find(part)
	}
	if at < 0 {
		at, x.source, x.usable = 0, part, x.Load(part)
	}
	if !x.usable {
		return -1
	}
	return at
}

// release must end each message, because the next one may have the same address.
func (x *indexed) release() {
	if x.inside {
		x.swap()
	}
	x.source, x.aside.source = nil, nil
}

// token reads any value with the general scanner.
func (x *indexed) token(i int, v *jsonscan.Token) int {
	s := scan(x.Text())
	if s.Pos = i; s.Value(v) != nil {
		return -1
	}
	return s.Pos
}

// The first four bytes of JSON's words, in little-endian order.
const nullWord, trueWord, falseWord = 0x6c6c756e, 0x65757274, 0x736c6166

func (x *indexed) isNull(i int) bool { return binary.LittleEndian.Uint32(x.Bytes(i)[:]) == nullWord }

// skip passes over a value. It checks as much of the syntax as the general scanner does.
func (x *indexed) skip(i int) int {
	b := x.Bytes(i)
	switch c := b[0]; {
	case c == '"':
		if end := x.Quote(i + 1); x.Byte(end) == '"' {
			return end + 1
		}
		return -1
	case c|0x20 == '{':
		return x.NestedEnd(i)
	case c-'0' <= 9:
		n := digitCount(b)
		if c == '0' && n > 1 {
			break
		}
		if i += n; x.Byte(i) == '.' {
			fraction := 1 + digitCount(x.Bytes(i+1))
			i, n = i+fraction, n+fraction
		}
		if c = x.Byte(i); c == ',' || c == '}' {
			return i
		}
		i -= n
	default:
		switch w := binary.LittleEndian.Uint32(b[:]); {
		case w == nullWord, w == trueWord:
			return i + len("null")
		case w == falseWord && b[4] == 'e':
			return i + len("false")
		}
	}
	var v jsonscan.Token
	return x.token(i, &v)
}

// digitCount returns with how many digits b begins, up to 16.
func digitCount(b *[32]byte) int {
	if w := notDigits(binary.LittleEndian.Uint64(b[:])); w != 0 {
		return bits.TrailingZeros64(w) / 8
	}
	return 8 + bits.TrailingZeros64(notDigits(binary.LittleEndian.Uint64(b[8:])))/8
}

// scalar reads the plain spelling of a value that is no string. For -1 the value may still be valid.
func (x *indexed) scalar(q *quickParser, i int) (v int64, end int) {
	b := x.Bytes(i)
	switch c := b[0]; {
	case c == '"':
		if v, end = q.parse(x.Text(), i+1); end >= 0 && x.Byte(end) == '"' {
			return v, end + 1
		}
	case q.kind == quickDate, q.kind == quickTimestamp:
	case c == '0' && b[1]-'0' <= 9, c == '-' && b[1] == '0' && b[2]-'0' <= 9: // JSON has no leading zeros
	default:
		if v, end = q.parse(x.Text(), i); end >= 0 && x.Byte(end) != '.' && x.Byte(end)|0x20 != 'e' {
			return v, end
		}
	}
	return 0, -1
}

// unescape appends the string between two positions. Its closing quote is at to.
func (x *indexed) unescape(b []byte, from, to int) []byte {
	b, stop := x.AppendUnescaped(b, from, to)
	if stop < to {
		return jsonscan.Unescape(b, x.Text()[stop:to])
	}
	return b
}

// quickObject reads the object at the position of s into the last row. If it returns false, the row may have some of its values.
func (r *jsonRow) quickObject(s *jsonscan.Scanner, to *Rows) bool {
	at := r.text.locate(s.Data)
	if at < 0 {
		return false
	}
	end := r.quickMembers(to, at+s.Pos)
	if end < 0 || end-at > len(s.Data) {
		return false
	}
	s.Pos = end - at
	return true
}

func (r *jsonRow) quickMembers(to *Rows, i int) int {
	x := &r.text
	r.deferred, r.held = r.deferred[:0], r.held[:0]
	for m := &r.shape.start; i >= 0; {
		if next := m.next[0]; next.begins(x.Bytes(i)) && next.size <= headBytes { // follow, which is too large to be inlined
			m = next
		} else if m = r.shape.search(m, &x.JSON, i); m == nil {
			return -1
		}
		switch i += m.size; {
		case m.field == closing:
			if len(r.deferred) > 0 && to.needsDeferred() && !r.setDeferred(to) {
				return -1
			}
			return i
		case m.field == unread && x.Byte(i) == '"':
			if i = x.Quote(i + 1); x.Byte(i) != '"' {
				return -1
			}
			i++
		case m.field == unread:
			i = x.skip(i)
		case to.defers(m.field) && !r.eager:
			i = r.deferValue(to, m.field, i)
		case r.parsers[m.field].kind == quickText && x.Byte(i) == '"':
			i = r.quickText(to, m.field, i+1)
		case r.parsers[m.field].exact:
			i = r.quickNumber(to, m.field, i)
		default:
			i = r.quickValue(to, m.field, i)
		}
	}
	return -1
}

// quickText reads the string whose first character is at i.
func (r *jsonRow) quickText(to *Rows, column, i int) int {
	x := &r.text
	end := x.Stop(i)
	switch plain := x.Byte(end) == '"'; {
	case !r.parsers[column].strings.off && plain && end-i <= longestInterned:
		to.SetText(column, r.parsers[column].strings.intern(x.Bytes(i), end-i))
	case plain && end-i <= longestShared:
		to.SetText(column, to.keep(x.Copy(to.space(end-i), i, end)))
	case plain:
		to.SetText(column, string(x.Text()[i:end]))
	default:
		if end = x.Quote(end); x.Byte(end) != '"' {
			return -1
		}
		if end-i <= longestShared { // no escape is shorter than its character
			to.SetText(column, to.keep(x.unescape(to.space(end-i), i, end)))
			break
		}
		r.scratch = x.unescape(r.scratch[:0], i, end)
		to.SetBytes(column, r.scratch)
	}
	return end + 1
}

// quickNumber is quickValue for an exact type. It branches on the number of digits, which beats digitsAt: the processor
// predicts where the number ends, and starts on the next value.
func (r *jsonRow) quickNumber(to *Rows, column, i int) int {
	const longest = 19 // characters
	b, p := r.text.Bytes(i), &r.parsers[column]
	v, n := int64(0), 0
	switch w := binary.LittleEndian.Uint64(b[:]); {
	case notDigits(w) == 0:
		v, n = valueOfDigits(w&(0x0f*ones)), 8
	case uint32(notDigits(w)) == 0:
		v, n = valueOfDigits(w&(0x0f*ones)<<32), 4
	}
	for ; n < longest && b[n]-'0' <= 9; n++ {
		v = 10*v + int64(b[n]-'0')
	}
	valid, zeros := (n == 1 || n > 1 && b[0] != '0') && n+p.scale <= quickDigits, p.scale
	if b[n] == '.' && b[n+1]-'0' <= 9 && zeros > 0 {
		for n++; n < longest && zeros > 0 && b[n]-'0' <= 9; n++ {
			v, zeros = 10*v+int64(b[n]-'0'), zeros-1
		}
	}
	if v *= powersOfTen[zeros]; !valid || v > p.high || b[n] != ',' && b[n] != '}' {
		return r.quickValue(to, column, i)
	}
	if p.wide {
		to.SetText(column, p.packer.Pack(types.Of128(v)))
	} else {
		to.SetInt(column, v)
	}
	return i + n
}

func (r *jsonRow) quickValue(to *Rows, column, i int) int {
	x, p := &r.text, &r.parsers[column]
	switch {
	case x.isNull(i):
		to.SetNull(column)
		return i + len("null")
	case p.kind == quickTimestamp && x.Byte(i) == '"':
		if v, end := p.timestampAt(x.Text(), i+1); end >= 0 && x.Byte(end) == '"' {
			to.SetInt(column, v)
			return end + 1
		}
	case p.opening == 0:
		if v, end := x.scalar(&p.quickParser, i); end >= 0 {
			p.store(to, column, v)
			return end
		}
	case p.opening == x.Byte(i):
		var end int
		if r.packed, end = p.composite(r, r.packed[:0], i); end >= 0 {
			to.SetBytes(column, r.packed)
			return end
		}
	}
	var v jsonscan.Token
	if i = x.token(i, &v); i >= 0 && r.set(to, column, v) != nil {
		if !r.options.IgnoreParseErrors {
			return -1
		}
		to.SetNull(column)
	}
	return i
}
