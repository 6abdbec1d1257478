package javamath

import "math"

// doubleDouble is the unevaluated sum hi + lo, where lo is at most half an ulp of hi. It has 106 bits of precision.
type doubleDouble struct{ hi, lo float64 }

func (a doubleDouble) value() float64 { return a.hi + a.lo }

func (a doubleDouble) neg() doubleDouble { return doubleDouble{-a.hi, -a.lo} }

// twoSum returns a + b exactly (Knuth).
func twoSum(a, b float64) doubleDouble {
	s := a + b
	t := s - a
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

func (a doubleDouble) add(b doubleDouble) doubleDouble {
	s, t := twoSum(a.hi, b.hi), twoSum(a.lo, b.lo)
	s = twoSum(s.hi, s.lo+t.hi)
	return twoSum(s.hi, s.lo+t.lo)
}

func (a doubleDouble) mul(b doubleDouble) doubleDouble {
	p := twoProduct(a.hi, b.hi)
	return twoSum(p.hi, p.lo+(a.hi*b.lo+a.lo*b.hi))
}

func (a doubleDouble) div(b doubleDouble) doubleDouble {
	q := a.hi / b.hi
	r := a.add(b.mul(doubleDouble{-q, 0}))
	return twoSum(q, r.hi/b.hi)
}
