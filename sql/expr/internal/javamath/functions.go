package javamath

import "math"

// Each function here first tries a fast estimate. Its method rounded reports ok if an error of up to estimateError
// cannot change the rounded result. It never does for an argument outside the estimate's range. Otherwise the function
// sums a slow series. Special and extreme arguments, such as NaN and the infinities, are left to package math.

// The second argument of estimateSin: the number of right angles that it adds to x.
const (
	sine   = 0
	cosine = 1 // cos(x) = sin(x + π/2)
)

// Sin returns the sine of x.
func Sin(x float64) float64 {
	if v, ok := estimateSin(x, sine).rounded(estimateError); ok {
		return v
	}
	if s, _, ok := sinCosSeries(x); ok && x != 0 { // package math keeps the sign of a zero
		return s.value()
	}
	return math.Sin(x)
}

// Cos returns the cosine of x.
func Cos(x float64) float64 {
	if v, ok := estimateSin(x, cosine).rounded(estimateError); ok {
		return v
	}
	if _, c, ok := sinCosSeries(x); ok {
		return c.value()
	}
	return math.Cos(x)
}

// Tan returns the tangent of x.
func Tan(x float64) float64 {
	if v, ok := estimateTan(x).rounded(estimateError); ok {
		return v
	}
	if s, c, ok := sinCosSeries(x); ok && x != 0 {
		return s.div(c).value()
	}
	return math.Tan(x)
}

// Exp returns e to the power of x.
func Exp(x float64) float64 {
	if v, ok := estimateExp(doubleDouble{x, 0}).rounded(estimateError); ok {
		return v
	}
	if !(math.Abs(x) < 700) { // near overflow or underflow, or NaN
		return math.Exp(x)
	}
	e, k := expSeries(doubleDouble{x, 0}) // the result is e·2^k
	return math.Ldexp(e.value(), k)
}

// Log returns the natural logarithm of x.
func Log(x float64) float64 {
	if v, ok := estimateLog(x).rounded(estimateError); ok {
		return v
	}
	if !(x > 0) || math.IsInf(x, 1) {
		return math.Log(x)
	}
	return logSeries(x).value()
}

// Log10 returns the decimal logarithm of x.
func Log10(x float64) float64 {
	if v, ok := estimateLog(x).estimateDiv(ln10).rounded(estimateError); ok {
		return v
	}
	if !(x > 0) || math.IsInf(x, 1) {
		return math.Log10(x)
	}
	return logSeries(x).div(ln10).value()
}

// Pow returns x to the power of y, computed as exp(y·log(x)).
func Pow(x, y float64) float64 {
	if y == 2 {
		// x·x is correctly rounded by itself. The shortcut is not taken for extreme magnitudes, or if the rounding error p.lo
		// is within 0.1% of half an ulp: in such a near tie, the general path below could round the other way.
		if p := twoProduct(x, x); p.hi > 1e-200 && p.hi < 1e200 && p.hi+1.001*p.lo == p.hi {
			return p.hi
		}
	}
	exponent := estimateLog(x).mul(doubleDouble{y, 0})
	// exp turns the absolute error of its argument into a relative error, so the bound grows with the exponent.
	if v, ok := estimateExp(exponent).rounded(estimateError * (1 + math.Abs(exponent.hi))); ok {
		return v
	}
	// Package math decides the special cases, overflow and underflow. It also gives the sign for a negative x.
	approx := math.Pow(x, y)
	if x == 1 || math.IsNaN(approx) || math.IsInf(approx, 0) || math.Abs(approx) < 1e-300 || x == 0 || y == 0 {
		if (x == 1 || x == -1) && (math.IsNaN(y) || math.IsInf(y, 0)) {
			return math.NaN() // as in Java; Go returns 1 for most of these
		}
		return approx
	}
	preciseExponent := logSeries(math.Abs(x)).mul(doubleDouble{y, 0})
	e, k := expSeries(preciseExponent)
	return math.Copysign(math.Ldexp(e.value(), k), approx)
}
