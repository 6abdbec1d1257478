package javamath

import "math"

// This file has the inverse trigonometric and the hyperbolic functions. They build on package math. Java does not round them
// correctly, so their last digit may differ from Java's.

// Asin returns the arcsine of x.
func Asin(x float64) float64 { return angle(doubleDouble{x, 0}, otherLeg(x)) }

// Acos returns the arccosine of x.
func Acos(x float64) float64 { return angle(otherLeg(x), doubleDouble{x, 0}) }

// Atan returns the arctangent of x.
func Atan(x float64) float64 { return Atan2(x, 1) }

// Atan2 returns the angle of the point (x, y).
func Atan2(y, x float64) float64 { return angle(doubleDouble{y, 0}, doubleDouble{x, 0}) }

// otherLeg returns sqrt(1 - x²). Its factors are exact near ±1, where math.Asin and math.Acos lose half of the digits.
func otherLeg(x float64) doubleDouble {
	square := twoSum(1, -x).mul(twoSum(1, x))
	root := math.Sqrt(square.hi)
	return doubleDouble{root, (math.FMA(-root, root, square.hi) + square.lo) / (2 * root)}
}

// angle corrects math.Atan2 by one step of Newton's method: the point is rotated back by that angle, and its slope is what remains.
func angle(y, x doubleDouble) float64 {
	a := math.Copysign(math.Atan2(y.hi, x.hi), y.hi) // math.Atan2 loses the sign if y/x underflows
	sin, cos := estimateSin(a, sine), estimateSin(a, cosine)
	across, along := y.mul(cos).add(x.mul(sin).neg()), x.hi*cos.hi+y.hi*sin.hi
	if !(along > 1e-200 && along < 1e200) || math.IsNaN(across.hi) { // special arguments, or products that lose precision
		return a
	}
	return a + across.hi/along
}

// largeExponent is the magnitude from which Sinh and Cosh are half of exp(|x|), and exp(|x|) is about to overflow.
const largeExponent = 700

// halfExp returns exp(x)/2, also where exp(x) overflows.
func halfExp(x float64) float64 {
	root := Exp(x / 2)
	return root / 2 * root
}

// Sinh returns the hyperbolic sine of x.
func Sinh(x float64) float64 {
	if math.Abs(x) > largeExponent {
		return math.Copysign(halfExp(math.Abs(x)), x)
	}
	return math.Sinh(x)
}

// Cosh returns the hyperbolic cosine of x.
func Cosh(x float64) float64 {
	if math.Abs(x) > largeExponent {
		return halfExp(math.Abs(x))
	}
	return math.Cosh(x)
}
