package types

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"unsafe"
)

// Pack is the form in Texts of a value that is not null. The form of a DECIMAL orders as the number does. Equal values have
// equal bytes; of maps only those whose keys come in the same order.
func Pack(t Type, v Value) string {
	switch x := v.(type) {
	case string:
		return x
	case Int128:
		return PackDecimal(x)
	}
	b := appendPacked(nil, t, v)
	return unsafe.String(unsafe.SliceData(b), len(b))
}

// Unpack is the value of Pack's form.
func Unpack(t Type, s string) Value {
	switch t.Kind {
	case Char, Varchar, Binary, Varbinary, Raw, Symbol, Variant:
		return s
	case Decimal:
		return UnpackDecimal(s)
	}
	r := reader{s}
	return r.value(t)
}

// PackDecimal is x in 16 bytes that order as the numbers do.
func PackDecimal(x Int128) string {
	var b [decimalBytes]byte
	putDecimal(b[:], x)
	return string(b[:])
}

const (
	decimalBytes = 16
	// decimalsTogether is how many decimals of a DecimalPacker lie in one piece of memory. Who keeps one keeps them all.
	decimalsTogether = 64
)

func putDecimal(b []byte, x Int128) {
	binary.BigEndian.PutUint64(b, uint64(x.Hi)^1<<63)
	binary.BigEndian.PutUint64(b[8:], x.Lo)
}

// DecimalPacker is PackDecimal for many.
type DecimalPacker struct {
	piece *[decimalsTogether][decimalBytes]byte
	left  uint // places in piece
}

// Pack is PackDecimal.
func (p *DecimalPacker) Pack(x Int128) string {
	if p.left == 0 {
		p.piece, p.left = new([decimalsTogether][decimalBytes]byte), decimalsTogether
	}
	p.left--
	b := &p.piece[p.left%decimalsTogether]
	putDecimal(b[:], x)
	return unsafe.String(&b[0], decimalBytes)
}

// UnpackDecimal reads PackDecimal's form.
func UnpackDecimal(s string) Int128 {
	if len(s) != 16 {
		return Int128{}
	}
	b := unsafe.Slice(unsafe.StringData(s), 16)
	return Int128{int64(binary.BigEndian.Uint64(b) ^ 1<<63), binary.BigEndian.Uint64(b[8:])}
}

// appendPacked writes v, which is not null: whole numbers as signed varints, doubles as 8 bytes, texts behind their length,
// and lists behind their count, each element behind a byte that is 0 for null.
func appendPacked(b []byte, t Type, v Value) []byte {
	switch x := v.(type) {
	case bool:
		return append(b, byte(bit(x)))
	case int64:
		return binary.AppendVarint(b, x)
	case float64:
		if x != x {
			x = math.NaN()
		}
		return binary.BigEndian.AppendUint64(b, math.Float64bits(x))
	case Int128:
		return append(b, PackDecimal(x)...)
	case string:
		return append(binary.AppendUvarint(b, uint64(len(x))), x...)
	case []Value:
		if t.Kind != Row {
			b = binary.AppendUvarint(b, uint64(len(x)))
		}
		for i, e := range x {
			elem := t.Elem
			if t.Kind == Row {
				elem = &t.Fields[i].Type
			}
			b = appendNullable(b, *elem, e)
		}
		return b
	case []Entry:
		b = binary.AppendUvarint(b, uint64(len(x)))
		if t.Kind == Multiset {
			return appendMultiset(b, *t.Elem, x)
		}
		for _, e := range x {
			b = appendNullable(appendNullable(b, *t.Key, e.Key), *t.Elem, e.Value)
		}
		return b
	}
	return b
}

func appendMultiset(b []byte, elem Type, entries []Entry) []byte {
	all := make([]string, len(entries))
	for i, e := range entries {
		all[i] = string(binary.AppendVarint(appendNullable(nil, elem, e.Key), e.Value.(int64)))
	}
	slices.Sort(all)
	return append(b, strings.Join(all, "")...)
}

func appendNullable(b []byte, t Type, v Value) []byte {
	if v == nil {
		return append(b, 0)
	}
	return appendPacked(append(b, 1), t, v)
}

// reader takes a packed value apart. What is damaged reads as nulls and zeroes: checksums are others' work.
type reader struct{ s string }

func (r *reader) byte() byte {
	if r.s == "" {
		return 0
	}
	b := r.s[0]
	r.s = r.s[1:]
	return b
}

func (r *reader) uvarint() (x uint64) {
	for shift := 0; shift < 64; shift += 7 {
		b := r.byte()
		x |= uint64(b&0x7f) << shift
		if b < 0x80 {
			break
		}
	}
	return x
}

func (r *reader) varint() int64 {
	u := r.uvarint()
	return int64(u>>1) ^ -int64(u&1)
}

func (r *reader) take(n uint64) string {
	n = min(n, uint64(len(r.s)))
	s := r.s[:n]
	r.s = r.s[n:]
	return s
}

func (r *reader) value(t Type) Value {
	switch t.Kind {
	case Null:
		return nil
	case Boolean:
		return r.byte() != 0
	case Float, Double:
		var b [8]byte
		copy(b[:], r.take(8))
		return math.Float64frombits(binary.BigEndian.Uint64(b[:]))
	case Decimal:
		return UnpackDecimal(r.take(16))
	case Char, Varchar, Binary, Varbinary, Raw, Symbol, Variant:
		return r.take(r.uvarint())
	case Array:
		n := min(r.uvarint(), uint64(len(r.s)))
		list := make([]Value, n)
		for i := range list {
			list[i] = r.nullable(*t.Elem)
		}
		return list
	case Row:
		list := make([]Value, len(t.Fields))
		for i := range list {
			list[i] = r.nullable(t.Fields[i].Type)
		}
		return list
	case Map, Multiset:
		n := min(r.uvarint(), uint64(len(r.s)))
		entries := make([]Entry, n)
		for i := range entries {
			if t.Kind == Multiset {
				entries[i] = Entry{r.nullable(*t.Elem), nil}
				entries[i].Value = r.varint()
				continue
			}
			entries[i].Key = r.nullable(*t.Key)
			entries[i].Value = r.nullable(*t.Elem)
		}
		return entries
	}
	return r.varint()
}

func (r *reader) nullable(t Type) Value {
	if r.byte() == 0 {
		return nil
	}
	return r.value(t)
}
