package javamath

import "math"

// This file follows the algorithms of fdlibm, as Java does, so that the results have the same rounding errors.
// The thresholds, the coefficients and the order of operations are those of fdlibm's e_asin.c, e_acos.c, s_atan.c,
// e_atan2.c, e_sinh.c, e_cosh.c and s_tanh.c, and must not be simplified.
//
// Each function chooses a formula by the magnitude a of its argument. π/2 is written as halfPi[0] + halfPi[1]: the
// nearest double, and its error. The small part is combined with other small terms first, so that it is not rounded
// away.

// asinRatio is the rational approximation of (asin(x) - x) / x, where t is the square of x.
func asinRatio(t float64) float64 {
	p := t * (1.66666666666666657415e-01 + t*(-3.25565818622400915405e-01+t*(2.01212532134862925881e-01+
		t*(-4.00555345006794114027e-02+t*(7.91534994289814532176e-04+t*3.47933107596021167570e-05)))))
	q := 1 + t*(-2.40339491173441421878e+00+t*(2.02094576023350569471e+00+t*(-6.88283971605453293030e-01+t*7.70381505559019352791e-02)))
	return p / q
}

// highWord returns x with its low 32 bits cleared. The square of the result is exact.
func highWord(x float64) float64 { return math.Float64frombits(math.Float64bits(x) &^ 0xffffffff) }

// Asin returns the arcsine of x. From 0.5 on it uses asin(a) = π/2 - 2·asin(s), where s = sqrt((1-a)/2).
func Asin(x float64) float64 {
	a := math.Abs(x)
	switch {
	case !(a <= 1):
		return math.NaN()
	case a == 1:
		return x*halfPi[0] + x*halfPi[1]
	case a < 0.5:
		if a < 1.0/(1<<27) {
			return x
		}
		return x + x*asinRatio(x*x)
	}
	t := (1 - a) * 0.5
	r, s := asinRatio(t), math.Sqrt(t)
	var out float64
	if a >= 0.975 {
		out = halfPi[0] - (2*(s+s*r) - halfPi[1])
	} else { // the same formula, with the square root in higher precision as w + c
		w := highWord(s)
		c := (t - w*w) / (s + w)
		p := 2*s*r - (halfPi[1] - 2*c)
		q := halfPi[0]/2 - 2*w
		out = halfPi[0]/2 - (p - q)
	}
	return math.Copysign(out, x)
}

// Acos returns the arccosine of x. It uses
//
//	π/2 - asin(x)               for |x| < 0.5
//	π - 2·asin(sqrt((1+x)/2))   for x <= -0.5
//	2·asin(sqrt((1-x)/2))       for x >= 0.5
func Acos(x float64) float64 {
	switch a := math.Abs(x); {
	case !(a <= 1):
		return math.NaN()
	case x == 1:
		return 0
	case x == -1:
		return 2*halfPi[0] + 2*halfPi[1]
	case a < 0.5:
		if a <= 1.0/(1<<57) {
			return halfPi[0] + halfPi[1]
		}
		return halfPi[0] - (x - (halfPi[1] - x*asinRatio(x*x)))
	case x < 0:
		t := (1 + x) * 0.5
		s := math.Sqrt(t)
		return 2*halfPi[0] - 2*(s+(asinRatio(t)*s-halfPi[1]))
	}
	t := (1 - x) * 0.5
	s := math.Sqrt(t)
	w := highWord(s)
	c := (t - w*w) / (s + w) // w + c is the square root in higher precision
	return 2 * (w + (asinRatio(t)*s + c))
}

// atanTable has the arctangents of the four anchors 0.5, 1, 1.5 and infinity.
var atanTable = [4]doubleDouble{
	{4.63647609000806093515e-01, 2.26987774529616870924e-17},
	{7.85398163397448278999e-01, 3.06161699786838301793e-17},
	{9.82793723247329054082e-01, 1.39033110312309984516e-17},
	{1.57079632679489655800e+00, 6.12323399573676603587e-17},
}

// Atan returns the arctangent of x. It picks an anchor c near a, and uses atan(a) = atan(c) + atan((a-c) / (1+a·c)).
// The second argument is small enough for a polynomial.
func Atan(x float64) float64 {
	a, anchor := math.Abs(x), -1 // anchor is an index of atanTable, or -1 if x is small enough without one
	switch {
	case a != a: // NaN
		return x
	case a >= 1<<66:
		return math.Copysign(atanTable[3].hi+atanTable[3].lo, x)
	case a < 7.0/16:
		if a < 1.0/(1<<29) {
			return x
		}
		a = x
	case a < 11.0/16:
		anchor, a = 0, (2*a-1)/(2+a)
	case a < 19.0/16:
		anchor, a = 1, (a-1)/(a+1)
	case a < 39.0/16:
		anchor, a = 2, (a-1.5)/(1+1.5*a)
	default:
		anchor, a = 3, -1/a
	}
	// a is now the reduced argument. The polynomial in a² is evaluated in two halves, of alternate coefficients.
	z := a * a
	w := z * z
	even := z * (3.33333333333329318027e-01 + w*(1.42857142725034663711e-01+w*(9.09088713343650656196e-02+w*(6.66107313738753120669e-02+
		w*(4.97687799461593236017e-02+w*1.62858201153657823623e-02)))))
	odd := w * (-1.99999999998764832476e-01 + w*(-1.11111104054623557880e-01+w*(-7.69187620504482999495e-02+w*(-5.83357013379057348645e-02+
		w*-3.65315727442169155270e-02))))
	if anchor < 0 {
		return a - a*(even+odd)
	}
	return math.Copysign(atanTable[anchor].hi-((a*(even+odd)-atanTable[anchor].lo)-a), x)
}

// Atan2 returns the angle of the point (x, y).
func Atan2(y, x float64) float64 {
	if x == 0 || y == 0 || math.IsInf(x, 0) || math.IsInf(y, 0) || x != x || y != y { // zeros, infinities and NaN
		return math.Atan2(y, x)
	}
	z := 0.0                                     // atan(|y/x|); it stays 0 if x is negative and the ratio is negligible
	switch k := math.Ilogb(y) - math.Ilogb(x); { // |y/x| is about 2^k
	case k > 60: // the point is almost on the y axis
		return math.Copysign(halfPi[0]+0.5*2*halfPi[1], y)
	case x > 0 || k >= -60:
		z = Atan(math.Abs(y / x))
	}
	if x < 0 {
		z = 2*halfPi[0] - (z - 2*halfPi[1]) // π - z
	}
	return math.Copysign(z, y)
}

// Sinh returns the hyperbolic sine of x, (exp(x) - exp(-x)) / 2. Below 22 that is written in terms of t = exp(a) - 1,
// to avoid cancellation. From 22 on exp(-a) is negligible, and from 709 on exp(a) is about to overflow.
func Sinh(x float64) float64 {
	a, signedHalf := math.Abs(x), math.Copysign(0.5, x)
	switch {
	case a < 22:
		if a < 1.0/(1<<28) {
			return x
		}
		t := math.Expm1(a)
		if a < 1 {
			return signedHalf * (2*t - t*t/(t+1))
		}
		return signedHalf * (t + t/(t+1))
	case a < 709:
		return signedHalf * Exp(a)
	}
	return math.Sinh(x)
}

// Cosh returns the hyperbolic cosine of x, (exp(x) + exp(-x)) / 2. The thresholds 22 and 709 are those of Sinh.
func Cosh(x float64) float64 {
	a := math.Abs(x)
	switch {
	case a < 0.5*math.Ln2:
		t := math.Expm1(a)
		w := 1 + t
		if a < 1.0/(1<<55) {
			return w
		}
		return 1 + t*t/(w+w)
	case a < 22:
		t := Exp(a)
		return 0.5*t + 0.5/t
	case a < 709:
		return 0.5 * Exp(a)
	}
	return math.Cosh(x)
}

// Tanh returns the hyperbolic tangent of x, 1 - 2 / (exp(2x) + 1).
func Tanh(x float64) float64 {
	a := math.Abs(x)
	z := 1.0
	switch {
	case a != a: // NaN
		return x
	case a >= 22: // the result rounds to ±1
	case a < 1.0/(1<<55):
		return x
	case a >= 1:
		z = 1 - 2/(math.Expm1(2*a)+2)
	default:
		t := math.Expm1(-2 * a)
		z = -t / (t + 2)
	}
	return math.Copysign(z, x)
}
