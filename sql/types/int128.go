package types

import (
	"math/big"
	"math/bits"
	"strings"
)

// Int128 is a whole number of 128 bits, in two's complement. A DECIMAL is one, with its point left out.
type Int128 struct {
	Hi int64
	Lo uint64
}

// MaxDigits is the most digits of a DECIMAL.
const MaxDigits = 38

// Of128 is v as 128 bits.
func Of128(v int64) Int128 { return Int128{v >> 63, uint64(v)} }

// Int64 is x, and whether it fits.
func (x Int128) Int64() (int64, bool) { return int64(x.Lo), x.Hi == int64(x.Lo)>>63 }

// Sign is -1, 0 or 1.
func (x Int128) Sign() int {
	switch {
	case x.Hi < 0:
		return -1
	case x.Hi == 0 && x.Lo == 0:
		return 0
	}
	return 1
}

// Cmp orders x and y.
func (x Int128) Cmp(y Int128) int {
	switch {
	case x.Hi < y.Hi || x.Hi == y.Hi && x.Lo < y.Lo:
		return -1
	case x == y:
		return 0
	}
	return 1
}

// Neg is -x.
func (x Int128) Neg() Int128 {
	lo, borrow := bits.Sub64(0, x.Lo, 0)
	hi, _ := bits.Sub64(0, uint64(x.Hi), borrow)
	return Int128{int64(hi), lo}
}

// Abs is x without its sign.
func (x Int128) Abs() Int128 {
	if x.Hi < 0 {
		return x.Neg()
	}
	return x
}

// Product is x * y.
func Product(x, y int64) Int128 {
	hi, lo := bits.Mul64(uint64(x), uint64(y))
	return Int128{int64(hi) - x>>63&y - y>>63&x, lo}
}

// Add is x + y. Sums of two numbers of up to 38 digits fit.
func (x Int128) Add(y Int128) Int128 {
	lo, carry := bits.Add64(x.Lo, y.Lo, 0)
	hi, _ := bits.Add64(uint64(x.Hi), uint64(y.Hi), carry)
	return Int128{int64(hi), lo}
}

// Sub is x - y.
func (x Int128) Sub(y Int128) Int128 { return x.Add(y.Neg()) }

// DivRound is x / d, rounded half away from zero. d is not 0.
func (x Int128) DivRound(d int64) Int128 {
	a, divisor := x.Abs(), uint64(max(d, -d))
	hi, rest := uint64(0), uint64(a.Hi)
	if rest >= divisor {
		hi, rest = rest/divisor, rest%divisor
	}
	lo, rest := bits.Div64(rest, a.Lo, divisor)
	q := Int128{int64(hi), lo}
	if rest >= divisor-rest {
		q = q.Add(Of128(1))
	}
	if x.Hi < 0 != (d < 0) {
		return q.Neg()
	}
	return q
}

// Big is x as a big.Int.
func (x Int128) Big() *big.Int {
	a := x.Abs()
	v := new(big.Int).SetUint64(uint64(a.Hi))
	v.Lsh(v, 64).Or(v, new(big.Int).SetUint64(a.Lo))
	if x.Hi < 0 {
		v.Neg(v)
	}
	return v
}

// OfBig is v, and whether it has no more than the given digits.
func OfBig(v *big.Int, digits int) (Int128, bool) {
	if v.BitLen() > 127 {
		return Int128{}, false
	}
	a := new(big.Int).Abs(v)
	lo := new(big.Int).And(a, new(big.Int).SetUint64(^uint64(0))).Uint64()
	x := Int128{int64(a.Rsh(a, 64).Uint64()), lo}
	if v.Sign() < 0 {
		x = x.Neg()
	}
	return x, x.Fits(digits)
}

// pow10 are the powers of ten up to 10^38.
var pow10 = func() (p [MaxDigits + 1]Int128) {
	p[0] = Of128(1)
	for i := 1; i < len(p); i++ {
		hi, lo := bits.Mul64(p[i-1].Lo, 10)
		p[i] = Int128{p[i-1].Hi*10 + int64(hi), lo}
	}
	return p
}()

// Pow10 is 10^n, for n of 0 to 38.
func Pow10(n int) Int128 { return pow10[n] }

// Fits says whether x has no more than the given digits.
func (x Int128) Fits(digits int) bool {
	if _, small := x.Int64(); small && digits > SmallDecimal {
		return true
	}
	return x.fits(digits)
}

func (x Int128) fits(digits int) bool {
	return digits >= MaxDigits+1 || x.Abs().Cmp(pow10[max(digits, 0)]) < 0
}

// Digits is how many x has; 0 has one.
func (x Int128) Digits() int {
	a := x.Abs()
	n := 1
	for n <= MaxDigits && a.Cmp(pow10[n]) >= 0 {
		n++
	}
	return n
}

// Rescale is a number of scale from at scale to, half away from zero, and whether it has no more than the given digits.
func (x Int128) Rescale(from, to, digits int) (Int128, bool) {
	if from == to {
		return x, x.Fits(digits)
	}
	if v, ok := x.Int64(); ok && to > from && to-from <= SmallDecimal {
		hi, lo := bits.Mul64(uint64(max(v, -v)), pow10[to-from].Lo)
		if hi>>63 == 0 && v != -1<<63 {
			out := Int128{int64(hi), lo}
			if v < 0 {
				out = out.Neg()
			}
			return out, out.Fits(digits)
		}
	}
	if to < from && from-to <= SmallDecimal {
		out := x.DivRound(int64(pow10[from-to].Lo))
		return out, out.Fits(digits)
	}
	v := x.Big()
	if to > from {
		v.Mul(v, bigPow10(to-from))
	} else {
		v = DivHalfUp(v, bigPow10(from-to))
	}
	return OfBig(v, digits)
}

func bigPow10(n int) *big.Int {
	if n <= MaxDigits {
		return pow10[n].Big()
	}
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
}

// DivHalfUp is a / b, rounded half away from zero. b is not 0.
func DivHalfUp(a, b *big.Int) *big.Int {
	q, r := new(big.Int).QuoRem(a, b, new(big.Int))
	if r.Abs(r).Lsh(r, 1).CmpAbs(b) >= 0 {
		q.Add(q, big.NewInt(int64(a.Sign()*b.Sign())))
	}
	return q
}

// Text is x with a point before its last scale digits.
func (x Int128) Text(scale int) string {
	var s string
	if v, ok := x.Abs().Int64(); ok {
		s = itoa(v)
	} else {
		s = x.Abs().Big().String()
	}
	if scale > 0 {
		if len(s) <= scale {
			s = strings.Repeat("0", scale+1-len(s)) + s
		}
		s = s[:len(s)-scale] + "." + s[len(s)-scale:]
	}
	if x.Hi < 0 {
		return "-" + s
	}
	return s
}

// Float is the nearest double of x at the given scale.
func (x Int128) Float(scale int) float64 {
	if v, ok := x.Int64(); ok && scale <= 22 && v > -1<<53 && v < 1<<53 {
		return float64(v) / float64Pow10[scale] // both are exact, so the quotient is the nearest
	}
	f, _ := new(big.Rat).SetFrac(x.Big(), bigPow10(scale)).Float64()
	return f
}

var float64Pow10 = [...]float64{1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16,
	1e17, 1e18, 1e19, 1e20, 1e21, 1e22}

// ParseDecimal reads a number such as -12.50 or 1.2e3 at the given scale, half away from zero. ok is false for what is none;
// fits is false for one of more digits.
func ParseDecimal(s string, scale, digits int) (x Int128, ok, fits bool) {
	if n, short := parseShortDecimal(s, scale); short && Of128(n).Fits(digits) {
		return Of128(n), true, true
	}
	return parseAnyDecimal(s, scale, digits)
}

// parseShortDecimal parses, without allocating, a number that has no exponent, needs no rounding, and has at most
// SmallDecimal digits at the scale.
func parseShortDecimal(s string, scale int) (n int64, ok bool) {
	s, negative := strings.CutPrefix(s, "-")
	count, fraction := 0, -1 // fraction counts the digits after the point
	for _, c := range []byte(s) {
		switch {
		case c >= '0' && c <= '9':
			if n, count = 10*n+int64(c-'0'), count+1; fraction >= 0 {
				fraction++
			}
		case c == '.' && fraction < 0:
			fraction = 0
		default:
			return 0, false
		}
	}
	zeros := scale - max(fraction, 0)
	if count == 0 || zeros < 0 || count+zeros > SmallDecimal {
		return 0, false
	}
	if n *= int64(pow10[zeros].Lo); negative {
		n = -n
	}
	return n, true
}

func parseAnyDecimal(s string, scale, digits int) (x Int128, ok, fits bool) {
	mantissa, exp := s, 0
	if i := strings.IndexAny(s, "eE"); i >= 0 {
		mantissa = s[:i]
		neg := false
		e := s[i+1:]
		if e != "" && (e[0] == '+' || e[0] == '-') {
			neg, e = e[0] == '-', e[1:]
		}
		if e == "" || len(e) > 9 {
			return x, false, false
		}
		for _, c := range []byte(e) {
			if c < '0' || c > '9' {
				return x, false, false
			}
			exp = exp*10 + int(c-'0')
		}
		if neg {
			exp = -exp
		}
	}
	neg := false
	if mantissa != "" && (mantissa[0] == '+' || mantissa[0] == '-') {
		neg, mantissa = mantissa[0] == '-', mantissa[1:]
	}
	whole, fraction, point := strings.Cut(mantissa, ".")
	all := whole + fraction
	if all == "" || point && strings.Contains(fraction, ".") {
		return x, false, false
	}
	for _, c := range []byte(all) {
		if c < '0' || c > '9' {
			return x, false, false
		}
	}
	all = strings.TrimLeft(all, "0")
	if all == "" {
		return x, true, true
	}
	have := len(fraction) - exp // the scale of all
	if len(all)-have > MaxDigits {
		return x, true, false
	}
	if drop := have - scale - 1; drop > 0 { // only the first digit behind the last one counts
		if drop >= len(all) {
			return x, true, true
		}
		all, have = all[:len(all)-drop], scale+1
	}
	v, _ := new(big.Int).SetString(all, 10)
	if have <= scale {
		if scale-have > 2*MaxDigits {
			return x, true, false
		}
		v.Mul(v, bigPow10(scale-have))
	} else {
		v = DivHalfUp(v, big.NewInt(10))
	}
	if neg {
		v.Neg(v)
	}
	x, fits = OfBig(v, digits)
	return x, true, fits
}
