package javamath

import "math"

// This file has double-double arithmetic, with the standard algorithms of Dekker and of the QD library. They rest on
// error-free transformations (twoSum, twoProduct), which return a rounded result in hi and its exact rounding error in
// lo. Expressions that are zero in algebra compute those errors, so they must not be simplified or reordered.

// doubleDouble is the unevaluated sum hi + lo, where lo is at most half an ulp of hi. It has 106 bits of precision.
type doubleDouble struct{ hi, lo float64 }

// value rounds a to the nearest double.
func (a doubleDouble) value() float64 { return a.hi + a.lo }

func (a doubleDouble) neg() doubleDouble { return doubleDouble{-a.hi, -a.lo} }

// twoSum returns a + b exactly (Knuth).
func twoSum(a, b float64) doubleDouble {
	s := a + b
	t := s - a // the part of b that reached s; s - t is the part of a
	return doubleDouble{s, (a - (s - t)) + (b - t)}
}

// fastTwoSum is twoSum for an a that is 0, or whose exponent is at least that of b (Dekker).
func fastTwoSum(a, b float64) doubleDouble {
	s := a + b
	return doubleDouble{s, b - (s - a)}
}

// twoProduct returns a * b exactly.
func twoProduct(a, b float64) doubleDouble {
	p := float64(a * b) // the conversion keeps the compiler from fusing the product into a later sum
	return doubleDouble{p, math.FMA(a, b, -p)}
}

// add sums the high and the low halves separately, and then folds the errors in, largest first.
func (a doubleDouble) add(b doubleDouble) doubleDouble {
	s, t := twoSum(a.hi, b.hi), twoSum(a.lo, b.lo)
	s = twoSum(s.hi, s.lo+t.hi)
	return twoSum(s.hi, s.lo+t.lo)
}

// mul returns a * b. It omits a.lo * b.lo, which is below the precision of the result.
func (a doubleDouble) mul(b doubleDouble) doubleDouble {
	p := twoProduct(a.hi, b.hi)
	return twoSum(p.hi, p.lo+(a.hi*b.lo+a.lo*b.hi))
}

// div is long division in two steps: it corrects the quotient q of the high halves by that of the remainder r.
func (a doubleDouble) div(b doubleDouble) doubleDouble {
	q := a.hi / b.hi
	r := a.add(b.mul(doubleDouble{-q, 0}))
	return twoSum(q, r.hi/b.hi)
}
