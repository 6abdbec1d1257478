package javamath

import "math"

// Each function here first tries an estimate, and then a series. Special and extreme arguments are left to package math.

// Sin returns the sine of x.
func Sin(x float64) float64 {
	if v, ok := estimateSin(x, 0).rounded(estimateError); ok {
		return v
	}
	if s, _, ok := sinCosSeries(x); ok && x != 0 {
		return s.value()
	}
	return math.Sin(x)
}

// Cos returns the cosine of x.
func Cos(x float64) float64 {
	if v, ok := estimateSin(x, 1).rounded(estimateError); ok {
		return v
	}
	if _, c, ok := sinCosSeries(x); ok {
		return c.value()
	}
	return math.Cos(x)
}

// Tan returns the tangent of x.
func Tan(x float64) float64 {
	if v, ok := estimateSin(x, 0).estimateDiv(estimateSin(x, 1)).rounded(estimateError); ok {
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
	if !(math.Abs(x) < 700) {
		return math.Exp(x)
	}
	e, k := expSeries(doubleDouble{x, 0})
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

// Pow returns x to the power of y.
func Pow(x, y float64) float64 {
	if y == 2 { // the product is correctly rounded; a near tie takes the general path
		if p := twoProduct(x, x); p.hi > 1e-200 && p.hi < 1e200 && p.hi+1.001*p.lo == p.hi {
			return p.hi
		}
	}
	exponent := estimateLog(x).mul(doubleDouble{y, 0})
	if v, ok := estimateExp(exponent).rounded(estimateError * (1 + math.Abs(exponent.hi))); ok {
		return v
	}
	approx := math.Pow(x, y)
	if x == 1 || math.IsNaN(approx) || math.IsInf(approx, 0) || math.Abs(approx) < 1e-300 || x == 0 || y == 0 {
		if (x == 1 || x == -1) && (math.IsNaN(y) || math.IsInf(y, 0)) {
			return math.NaN() // as in Java
		}
		return approx
	}
	l := logSeries(math.Abs(x)).mul(doubleDouble{y, 0})
	e, k := expSeries(l)
	return math.Copysign(math.Ldexp(e.value(), k), approx)
}
