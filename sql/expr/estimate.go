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

// plusProduct is a + b·x + small, where small is far less than the rest.
func (a double2) plusProduct(b double2, x, small float64) double2 {
	p := product2(b.hi, x)
	s := sum2(a.hi, p.hi)
	return sum2(s.hi, s.lo+p.lo+a.lo+b.lo*x+small)
}

type estimateTables struct {
	powers     [tableSteps]double2        // 2^(j/tableSteps)
	logarithms [2 * tableSteps]double2    // of the double nearest to tableSteps/j, negated
	angles     [2 * tableSteps][2]double2 // the sine and cosine of j/tableSteps - 1
}

var tables = sync.OnceValue(func() *estimateTables {
	t := &estimateTables{}
	for j := range t.powers {
		e, k := exp2(ln2.mul(double2{float64(j) / tableSteps, 0}))
		t.powers[j] = double2{math.Ldexp(e.hi, k), math.Ldexp(e.lo, k)}
	}
	for j := 1; j < 2*tableSteps; j++ {
		if t.angles[j][0], t.angles[j][1], _ = sinCos(float64(j)/tableSteps - 1); j != tableSteps {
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
	if !(x > 0 && x <= math.MaxFloat64) || math.Abs(x-1) < 0x1p-20 { // near 1 the series is less exact, and its results must stay
		return noEstimate
	}
	m, k := math.Frexp(x)
	if m < 0.75 {
		m, k = 2*m, k-1
	}
	j := math.RoundToEven(m * tableSteps)
	p := product2(m, tableSteps/j)
	z := sum2(p.hi-1, p.lo)
	h := z.hi
	tail := h*h*h*(1.0/3-h*(1.0/4-h*(1.0/5-h*(1.0/6-h*(1.0/7-h*(1.0/8-h/9)))))) - h*z.lo
	return tables().logarithms[int(j)].plusProduct(ln2, float64(k), 0).add(z.plusProduct(double2{-h / 2, 0}, h, tail))
}

func estimateSinCos(x float64) (sin, cos double2) {
	if a := math.Abs(x); !(a < maxReduced && a > 0x1p-100) {
		return noEstimate, noEstimate
	}
	r, quadrant := reduceAngle(x)
	j := math.RoundToEven(r.hi * tableSteps)
	t, d := &tables().angles[int(j)+tableSteps], r.hi-j/tableSteps
	q := d * d
	sinTail, cosTail := r.lo-d*q*(1.0/6-q*(1.0/120-q/5040)), -d*r.lo-q*(1.0/2-q*(1.0/24-q/720))
	s, c := t[0], t[1]
	return inQuadrant(s.plusProduct(c, d, s.hi*cosTail+c.hi*sinTail), c.plusProduct(s, -d, c.hi*cosTail-s.hi*sinTail), quadrant)
}
