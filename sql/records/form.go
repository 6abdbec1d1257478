package records

import (
	"fmt"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// form is how values of one Go type lie in a column of type t. Pointers lead to such a value.
type form struct {
	t  types.Type
	of reflect.Type
	// put writes n values, which lie size bytes apart, to the rows from at on.
	put func(c *column.Column, at int, p unsafe.Pointer, size uintptr, n int)
	// get reads a row that is not null.
	get func(p unsafe.Pointer, c *column.Column, i int) error
	// box and set do the same for values within others. v is not nil.
	box func(p unsafe.Pointer) types.Value
	set func(p unsafe.Pointer, v types.Value) error
	// clear makes the value that stands for null; nil for types that have none.
	clear func(p unsafe.Pointer)
}

// formOf finds the form of a type.
func formOf(t reflect.Type, depth int) (f form, err error) {
	if depth > maxDepth {
		return f, fmt.Errorf("the type lies more than %d deep within itself: leave the field out by the tag json:\"-\"", maxDepth)
	}
	switch t {
	case reflect.TypeFor[time.Time]():
		f = instant()
	case reflect.TypeFor[time.Duration]():
		f = scaled[time.Duration](types.Type{Kind: types.IntervalSeconds}, time.Millisecond)
	case reflect.TypeFor[flow.Time]():
		f = eventTime()
	default:
		f, err = byKind(t, depth)
	}
	f.of = t
	return f, err
}

func byKind(t reflect.Type, depth int) (form, error) {
	switch t.Kind() {
	case reflect.Bool:
		return boxed(types.Type{Kind: types.Boolean}, func(v *bool) types.Value { return *v }, func(to *bool, v types.Value) error { *to = v.(bool); return nil }), nil
	case reflect.Int8:
		return whole[int8](types.TinyInt), nil
	case reflect.Int16:
		return whole[int16](types.SmallInt), nil
	case reflect.Int32:
		return whole[int32](types.Int), nil
	case reflect.Int64:
		return whole[int64](types.BigInt), nil
	case reflect.Int:
		if t.Size() < 8 { // on 32-bit machines
			return whole[int32](types.BigInt), nil
		}
		return whole[int64](types.BigInt), nil
	case reflect.Uint8:
		return whole[uint8](types.SmallInt), nil
	case reflect.Uint16:
		return whole[uint16](types.Int), nil
	case reflect.Uint32:
		return whole[uint32](types.BigInt), nil
	case reflect.Uint64:
		return unsigned(), nil
	case reflect.Uint:
		if t.Size() < 8 {
			return whole[uint32](types.BigInt), nil
		}
		return unsigned(), nil
	case reflect.Float32:
		return floating[float32](types.Float), nil
	case reflect.Float64:
		return floating[float64](types.Double), nil
	case reflect.String:
		return text(), nil
	case reflect.Pointer:
		return pointer(t, depth)
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return boxed(types.Of(types.Varbinary), func(v *[]byte) types.Value { return string(*v) }, func(to *[]byte, v types.Value) error { *to = []byte(v.(string)); return nil }), nil
		}
		return list(t, depth)
	case reflect.Map:
		return entries(t, depth)
	case reflect.Struct:
		return row(t, depth)
	default:
		return form{}, fmt.Errorf("a %v has no SQL type: use bool, numbers, string, []byte, time.Time, time.Duration, stream.Time, and "+
			"pointers, slices, "+
			"maps and structs of these; leave the field out by the tag json:\"-\"", t)
	}
}

// boxed is the form of values that are rare, or large: they go through a types.Value.
func boxed[T any](t types.Type, box func(v *T) types.Value, set func(to *T, v types.Value) error) form {
	t.NotNull = true
	return form{
		t: t,
		put: func(c *column.Column, at int, p unsafe.Pointer, size uintptr, n int) {
			for i := range n {
				c.Set(t, at+i, box((*T)(unsafe.Add(p, uintptr(i)*size))))
			}
		},
		get: func(p unsafe.Pointer, c *column.Column, i int) error { return set((*T)(p), c.Value(t, i)) },
		box: func(p unsafe.Pointer) types.Value { return box((*T)(p)) },
		set: func(p unsafe.Pointer, v types.Value) error { return set((*T)(p), v) },
	}
}

// whole is the form of whole numbers.
func whole[T int8 | int16 | int32 | int64 | uint8 | uint16 | uint32](k types.Kind) form {
	set := func(to *T, v int64) error {
		if *to = T(v); int64(*to) != v {
			return fmt.Errorf("%d does not fit %T", v, *to)
		}
		return nil
	}
	f := boxed(types.Of(k), func(v *T) types.Value { return int64(*v) }, func(to *T, v types.Value) error { return set(to, v.(int64)) })
	f.put = func(c *column.Column, at int, p unsafe.Pointer, size uintptr, n int) {
		to := c.Ints[at : at+n]
		for i := range to {
			to[i] = int64(*(*T)(unsafe.Add(p, uintptr(i)*size)))
		}
	}
	f.get = func(p unsafe.Pointer, c *column.Column, i int) error { return set((*T)(p), c.Ints[i]) }
	return f
}

// unsignedDigits are those of the largest uint64.
const unsignedDigits = 20

func unsigned() form {
	return boxed(types.Type{Kind: types.Decimal, Precision: unsignedDigits}, func(v *uint64) types.Value { return types.Int128{Lo: *v} },
		func(to *uint64, v types.Value) error {
			x := v.(types.Int128)
			if *to = x.Lo; x.Hi != 0 {
				return fmt.Errorf("%s does not fit uint64", x.Text(0))
			}
			return nil
		})
}

func floating[T float32 | float64](k types.Kind) form {
	f := boxed(types.Of(k), func(v *T) types.Value { return float64(*v) }, func(to *T, v types.Value) error { *to = T(v.(float64)); return nil })
	f.put = func(c *column.Column, at int, p unsafe.Pointer, size uintptr, n int) {
		to := c.Floats[at : at+n]
		for i := range to {
			to[i] = float64(*(*T)(unsafe.Add(p, uintptr(i)*size)))
		}
	}
	f.get = func(p unsafe.Pointer, c *column.Column, i int) error { *(*T)(p) = T(c.Floats[i]); return nil }
	return f
}

func text() form {
	f := boxed(types.Of(types.Varchar), func(v *string) types.Value { return *v }, func(to *string, v types.Value) error { *to = v.(string); return nil })
	f.put = func(c *column.Column, at int, p unsafe.Pointer, size uintptr, n int) {
		to := c.Texts[at : at+n]
		for i := range to {
			to[i] = *(*string)(unsafe.Add(p, uintptr(i)*size))
		}
	}
	f.get = func(p unsafe.Pointer, c *column.Column, i int) error { *(*string)(p) = c.Texts[i]; return nil }
	return f
}

// microPrecision is that of times: a TIMESTAMP_LTZ(9) does not reach the year 2300.
const microPrecision = 6

func instant() form {
	t := types.Type{Kind: types.TimestampLtz, Precision: microPrecision}
	return boxed(t, func(v *time.Time) types.Value { return v.UnixMicro() }, func(to *time.Time, v types.Value) error { *to = time.UnixMicro(v.(int64)).UTC(); return nil })
}

func eventTime() form {
	t := types.Type{Kind: types.TimestampLtz, Precision: 3}
	return boxed(t, func(v *flow.Time) types.Value {
		at, _ := Millis(min(max(*v, -maxMillis), maxMillis))
		return at
	}, func(to *flow.Time, v types.Value) error { *to = flow.Time(t.Millis(v.(int64))); return nil })
}

// scaled is the form of numbers in another unit.
func scaled[T ~int64](t types.Type, unit T) form {
	return boxed(t, func(v *T) types.Value { return int64(*v / unit) }, func(to *T, v types.Value) error { *to = T(v.(int64)) * unit; return nil })
}

// pointer is the form of values that may be null.
func pointer(t reflect.Type, depth int) (form, error) {
	inner, err := formOf(t.Elem(), depth+1)
	if err != nil {
		return form{}, err
	}
	if inner.t.NotNull = false; inner.clear != nil {
		return form{}, fmt.Errorf("a %v has two kinds of null: remove one *", t)
	}
	fresh := func(p unsafe.Pointer) unsafe.Pointer {
		v := reflect.New(t.Elem()).UnsafePointer()
		*(*unsafe.Pointer)(p) = v
		return v
	}
	return form{
		t: inner.t,
		put: func(c *column.Column, at int, p unsafe.Pointer, size uintptr, n int) {
			for i := range n {
				if v := *(*unsafe.Pointer)(unsafe.Add(p, uintptr(i)*size)); v == nil {
					c.SetNull(at + i)
				} else {
					inner.put(c, at+i, v, 0, 1)
				}
			}
		},
		get: func(p unsafe.Pointer, c *column.Column, i int) error { return inner.get(fresh(p), c, i) },
		box: func(p unsafe.Pointer) types.Value {
			if v := *(*unsafe.Pointer)(p); v != nil {
				return inner.box(v)
			}
			return nil
		},
		set:   func(p unsafe.Pointer, v types.Value) error { return inner.set(fresh(p), v) },
		clear: func(p unsafe.Pointer) { *(*unsafe.Pointer)(p) = nil },
	}, nil
}

// within sets a value that lies in another one.
func (f *form) within(p unsafe.Pointer, v types.Value) error {
	switch {
	case v != nil:
		return f.set(p, v)
	case f.clear == nil:
		return fmt.Errorf("there is a NULL within a value, and %v cannot hold it: make it a pointer", f.of)
	}
	f.clear(p)
	return nil
}

// through is the form of values that package reflect takes apart.
func through(t types.Type, of reflect.Type, box func(v reflect.Value) types.Value, set func(to reflect.Value, v types.Value) error) form {
	t.NotNull = true
	at := func(p unsafe.Pointer) reflect.Value { return reflect.NewAt(of, p).Elem() }
	return form{
		t: t,
		put: func(c *column.Column, row int, p unsafe.Pointer, size uintptr, n int) {
			for i := range n {
				c.Set(t, row+i, box(at(unsafe.Add(p, uintptr(i)*size))))
			}
		},
		get: func(p unsafe.Pointer, c *column.Column, i int) error { return set(at(p), c.Value(t, i)) },
		box: func(p unsafe.Pointer) types.Value { return box(at(p)) },
		set: func(p unsafe.Pointer, v types.Value) error { return set(at(p), v) },
	}
}

func list(t reflect.Type, depth int) (form, error) {
	elem, err := formOf(t.Elem(), depth+1)
	if err != nil {
		return form{}, err
	}
	return through(types.Type{Kind: types.Array, Elem: &elem.t}, t, func(v reflect.Value) types.Value {
		out := make([]types.Value, v.Len())
		for i := range out {
			out[i] = elem.box(v.Index(i).Addr().UnsafePointer())
		}
		return out
	}, func(to reflect.Value, v types.Value) error {
		values := v.([]types.Value)
		to.Set(reflect.MakeSlice(t, len(values), len(values)))
		for i, x := range values {
			if err := elem.within(to.Index(i).Addr().UnsafePointer(), x); err != nil {
				return err
			}
		}
		return nil
	}), nil
}

func entries(t reflect.Type, depth int) (form, error) {
	key, err := formOf(t.Key(), depth+1)
	if err != nil {
		return form{}, err
	}
	value, err := formOf(t.Elem(), depth+1)
	if err != nil {
		return form{}, err
	}
	return through(types.Type{Kind: types.Map, Key: &key.t, Elem: &value.t}, t, func(v reflect.Value) types.Value {
		out := make([]types.Entry, 0, v.Len())
		k, x := reflect.New(t.Key()), reflect.New(t.Elem())
		for each := v.MapRange(); each.Next(); {
			k.Elem().Set(each.Key())
			x.Elem().Set(each.Value())
			out = append(out, types.Entry{Key: key.box(k.UnsafePointer()), Value: value.box(x.UnsafePointer())})
		}
		sortEntries(key.t, out)
		return out
	}, func(to reflect.Value, v types.Value) error {
		all := v.([]types.Entry)
		to.Set(reflect.MakeMapWithSize(t, len(all)))
		for _, e := range all {
			k, x := reflect.New(t.Key()), reflect.New(t.Elem())
			if err := key.within(k.UnsafePointer(), e.Key); err != nil {
				return err
			}
			if err := value.within(x.UnsafePointer(), e.Value); err != nil {
				return err
			}
			to.SetMapIndex(k.Elem(), x.Elem())
		}
		return nil
	}), nil
}

// sortEntries has equal maps have equal entries, in whatever order Go goes through them.
func sortEntries(key types.Type, all []types.Entry) {
	slices.SortFunc(all, func(a, b types.Entry) int { return types.Compare(key, a.Key, b.Key) })
}

func row(t reflect.Type, depth int) (form, error) {
	parts, columns, err := partsOf(t, 0, depth+1)
	if err != nil {
		return form{}, err
	}
	if len(parts) == 0 {
		return form{}, fmt.Errorf("a %v has no exported fields: leave it out by the tag json:\"-\"", t)
	}
	return through(types.Type{Kind: types.Row, Fields: columns}, t, func(v reflect.Value) types.Value {
		out := make([]types.Value, len(parts))
		for i, f := range parts {
			out[i] = f.form.box(unsafe.Add(v.Addr().UnsafePointer(), f.offset))
		}
		return out
	}, func(to reflect.Value, v types.Value) error {
		for i, x := range v.([]types.Value) {
			if err := parts[i].form.within(unsafe.Add(to.Addr().UnsafePointer(), parts[i].offset), x); err != nil {
				return fmt.Errorf("field %s: %w", parts[i].field, err)
			}
		}
		return nil
	}), nil
}
