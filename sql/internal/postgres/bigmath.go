package postgres

import (
	"math"
	"math/big"
)

// This file computes exponentials and logarithms to any precision, which is that of the argument.

// bitsFor is the precision that holds a number of decimal digits.
func bitsFor(digits int) uint { return uint(digits)*10/3 + 1 }

func (n numeric) bigFloat(bits uint) *big.Float {
	f := new(big.Float).SetPrec(bits).SetInt(n.digits)
	return f.Quo(f, new(big.Float).SetInt(pow10(n.scale)))
}

// roundedFloat rounds f to some decimals.
func roundedFloat(f *big.Float, scale int) numeric {
	digits, _ := new(big.Float).Mul(f, new(big.Float).SetInt(pow10(scale+1))).Int(nil) // only the first dropped digit decides
	return numeric{digits, scale + 1}.round(scale)
}

// negligible reports whether adding term no longer changes sum.
func negligible(term, sum *big.Float) bool {
	return term.Sign() == 0 || term.MantExp(nil) < sum.MantExp(nil)-int(sum.Prec())
}

// bigExp sums the Taylor series for a small fraction of x, and squares the result. Each squaring loses one bit.
func bigExp(x *big.Float) *big.Float {
	halvings := max(0, x.MantExp(nil)+8)
	small := new(big.Float).SetMantExp(x, -halvings)
	sum, term := new(big.Float).SetPrec(x.Prec()).SetInt64(1), new(big.Float).Set(small)
	for i, divisor := int64(2), new(big.Float); !negligible(term, sum); i++ {
		sum.Add(sum, term)
		term.Quo(term.Mul(term, small), divisor.SetInt64(i))
	}
	for range halvings {
		sum.Mul(sum, sum)
	}
	return sum
}

// bigLn corrects a guess y by ln(x / e^y), where ln q = 2 (z + z³/3 + z⁵/5 + …) for z = (q - 1) / (q + 1). x must be positive.
func bigLn(x *big.Float) *big.Float {
	sum := new(big.Float).SetPrec(x.Prec()).SetFloat64(roughLn(x))
	guess := bigExp(sum)
	z := new(big.Float).Quo(new(big.Float).Sub(x, guess), new(big.Float).Add(x, guess))
	square, power := new(big.Float).Mul(z, z), z.Add(z, z)
	for i, term := int64(1), new(big.Float).Set(power); term.Sign() != 0 && (i == 1 || !negligible(term, sum)); i += 2 {
		sum.Add(sum, term)
		term.Quo(power.Mul(power, square), new(big.Float).SetInt64(i+2))
	}
	return sum
}

// roughLn is the logarithm as a double, also of a number that no double holds.
func roughLn(x *big.Float) float64 {
	mantissa := new(big.Float)
	exponent := x.MantExp(mantissa)
	m, _ := mantissa.Float64()
	return math.Log(m) + float64(exponent)*math.Ln2
}
