package formats

import (
	"encoding/binary"
	"math"
	"strconv"

	"github.com/weirstream/weir/internal/numtext"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file has the fast paths of the writers of JSON and CSV, which neither box a value nor make a string of it. Each function
// returns false, and b as it was, for a value that it leaves to the general path.

// appendNumber writes a value of a numeric or boolean type that is not null. With zeros, a DECIMAL keeps its trailing zeros.
func appendNumber(b []byte, t *types.Type, c *column.Column, row int, zeros bool) ([]byte, bool) {
	switch t.Kind {
	case types.TinyInt, types.SmallInt, types.Int, types.BigInt:
		return numtext.AppendInt(b, c.Ints[row]), true
	case types.Boolean:
		return strconv.AppendBool(b, c.Ints[row] != 0), true
	case types.Double:
		return numtext.AppendDouble(b, c.Floats[row])
	case types.Decimal:
		if t.Precision <= types.SmallDecimal {
			return numtext.AppendDecimal(b, c.Ints[row], t.Scale, zeros), true
		}
		if v, small := types.UnpackDecimal(c.Texts[row]).Int64(); small && v != math.MinInt64 && t.Scale <= quickDigits {
			return numtext.AppendDecimal(b, v, t.Scale, zeros), true
		}
	}
	return b, false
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
		date := numtext.TwoDigits(uint64(year)/100|uint64(year)%100<<16|uint64(month)<<40, 0x0f|0x0f<<16|0x0f<<40)
		*d = lastDate{days, date | 0x2d30302d30303030, uint16(numtext.TwoDigits(uint64(day), 0x0f)) | 0x3030} // 0000-00-00
	}
	b = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint64(b, d.month), d.day)
	if t.Kind == types.Date {
		return b, true
	}
	separator, s, fraction := byte(' '), uint64(nanos)/1e9, uint64(nanos)%1e9
	if iso {
		separator = 'T'
	}
	clock := numtext.TwoDigits(s/3600|s/60%60<<24|s%60<<48, 0x0f|0x0f<<24|0x0f<<48)
	b = binary.LittleEndian.AppendUint64(append(b, separator), clock|0x30303a30303a3030) // 00:00:00
	if w := numtext.EightDigits(fraction / 10); t.Precision < 8 {
		b = numtext.AppendShortFraction(b, w, t.Precision, false)
	} else {
		digits := [9]byte{8: byte('0' + fraction%10)}
		binary.LittleEndian.PutUint64(digits[:], w)
		b = numtext.AppendFraction(b, digits[:t.Precision], false)
	}
	if t.Kind == types.TimestampLtz {
		b = append(b, 'Z')
	}
	return b, true
}
