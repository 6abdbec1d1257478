package numtext

import (
	"bytes"
	"math"
	"math/bits"
	"slices"
)

// IsPlain reports whether SQL writes f, which is not negative, without an exponent. It is false for zero.
func IsPlain(f float64) bool { return f >= 1e-3 && f < 1e7 }

// unitExponent is the biased exponent of the numbers whose last bit is worth 1.
const unitExponent = 1075

// scalings has the constants of Shortest for the numbers that are a mantissa / 2^shift, by shift.
var scalings = func() (all [64]struct {
	factor uint64 // 10^scale * 2^(60-shift), which is an integer
	scale  int
}) {
	for shift := 29; shift <= 62; shift++ { // those of plain numbers
		scale := shift*1233>>12 + 1 // 1233 / 2^12 is log10(2)
		all[shift].factor, all[shift].scale = powersOfTen[scale]>>2<<(62-shift), scale
	}
	return all
}()

// Shortest returns the decimal number with the fewest significant digits that is read as f: digits / 10^scale. digits
// may end with zeros. IsPlain(f) must hold.
//
// The idea is that of Giulietti's Schubfach: scale f so that the interval which rounds to it is between 1 and 10 wide.
// If that has a multiple of 10, it is the result, and otherwise the nearest integer is. For plain numbers the power of
// ten has at most 64 bits, so the arithmetic is exact, and the ends of the interval are never integers.
func Shortest(f float64) (digits uint64, scale int) {
	w := math.Float64bits(f)
	s := &scalings[(unitExponent-w>>52)%64]
	// The scaled number and the radius of the interval are fixed-point numbers, with 64 bits after the point. The factor has
	// 60, so the mantissa is multiplied by 16. The radius is half a unit of the mantissa: 8 times the factor, in two words.
	whole, rest := bits.Mul64((w&(1<<52-1)|1<<52)<<4, s.factor)
	_, borrow := bits.Sub64(rest, s.factor<<3, 0)
	lower, _ := bits.Sub64(whole, s.factor>>61, borrow)
	_, carry := bits.Add64(rest, s.factor<<3, 0)
	upper, _ := bits.Add64(whole, s.factor>>61, carry)
	_, carry = bits.Add64(rest, 1<<63-1+whole&1, 0) // a tie goes to the even one
	digits, _ = bits.Add64(whole, 0, carry)
	if round := upper / 10 * 10; round > lower {
		digits = round
	}
	return digits, s.scale
}

// AppendDouble appends f as SQL writes it, such as 2.0 or 0.125. It returns b and false if f needs an exponent, or is
// not finite.
func AppendDouble(b []byte, f float64) ([]byte, bool) {
	size := math.Abs(f)
	if !IsPlain(size) && size != 0 {
		return b, false
	}
	if math.Signbit(f) {
		b = append(b, '-')
	}
	if vectors && float64(int64(size)) != size {
		b = slices.Grow(b, longestPlain)
		digits, scale := Shortest(size)
		return b[:len(b)+writePlain((*[longestPlain]byte)(b[len(b):cap(b)]), digits, scale)], true
	}
	return appendPlain(b, size), true
}

// longestPlain is how many bytes writePlain may overwrite.
const longestPlain = 24

// appendPlain writes a number that is plain or +0 on any processor. For an integer it is faster than writePlain.
func appendPlain(b []byte, size float64) []byte {
	whole := int64(size)
	b = append(appendShortInt(b, uint64(whole)), '.')
	if float64(whole) == size {
		return append(b, '0')
	}
	digits, scale := Shortest(size)
	fraction := digits - uint64(whole)*powersOfTen[scale]
	if scale > 16 {
		b, fraction = appendWord(b, EightDigits(fraction/1e16)>>(8*(24-scale)&63), scale-16), fraction%1e16
		if fraction == 0 {
			return bytes.TrimRight(b, "0")
		}
	} else {
		fraction *= powersOfTen[16-scale]
	}
	last := EightDigits(fraction / 1e8)
	if fraction%1e8 != 0 {
		b, last = appendWord(b, last, 8), EightDigits(fraction%1e8)
	}
	return appendWord(b, last, 8-bits.LeadingZeros64(last^zeroDigits)/8)
}

// MaxScale is the largest scale that Double takes.
const MaxScale = len(powersOfTen) - 1

// Double returns the float64 that is nearest to digits / 10^scale.
func Double(digits uint64, scale int) float64 {
	divisor := powersOfTen[scale]
	if digits < 1<<53 { // both are exact, so their quotient is rounded once
		return float64(int64(digits)) / float64(divisor)
	}
	up, down := bits.LeadingZeros64(digits), bits.LeadingZeros64(divisor)
	quotient, rest := bits.Div64(digits<<up>>2, digits<<up<<62, divisor<<down)
	// The quotient has 62 or 63 bits. Its last one stands for the rest, so that only an exact tie is rounded as one.
	return float64(int64(quotient|min(rest, 1))) * math.Float64frombits(uint64(1023-62-up+down)<<52)
}
