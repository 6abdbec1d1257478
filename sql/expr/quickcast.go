package expr

import (
	"strings"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// quickCast are the casts that need no boxed value; nil for the others.
func quickCast(from, to types.Type, x Kernel) Kernel {
	switch {
	case from.IsWhole() && to.IsWhole():
		if to.Kind >= from.Kind {
			return x
		}
		kind := to.Kind
		return intsTo(x, func(to []int64, in *column.Column, rows []int32) {
			for _, r := range rows {
				to[r] = wrap(kind, in.Ints[r])
			}
		})
	case from.IsText() && to.Kind == types.Varchar && to.Length >= from.Length, from.IsBytes() && to.Kind == types.Varbinary && to.Length >= from.Length:
		return x
	case from.IsWhole() && to.Kind == types.Double:
		out := &result{}
		return func(b *column.Batch, rows []int32) *column.Column {
			in := x(b, rows)
			to := out.floats(b.N)
			for _, r := range rows {
				to[r] = float64(in.Ints[r])
			}
			out.Nulls = in.Nulls
			return &out.Column
		}
	case from.Kind == types.Decimal && to.Kind == types.Decimal && from.Scale == to.Scale && from.Precision <= to.Precision && from.Physical() == to.Physical():
		return x
	case (from.Kind == types.Decimal || from.IsWhole()) && to.Kind == types.Decimal:
		if up := to.Scale - from.AsDecimal().Scale; up >= 0 && from.Physical() == types.Ints && to.Physical() == types.Ints {
			return scaledUp(x, up, to.Precision)
		}
		return rescaled(from, to, x)
	case from.Kind == types.Float && to.Kind == types.Double:
		return x
	}
	return nil
}

// rescaled is the cast of an exact number to a DECIMAL. A number that has no room is null.
func rescaled(from, to types.Type, x Kernel) Kernel {
	out, scale := &result{}, from.AsDecimal().Scale
	packed, form := from.Physical() == types.Texts, to.Physical()
	roomy := packed && form == types.Texts && scale == to.Scale // for any number of 64 bits, as it is
	var packer types.DecimalPacker
	return func(b *column.Batch, rows []int32) *column.Column {
		in := x(b, rows)
		if roomy && allSmall(in.Texts, rows) {
			return in
		}
		out.room(form, b.N)
		out.Nulls = in.Nulls
		for _, r := range rows {
			var v types.Int128
			if packed {
				v = types.UnpackDecimal(in.Texts[r])
			} else {
				v = types.Of128(in.Ints[r])
			}
			switch w, ok := v.Rescale(scale, to.Scale, to.Precision); {
			case !ok:
				out.ownNulls(b.N)
				out.SetNull(int(r))
			case form == types.Ints:
				out.Ints[r] = int64(w.Lo)
			default:
				out.Texts[r] = packer.Pack(w)
			}
		}
		return &out.Column
	}
}

// allSmall says whether the packed decimals of rows fit into 64 bits.
func allSmall(packed []string, rows []int32) bool {
	for _, r := range rows {
		if _, ok := types.UnpackDecimal(packed[r]).Int64(); !ok {
			return false
		}
	}
	return true
}

func intsTo(x Kernel, loop func(to []int64, in *column.Column, rows []int32)) Kernel {
	out := &result{}
	return func(b *column.Batch, rows []int32) *column.Column {
		in := x(b, rows)
		loop(out.ints(b.N), in, rows)
		out.Nulls = in.Nulls
		return &out.Column
	}
}

func repeat(s string, n int) string { return strings.Repeat(s, n) }
