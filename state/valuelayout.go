package state

import (
	"fmt"
	"github.com/weirstream/weir/internal/blocks"
	"reflect"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// ValueLayout is what is known of a type of values below the faces of this package (Table, Value, List, Map and their like). Types end
// at the faces: what is below is compiled once and not for every type, and sees values as memory of some size. Memory for values
// with pointers is made by reflection, so that the garbage collector knows what is in it.
type ValueLayout struct {
	cells blocks.Cells
	typ   reflect.Type
	codec memoryCodec
	image bool // what codec writes is the value's memory
	// isolate makes a copy of a value independent of the original; nil when copying does.
	isolate func(v unsafe.Pointer)
}

// memoryCodec is a flow.Codec whose type is forgotten. It is nil for values that are never written.
type memoryCodec interface {
	append(buf []byte, v unsafe.Pointer) ([]byte, error)
	read(buf []byte, v unsafe.Pointer) ([]byte, error)
	fingerprint() string
}

type typedCodec[V any] struct{ flow flow.Codec[V] }

func (c *typedCodec[V]) append(buf []byte, v unsafe.Pointer) ([]byte, error) {
	return c.flow.Append(buf, (*V)(v))
}

func (c *typedCodec[V]) read(buf []byte, v unsafe.Pointer) ([]byte, error) {
	rest, err := c.flow.Read(buf, (*V)(v))
	if err != nil {
		return rest, decodeError{err}
	}
	return rest, nil
}

func (c *typedCodec[V]) fingerprint() string { return c.flow.Fingerprint() }

// FormOf is the ValueLayout of V, whose codec may be nil if values are never written.
func FormOf[V any](c flow.Codec[V]) ValueLayout {
	if c == nil {
		return newForm(reflect.TypeFor[V](), nil, nil)
	}
	return newForm(reflect.TypeFor[V](), &typedCodec[V]{c}, c)
}

// newForm is FormOf without types; c is made of of, a flow.Codec.
func newForm(t reflect.Type, c memoryCodec, of any) ValueLayout {
	f := ValueLayout{cells: blocks.CellsOf(t, codec.PointerFreeType(t)), typ: t, codec: c, image: imaged(t, c, of)}
	if !codec.ShareableType(t) {
		f.isolate = func(v unsafe.Pointer) { deepCopy(t, c, v) }
	}
	return f
}

// Size is the size of a value in bytes.
func (f *ValueLayout) Size() uintptr { return f.cells.Size }

// Cells is how the engine keeps such values in blocks.
func (f *ValueLayout) Cells() blocks.Cells { return f.cells }

// New returns a zero value.
func (f *ValueLayout) New() unsafe.Pointer { return reflect.New(f.typ).UnsafePointer() }

// NewArray returns n zero values side by side.
func (f *ValueLayout) NewArray(n uint32) unsafe.Pointer { return f.cells.Make(n) }

// Copy makes *to the value of *from, as an assignment does.
func (f *ValueLayout) Copy(to, from unsafe.Pointer) { f.cells.Assign(to, from) }

// Clear makes a value zero.
func (f *ValueLayout) Clear(v unsafe.Pointer) { f.cells.Clear(v, 1) }

// Append writes a value behind buf, by its codec.
func (f *ValueLayout) Append(buf []byte, v unsafe.Pointer) ([]byte, error) {
	return f.codec.append(buf, v)
}

// Read reads a value from the front of buf, by its codec.
func (f *ValueLayout) Read(buf []byte, v unsafe.Pointer) ([]byte, error) { return f.codec.read(buf, v) }

// Fingerprint is that of the codec.
func (f *ValueLayout) Fingerprint() string { return f.codec.fingerprint() }

// PointerFree reports whether values refer to nothing.
func (f *ValueLayout) PointerFree() bool { return f.cells.Type == nil }

// Shareable is codec.Shareable of the type.
func (f *ValueLayout) Shareable() bool { return f.isolate == nil }

// CopyArray returns a copy of n values side by side.
func (f *ValueLayout) CopyArray(from unsafe.Pointer, n uint32) unsafe.Pointer {
	return f.cells.CopyOf(from, n, n)
}

// Behind is the form of a value that follows one of type head, at the next multiple of 8 bytes. It has no codec.
func (f ValueLayout) Behind(head reflect.Type) ValueLayout {
	t := reflect.StructOf([]reflect.StructField{
		{Name: "Head", Type: head}, {Name: "Align", Type: reflect.TypeFor[[0]uint64]()}, {Name: "Value", Type: f.typ},
	})
	return f.Within(t, t.Field(2).Offset)
}

// Within is the form of a larger type t that has a value of f at an offset, and nothing else that could be shared. It has no
// codec.
func (f ValueLayout) Within(t reflect.Type, at uintptr) ValueLayout {
	o := ValueLayout{cells: blocks.CellsOf(t, codec.PointerFreeType(t)), typ: t}
	if f.isolate != nil {
		o.isolate = func(v unsafe.Pointer) { f.isolate(unsafe.Add(v, at)) }
	}
	return o
}

// deepCopy makes *v independent of what it was copied from, by way of its codec.
func deepCopy(t reflect.Type, c memoryCodec, v unsafe.Pointer) {
	b, err := c.append(nil, v)
	if err == nil {
		blocks.ClearValues(t, v, 1)
		_, err = c.read(b, v)
	}
	if err != nil {
		panic(fmt.Errorf("state: a value cannot be copied by its codec: %w", err))
	}
}
