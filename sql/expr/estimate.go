package expr

import (
	"math"
	"sync"
)

// This file has the fast paths of precise.go, by Ziv's strategy: a table and a short polynomial give an estimate with a known error.
// If all values within that error round to one double, that is the result. A few arguments in 10,000 need the series of precise.go.

const (
	// estimateError bounds the relative error of an estimate, with a margin of a few bits.
	estimateError = 0x1p-66
	// tableSteps is the number of entries of a table for each unit of its argument.
	tableSteps = 256
)

// rounded returns the double nearest to a, and whether a relative error of up to bound could not change that.
func (a double2) rounded(bound float64) (float64, bool) {
	e := a.hi * bound
	v := a.hi + (a.lo + e)
	return v, v == a.hi+(a.lo-e)
}

// noEstimate is never rounded.
var noEstimate = double2{math.NaN(), 0}

// orderedSum is sum2 where a is 0, or its exponent is at least that of b.
func orderedSum(a, b float64) double2 {
	s := a + b
	return double2{s, b - (s - a)}
}

// over estimates a/b.
func (a double2) over(b double2) double2 {
	q := a.hi / b.hi
	return double2{q, (math.FMA(-q, b.hi, a.hi) + a.lo - q*b.lo) / b.hi}
}

// plusProduct is a + b·x + small, where a is 0 or the largest term, and small is far less than the rest.
func (a double2) plusProduct(b double2, x, small float64) double2 {
	p := product2(b.hi, x)
	s := orderedSum(a.hi, p.hi)
	return orderedSum(s.hi, s.lo+p.lo+a.lo+b.lo*x+small)
}

type estimateTables struct {
	powers     [tableSteps]double2        // 2^(j/tableSteps)
	logarithms [2 * tableSteps]double2    // of the double nearest to tableSteps/j, negated
	angles     [2 * tableSteps][4]double2 // the sine of j/tableSteps - 1, plus 0 to 3 right angles
}

var tables = sync.OnceValue(func() *estimateTables {
	t := &estimateTables{}
	for j := range t.powers {
		e, k := exp2(ln2.mul(double2{float64(j) / tableSteps, 0}))
		t.powers[j] = double2{math.Ldexp(e.hi, k), math.Ldexp(e.lo, k)}
	}
	for j := 1; j < 2*tableSteps; j++ {
		s, c, _ := sinCos(float64(j)/tableSteps - 1)
		if t.angles[j] = [4]double2{s, c, s.minus(), c.minus()}; j != tableSteps {
			t.logarithms[j] = logarithm2(tableSteps / float64(j)).minus()
		}
	}
	return t
})

func estimateExp(x double2) double2 {
	if !(math.Abs(x.hi) < 600) { // the lower half must not underflow
		return noEstimate
	}
	n := math.RoundToEven(x.hi * (tableSteps / math.Ln2))
	p := product2(n, ln2.hi/tableSteps)
	r := sum2(x.hi-p.hi, x.lo-p.lo-n*(ln2.lo/tableSteps))
	h, j := r.hi, int64(n)&(tableSteps-1)
	t := tables().powers[j]
	e := t.plusProduct(t, h, t.hi*(r.lo+h*h*(1.0/2+h*(1.0/6+h*(1.0/24+h*(1.0/120+h/720))))))
	scale := math.Float64frombits(uint64((int64(n)-j)/tableSteps+1023) << 52)
	return double2{e.hi * scale, e.lo * scale}
}

func estimateLog(x float64) double2 {
	if !(x >= 0x1p-1022 && x <= math.MaxFloat64) || math.Abs(x-1) < 0x1p-20 { // near 1 the results of the less exact series must stay
		return noEstimate
	}
	k := int64(math.Float64bits(x)-math.Float64bits(0.75)) >> 52
	m := math.Float64frombits(math.Float64bits(x) - uint64(k)<<52) // from 0.75 to 1.5
	j := math.RoundToEven(m * tableSteps)
	p := product2(m, tableSteps/j)
	h := p.hi - 1
	square := product2(h, h)
	q := square.hi
	tail := h*q*((1.0/3-h*(1.0/4))+q*(1.0/5-h*(1.0/6))+q*q*(1.0/7-h*(1.0/8)+q*(1.0/9))) + p.lo*(1-h+q) - square.lo/2
	t, whole := tables().logarithms[int(j)], product2(ln2.hi, float64(k))
	a, b := orderedSum(whole.hi, t.hi), orderedSum(h, -q/2)
	s := orderedSum(a.hi, b.hi)
	return orderedSum(s.hi, (whole.lo+ln2.lo*float64(k)+t.lo+a.lo)+(b.lo+s.lo)+tail)
}

// estimateSine estimates the sine of x plus so many right angles.
func estimateSine(x float64, turns int64) double2 {
	if a := math.Abs(x); !(a < maxReduced && a > 0x1p-100) {
		return noEstimate
	}
	k := math.RoundToEven(x * (2 / math.Pi))
	p := product2(-k, halfPi[1])
	r := sum2(math.FMA(-k, halfPi[0], x), p.hi) // the FMA is exact
	r.lo += p.lo - k*halfPi[2]
	j := math.RoundToEven(r.hi * tableSteps)
	t, d := &tables().angles[int(j)+tableSteps], r.hi-j/tableSteps
	q := d * d
	sinTail, cosTail := r.lo-d*q*(1.0/6-q*(1.0/120-q*(1.0/5040))), -d*r.lo-q*(1.0/2-q*(1.0/24-q*(1.0/720)))
	turns += int64(k)
	s, c := t[turns&3], t[(turns+1)&3]
	return s.plusProduct(c, d, s.hi*cosTail+c.hi*sinTail)
}
