package javamath

import (
	"math"
	"sync"
)

// This file has the fast paths, by Ziv's strategy: a table and a short polynomial give an estimate with a known error.
// If all values within that error round to one double, that is the result. A few arguments in 10,000 need series.go.

const (
	// estimateError bounds the relative error of an estimate, with a margin of a few bits.
	estimateError = 0x1p-66
	// tableSteps is the number of entries of a table for each unit of its argument.
	tableSteps = 256
)

// rounded returns the double nearest to a, and whether a relative error of up to bound could not change that.
func (a doubleDouble) rounded(bound float64) (float64, bool) {
	e := a.hi * bound
	v := a.hi + (a.lo + e)
	return v, v == a.hi+(a.lo-e)
}

// noEstimate is the result for an argument outside the range of an estimate. rounded always rejects it.
var noEstimate = doubleDouble{math.NaN(), 0}

// estimateDiv estimates a/b.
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
	powers     [tableSteps]doubleDouble        // 2^(j/tableSteps)
	logarithms [2 * tableSteps]doubleDouble    // of the double nearest to tableSteps/j, negated
	angles     [2 * tableSteps][4]doubleDouble // the sine of j/tableSteps - 1, plus 0 to 3 right angles
}

var tables = sync.OnceValue(func() *estimateTables {
	t := &estimateTables{}
	for j := range t.powers {
		e, k := expSeries(ln2.mul(doubleDouble{float64(j) / tableSteps, 0}))
		t.powers[j] = doubleDouble{math.Ldexp(e.hi, k), math.Ldexp(e.lo, k)}
	}
	for j := 1; j < 2*tableSteps; j++ {
		s, c, _ := sinCosSeries(float64(j)/tableSteps - 1)
		t.angles[j] = [4]doubleDouble{s, c, s.neg(), c.neg()}
		if j != tableSteps {
			t.logarithms[j] = logSeries(tableSteps / float64(j)).neg()
		}
	}
	return t
})

// estimateExp estimates e to the power of x.
func estimateExp(x doubleDouble) doubleDouble {
	if !(math.Abs(x.hi) < 600) { // the lower half must not underflow
		return noEstimate
	}
	n := math.RoundToEven(x.hi * (tableSteps / math.Ln2))
	p := twoProduct(n, ln2.hi/tableSteps)
	r := twoSum(x.hi-p.hi, x.lo-p.lo-n*(ln2.lo/tableSteps))
	h, j := r.hi, int64(n)&(tableSteps-1)
	t := tables().powers[j]
	e := t.plusProduct(t, h, t.hi*(r.lo+h*h*(1.0/2+h*(1.0/6+h*(1.0/24+h*(1.0/120+h/720))))))
	scale := math.Float64frombits(uint64((int64(n)-j)/tableSteps+1023) << 52)
	return doubleDouble{e.hi * scale, e.lo * scale}
}

// estimateLog estimates the natural logarithm of x.
func estimateLog(x float64) doubleDouble {
	if !(x >= 0x1p-1022 && x <= math.MaxFloat64) || math.Abs(x-1) < 0x1p-20 { // near 1 the series is less exact, but defines the result
		return noEstimate
	}
	k := int64(math.Float64bits(x)-math.Float64bits(0.75)) >> 52
	m := math.Float64frombits(math.Float64bits(x) - uint64(k)<<52) // from 0.75 to 1.5
	j := math.RoundToEven(m * tableSteps)
	p := twoProduct(m, tableSteps/j)
	h := p.hi - 1
	square := twoProduct(h, h)
	q := square.hi
	tail := h*q*((1.0/3-h*(1.0/4))+q*(1.0/5-h*(1.0/6))+q*q*(1.0/7-h*(1.0/8)+q*(1.0/9))) + p.lo*(1-h+q) - square.lo/2
	t, kLn2 := tables().logarithms[int(j)], twoProduct(ln2.hi, float64(k))
	a, b := fastTwoSum(kLn2.hi, t.hi), fastTwoSum(h, -q/2)
	s := fastTwoSum(a.hi, b.hi)
	return fastTwoSum(s.hi, (kLn2.lo+ln2.lo*float64(k)+t.lo+a.lo)+(b.lo+s.lo)+tail)
}

// estimateSin estimates sin(x + quadrants * π/2). With one quadrant, that is the cosine.
func estimateSin(x float64, quadrants int64) doubleDouble {
	if a := math.Abs(x); !(a < maxReduced && a > 0x1p-100) {
		return noEstimate
	}
	k := math.RoundToEven(x * (2 / math.Pi))
	p := twoProduct(-k, halfPi[1])
	r := twoSum(math.FMA(-k, halfPi[0], x), p.hi) // the FMA is exact
	r.lo += p.lo - k*halfPi[2]
	j := math.RoundToEven(r.hi * tableSteps)
	t, d := &tables().angles[int(j)+tableSteps], r.hi-j/tableSteps
	q := d * d
	sinTail, cosTail := r.lo-d*q*(1.0/6-q*(1.0/120-q*(1.0/5040))), -d*r.lo-q*(1.0/2-q*(1.0/24-q*(1.0/720)))
	quadrants += int64(k)
	s, c := t[quadrants&3], t[(quadrants+1)&3]
	return s.plusProduct(c, d, s.hi*cosTail+c.hi*sinTail)
}
