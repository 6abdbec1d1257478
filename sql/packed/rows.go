package packed

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Flat reports whether t is an ARRAY of rows whose fields this package handles: all but decimals and nested values.
func Flat(t types.Type) bool {
	return t.Kind == types.Array && t.Elem.Kind == types.Row && !slices.ContainsFunc(t.Elem.Fields, func(f types.Field) bool {
		return slices.Contains([]types.Kind{types.Null, types.Decimal, types.Array, types.Map, types.Multiset, types.Row}, f.Type.Kind)
	})
}

// AppendRows appends the array of the rows from up to to of some columns.
func AppendRows(b []byte, fields []types.Field, columns []column.Column, from, to int) []byte {
	b = binary.AppendUvarint(b, uint64(to-from))
	for i := from; i < to; i++ {
		b = append(b, 1)
		for k := range fields {
			c, t := &columns[k], &fields[k].Type
			switch {
			case c.Null(i):
				b = append(b, 0)
			case t.Kind == types.Boolean:
				b = append(b, 1, byte(min(uint64(c.Ints[i]), 1)))
			case len(c.Texts) > 0:
				b = append(binary.AppendUvarint(append(b, 1), uint64(len(c.Texts[i]))), c.Texts[i]...)
			case len(c.Floats) > 0:
				b = binary.BigEndian.AppendUint64(append(b, 1), bits(c.Floats[i]))
			default:
				b = binary.AppendVarint(append(b, 1), c.Ints[i])
			}
		}
	}
	return b
}

// bits are the same for all NaNs, since equal values must have equal bytes.
func bits(f float64) uint64 {
	if math.IsNaN(f) {
		f = math.NaN()
	}
	return math.Float64bits(f)
}
