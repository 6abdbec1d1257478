package aggregate

import (
	"encoding/binary"
	"errors"
	"math"
	"math/big"
)

// exactBits is a precision at which nothing here is rounded: squares of float64 values span 4,196 bits, and two counts add 128.
// A big.Float stores only the words that its value needs.
const exactBits = 4400

// exactFloat is a sum of float64 values without rounding, so it does not depend on their order, and subtracting one undoes adding it.
type exactFloat struct {
	finite big.Float
	// These count the terms that are NaN, +Inf and -Inf.
	nans, positive, negative int64
}

// addTo adds x to z without rounding.
func addTo(z, x *big.Float) { z.SetPrec(exactBits).Add(z, x) }

func product(x, y *big.Float) *big.Float { return new(big.Float).SetPrec(exactBits).Mul(x, y) }

func bigCount(n int64) *big.Float { return new(big.Float).SetInt64(n) }

func isFinite(x float64) bool { return math.Abs(x) <= math.MaxFloat64 }

// add adds x if n is 1, and subtracts it if n is -1.
func (e *exactFloat) add(x float64, n int64) {
	switch {
	case isFinite(x):
		addTo(&e.finite, big.NewFloat(float64(n)*x))
	case x > 0:
		e.positive += n
	case x < 0:
		e.negative += n
	default:
		e.nans += n
	}
}

// lose restores a rounded sum whose value x is infinite or NaN. The finite terms of such a sum are lost, so x gets a count that is too
// large for retractions to remove.
func (e *exactFloat) lose(x float64) { e.add(x, 1<<40) }

func (e *exactFloat) merge(other *exactFloat) {
	addTo(&e.finite, &other.finite)
	e.nans, e.positive, e.negative = e.nans+other.nans, e.positive+other.positive, e.negative+other.negative
}

func (e *exactFloat) allFinite() bool { return e.nans == 0 && e.positive == 0 && e.negative == 0 }

// value is the nearest float64.
func (e *exactFloat) value() float64 {
	switch {
	case e.nans > 0 || e.positive > 0 && e.negative > 0:
		return math.NaN()
	case e.positive > 0:
		return math.Inf(1)
	case e.negative > 0:
		return math.Inf(-1)
	}
	x, _ := e.finite.Float64()
	return x
}

// append writes the three counts, an exponent and the signed length of an integer as varints, and then the bytes of that integer.
func (e *exactFloat) append(buf []byte) []byte {
	var scaled big.Float
	exponent := e.finite.MantExp(nil) - int(e.finite.MinPrec())
	whole, _ := scaled.SetMantExp(&e.finite, -exponent).Int(nil)
	digits := whole.Bytes()
	for _, n := range [...]int64{e.nans, e.positive, e.negative, int64(exponent), int64(whole.Sign() * len(digits))} {
		buf = binary.AppendVarint(buf, n)
	}
	return append(buf, digits...)
}

var errDamagedSum = errors.New("an exact sum is damaged")

func (e *exactFloat) read(buf []byte) ([]byte, error) {
	var exponent, length int64
	for _, field := range [...]*int64{&e.nans, &e.positive, &e.negative, &exponent, &length} {
		value, size := binary.Varint(buf)
		if size <= 0 {
			return nil, errDamagedSum
		}
		*field, buf = value, buf[size:]
	}
	size := max(length, -length)
	if size < 0 || size > int64(min(len(buf), exactBits/8)) || exponent < -exactBits || exponent > exactBits {
		return nil, errDamagedSum
	}
	whole := new(big.Int).SetBytes(buf[:size])
	if length < 0 {
		whole.Neg(whole)
	}
	e.finite.SetMantExp(new(big.Float).SetInt(whole), int(exponent))
	return buf[size:], nil
}
