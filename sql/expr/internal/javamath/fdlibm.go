package javamath

import "math"

// This file follows the algorithms of fdlibm, as Java does, so that the results have the same rounding errors.

// asinRatio is the rational approximation of (asin(x) - x) / x, where t is the square of x.
func asinRatio(t float64) float64 {
	p := t * (1.66666666666666657415e-01 + t*(-3.25565818622400915405e-01+t*(2.01212532134862925881e-01+
		t*(-4.00555345006794114027e-02+t*(7.91534994289814532176e-04+t*3.47933107596021167570e-05)))))
	q := 1 + t*(-2.40339491173441421878e+00+t*(2.02094576023350569471e+00+t*(-6.88283971605453293030e-01+t*7.70381505559019352791e-02)))
	return p / q
}

// highWord returns x with its low 32 bits cleared.
func highWord(x float64) float64 { return math.Float64frombits(math.Float64bits(x) &^ 0xffffffff) }

// Asin returns the arcsine of x.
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
	} else {
		w := highWord(s)
		c := (t - w*w) / (s + w)
		p := 2*s*r - (halfPi[1] - 2*c)
		q := halfPi[0]/2 - 2*w
		out = halfPi[0]/2 - (p - q)
	}
	return math.Copysign(out, x)
}

// Acos returns the arccosine of x.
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
	c := (t - w*w) / (s + w)
	return 2 * (w + (asinRatio(t)*s + c))
}

// atanTable has the arctangents of 0.5, 1, 1.5 and infinity.
var atanTable = [4]doubleDouble{
	{4.63647609000806093515e-01, 2.26987774529616870924e-17},
	{7.85398163397448278999e-01, 3.06161699786838301793e-17},
	{9.82793723247329054082e-01, 1.39033110312309984516e-17},
	{1.57079632679489655800e+00, 6.12323399573676603587e-17},
}

// Atan returns the arctangent of x.
func Atan(x float64) float64 {
	a, at := math.Abs(x), -1
	switch {
	case a != a:
		return x
	case a >= 1<<66:
		return math.Copysign(atanTable[3].hi+atanTable[3].lo, x)
	case a < 7.0/16:
		if a < 1.0/(1<<29) {
			return x
		}
		a = x
	case a < 11.0/16:
		at, a = 0, (2*a-1)/(2+a)
	case a < 19.0/16:
		at, a = 1, (a-1)/(a+1)
	case a < 39.0/16:
		at, a = 2, (a-1.5)/(1+1.5*a)
	default:
		at, a = 3, -1/a
	}
	z := a * a
	w := z * z
	s1 := z * (3.33333333333329318027e-01 + w*(1.42857142725034663711e-01+w*(9.09088713343650656196e-02+w*(6.66107313738753120669e-02+
		w*(4.97687799461593236017e-02+w*1.62858201153657823623e-02)))))
	s2 := w * (-1.99999999998764832476e-01 + w*(-1.11111104054623557880e-01+w*(-7.69187620504482999495e-02+w*(-5.83357013379057348645e-02+
		w*-3.65315727442169155270e-02))))
	if at < 0 {
		return a - a*(s1+s2)
	}
	return math.Copysign(atanTable[at].hi-((a*(s1+s2)-atanTable[at].lo)-a), x)
}

// Atan2 returns the angle of the point (x, y).
func Atan2(y, x float64) float64 {
	if x == 0 || y == 0 || math.IsInf(x, 0) || math.IsInf(y, 0) || x != x || y != y {
		return math.Atan2(y, x)
	}
	z := 0.0
	switch k := math.Ilogb(y) - math.Ilogb(x); {
	case k > 60:
		return math.Copysign(halfPi[0]+0.5*2*halfPi[1], y)
	case x > 0 || k >= -60:
		z = Atan(math.Abs(y / x))
	}
	if x < 0 {
		z = 2*halfPi[0] - (z - 2*halfPi[1])
	}
	return math.Copysign(z, y)
}

// Sinh returns the hyperbolic sine of x.
func Sinh(x float64) float64 {
	a, h := math.Abs(x), math.Copysign(0.5, x)
	switch {
	case a < 22:
		if a < 1.0/(1<<28) {
			return x
		}
		t := math.Expm1(a)
		if a < 1 {
			return h * (2*t - t*t/(t+1))
		}
		return h * (t + t/(t+1))
	case a < 709:
		return h * Exp(a)
	}
	return math.Sinh(x)
}

// Cosh returns the hyperbolic cosine of x.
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

// Tanh returns the hyperbolic tangent of x.
func Tanh(x float64) float64 {
	a := math.Abs(x)
	z := 1.0
	switch {
	case a != a:
		return x
	case a >= 22:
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
