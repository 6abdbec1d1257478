package expr

import (
	"encoding/binary"
	"math"

	"github.com/weirstream/weir/sql/types"
)

// Ordering is one expression of ORDER BY.
type Ordering struct {
	X               Expr
	Desc, NullsLast bool
}

// Sortable reports whether ORDER BY can sort values of t: those that < compares, and arrays and rows of them.
func Sortable(t types.Type) bool {
	switch t.Kind {
	case types.Array:
		return Sortable(*t.Elem)
	case types.Row:
		for _, f := range t.Fields {
			if !Sortable(f.Type) {
				return false
			}
		}
		return true
	}
	return t.Comparable() || t.Kind == types.Null
}

// OrderKey returns bytes that compare as rows do in an ORDER BY of sortable expressions. Arrays and rows compare
// element by element, where NULL is lowest and a prefix comes first, as in Flink. State holds these bytes, so they
// must not change.
func OrderKey(by ...Ordering) Expr {
	key := &Call{Name: "ORDER_KEY", T: types.Of(types.Varbinary).Required()}
	for _, o := range by {
		direction, nulls := " ASC", " NULLS FIRST"
		if o.Desc {
			direction = " DESC"
		}
		if o.NullsLast {
			nulls = " NULLS LAST"
		}
		key.Args, key.Detail = append(key.Args, o.X), key.Detail+direction+nulls
	}
	key.compile = func(c *Call, kernels []Kernel, _ *Env) Kernel {
		return rowByRow(c, kernels, textFunc(func(r *row) string {
			b := r.buffer()
			for i, o := range by {
				b = o.append(b, r.value(i))
			}
			return r.finish(b)
		}), false)
	}
	return key
}

// The byte that precedes each value of an order key.
const (
	keyLow   = 0 // a NULL that comes first, or the end of an array
	keyNull  = 1 // a NULL within an array or a row
	keyValue = 2 // anything but NULL
	keyHigh  = 3 // a NULL that comes last
)

func (o Ordering) append(b []byte, v types.Value) []byte {
	switch {
	case v == nil && o.NullsLast:
		return append(b, keyHigh)
	case v == nil:
		return append(b, keyLow)
	}
	first := len(b) + 1
	b = appendAscending(b, v)
	for i := first; o.Desc && i < len(b); i++ {
		b[i] = ^b[i]
	}
	return b
}

// appendAscending appends a key of which no other key of the same type is a prefix.
func appendAscending(b []byte, v types.Value) []byte {
	const signBit = 1 << 63
	if v == nil {
		return append(b, keyNull)
	}
	b = append(b, keyValue)
	switch v := v.(type) {
	case bool:
		if v {
			return append(b, 1)
		}
		return append(b, 0)
	case int64:
		return binary.BigEndian.AppendUint64(b, uint64(v)^signBit)
	case float64:
		bits := math.Float64bits(math.Abs(v)) | signBit
		if math.IsNaN(v) {
			bits = math.MaxUint64
		} else if v < 0 {
			bits = ^bits
		}
		return binary.BigEndian.AppendUint64(b, bits)
	case types.Int128:
		return append(b, types.PackDecimal(v)...)
	case string:
		for i := range len(v) {
			b = append(b, v[i])
			if v[i] == 0 {
				b = append(b, 1)
			}
		}
		return append(b, 0, 0)
	case []types.Value:
		for _, element := range v {
			b = appendAscending(b, element)
		}
	}
	return append(b, keyLow)
}
