package formats

import (
	"encoding/binary"
	"math"
	"math/bits"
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
		return appendInt(b, c.Ints[row]), true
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

// appendWord appends the first n bytes of little-endian text.
func appendWord(b []byte, w uint64, n int) []byte {
	return binary.LittleEndian.AppendUint64(b, w)[:len(b)+n]
}

func appendInt(b []byte, v int64) []byte {
	if uint64(v) >= 1e8 {
		return strconv.AppendInt(b, v, 10)
	}
	n := countDigits(v | 1)
	return appendWord(b, eightDigits(uint64(v))>>((64-8*n)&63), n)
}

// appendShortFraction is appendFraction for the first n digits of w, at most 7.
func appendShortFraction(b []byte, w uint64, n int, zeros bool) []byte {
	for !zeros && n > 0 && byte(w>>((8*n-8)&63)) == '0' {
		n--
	}
	if n == 0 {
		return b
	}
	return appendWord(b, w<<8|'.', n+1)
}

func appendDecimal(b []byte, v int64, scale int, zeros bool) []byte {
	if v < 0 {
		b, v = append(b, '-'), -v
	}
	if v < 1e8 && scale < 8 {
		w, n := eightDigits(uint64(v)), max(countDigits(v), scale+1)
		return appendShortFraction(appendWord(b, w>>((64-8*n)&63), n-scale), w>>((64-8*scale)&63), scale, zeros)
	}
	var digits [24]byte
	binary.LittleEndian.PutUint64(digits[16:], eightDigits(uint64(v)%1e8))
	high, middle := uint64('0'*ones), uint64('0'*ones)
	if v >= 1e8 {
		high, middle = eightDigits(uint64(v)/1e16), eightDigits(uint64(v)/1e8%1e8)
	}
	binary.LittleEndian.PutUint64(digits[:], high)
	binary.LittleEndian.PutUint64(digits[8:], middle)
	point := len(digits) - scale
	b = append(b, digits[min(len(digits)-countDigits(v), point-1):point]...)
	return appendFraction(b, digits[point:], zeros)
}

// countDigits returns how many digits v has, which is not negative. Zero has none.
func countDigits(v int64) int {
	n := bits.Len64(uint64(v)) * 1233 >> 12 // log10(2)
	if v >= powersOfTen[n] {
		n++
	}
	return n
}

// appendFraction writes a point and digits. Without zeros it drops those at the end, and a point that no digit follows.
func appendFraction(b, digits []byte, zeros bool) []byte {
	for !zeros && len(digits) > 0 && digits[len(digits)-1] == '0' {
		digits = digits[:len(digits)-1]
	}
	if len(digits) == 0 {
		return b
	}
	return append(append(b, '.'), digits...)
}

// eightDigits returns the digits of v, which is below 1e8, as little-endian text.
func eightDigits(v uint64) uint64 {
	fours := v/1e4 | v%1e4<<32
	hundreds := fours * 10486 >> 20 & (0x7f<<32 | 0x7f)
	return twoDigits(hundreds|(fours-100*hundreds)<<16, 0x000f000f000f000f) | '0'*ones
}

// twoDigits splits the numbers below 100 in w into their tens and, in the next byte, their units. mask has 0x0f at each number.
func twoDigits(w, mask uint64) uint64 {
	tens := w * 103 >> 10 & mask
	return tens | (w-10*tens)<<8
}

// lastDate is the date that was written last, which the next value is likely to have too.
type lastDate struct {
	days  int64
	month uint64 // 2024-03- as little-endian text; 0 before the first date
	day   uint16
}

// appendMoment writes a date or a timestamp of the years 1 to 9999, as timeText does.
func (d *lastDate) appendMoment(b []byte, t *types.Type, c *column.Column, row int, iso bool) ([]byte, bool) {
	const secondsPerDay = 86_400
	var days, nanos int64
	switch t.Kind {
	case types.Date:
		days = c.Ints[row]
	case types.Timestamp, types.TimestampLtz:
		if v := c.Ints[row]; v >= 0 && t.Precision <= 6 {
			days, nanos = v/(secondsPerDay*1e6), v%(secondsPerDay*1e6)*1000
		} else {
			days, nanos = t.Split(v)
		}
	default:
		return b, false
	}
	if days < firstSecond/secondsPerDay || days > lastSecond/secondsPerDay {
		return b, false
	}
	if days != d.days || d.month == 0 {
		year, month, day := types.Civil(days)
		date := twoDigits(uint64(year)/100|uint64(year)%100<<16|uint64(month)<<40, 0x0f|0x0f<<16|0x0f<<40)
		*d = lastDate{days, date | 0x2d30302d30303030, uint16(twoDigits(uint64(day), 0x0f)) | 0x3030} // 0000-00-00
	}
	b = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint64(b, d.month), d.day)
	if t.Kind == types.Date {
		return b, true
	}
	separator, s, fraction := byte(' '), uint64(nanos)/1e9, uint64(nanos)%1e9
	if iso {
		separator = 'T'
	}
	clock := twoDigits(s/3600|s/60%60<<24|s%60<<48, 0x0f|0x0f<<24|0x0f<<48)
	b = binary.LittleEndian.AppendUint64(append(b, separator), clock|0x30303a30303a3030) // 00:00:00
	if w := eightDigits(fraction / 10); t.Precision < 8 {
		b = appendShortFraction(b, w, t.Precision, false)
	} else {
		digits := [9]byte{8: byte('0' + fraction%10)}
		binary.LittleEndian.PutUint64(digits[:], w)
		b = appendFraction(b, digits[:t.Precision], false)
	}
	if t.Kind == types.TimestampLtz {
		b = append(b, 'Z')
	}
	return b, true
}
