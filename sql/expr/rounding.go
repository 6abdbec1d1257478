package expr

import (
	"bytes"
	"math"
	"strconv"

	"github.com/weirstream/weir/internal/numtext"
	"github.com/weirstream/weir/sql/types"
)

// Most numbers can be rounded within 64 bits. These functions report false for the others, which need package big.

func smallPow10(n int) int64 { return int64(types.Pow10(n).Lo) }

// cutSmall is cutDigits.
func cutSmall(x types.Int128, n int, half bool) (int64, bool) {
	v, ok := x.Int64()
	if !ok || n > types.SmallDecimal {
		return 0, false
	}
	unit := smallPow10(n)
	q, rest := v/unit, v%unit
	switch {
	case half && 2*rest >= unit:
		q++
	case half && -2*rest >= unit:
		q--
	}
	return q, true
}

// shortestDigits returns the number that a finite x is written as: digits divided by 10 to the power of scale.
func shortestDigits(x float64) (digits int64, scale int) {
	if size := math.Abs(x); numtext.IsPlain(size) {
		n, scale := numtext.Shortest(size)
		for n%1e4 == 0 {
			n, scale = n/1e4, scale-4
		}
		for n%10 == 0 {
			n, scale = n/10, scale-1
		}
		return int64(n) * (1 - 2*bit(x < 0)), scale
	}
	var room [32]byte
	text := strconv.AppendFloat(room[:0], math.Abs(x), 'e', -1, 64)
	end := bytes.IndexByte(text, 'e')
	for _, c := range text[:end] {
		if c != '.' {
			digits, scale = digits*10+int64(c-'0'), scale+1
		}
	}
	if x < 0 {
		digits = -digits
	}
	exponent, _ := strconv.Atoi(string(text[end+1:])) // strconv has written it
	return digits, scale - 1 - exponent
}

// exactPowers is the largest power of ten that a DOUBLE holds exactly.
const exactPowers = 22

// roundDouble rounds a finite x, as it is written, to a number of decimals.
func roundDouble(x float64, decimals int, half bool) (float64, bool) {
	if x == 0 {
		return 0, true
	}
	digits, scale := shortestDigits(x)
	if scale <= decimals {
		return x, true
	}
	q, ok := cutSmall(types.Of128(digits), scale-decimals, half)
	if !ok || max(q, -q) >= 1<<53 || max(decimals, -decimals) > exactPowers {
		return 0, false
	}
	if decimals < 0 { // both operands are exact, so the result is rounded once
		return float64(q) * math.Pow10(-decimals), true
	}
	return float64(q) / math.Pow10(decimals), true
}
