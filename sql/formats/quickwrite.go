package formats

import (
	"math"
	"slices"
	"strconv"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file has the fast paths of the writers of JSON and CSV, which neither box a value nor make a string of it. Each function
// returns false, and b as it was, for a value that it leaves to the general path.

// appendNumber writes a value of a numeric or boolean type that is not null. With zeros, a DECIMAL keeps its trailing zeros.
func appendNumber(b []byte, t *types.Type, c *column.Column, row int, zeros bool) ([]byte, bool) {
	switch t.Kind {
	case types.TinyInt, types.SmallInt, types.Int, types.BigInt:
		return strconv.AppendInt(b, c.Ints[row], 10), true
	case types.Boolean:
		return strconv.AppendBool(b, c.Ints[row] != 0), true
	case types.Double:
		if f := c.Floats[row]; math.Abs(f) >= 1e-3 && math.Abs(f) < 1e7 { // others have an exponent
			if b = strconv.AppendFloat(b, f, 'f', -1, 64); f == math.Trunc(f) {
				b = append(b, ".0"...)
			}
			return b, true
		}
	case types.Decimal:
		if t.Precision <= types.SmallDecimal {
			return appendDecimal(b, c.Ints[row], t.Scale, zeros), true
		}
		if v, small := types.UnpackDecimal(c.Texts[row]).Int64(); small && v != math.MinInt64 && t.Scale <= quickDigits {
			return appendDecimal(b, v, t.Scale, zeros), true
		}
	}
	return b, false
}

func appendDecimal(b []byte, v int64, scale int, zeros bool) []byte {
	if v < 0 {
		b, v = append(b, '-'), -v
	}
	return appendFraction(strconv.AppendInt(b, v/powersOfTen[scale], 10), v%powersOfTen[scale], scale, zeros)
}

// appendFraction writes a point and so many digits. Without zeros it drops those at the end, and a point that no digit follows.
func appendFraction(b []byte, v int64, digits int, zeros bool) []byte {
	for !zeros && digits > 0 && v%10 == 0 {
		v, digits = v/10, digits-1
	}
	if digits == 0 {
		return b
	}
	return appendDigits(append(b, '.'), v, digits)
}

// appendDigits writes v, which is not negative, with leading zeros.
func appendDigits(b []byte, v int64, width int) []byte {
	start := len(b)
	b = slices.Grow(b, width)[:start+width]
	for i, rest := len(b)-1, uint64(v); i >= start; i, rest = i-1, rest/10 {
		b[i] = byte('0' + rest%10)
	}
	return b
}

// appendMoment writes a date or a timestamp of the years 1 to 9999, as timeText does.
func appendMoment(b []byte, t *types.Type, c *column.Column, row int, iso bool) ([]byte, bool) {
	const secondsPerDay = 86_400
	var days, nanos int64
	switch t.Kind {
	case types.Date:
		days = c.Ints[row]
	case types.Timestamp, types.TimestampLtz:
		days, nanos = t.Split(c.Ints[row])
	default:
		return b, false
	}
	if days < firstSecond/secondsPerDay || days > lastSecond/secondsPerDay {
		return b, false
	}
	year, month, day := types.Civil(days)
	b = append(appendDigits(b, int64(year), 4), '-', byte('0'+month/10), byte('0'+month%10), '-', byte('0'+day/10), byte('0'+day%10))
	if t.Kind == types.Date {
		return b, true
	}
	separator, s := byte(' '), uint32(nanos/1e9)
	if iso {
		separator = 'T'
	}
	b = append(b, separator, byte('0'+s/36000), byte('0'+s/3600%10), ':', byte('0'+s/600%6), byte('0'+s/60%10), ':',
		byte('0'+s/10%6), byte('0'+s%10))
	if b = appendFraction(b, nanos%1e9/powersOfTen[9-t.Precision], t.Precision, false); t.Kind == types.TimestampLtz {
		b = append(b, 'Z')
	}
	return b, true
}
