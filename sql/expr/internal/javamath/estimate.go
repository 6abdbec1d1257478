package javamath

import (
	"math"
	"sync"
)

// This file has the fast paths, by Ziv's strategy: a table and a short polynomial give an estimate with a known error.
// If all values within that error round to one double, that is the result. A few arguments in 10,000 need series.go.
//
// Each estimate has three steps. It splits the argument into a point of a table and a small remainder, looks up the
// function's value at that point, and corrects the value by a Taylor polynomial in the remainder. Only the leading
// terms need double-double precision; the higher terms, called the tail, are summed as plain doubles. twoSum,
// fastTwoSum and twoProduct return the exact sum or product of two doubles.

const (
	// estimateError bounds the relative error of an estimate, with a margin of a few bits.
	estimateError = 0x1p-66
	// tableSteps is the number of entries of a table for each unit of its argument.
	tableSteps = 256

	// The layout of a float64.
	mantissaBits = 52
	exponentBias = 1023
)

// rounded rounds an estimate whose relative error is at most bound. certain says that both ends of the error interval
// round to the same double, which is then the correctly rounded result.
func (a doubleDouble) rounded(bound float64) (nearest float64, certain bool) {
	e := a.hi * bound
	v := a.hi + (a.lo + e)
	return v, v == a.hi+(a.lo-e)
}

// noEstimate is the result for an argument outside the range of an estimate. rounded always rejects it.
var noEstimate = doubleDouble{math.NaN(), 0}

// estimateDiv estimates a/b: the quotient q of the high halves, plus the remainder a - q·b divided by b.
func (a doubleDouble) estimateDiv(b doubleDouble) doubleDouble {
	q := a.hi / b.hi
	return doubleDouble{q, (math.FMA(-q, b.hi, a.hi) + a.lo - q*b.lo) / b.hi}
}

// plusProduct is a + b·x + small, where a is 0 or the largest term, and small is far less than the rest.
func (a doubleDouble) plusProduct(b doubleDouble, x, small float64) doubleDouble {
	p := twoProduct(b.hi, x)
	s := fastTwoSum(a.hi, p.hi)
	return fastTwoSum(s.hi, s.lo+p.lo+a.lo+b.lo*x+small)
}

// estimateTables has exact values at evenly spaced arguments. They are computed at the first use.
type estimateTables struct {
	powers     [tableSteps]doubleDouble        // powers[j] is 2^(j/tableSteps)
	logarithms [2 * tableSteps]doubleDouble    // logarithms[j] is -log(c), where c is tableSteps/j rounded to a double
	angles     [2 * tableSteps][4]doubleDouble // angles[j][q] is sin(j/tableSteps - 1 + q·π/2)
}

var tables = sync.OnceValue(func() *estimateTables {
	t := &estimateTables{}
	for j := range t.powers {
		e, k := expSeries(ln2.mul(doubleDouble{float64(j) / tableSteps, 0})) // the power is e·2^k
		t.powers[j] = doubleDouble{math.Ldexp(e.hi, k), math.Ldexp(e.lo, k)}
	}
	for j := 1; j < 2*tableSteps; j++ {
		s, c, _ := sinCosSeries(float64(j)/tableSteps - 1)
		t.angles[j] = [4]doubleDouble{s, c, s.neg(), c.neg()}
		if j != tableSteps { // log(1) stays exactly 0
			t.logarithms[j] = logSeries(tableSteps / float64(j)).neg()
		}
	}
	return t
})

// estimateExp estimates e to the power of x. With x = n·ln2/tableSteps + r and n = k·tableSteps + j,
//
//	exp(x) = 2^k · powers[j] · exp(r),  where exp(r) = 1 + r + r²/2 + r³/6 + …
func estimateExp(x doubleDouble) doubleDouble {
	if !(math.Abs(x.hi) < 600) { // beyond this, the low half of the result could underflow
		return noEstimate
	}
	n := math.RoundToEven(x.hi * (tableSteps / math.Ln2))
	p := twoProduct(n, ln2.hi/tableSteps)
	r := twoSum(x.hi-p.hi, x.lo-p.lo-n*(ln2.lo/tableSteps))
	h, j := r.hi, int64(n)&(tableSteps-1)
	power := tables().powers[j]
	// e = power · (1 + h + tail)
	e := power.plusProduct(power, h, power.hi*(r.lo+h*h*(1.0/2+h*(1.0/6+h*(1.0/24+h*(1.0/120+h/720))))))
	scale := math.Float64frombits(uint64((int64(n)-j)/tableSteps+exponentBias) << mantissaBits) // 2^k
	return doubleDouble{e.hi * scale, e.lo * scale}
}

// estimateLog estimates the natural logarithm of x. With x = 2^k·m, it picks the table's c = tableSteps/j that is
// closest to 1/m, so that m·c = 1 + h for a small h. Then
//
//	log(x) = k·ln2 - log(c) + log(1+h),  where log(1+h) = h - h²/2 + h³/3 - …
func estimateLog(x float64) doubleDouble {
	// x must be positive, normal and finite. Very near 1, logSeries loses precision and may round differently from the
	// estimate; its result is the one that counts.
	if !(x >= 0x1p-1022 && x <= math.MaxFloat64) || math.Abs(x-1) < 0x1p-20 {
		return noEstimate
	}
	// Split x by its bits, such that 0.75 <= m < 1.5.
	k := int64(math.Float64bits(x)-math.Float64bits(0.75)) >> mantissaBits
	m := math.Float64frombits(math.Float64bits(x) - uint64(k)<<mantissaBits)
	j := math.RoundToEven(m * tableSteps)
	p := twoProduct(m, tableSteps/j) // m·c
	h := p.hi - 1
	square := twoProduct(h, h)
	h2 := square.hi
	// The terms from h³/3 to h⁹/9, and corrections for the low halves of p and square.
	tail := h*h2*((1.0/3-h*(1.0/4))+h2*(1.0/5-h*(1.0/6))+h2*h2*(1.0/7-h*(1.0/8)+h2*(1.0/9))) + p.lo*(1-h+h2) - square.lo/2
	minusLogC, kLn2 := tables().logarithms[int(j)], twoProduct(ln2.hi, float64(k))
	// Add the four leading terms exactly, and then all low halves and the tail.
	a, b := fastTwoSum(kLn2.hi, minusLogC.hi), fastTwoSum(h, -h2/2)
	s := fastTwoSum(a.hi, b.hi)
	return fastTwoSum(s.hi, (kLn2.lo+ln2.lo*float64(k)+minusLogC.lo+a.lo)+(b.lo+s.lo)+tail)
}

// estimateSin estimates sin(x + quadrants * π/2). With one quadrant, that is the cosine. It splits the angle into an
// angle A of the table and a small remainder d. Then
//
//	sin(A+d) = sin(A) + cos(A)·d + sin(A)·(cos(d) - 1) + cos(A)·(sin(d) - d)
func estimateSin(x float64, quadrants int64) doubleDouble {
	sinA, cosA, d, sinTail, cosTail := splitAngle(x, quadrants)
	return sinA.plusProduct(cosA, d, sinA.hi*cosTail+cosA.hi*sinTail)
}

// estimateTan is the quotient of two results of estimateSin, but splits the angle only once.
func estimateTan(x float64) doubleDouble {
	sinA, cosA, d, sinTail, cosTail := splitAngle(x, sine)
	sin := sinA.plusProduct(cosA, d, sinA.hi*cosTail+cosA.hi*sinTail)
	return sin.estimateDiv(cosA.plusProduct(sinA.neg(), d, cosA.hi*cosTail-sinA.hi*sinTail))
}

// splitAngle returns the terms of estimateSin. Outside its range, sinA and cosA are noEstimate.
func splitAngle(x float64, quadrants int64) (sinA, cosA doubleDouble, d, sinTail, cosTail float64) {
	if a := math.Abs(x); !(a < maxReduced && a > 0x1p-100) { // too large to reduce precisely, or almost zero
		return noEstimate, noEstimate, 0, 0, 0
	}
	// r = x - k·π/2 is at most π/4 in magnitude.
	k := math.RoundToEven(x * (2 / math.Pi))
	p := twoProduct(-k, halfPi[1])
	r := twoSum(math.FMA(-k, halfPi[0], x), p.hi) // the FMA is exact
	r.lo += p.lo - k*halfPi[2]
	j := math.RoundToEven(r.hi * tableSteps)
	sines, d := &tables().angles[int(j)+tableSteps], r.hi-j/tableSteps
	d2 := d * d
	// sinTail is sin(d) - d, and cosTail is cos(d) - 1. Both include a correction for r.lo.
	sinTail, cosTail = r.lo-d*d2*(1.0/6-d2*(1.0/120-d2*(1.0/5040))), -d*r.lo-d2*(1.0/2-d2*(1.0/24-d2*(1.0/720)))
	quadrants += int64(k)
	return sines[quadrants&3], sines[(quadrants+1)&3], d, sinTail, cosTail // the cosine is the sine one quadrant later
}
