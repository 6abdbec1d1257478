package heapsize

import (
	"cmp"
	"reflect"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/internal/blocks"
)

const (
	// rootSamples is the default of Rules.Samples. At least minSamples elements of any collection are visited.
	rootSamples, minSamples = 4096, 8
	// maxVisits and maxDepth bound the work on linked structures, which cannot be sampled.
	maxVisits, maxDepth = 1 << 17, 512
	// sharedString is the length from which a string is counted once, however many values have it.
	sharedString = 64
	// mapLoad is the usual percentage of a map's slots that are in use.
	mapLoad = 60
)

// Sizer is a type whose memory reflection cannot see. HeapBytes replaces the walk of its fields.
type Sizer interface{ HeapBytes() int64 }

// Typed is a value given to Of in which all unsafe.Pointer fields with the tag heap:"typed" point to one type.
type Typed interface{ HeapType() reflect.Type }

// Rules say which types a Meter looks into.
type Rules struct {
	// Own reports whether all fields of a package's types belong to the value. Of other types, only exported fields
	// and the unexported strings, slices and map sizes are counted. An interface field of an own type is followed only
	// to another own type.
	Own func(pkgPath string) bool
	// Skip reports whether a struct is shared or written concurrently. name has no type arguments.
	Skip func(pkgPath, name string) bool
	// Samples is about how many elements are visited at each level of nesting; 4096 for 0.
	Samples int
	// Used counts slices by their length instead of their capacity.
	Used bool
}

// Meter makes estimates. Memory that several values of one Meter share is counted for the first.
type Meter struct {
	rules  Rules
	seen   map[object]struct{}
	shapes map[reflect.Type]*shape
	visits int
	typed  *shape // of the current value; nil for none
}

// object identifies memory. A struct and its first field have the same address, but not the same type.
type object struct {
	at unsafe.Pointer
	of *shape
}

// shape caches how a Meter walks a type.
type shape struct {
	// Type is not embedded: its MethodByName would make the linker keep every exported method of the binary.
	Type reflect.Type

	refers, own, sizer, named bool
	fields                    []field // those that refer to memory
	elem                      *shape  // see elemOf
}

type field struct {
	shape    *shape
	offset   uintptr
	exported bool
}

// sliceHeader is the layout of any slice.
type sliceHeader struct {
	first    unsafe.Pointer
	len, cap int
}

// place is how a value was reached.
type place struct {
	samples, depth int
	engine         bool // through a field of an own type
	private        bool // through an unexported field of another type
}

// NewMeter makes a Meter for rounds of estimates. The first round is the slowest, since it learns the types.
func NewMeter(r Rules) *Meter {
	return &Meter{rules: r, seen: map[object]struct{}{}, shapes: map[reflect.Type]*shape{}}
}

// Reset begins a new round. Until then the Meter keeps alive what it has seen.
func (m *Meter) Reset() {
	if len(m.seen) > rootSamples { // each later round would clear all of its slots
		m.seen = map[object]struct{}{}
	}
	clear(m.seen)
}

// Of estimates the bytes that v keeps alive. It is 0 unless v's type, or the type that it points to, is an own type.
func (m *Meter) Of(v any) int64 {
	m.visits, m.typed = 0, nil
	if t, ok := v.(Typed); ok && t.HeapType() != nil {
		m.typed = m.shapeOf(reflect.PointerTo(t.HeapType()))
	}
	return m.refers(m.shapeOf(reflect.TypeFor[any]()), unsafe.Pointer(&v), place{samples: cmp.Or(m.rules.Samples, rootSamples), engine: true})
}

var (
	arrayType = reflect.TypeFor[blocks.Array]()
	sizerType = reflect.TypeFor[Sizer]()
)

func (m *Meter) shapeOf(t reflect.Type) *shape {
	if s := m.shapes[t]; s != nil {
		return s
	}
	s := &shape{Type: t, own: m.rules.Own(t.PkgPath()), named: t.Name() != ""}
	m.shapes[t] = s
	switch t.Kind() {
	case reflect.String, reflect.Slice, reflect.Map, reflect.Pointer, reflect.Interface:
		s.refers = true
	case reflect.Array:
		s.refers = m.shapeOf(t.Elem()).refers
	case reflect.Struct:
		if name, _, _ := strings.Cut(t.Name(), "["); m.rules.Skip(t.PkgPath(), name) {
			return s
		}
		for i := range t.NumField() {
			if f := t.Field(i); f.Type.PkgPath() == "sync" { // such as a lock
				s.fields = nil
				return s
			} else if m.shapeOf(f.Type).refers || f.Tag.Get("heap") == "typed" {
				s.fields = append(s.fields, field{m.shapeOf(f.Type), f.Offset, f.IsExported()})
			}
		}
		s.sizer = s.own && reflect.PointerTo(t).Implements(sizerType)
		s.refers = s.sizer || len(s.fields) > 0
	}
	return s
}

// elemOf is the shape of what a pointer, a slice or an array holds.
func (m *Meter) elemOf(s *shape) *shape {
	if s.elem == nil {
		s.elem = m.shapeOf(s.Type.Elem())
	}
	return s.elem
}

// first reports whether some memory is met for the first time.
func (m *Meter) first(at unsafe.Pointer, of *shape) bool {
	if at == nil {
		return false
	}
	before := len(m.seen)
	m.seen[object{at, of}] = struct{}{}
	return len(m.seen) > before
}

// refers estimates the memory that the value of type t at p refers to, without the value itself.
func (m *Meter) refers(t *shape, p unsafe.Pointer, at place) int64 {
	m.visits++
	if !t.refers || m.visits > maxVisits || at.depth > maxDepth {
		return 0
	}
	at.depth++
	switch t.Type.Kind() {
	case reflect.String:
		if text := *(*string)(p); len(text) < sharedString || m.first(unsafe.Pointer(unsafe.StringData(text)), t) {
			return allocated(uintptr(len(text)))
		}
	case reflect.Pointer:
		if to := *(*unsafe.Pointer)(p); !at.private && m.first(to, t) {
			return allocated(t.Type.Elem().Size()) + m.refers(m.elemOf(t), to, at)
		}
	case reflect.Slice:
		if v := (*sliceHeader)(p); m.first(v.first, t) {
			room := v.cap
			if m.rules.Used {
				room = v.len
			}
			return allocated(uintptr(room)*t.Type.Elem().Size()) + m.elements(m.elemOf(t), v.first, v.len, at)
		}
	case reflect.Array:
		return m.elements(m.elemOf(t), p, t.Type.Len(), at)
	case reflect.Map:
		return m.entries(reflect.NewAt(t.Type, p).Elem(), at)
	case reflect.Interface:
		return m.boxed(reflect.NewAt(t.Type, p).Elem().Elem(), at)
	case reflect.Struct:
		return m.fields(t, p, at)
	}
	return 0
}

func (m *Meter) fields(s *shape, p unsafe.Pointer, at place) (bytes int64) {
	switch {
	case (s.Type == arrayType || s.sizer) && !m.first(p, s):
		return 0
	case s.Type == arrayType:
		return m.rows((*blocks.Array)(p), at)
	case s.sizer:
		return reflect.NewAt(s.Type, p).Interface().(Sizer).HeapBytes()
	}
	for i := range s.fields {
		f, in := &s.fields[i], at
		if s.named {
			in.engine, in.private = s.own, at.private || !s.own && !f.exported
		}
		of := f.shape
		if of.Type.Kind() == reflect.UnsafePointer && m.typed != nil {
			of = m.typed
		}
		bytes += m.refers(of, unsafe.Add(p, f.offset), in)
	}
	return bytes
}

func (m *Meter) rows(a *blocks.Array, at place) int64 {
	if a.Cells.Type == nil {
		return a.Bytes()
	}
	at.engine = false
	row := m.shapeOf(a.Cells.Type)
	return a.Bytes() + sample(int(a.Room), at, func(i int, at place) int64 { return m.refers(row, a.At(uint32(i)), at) })
}

func (m *Meter) elements(t *shape, first unsafe.Pointer, n int, at place) int64 {
	if !t.refers {
		return 0
	}
	return sample(n, at, func(i int, at place) int64 { return m.refers(t, unsafe.Add(first, uintptr(i)*t.Type.Size()), at) })
}

func (m *Meter) entries(v reflect.Value, at place) int64 {
	if !m.first(v.UnsafePointer(), m.shapeOf(v.Type())) {
		return 0
	}
	key, value := v.Type().Key(), v.Type().Elem()
	bytes := int64(v.Len()) * int64(key.Size()+value.Size()+1) * 100 / mapLoad
	if at.private || !m.shapeOf(key).refers && !m.shapeOf(value).refers {
		return bytes
	}
	next := v.MapRange() // its order is random
	return bytes + sample(v.Len(), at, func(_ int, at place) int64 {
		next.Next()
		return m.copied(next.Key(), at) + m.copied(next.Value(), at)
	})
}

// boxed measures the dynamic value of an interface.
func (m *Meter) boxed(v reflect.Value, at place) int64 {
	if !v.IsValid() || at.private {
		return 0
	}
	named, box := v.Type(), allocated(v.Type().Size())
	if named.Kind() == reflect.Pointer {
		named, box = named.Elem(), 0
	}
	if at.engine && named.PkgPath() != "" && !m.shapeOf(named).own {
		return 0
	}
	return box + m.copied(v, at)
}

// copied is refers for a value without an address.
func (m *Meter) copied(v reflect.Value, at place) int64 {
	s := m.shapeOf(v.Type())
	if !s.refers {
		return 0
	}
	c := reflect.New(v.Type())
	c.Elem().Set(v)
	return m.refers(s, c.UnsafePointer(), at)
}

// sample estimates the sum of size over n elements. The largest sample counts once: it may be a hot key, or have
// reached memory that all elements share.
func sample(n int, at place, size func(i int, at place) int64) int64 {
	k := min(n, at.samples)
	if k == 0 {
		return 0
	}
	at.samples = max(at.samples/k, minSamples)
	var sum, largest int64
	for i := range k {
		from, to := i*n/k, (i+1)*n/k
		const scatter = 2654435761 // varies the offset within each stratum, against periodic data
		s := size(from+int(uint64(i+n)*scatter%uint64(to-from)), at)
		sum, largest = sum+s, max(largest, s)
	}
	if k == n {
		return sum
	}
	return largest + int64(float64(sum-largest)*float64(n-1)/float64(k-1))
}

// allocated rounds a size up, roughly as the allocator does.
func allocated(size uintptr) int64 { return int64(size+7) &^ 7 }
