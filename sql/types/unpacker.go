package types

import (
	"encoding/binary"
	"math"
)

// Unpacker reads the parts of a packed ROW or ARRAY in order, without boxing them. An array begins with its Count. Each field or element
// begins with Null; if that is false, its value follows.
type Unpacker struct{ r reader }

// NewUnpacker starts at the beginning of what Pack has returned.
func NewUnpacker(packed string) Unpacker { return Unpacker{reader{packed}} }

// Count reads the number of elements.
func (u *Unpacker) Count() int { return int(min(u.r.uvarint(), uint64(len(u.r.s)))) }

// Null reads whether the next field or element is NULL.
func (u *Unpacker) Null() bool { return u.r.byte() == 0 }

// Value reads a value of any type, and boxes it.
func (u *Unpacker) Value(t *Type) Value { return u.r.value(*t) }

// Int reads a value of a type whose physical form is Ints.
func (u *Unpacker) Int(t *Type) int64 {
	switch t.Kind {
	case Boolean:
		return int64(u.r.byte())
	case Decimal:
		return int64(UnpackDecimal(u.r.take(decimalBytes)).Lo)
	}
	return u.r.varint()
}

// Float reads a FLOAT or a DOUBLE.
func (u *Unpacker) Float() float64 {
	var b [8]byte
	copy(b[:], u.r.take(8))
	return math.Float64frombits(binary.BigEndian.Uint64(b[:]))
}

// Text reads a value of a type whose physical form is Texts, in that form. The result shares the memory of the packed value.
func (u *Unpacker) Text(t *Type) string {
	switch t.Kind {
	case Char, Varchar, Binary, Varbinary, Raw, Symbol, Variant:
		return u.r.take(u.r.uvarint())
	}
	from := u.r.s
	u.skipValue(t)
	return from[:len(from)-len(u.r.s)]
}

// Element reads a field or an element, including its Null, and returns its bytes.
func (u *Unpacker) Element(t *Type) string {
	from := u.r.s
	u.Skip(t)
	return from[:len(from)-len(u.r.s)]
}

// Rest returns what has not been read.
func (u *Unpacker) Rest() string { return u.r.s }

// Skip reads a field or an element, including its Null, and drops it.
func (u *Unpacker) Skip(t *Type) {
	if !u.Null() {
		u.skipValue(t)
	}
}

func (u *Unpacker) skipValue(t *Type) {
	switch t.Kind {
	case Null:
	case Float, Double:
		u.r.take(8)
	case Decimal:
		u.r.take(decimalBytes)
	case Char, Varchar, Binary, Varbinary, Raw, Symbol, Variant:
		u.r.take(u.r.uvarint())
	case Row:
		for i := range t.Fields {
			u.Skip(&t.Fields[i].Type)
		}
	case Array, Map, Multiset:
		for range u.Count() {
			if t.Kind == Map {
				u.Skip(t.Key)
			}
			if u.Skip(t.Elem); t.Kind == Multiset {
				u.r.uvarint()
			}
		}
	default: // a BOOLEAN has one byte below 128
		u.r.uvarint()
	}
}

// CutShortText splits a field or an element of a string type off the start of packed, and returns its value. It is a fast path that
// the compiler inlines: ok is false for NULL, and for a string of 128 bytes or more.
func CutShortText(packed string) (text, rest string, ok bool) {
	if len(packed) < 2 || packed[0] == 0 || packed[1] >= 0x80 || int(packed[1]) > len(packed)-2 {
		return "", packed, false
	}
	end := 2 + int(packed[1])
	return packed[2:end], packed[end:], true
}

// AppendElement appends v, which may be nil, as a field or an element of a packed value.
func AppendElement(b []byte, t *Type, v Value) []byte { return appendNullable(b, *t, v) }

// AppendTextElement is AppendElement for a string.
func AppendTextElement(b, text []byte) []byte {
	return append(binary.AppendUvarint(append(b, 1), uint64(len(text))), text...)
}

// AppendIntElement is AppendElement for an integer, a date or a time.
func AppendIntElement(b []byte, v int64) []byte { return binary.AppendVarint(append(b, 1), v) }
