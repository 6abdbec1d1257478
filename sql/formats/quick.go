package formats

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/weirstream/weir/internal/numtext"
	"github.com/weirstream/weir/sql/types"
)

// This file has the fast paths of JSON and CSV. They accept only the plain spelling of a valid value, and give the result of the general
// parsers for it. All other text is left to those, which also report the errors.

type quickKind uint8

const (
	quickNone quickKind = iota
	quickText
	quickInt
	quickDecimal
	quickDouble
	quickDate
	quickTimestamp
	quickBoolean
)

// quickParser parses the values of one column.
type quickParser struct {
	kind      quickKind
	wide      bool // a DECIMAL is packed
	utc       bool // a timestamp ends with Z
	separator byte // of date and time
	scale     int  // digits after the point: of a DECIMAL, or of the unit of a timestamp
	precision int  // of a timestamp
	// low and high bound an integer, an unscaled DECIMAL, or the day of a timestamp.
	low, high int64
	packer    types.DecimalPacker
	// date is that of the last timestamp, which the next one is likely to have too, and days its value.
	date [10]byte
	days int64
}

// quickDigits is the most digits that cannot overflow an int64.
const quickDigits = 18

var powersOfTen = func() (p [quickDigits + 1]int64) {
	for i := range p {
		p[i] = int64(types.Pow10(i).Lo)
	}
	return p
}()

func newQuickParser(t types.Type, iso bool) quickParser {
	switch t.Kind {
	case types.Char, types.Varchar:
		return quickParser{kind: quickText}
	case types.TinyInt:
		return quickParser{kind: quickInt, low: math.MinInt8, high: math.MaxInt8}
	case types.SmallInt:
		return quickParser{kind: quickInt, low: math.MinInt16, high: math.MaxInt16}
	case types.Int:
		return quickParser{kind: quickInt, low: math.MinInt32, high: math.MaxInt32}
	case types.BigInt:
		return quickParser{kind: quickInt, low: math.MinInt64, high: math.MaxInt64}
	case types.Decimal:
		high := powersOfTen[min(t.Precision, quickDigits)] - 1
		return quickParser{kind: quickDecimal, wide: t.Physical() == types.Texts, scale: t.Scale, low: -high, high: high}
	case types.Double:
		return quickParser{kind: quickDouble}
	case types.Boolean:
		return quickParser{kind: quickBoolean}
	case types.Date:
		return quickParser{kind: quickDate}
	case types.Timestamp, types.TimestampLtz:
		q := quickParser{kind: quickTimestamp, utc: t.Kind == types.TimestampLtz, separator: ' ', scale: 6, precision: t.Precision}
		if q.low, q.high = math.MinInt64, math.MaxInt64; t.Nanos() {
			q.scale, q.low, q.high = 9, types.Days(1678, 1, 1), types.Days(2261, 12, 31)
		}
		if q.date = [10]byte([]byte("1970-01-01")); iso {
			q.separator = 'T'
		}
		return q
	}
	return quickParser{}
}

// parse reads the value that starts at b[i], and returns it and its end, or -1. A DOUBLE is returned as its bits. It does not read
// strings. The caller checks what follows the value.
func (q *quickParser) parse(b []byte, i int) (v int64, end int) {
	switch q.kind {
	case quickInt, quickDecimal, quickDouble:
		negative := i < len(b) && b[i] == '-'
		if negative {
			i++
		}
		if v, end = digitsAt(b, i, 0); end == i {
			return 0, -1
		}
		count, fraction := end-i, 0
		if q.kind != quickInt && end+1 < len(b) && b[end] == '.' && b[end+1]-'0' <= 9 {
			point := end
			v, end = digitsAt(b, point+1, v)
			fraction = end - point - 1
		}
		if q.kind == quickDouble {
			if b[i] == '0' {
				count--
			}
			return doubleBits(v, count, fraction, negative, end)
		}
		if fraction > q.scale || count+q.scale > quickDigits {
			return 0, -1
		}
		if v *= powersOfTen[q.scale-fraction]; negative {
			v = -v
		}
		if v < q.low || v > q.high {
			return 0, -1
		}
	case quickDate:
		v, end = dateAt(b, i)
	case quickTimestamp:
		v, end = q.timestampAt(b, i)
	case quickBoolean:
		switch {
		case i+4 <= len(b) && string(b[i:i+4]) == "true":
			v, end = 1, i+4
		case i+5 <= len(b) && string(b[i:i+5]) == "false":
			end = i + 5
		default:
			return 0, -1
		}
	default:
		return 0, -1
	}
	return v, end
}

// doubleBits returns digits / 10^fraction. digits is unsigned, and count of them precede the point.
func doubleBits(digits int64, count, fraction int, negative bool, end int) (int64, int) {
	if count+fraction > numtext.MaxScale { // they may have overflowed
		return 0, -1
	}
	f := numtext.Double(uint64(digits), fraction)
	if negative {
		f = -f
	}
	return int64(math.Float64bits(f)), end
}

// store sets a column of the last row to a result of parse.
func (q *quickParser) store(to *Rows, column int, v int64) {
	switch {
	case q.kind == quickDouble:
		to.SetFloat(column, math.Float64frombits(uint64(v)))
	case q.wide:
		to.SetText(column, q.packer.Pack(types.Of128(v)))
	default:
		to.SetInt(column, v)
	}
}

// cell reads line[start:end], a cell of CSV, into a column of the last row. If it returns false, the column is NULL.
func (q *quickParser) cell(to *Rows, column int, line []byte, start, end int) bool {
	v, parsed := q.parse(line, start)
	if parsed != end {
		to.SetNull(column)
		return false
	}
	q.store(to, column, v)
	return true
}

const (
	ones  = 0x0101010101010101
	highs = 0x8080808080808080
)

// notDigits has the high bit set in the first byte of w that is not a digit, and in none before it.
func notDigits(w uint64) uint64 {
	w ^= '0' * ones
	return (w + 0x76*ones | w) & highs
}

// valueOfDigits returns the number whose eight digits are the bytes of w, the first in the lowest. They count from 0, not from '0'.
func valueOfDigits(w uint64) int64 {
	w = (w * (10<<8 + 1) >> 8) & 0x00ff00ff00ff00ff
	w = (w * (100<<16 + 1) >> 16) & 0x0000ffff0000ffff
	return int64(w * (10000<<32 + 1) >> 32)
}

// shortDouble reads line[start:end] if that has a point with 1 to 7 digits on each side, and an optional minus sign. As the end is
// known, it reads the words that end at the point and at the end, and needs no loop.
func shortDouble(line []byte, start, end int) (float64, bool) {
	const longest = len("-1234567.1234567")
	if end < longest || uint(end-start-1) >= uint(longest) {
		return 0, false
	}
	text, sign := (*[longest]byte)(line[end-longest:end]), uint64(0)
	if line[start] == '-' {
		start, sign = start+1, 1<<63
	}
	fraction := binary.LittleEndian.Uint64(text[8:]) ^ '0'*ones
	// Unlike notDigits, this marks exactly the bytes that are not digits. The last of them must be the point.
	decimals := 8 - bits.Len64((fraction&^highs+0x76*ones|fraction)&highs)/8
	count := end - start - decimals - 1
	if uint(decimals-1) >= 7 || uint(count-1) >= 7 || text[longest-1-decimals] != '.' {
		return 0, false
	}
	whole := (binary.LittleEndian.Uint64(text[7-decimals:]) ^ '0'*ones) &^ (math.MaxUint64 >> (8 * count & 63))
	if (whole+0x76*ones|whole)&highs != 0 {
		return 0, false
	}
	digits := valueOfDigits(whole)*powersOfTen[decimals] + valueOfDigits(fraction&^(math.MaxUint64>>(8*decimals&63)))
	size := float64(digits) / float64(powersOfTen[decimals]) // both are exact, so their quotient is rounded once
	return math.Float64frombits(math.Float64bits(size) | sign), true
}

// digitsAt appends the digits that start at b[i] to those of v, eight at a time, and returns where they end. It wraps on overflow.
func digitsAt(b []byte, i int, v int64) (int64, int) {
	for ; i+8 <= len(b); i += 8 {
		w := binary.LittleEndian.Uint64(b[i:])
		n := bits.TrailingZeros64(notDigits(w)) / 8
		v = v*powersOfTen[n] + valueOfDigits(w&(0x0f*ones)<<(64-8*uint(n)))
		if n < 8 {
			return v, i + n
		}
	}
	for ; i < len(b) && b[i]-'0' <= 9; i++ {
		v = v*10 + int64(b[i]-'0')
	}
	return v, i
}

// pairs checks that w has digits, except for the bytes of signs that are not zero. In the result, byte i is the number that the digits
// i and i+1 make.
func pairs(w, signs, signMask uint64) (uint64, bool) {
	ok := w&signMask == signs && notDigits(w&^signMask|'0'*ones&signMask) == 0
	w &= 0x0f * ones &^ signMask
	return w*10 + w>>8, ok
}

// daysBefore has the days of a common year before each month, and after December.
var daysBefore = [...]uint32{0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365}

// dateAt reads 2024-03-05, and returns its day since 1970 and its end, or -1.
func dateAt(b []byte, i int) (days int64, end int) {
	if i+10 > len(b) {
		return 0, -1
	}
	b = b[i : i+10]
	w, ok := pairs(binary.LittleEndian.Uint64(b), '-'<<32|'-'<<56, 0xff<<32|0xff<<56)
	year, month := uint32(w&0xff*100+w>>16&0xff), uint32(w>>40&0xff)
	if !ok || b[8]-'0' > 9 || b[9]-'0' > 9 || year == 0 || month-1 > 11 {
		return 0, -1
	}
	day := uint32(b[8]-'0')*10 + uint32(b[9]-'0')
	if day-1 >= daysBefore[month]-daysBefore[month-1] && day-1 >= uint32(types.DaysIn(int(year), int(month))) {
		return 0, -1
	}
	leaps := year - (month-3)>>31 // the last year whose February has passed
	const epoch = 719162          // days from the year 1 to 1970
	return int64((year-1)*365+leaps/4-leaps/100+leaps/400+daysBefore[month-1]+day-1) - epoch, i + 10
}

// timestampAt reads 2024-03-05 09:15:00.123, and returns its end, or -1.
func (q *quickParser) timestampAt(b []byte, i int) (v int64, end int) {
	if i+len("2024-03-05 09:15:00") > len(b) {
		return 0, -1
	}
	if date := (*[10]byte)(b[i:]); *date != q.date {
		days, end := dateAt(b, i)
		if end < 0 || days < q.low || days > q.high {
			return 0, -1
		}
		q.date, q.days = *date, days
	}
	days := q.days
	if i += len(q.date); b[i] != q.separator {
		return 0, -1
	}
	w, ok := pairs(binary.LittleEndian.Uint64(b[i+1:]), ':'<<16|':'<<40, 0xff<<16|0xff<<40)
	hour, minute, second := int64(w&0xff), int64(w>>24&0xff), int64(w>>48&0xff)
	if !ok || hour > 23 || minute > 59 || second > 59 {
		return 0, -1
	}
	v, end = (((days*24+hour)*60+minute)*60+second)*powersOfTen[q.scale], i+9
	if f := b[end:]; len(f) > 4 && f[0] == '.' && f[1]-'0' <= 9 && f[2]-'0' <= 9 && f[3]-'0' <= 9 && f[4]-'0' > 9 && q.precision >= 3 {
		v, end = v+(int64(f[1]-'0')*100+int64(f[2]-'0')*10+int64(f[3]-'0'))*powersOfTen[q.scale-3], end+4
	} else if len(f) > 0 && f[0] == '.' {
		fraction, next := digitsAt(b, end+1, 0)
		n := next - end - 1
		if n < 1 || n > 9 {
			return 0, -1
		}
		if n > q.precision {
			fraction, n = fraction/powersOfTen[n-q.precision], q.precision
		}
		v, end = v+fraction*powersOfTen[q.scale-n], next
	}
	if !q.utc {
		return v, end
	}
	if end < len(b) && b[end] == 'Z' {
		return v, end + 1
	}
	return 0, -1
}
