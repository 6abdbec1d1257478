package expr

import (
	"strings"
	"time"

	"github.com/weirstream/weir/internal/jsonscan"
	"github.com/weirstream/weir/internal/numtext"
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

// unboxedCast is the function for a frequent cast that works row by row; nil for the others. It calls invalid for a text that
// convert refuses.
func unboxedCast(from, to types.Type, zone *time.Location, invalid func(*row)) any {
	unlimited := to.Kind == types.Varchar && to.Length == types.MaxLength
	switch {
	case from.IsText() && to.IsWhole():
		return intFunc(func(r *row) int64 {
			n, ok := types.ParseWhole(r.text(0))
			if !ok || wrap(to.Kind, n) != n {
				invalid(r)
			}
			return n
		})
	case from.IsText() && to.Kind == types.Double:
		return floatFunc(func(r *row) float64 {
			x, ok := parseDouble(r.text(0))
			if !ok {
				invalid(r)
			}
			return x
		})
	case from.IsText() && to.Kind == types.Decimal:
		return decimalFunc(func(r *row) types.Int128 {
			x, ok, fits := types.ParseDecimal(types.Trim(r.text(0)), to.Scale, to.Precision)
			if !ok || !fits {
				invalid(r)
			}
			return x
		})
	case from.IsText() && to.Kind == types.Timestamp:
		return intFunc(func(r *row) int64 {
			at, ok := to.ParseTimestamp(r.text(0), ' ')
			if !ok {
				invalid(r)
			}
			return at
		})
	case from.IsWhole() && unlimited:
		return textFunc(func(r *row) string { return r.finish(numtext.AppendInt(r.direct(), r.int(0))) })
	case from.Kind == types.Decimal && from.Physical() == types.Ints && unlimited:
		scale := from.Scale
		return textFunc(func(r *row) string { return r.finish(numtext.AppendDecimal(r.direct(), r.int(0), scale, true)) })
	case from.IsTimestamp() && to.IsTimestamp():
		return timestampCast(from, to, zone, invalid)
	case from.Kind == types.Double && unlimited:
		return textFunc(func(r *row) string {
			if b, ok := numtext.AppendDouble(r.buffer(), r.float(0)); ok {
				return r.finish(b)
			}
			return types.FloatText(r.float(0), 64)
		})
	case from.Kind == types.Timestamp && unlimited:
		return textFunc(func(r *row) string { return from.TimestampText(r.int(0), ' ') })
	case from.Kind == types.Date && unlimited:
		return textFunc(func(r *row) string { return types.DateText(r.int(0)) })
	case from.Kind == types.Timestamp && to.Kind == types.Date:
		return intFunc(func(r *row) int64 { days, _ := from.Split(r.int(0)); return days })
	case from.IsFloating() && to.IsWhole():
		return intFunc(func(r *row) int64 { return floatToWhole(to.Kind, r.float(0)) })
	case from.Kind == types.Decimal && to.IsWhole():
		return intFunc(func(r *row) int64 { return wrap(to.Kind, decimalToWhole(r.decimal(0), from.Scale)) })
	case from.Kind == types.Decimal && to.Kind == types.Double:
		return floatFunc(func(r *row) float64 { return r.decimal(0).Float(from.Scale) })
	case from.IsFloating() && to.Kind == types.Decimal:
		return decimalFunc(func(r *row) types.Int128 {
			x, ok := doubleToDecimal(r.float(0), to.Scale, to.Precision)
			r.null = !ok
			return x
		})
	}
	return nil
}

// timestampCast is unboxedCast between two timestamp types.
func timestampCast(from, to types.Type, zone *time.Location, invalid func(*row)) intFunc {
	shifts := from.Kind != to.Kind && zone != nil && zone != time.UTC
	return func(r *row) int64 {
		at := r.int(0)
		if shifts && from.Kind == types.TimestampLtz {
			at = from.Local(at, zone)
		}
		days, nanos := from.Split(at)
		if !to.Holds(days) {
			invalid(r)
		}
		at = to.At(days, nanos)
		if shifts && to.Kind == types.TimestampLtz {
			at = to.Instant(at, zone)
		}
		return at
	}
}

// parseDouble is types.ParseFloat with a fast path.
func parseDouble(s string) (float64, bool) {
	if x, ok := jsonscan.ShortFloat(bytesOf(s)); ok {
		return x, true
	}
	return types.ParseFloat(s, 64)
}

// rescaled is the cast of an exact number to a DECIMAL. A number that has no room is null.
func rescaled(from, to types.Type, x Kernel) Kernel {
	out, scale := &result{}, from.AsDecimal().Scale
	packed, form := from.Physical() == types.Texts, to.Physical()
	roomy := packed && form == types.Texts && scale == to.Scale   // for any number of 64 bits, as it is
	widens := !packed && form == types.Texts && scale == to.Scale // likewise
	var packer types.DecimalPacker
	return func(b *column.Batch, rows []int32) *column.Column {
		in := x(b, rows)
		if roomy && allSmall(in.Texts, rows) {
			return in
		}
		out.room(form, b.N)
		out.Nulls = in.Nulls
		if widens {
			for _, r := range rows {
				out.Texts[r] = packer.Pack(types.Of128(in.Ints[r]))
			}
			return &out.Column
		}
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
