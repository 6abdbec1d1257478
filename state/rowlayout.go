package state

import (
	"github.com/weirstream/weir/internal/blocks"
	"reflect"
	"unsafe"
)

// rowLayout is how a row lies in memory: a value, and behind it what is stored of its key.
type rowLayout struct {
	blocks.Cells
	key     uintptr // where the key is
	keySize uintptr
	valSize uintptr
	// referrer is where the value has its first pointer, string or slice; -1 if it has none.
	referrer int
}

func newRowLayout(keys *KeyLayout, value *ValueLayout) rowLayout {
	k, v := keys.stored(), value.typ
	r := rowLayout{keySize: k.Size(), valSize: v.Size(), referrer: firstReferrer(v)}
	if value.cells.Type != nil {
		r.Type = reflect.StructOf([]reflect.StructField{{Name: "Value", Type: v}, {Name: "Key", Type: k}})
		r.Size, r.key = r.Type.Size(), r.Type.Field(1).Offset
		return r
	}
	r.key = aligned(v.Size(), uintptr(k.Align()))
	r.Size = aligned(r.key+max(k.Size(), 1), uintptr(max(k.Align(), v.Align()))) // a key without size has an address within the row
	return r
}

// firstReferrer returns the offset of the first pointer, string or slice in t, or -1.
func firstReferrer(t reflect.Type) int {
	switch t.Kind() {
	case reflect.Pointer, reflect.UnsafePointer, reflect.String, reflect.Slice:
		return 0
	case reflect.Struct:
		for i := range t.NumField() {
			if at := firstReferrer(t.Field(i).Type); at >= 0 {
				return int(t.Field(i).Offset) + at
			}
		}
	}
	return -1
}

func aligned(size, to uintptr) uintptr { return (size + to - 1) / to * to }

func (f *rowLayout) keyOf(row unsafe.Pointer) unsafe.Pointer { return unsafe.Add(row, f.key) }

func (f *rowLayout) refOf(row unsafe.Pointer) *ref { return &f.arenaKeyOf(row).ref }

func (f *rowLayout) arenaKeyOf(row unsafe.Pointer) *arenaKey {
	return (*arenaKey)(unsafe.Add(row, f.key))
}
