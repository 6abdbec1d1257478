package schema

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/weirstream/weir/codec"
)

// kind says how the values of a type are stored.
type kind uint8

const (
	// These have Type.size bytes, little-endian.
	boolKind kind = iota
	intKind
	uintKind
	floatKind
	complexKind
	timeKind
	// These are varints.
	varintKind
	uvarintKind
	// These are a length and so many bytes.
	stringKind
	blobKind   // only the program can read the bytes
	familyKind // a Family reads the bytes
	framedKind // the bytes are one Type.elem
	// These consist of other types.
	structKind
	arrayKind   // Type.size elements
	sliceKind   // 0 for nil, or the length + 1 and the elements
	listKind    // the length and the elements
	pointerKind // 0 for nil, or 1 and the element
	// presentKind has no bytes. It is the value in a set.
	presentKind
)

// Type is a type as it is stored.
type Type struct {
	kind   kind
	name   string // as fingerprints spell it; "" for the parts of a layout
	size   int
	elem   *Type
	fields []field
	family *Family
	schema string // of familyKind
}

// field is a field of a struct.
type field struct {
	name string
	typ  *Type
	role role
}

// role marks the fields that have rules of their own.
type role uint8

const (
	plain     role = iota
	keyRole        // values are found by it (I3)
	hidden         // the engine's own; JSON leaves it out
	paneFlags      // hidden; it says whether the paneValue is there
	paneValue
	stampRole // the time of the last update, in front of a value with a time to live
)

// paneHasValue is the bit of paneFlags that says that a paneValue follows.
const paneHasValue = 2

// maxEmpty bounds the elements of a list whose elements have no bytes. A larger number means damage.
const maxEmpty = 1 << 16

var errCutOff = fmt.Errorf("%w: a value is truncated", codec.ErrDamaged)

func structOf(fields ...field) *Type { return &Type{kind: structKind, fields: fields} }

// pairOf is the entry of a map or a table.
func pairOf(key, value *Type) *Type {
	return structOf(field{"key", key, keyRole}, field{"value", value, plain})
}

// fieldIndex is -1 if t has no such field.
func (t *Type) fieldIndex(name string) int {
	return slices.IndexFunc(t.fields, func(f field) bool { return f.name == name })
}

// cut takes one value off the front of buf (I1).
func (t *Type) cut(buf []byte) (value, rest []byte, err error) {
	switch t.kind {
	case varintKind, uvarintKind:
		_, rest, err = uvarint(buf)
	case stringKind, blobKind, familyKind, framedKind:
		rest, err = t.skipSized(buf)
	case structKind:
		rest, err = t.eachField(buf, nil)
	case arrayKind, sliceKind, listKind, pointerKind:
		rest, err = t.eachElement(buf, nil)
	default:
		if len(buf) < t.size {
			return nil, nil, errCutOff
		}
		rest = buf[t.size:]
	}
	if err != nil {
		return nil, nil, err
	}
	return buf[:len(buf)-len(rest)], rest, nil
}

// check reports whether buf is exactly one value.
func (t *Type) check(buf []byte) error {
	_, rest, err := t.cut(buf)
	if err == nil && len(rest) > 0 {
		return fmt.Errorf("%w: %d extra bytes after a value", codec.ErrDamaged, len(rest))
	}
	return err
}

func (t *Type) skipSized(buf []byte) ([]byte, error) {
	n, buf, err := uvarint(buf)
	if err != nil || n > uint64(len(buf)) {
		return nil, errCutOff
	}
	if t.kind == framedKind {
		err = t.elem.check(buf[:n])
	}
	return buf[n:], err
}

// eachField calls visit, which may be nil, with the fields of the struct at the front of buf.
func (t *Type) eachField(buf []byte, visit func(i int, value []byte) error) (rest []byte, err error) {
	var flags byte
	for i, f := range t.fields {
		if f.role == paneValue && flags&paneHasValue == 0 {
			continue
		}
		var value []byte
		if value, buf, err = f.typ.cut(buf); err != nil {
			return nil, err
		}
		if f.role == paneFlags {
			flags = value[0]
		}
		if visit != nil {
			if err := visit(i, value); err != nil {
				return nil, err
			}
		}
	}
	return buf, nil
}

// length reads how many elements the array, slice, list or pointer at the front of buf has.
func (t *Type) length(buf []byte) (n uint64, null bool, rest []byte, err error) {
	if t.kind == arrayKind {
		return uint64(t.size), false, buf, nil
	}
	n, rest, err = uvarint(buf)
	switch {
	case err != nil || t.kind == listKind:
		return n, false, rest, err
	case t.kind == pointerKind && n > 1:
		return 0, false, nil, fmt.Errorf("%w: %d where 0 or 1 is expected", codec.ErrDamaged, n)
	case t.kind == sliceKind && n > 0:
		return n - 1, false, rest, nil
	}
	return n, n == 0, rest, nil
}

// eachElement calls visit, which may be nil, with the elements of the value at the front of buf.
func (t *Type) eachElement(buf []byte, visit func(value []byte) error) (rest []byte, err error) {
	n, _, buf, err := t.length(buf)
	for i := uint64(0); i < n && err == nil; i++ {
		var value []byte
		value, buf, err = t.elem.cut(buf)
		switch {
		case err != nil:
		case len(value) == 0 && n > maxEmpty:
			err = fmt.Errorf("%w: %d elements without any bytes", codec.ErrDamaged, n)
		case visit != nil:
			err = visit(value)
		}
	}
	return buf, err
}

func uvarint(buf []byte) (n uint64, rest []byte, err error) {
	n, width := binary.Uvarint(buf)
	if width <= 0 {
		return 0, nil, errCutOff
	}
	return n, buf[width:], nil
}

// payload is a checked value without the length in front.
func payload(value []byte) []byte {
	_, width := binary.Uvarint(value)
	return value[width:]
}

// word widens a checked bool, integer or float to 64 bits. Signed integers keep their sign.
func (t *Type) word(value []byte) uint64 {
	var b [8]byte
	copy(b[:], value)
	w := binary.LittleEndian.Uint64(b[:])
	if spare := 64 - 8*t.size; t.kind == intKind {
		return uint64(int64(w<<spare) >> spare)
	}
	return w
}
