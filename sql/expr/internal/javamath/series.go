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

// maxReduced bounds the angles that are handled here. For larger ones, reduceAngle would lose too much precision.
const maxReduced = 1e5

// sinCosSeries returns the sine and the cosine of x. ok is false for angles that are too large.
func sinCosSeries(x float64) (sin, cos doubleDouble, ok bool) {
	if !(math.Abs(x) < maxReduced) {
		return sin, cos, false
	}
	r, quadrant := reduceAngle(x)
	// Sum the Taylor series by Horner's rule, from the highest term down:
	//
	//	sin(r) = r·(1 - r²/3! + r⁴/5! - …)
	//	cos(r) = 1 - r²/2! + r⁴/4! - …
	//
	// Each iteration adds the term of an odd n to the sine s, and that of n-1 to the cosine c. The term of n is negative
	// if n/2 is odd. The leading 1 of both series is added after the loop.
	sq := r.mul(r)
	s, c := doubleDouble{}, doubleDouble{}
	for n := len(invFactorial) - 1; n >= 2; n -= 2 {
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

// reduceAngle writes x as k·π/2 + r, with the smallest possible r. quadrant is k modulo 4.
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
		s, c = c, s.neg() // adds π/2 to the angle
	}
	return s, c
}

// expSeries returns exp(x) as e·2^k. It writes x as k·ln2 + r, and sums the Taylor series of exp(r).
func expSeries(x doubleDouble) (e doubleDouble, k int) {
	n := math.Round(x.hi / ln2.hi)
	r := x.add(ln2.mul(doubleDouble{-n, 0}))
	// The series converges faster for a smaller r. Each halving of r is undone by squaring the sum: exp(r) = exp(r/2)².
	const halvings, degree = 6, 14
	r = doubleDouble{math.Ldexp(r.hi, -halvings), math.Ldexp(r.lo, -halvings)}
	e = doubleDouble{}
	for i := degree; i >= 0; i-- {
		e = e.mul(r).add(invFactorial[i])
	}
	for range halvings {
		e = e.mul(e)
	}
	return e, int(n)
}

// logSeries returns the natural logarithm of a positive, finite x. With x = m·2^k, that is log(m) + k·ln2.
// It starts from y = math.Log(m), and refines y by two steps of Newton's method: y += m·exp(-y) - 1.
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
