package codec

import (
	"bytes"
	"fmt"
	"reflect"
	"unsafe"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/weirstream/weir/flow"
)

// Msgpack returns a codec of T in MessagePack: for types that For refuses, for what others read, and for state whose type
// will gain fields, since fields are found by their names. It is several times slower than For and allocates.
//
// Only exported fields are stored. Numbers in an interface are read as int64, uint64 or float64. Values must not refer to
// themselves.
func Msgpack[T any]() flow.Codec[T] {
	t := reflect.TypeFor[T]()
	return &compiled[T]{root: packedPlan(t), name: t.String(), fingerprint: Shorten("m1:" + TypeName(t))}
}

// packedPlan stores values of t in MessagePack. The fingerprint of its codec names the type and not its fields: MessagePack
// reads a struct that has gained or lost some.
func packedPlan(t reflect.Type) *plan {
	p := packed{typ: t, sorted: !hasMap(t, nil)}
	return &plan{append: p.append, read: p.read, size: t.Size(), min: 1}
}

// packed is how values of a type are stored in MessagePack.
type packed struct {
	typ    reflect.Type
	sorted bool // no map whose order could reach the output
}

// sink is the writer behind an encoder: it appends.
type sink struct{ buf []byte }

func (s *sink) Write(b []byte) (int, error) {
	s.buf = append(s.buf, b...)
	return len(b), nil
}

func (s *sink) WriteByte(b byte) error {
	s.buf = append(s.buf, b)
	return nil
}

// append writes the entries of maps in the order of their keys' bytes (I2).
func (c packed) append(buf []byte, v unsafe.Pointer) ([]byte, error) {
	s := &sink{buf: buf}
	enc := msgpack.GetEncoder()
	defer msgpack.PutEncoder(enc)
	enc.Reset(s)
	enc.UseCompactInts(true)
	if err := enc.Encode(reflect.NewAt(c.typ, v).Interface()); err != nil {
		return nil, err
	}
	if c.sorted {
		return s.buf, nil
	}
	out, _, err := sortMaps(buf, s.buf[len(buf):], 0)
	return out, err
}

// read makes a value that shares no memory with buf.
func (c packed) read(buf []byte, v unsafe.Pointer) (rest []byte, err error) {
	if rest, err = skipValue(buf, 0); err != nil {
		return nil, err
	}
	defer func() { // the bytes are MessagePack, but may be that of something that the type's own decoding did not expect
		if r := recover(); r != nil {
			rest, err = nil, damaged("%v", r)
		}
	}()
	dec := msgpack.GetDecoder()
	defer msgpack.PutDecoder(dec)
	dec.Reset(bytes.NewReader(buf[:len(buf)-len(rest)]))
	dec.UseLooseInterfaceDecoding(true)
	fresh := reflect.New(c.typ)
	if err := dec.Decode(fresh.Interface()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	reflect.NewAt(c.typ, v).Elem().Set(fresh.Elem())
	return rest, nil
}

// hasMap reports whether a map may be in a t: also whatever an interface or a method of t's own may write.
func hasMap(t reflect.Type, seen []reflect.Type) bool {
	for _, s := range seen {
		if s == t {
			return false
		}
	}
	seen = append(seen, t)
	switch t.Kind() {
	case reflect.Map, reflect.Interface:
		return true
	case reflect.Array, reflect.Slice, reflect.Pointer:
		return hasMap(t.Elem(), seen)
	case reflect.Struct:
		for i := range t.NumField() {
			if hasMap(t.Field(i).Type, seen) {
				return true
			}
		}
	}
	return reflect.PointerTo(t).Implements(reflect.TypeFor[msgpack.CustomEncoder]()) ||
		reflect.PointerTo(t).Implements(reflect.TypeFor[msgpack.Marshaler]())
}
