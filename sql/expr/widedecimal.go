package expr

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// wideDecimals is the arithmetic of decimals whose types allow more than 64 bits. Most values have fewer, and take a fast path.
func wideDecimals(c *Call, args []Kernel) Kernel {
	ta, tb := c.Args[0].Type(), c.Args[1].Type()
	sa, sb := ta.AsDecimal().Scale, tb.AsDecimal().Scale
	packedA, packedB, form := ta.Physical() == types.Texts, tb.Physical() == types.Texts, c.T.Physical()
	quick, digits := quickDecimal(c.Name, sa, sb, c.T.Scale), c.T.Precision
	out := &result{}
	var packer types.DecimalPacker
	return func(b *column.Batch, rows []int32) *column.Column {
		xs, ys := args[0](b, rows), args[1](b, rows)
		out.room(form, b.N)
		out.nullWhere(xs, ys)
		for _, r := range rows {
			if out.Nulls != nil && out.Null(int(r)) {
				continue
			}
			x, y := decimalAt(xs, packedA, r), decimalAt(ys, packedB, r)
			a, smallA := x.Int64()
			d, smallB := y.Int64()
			var v types.Int128
			ok := smallA && smallB && quick != nil
			if ok {
				v, ok = quick(a, d)
			}
			if !ok || !v.Fits(digits) {
				v, ok = decimal(c, x, y, sa, sb)
			}
			switch {
			case !ok:
				out.ownNulls(b.N)
				out.SetNull(int(r))
			case form == types.Ints:
				out.Ints[r] = int64(v.Lo)
			default:
				out.Texts[r] = packer.Pack(v)
			}
		}
		return &out.Column
	}
}

func decimalAt(c *column.Column, packed bool, r int32) types.Int128 {
	if packed {
		return types.UnpackDecimal(c.Texts[r])
	}
	return types.Of128(c.Ints[r])
}

// quickDecimal returns op for unscaled numbers of 64 bits with the scales sx and sy, or nil. Its result has the given scale, and is
// rounded half away from zero. It returns false for numbers that it cannot handle.
func quickDecimal(op string, sx, sy, scale int) func(x, y int64) (types.Int128, bool) {
	small := func(n int) bool { return n >= 0 && n <= types.SmallDecimal }
	unit := func(n int) int64 { return int64(types.Pow10(n).Lo) }
	switch up := scale + sy - sx; {
	case (op == "+" || op == "-") && small(scale-sx) && small(scale-sy):
		fx, fy := unit(scale-sx), unit(scale-sy)
		if op == "-" {
			fy = -fy
		}
		return func(x, y int64) (types.Int128, bool) { return types.Product(x, fx).Add(types.Product(y, fy)), true }
	case op == "*" && scale == sx+sy:
		return func(x, y int64) (types.Int128, bool) { return types.Product(x, y), true }
	case op == "*" && small(sx+sy-scale):
		divisor := unit(sx + sy - scale)
		return func(x, y int64) (types.Int128, bool) { return types.Product(x, y).DivRound(divisor), true }
	case op == "/" && up >= 0 && up <= 2*types.SmallDecimal:
		first, second := unit(max(0, up-types.SmallDecimal)), unit(min(up, types.SmallDecimal))
		return func(x, y int64) (types.Int128, bool) {
			x, fits := types.Product(x, first).Int64()
			if !fits || y == 0 {
				return types.Int128{}, false
			}
			return types.Product(x, second).DivRound(y), true
		}
	}
	return nil
}

// scaledUp is the cast of an exact number of 64 bits to a DECIMAL of 64 bits whose scale is up digits greater.
func scaledUp(x Kernel, up, digits int) Kernel {
	out, factor := &result{}, int64(types.Pow10(up).Lo)
	most := (int64(types.Pow10(digits).Lo) - 1) / factor
	return func(b *column.Batch, rows []int32) *column.Column {
		in := x(b, rows)
		to, from := out.ints(b.N), in.Ints
		out.Nulls = in.Nulls
		for _, r := range rows {
			if to[r] = from[r] * factor; from[r] > most || from[r] < -most {
				out.ownNulls(b.N)
				out.SetNull(int(r))
			}
		}
		return &out.Column
	}
}
