package aggregate

import (
	"math"
	"math/big"
)

// This file has the accumulators for Call.Exact. With ordinary floats, a retraction does not undo an addition: 1 + 1e20 - 1e20 is 0. These
// accumulators round only their result. Their add methods take n = 1 to add a value, and n = -1 to retract it.

// exactSum is the accumulator of SUM and AVG. Most sums fit two floats, which is far cheaper than an exactFloat. The sum moves to the
// field wide when two floats would lose a bit.
type exactSum struct {
	// The sum is high + low, and high is the nearest float64. Both are 0 unless wide is nil.
	high, low float64
	wide      *exactFloat
	n         int64
}

// twoSum returns a + b rounded, and the error of that (Knuth). The error is NaN if the sum is not finite.
func twoSum(a, b float64) (sum, lost float64) {
	sum = a + b
	fromB := sum - a
	return sum, (a - (sum - fromB)) + (b - fromB)
}

func (a *exactSum) add(x float64, n int64) {
	a.addTerm(x, n)
	a.n += n
	if a.n == 0 { // it may have begun as a rounded sum
		*a = exactSum{}
	}
}

func (a *exactSum) addTerm(x float64, n int64) {
	if a.wide == nil {
		high, carry := twoSum(a.high, float64(float64(n)*x)) // the conversion prevents a fused operation
		low, lost := twoSum(a.low, carry)
		high, low = twoSum(high, low)
		if lost == 0 && isFinite(low) {
			a.high, a.low = high, low
			return
		}
	}
	a.widen().add(x, n)
}

func (a *exactSum) widen() *exactFloat {
	if a.wide == nil {
		a.wide = new(exactFloat)
		a.wide.add(a.high, 1)
		a.wide.add(a.low, 1)
		a.high, a.low = 0, 0
	}
	return a.wide
}

func (a *exactSum) merge(other *exactSum) {
	if other.wide != nil {
		a.widen().merge(other.wide)
	}
	a.addTerm(other.high, 1)
	a.addTerm(other.low, 1)
	a.n += other.n
}

func (a *exactSum) rounded() Sum[float64] {
	if a.wide != nil {
		return Sum[float64]{Sum: a.wide.value(), N: a.n}
	}
	return Sum[float64]{Sum: a.high, N: a.n}
}

// exactSpread is the accumulator of the variances. It has the sums of the values, and of the squares of the finite ones.
type exactSpread struct {
	values, squares exactFloat
	n               int64
}

func (a *exactSpread) add(x float64, n int64) {
	a.values.add(x, n)
	if isFinite(x) {
		addTo(&a.squares.finite, product(big.NewFloat(x), big.NewFloat(float64(n)*x)))
	}
	a.n += n
	if a.n == 0 {
		*a = exactSpread{}
	}
}

func (a *exactSpread) merge(other *exactSpread) {
	a.values.merge(&other.values)
	a.squares.merge(&other.squares)
	a.n += other.n
}

func (a *exactSpread) rounded() Spread {
	switch {
	case a.n == 0:
		return Spread{}
	case !a.values.allFinite():
		return Spread{N: a.n, Mean: math.NaN(), Squares: math.NaN()}
	}
	const float64Bits = 53
	n := bigCount(a.n)
	scaled := product(n, &a.squares.finite)
	scaled.Sub(scaled, product(&a.values.finite, &a.values.finite))
	squares, _ := new(big.Float).SetPrec(float64Bits).Quo(scaled, n).Float64()
	return Spread{N: a.n, Mean: a.values.value() / float64(a.n), Squares: squares}
}
