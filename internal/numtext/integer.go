package numtext

import (
	"encoding/binary"
	"math/bits"
	"strconv"
)

const zeroDigits = 0x3030303030303030

var powersOfTen = [...]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19}

// appendWord appends the first n bytes of little-endian text.
func appendWord(b []byte, w uint64, n int) []byte {
	return binary.LittleEndian.AppendUint64(b, w)[:len(b)+n]
}

// AppendInt is strconv.AppendInt in base 10.
func AppendInt(b []byte, v int64) []byte {
	switch {
	case uint64(v) < 1e8:
		return appendShortInt(b, uint64(v))
	case uint64(v) < 1e16:
		return appendWord(appendShortInt(b, uint64(v)/1e8), EightDigits(uint64(v)%1e8), 8)
	}
	return strconv.AppendInt(b, v, 10)
}

// appendShortInt appends v, which is below 1e8.
func appendShortInt(b []byte, v uint64) []byte {
	w := EightDigits(v)
	padding := bits.TrailingZeros64(w^zeroDigits|1<<56) / 8
	return appendWord(b, w>>(8*padding&63), 8-padding)
}

// AppendShortFraction is AppendFraction for the first n digits of w, at most 7.
func AppendShortFraction(b []byte, w uint64, n int, zeros bool) []byte {
	for !zeros && n > 0 && byte(w>>((8*n-8)&63)) == '0' {
		n--
	}
	if n == 0 {
		return b
	}
	return appendWord(b, w<<8|'.', n+1)
}

// AppendDecimal appends v / 10^scale, for a scale up to 18 and any v but math.MinInt64. zeros keeps trailing zeros.
func AppendDecimal(b []byte, v int64, scale int, zeros bool) []byte {
	if v < 0 {
		b, v = append(b, '-'), -v
	}
	if v < 1e8 && scale < 8 {
		w, n := EightDigits(uint64(v)), max(countDigits(v), scale+1)
		return AppendShortFraction(appendWord(b, w>>((64-8*n)&63), n-scale), w>>((64-8*scale)&63), scale, zeros)
	}
	if scale < 8 {
		w := EightDigits(uint64(v) % 1e8)
		return AppendShortFraction(appendWord(AppendInt(b, v/1e8), w, 8-scale), w>>((64-8*scale)&63), scale, zeros)
	}
	var digits [24]byte
	binary.LittleEndian.PutUint64(digits[16:], EightDigits(uint64(v)%1e8))
	high, middle := uint64(zeroDigits), uint64(zeroDigits)
	if v >= 1e8 {
		high, middle = EightDigits(uint64(v)/1e16), EightDigits(uint64(v)/1e8%1e8)
	}
	binary.LittleEndian.PutUint64(digits[:], high)
	binary.LittleEndian.PutUint64(digits[8:], middle)
	point := len(digits) - scale
	b = append(b, digits[min(len(digits)-countDigits(v), point-1):point]...)
	return AppendFraction(b, digits[point:], zeros)
}

// countDigits returns how many digits v has, which is not negative. Zero has none.
func countDigits(v int64) int {
	n := bits.Len64(uint64(v)) * 1233 >> 12 // log10(2)
	if uint64(v) >= powersOfTen[n] {
		n++
	}
	return n
}

// AppendFraction writes a point and digits. Without zeros it drops those at the end, and a point that no digit follows.
func AppendFraction(b, digits []byte, zeros bool) []byte {
	for !zeros && len(digits) > 0 && digits[len(digits)-1] == '0' {
		digits = digits[:len(digits)-1]
	}
	if len(digits) == 0 {
		return b
	}
	return append(append(b, '.'), digits...)
}

// EightDigits returns the digits of v, which is below 1e8, as little-endian text.
func EightDigits(v uint64) uint64 {
	fours := v/1e4 | v%1e4<<32
	hundreds := fours * 10486 >> 20 & (0x7f<<32 | 0x7f)
	return TwoDigits(hundreds|(fours-100*hundreds)<<16, 0x000f000f000f000f) | zeroDigits
}

// TwoDigits splits the numbers below 100 in w into their tens and, in the next byte, their units. mask has 0x0f at each number.
func TwoDigits(w, mask uint64) uint64 {
	tens := w * 103 >> 10 & mask
	return tens | (w-10*tens)<<8
}
