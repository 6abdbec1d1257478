package javamath

import "math"

// This file has the slow paths: Taylor series and Newton's method in double-double arithmetic.

// Constants as sums of two or three doubles.
var (
	ln2          = doubleDouble{0.6931471805599453, 2.3190468138462996e-17}
	ln10         = doubleDouble{2.302585092994046, -2.1707562233822494e-16}
	halfPi       = [3]float64{1.5707963267948966, 6.123233995736766e-17, -1.4973849048591833e-33}
	invFactorial = func() (f [28]doubleDouble) { // 1/n!
		f[0] = doubleDouble{1, 0}
		for n := 1; n < len(f); n++ {
			f[n] = f[n-1].div(doubleDouble{float64(n), 0})
		}
		return f
	}()
)

// maxReduced bounds the angles whose argument reduction leaves enough precision.
const maxReduced = 1e5

// sinCosSeries returns the sine and the cosine of x. ok is false for angles that are too large.
func sinCosSeries(x float64) (sin, cos doubleDouble, ok bool) {
	if !(math.Abs(x) < maxReduced) {
		return sin, cos, false
	}
	r, quadrant := reduceAngle(x)
	sq := r.mul(r)
	s, c := doubleDouble{}, doubleDouble{}
	for n := len(invFactorial) - 1; n >= 2; n -= 2 { // by Horner's rule; odd n for the sine, even n for the cosine
		sign := 1.0
		if n/2%2 == 1 {
			sign = -1
		}
		s = s.mul(sq).add(doubleDouble{sign * invFactorial[n].hi, sign * invFactorial[n].lo})
		sign = 1
		if (n-1)/2%2 == 1 {
			sign = -1
		}
		c = c.mul(sq).add(doubleDouble{sign * invFactorial[n-1].hi, sign * invFactorial[n-1].lo})
	}
	s, c = s.mul(sq).add(doubleDouble{1, 0}).mul(r), c.mul(sq).add(doubleDouble{1, 0})
	sin, cos = inQuadrant(s, c, quadrant)
	return sin, cos, true
}

// reduceAngle subtracts the nearest multiple of π/2.
func reduceAngle(x float64) (r doubleDouble, quadrant int64) {
	k := math.Round(x / halfPi[0])
	r = doubleDouble{x, 0}
	for _, part := range halfPi {
		r = r.add(twoProduct(-k, part))
	}
	return r, int64(k) & 3
}

// inQuadrant returns the sine and cosine of an angle, given those of its reduced angle.
func inQuadrant(s, c doubleDouble, quadrant int64) (sin, cos doubleDouble) {
	for range quadrant {
		s, c = c, s.neg()
	}
	return s, c
}

// expSeries returns exp(x) as e * 2^k.
func expSeries(x doubleDouble) (e doubleDouble, k int) {
	n := math.Round(x.hi / ln2.hi)
	r := x.add(ln2.mul(doubleDouble{-n, 0}))
	const halvings = 6 // r is halved this many times, and the result is squared as many times
	r = doubleDouble{math.Ldexp(r.hi, -halvings), math.Ldexp(r.lo, -halvings)}
	e = doubleDouble{}
	for i := 14; i >= 0; i-- {
		e = e.mul(r).add(invFactorial[i])
	}
	for range halvings {
		e = e.mul(e)
	}
	return e, int(n)
}

// logSeries returns the natural logarithm of a positive, finite x. It refines math.Log by Newton's method.
func logSeries(x float64) doubleDouble {
	m, k := math.Frexp(x)
	y := doubleDouble{math.Log(m), 0}
	for range 2 {
		e, n := expSeries(doubleDouble{-y.hi, -y.lo})
		e = doubleDouble{math.Ldexp(e.hi, n), math.Ldexp(e.lo, n)}
		y = y.add(e.mul(doubleDouble{m, 0}).add(doubleDouble{-1, 0}))
	}
	return y.add(ln2.mul(doubleDouble{float64(k), 0}))
}
