package postgres

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file has sqrt, exp, ln, log and power of numerics. A result is the true value, rounded to the decimals that PostgreSQL 15 gives it:
// enough for about 16 significant digits, and no fewer than an argument has.

// guardDigits is how many digits are computed beyond those of a result.
const guardDigits = 30

// log10E has only 15 digits, like the factor by which PostgreSQL sizes a result. The rest would matter just below a power of ten.
const log10E = 0.434294481903252

var errNumericRange = fmt.Errorf("value overflows numeric format: a numeric may have %d digits", maxNumericDigits)

// irrational is the true result of a function, which may have endless decimals.
type irrational struct {
	// scale is how many decimals PostgreSQL gives it, unless an argument has more.
	scale int
	// rounded returns it with some decimals. isExact says that no digit was dropped. It may be false although none was.
	rounded func(scale int) (n numeric, isExact bool)
	// scaledBy is how many of the first arguments pass their decimals on.
	scaledBy int
}

// numericFunctions have the names of transcendentals. The logarithm takes its base first.
var numericFunctions = map[string]func(x []numeric) (irrational, error){
	"SQRT": numericSqrt, "EXP": numericExp, "LN": numericLn, "LOG10": numericLog, "POWER": numericPower,
}

// numericFunction binds one of transcendentals. If the decimals of an argument are not known, then neither are those of the result, which
// is therefore an estimate (see plainnumeric.go).
func (b *binder) numericFunction(name string, args []value) value {
	function := transcendentals[name]
	if function == "LOG10" && len(args) == 1 {
		args = []value{b.of(&expr.Literal{Value: int64(10), T: types.Of(types.Int).Required()}), args[0]}
	}
	operands, vague := make([]expr.Expr, len(args)), make([]bool, len(args))
	for i, v := range args {
		v = b.spell(v)
		operands[i], vague[i] = v.x, v.vague
	}
	estimates := slices.Contains(vague, true)
	v := loose(b.call(fmt.Sprint("numeric ", function, vague), text, func(a []types.Value) (types.Value, error) {
		x := make([]numeric, len(a))
		for i := range x {
			x[i] = numericOf(a[i])
			if vague[i] {
				x[i] = x[i].trimmed()
			}
		}
		r, err := numericFunctions[function](x)
		if err != nil {
			return nil, err
		}
		scale := max(r.scale, 0)
		for _, n := range x[:r.scaledBy] {
			scale = max(scale, n.scale)
		}
		n, isExact := r.rounded(scale)
		if unit := (numeric{big.NewInt(1), scale}); estimates && !isExact {
			return spanning(n, n.combine("-", unit), n.combine("+", unit)).text()
		}
		return n.text()
	}, operands...))
	if estimates {
		v.certainty, v.plain, v.vague = estimated, true, true
	}
	return v
}

// approximated returns irrational.rounded for a function of the arguments x, whose result has about size digits before the point.
func approximated(x []numeric, size int, f func(x []*big.Float) *big.Float) func(int) (numeric, bool) {
	return func(scale int) (numeric, bool) {
		digits := max(size, 0) + scale + guardDigits
		for _, n := range x { // a logarithm near 0 loses as many digits as its argument has
			digits += max(len(n.digits.String()), n.scale)
		}
		floats := make([]*big.Float, len(x))
		for i, n := range x {
			floats[i] = n.bigFloat(bitsFor(digits))
		}
		return roundedFloat(f(floats), scale), false
	}
}

func numericSqrt(x []numeric) (irrational, error) {
	if x[0].digits.Sign() < 0 {
		return irrational{}, errors.New("cannot take square root of a negative number")
	}
	_, weight := x[0].leading()
	return irrational{quotientDigits - 2*weight - 1, func(scale int) (numeric, bool) {
		root := x[0].round(scale).root()
		return root, root.combine("*", root).equals(x[0])
	}, 1}, nil
}

func numericExp(x []numeric) (irrational, error) {
	exponent, _ := x[0].bigFloat(64).Float64()
	size := exponent * log10E
	if math.Abs(size) > maxNumericDigits {
		return irrational{}, errNumericRange
	}
	return irrational{quotientDigits - int(size), approximated(x, int(size), func(x []*big.Float) *big.Float { return bigExp(x[0]) }), 1}, nil
}

// lnSize is the decimal exponent of ln(n) by which PostgreSQL chooses the decimals of a logarithm. It takes n - 1 for ln(n) near 1, and
// otherwise reads only the first two digits of n in base 10,000.
func (n numeric) lnSize() (int, error) {
	if n.digits.Sign() <= 0 {
		return 0, errors.New("cannot take logarithm of zero or a negative number")
	}
	if d := n.combine("-", numeric{digits: big.NewInt(1)}); new(big.Int).Mul(d.digits, big.NewInt(10)).CmpAbs(pow10(d.scale)) <= 0 {
		if d.digits.Sign() == 0 {
			return 0, nil
		}
		return len(new(big.Int).Abs(d.digits).String()) - 1 - d.scale, nil
	}
	_, weight := n.leading()
	return int(math.Log10(math.Abs(roughLn(n.rescale(4-4*weight, towardZero).bigFloat(64))))), nil
}

func numericLn(x []numeric) (irrational, error) {
	size, err := x[0].lnSize()
	return irrational{quotientDigits - size, approximated(x, size, func(x []*big.Float) *big.Float { return bigLn(x[0]) }), 1}, err
}

func numericLog(x []numeric) (irrational, error) {
	baseSize, baseErr := x[0].lnSize()
	size, err := x[1].lnSize()
	switch {
	case baseErr != nil:
		return irrational{}, baseErr
	case err == nil && x[0].equals(numeric{digits: big.NewInt(1)}):
		return irrational{}, errDivisionByZero
	}
	rounded := approximated(x, size-baseSize, func(x []*big.Float) *big.Float { return new(big.Float).Quo(bigLn(x[1]), bigLn(x[0])) })
	return irrational{quotientDigits - size + baseSize, func(scale int) (numeric, bool) {
		n, _ := rounded(scale)
		k := n.trimmed()
		return n, k.scale == 0 && k.digits.Sign() >= 0 && x[0].hasExactPower(k.digits) && x[0].exactPower(k.digits).equals(x[1])
	}, 2}, err
}

// maxExactBits bounds the powers that are computed by multiplying integers.
const maxExactBits = 1 << 14

func (n numeric) hasExactPower(k *big.Int) bool {
	return k.CmpAbs(big.NewInt(maxExactBits/int64(n.digits.BitLen()+4*n.scale+1))) <= 0
}

// exactPower is n to the power of |k|.
func (n numeric) exactPower(k *big.Int) numeric {
	k = new(big.Int).Abs(k)
	return numeric{new(big.Int).Exp(n.digits, k, nil), n.scale * int(k.Int64())}
}

func numericPower(x []numeric) (irrational, error) {
	base, exponent := x[0], x[1].trimmed()
	k, isInteger := exponent.digits, exponent.scale == 0
	switch {
	case base.digits.Sign() == 0 && k.Sign() < 0:
		return irrational{}, errors.New("zero raised to a negative power is undefined")
	case base.digits.Sign() < 0 && !isInteger:
		return irrational{}, errors.New("a negative number raised to a non-integer power yields a complex result")
	}
	r := irrational{scale: quotientDigits}
	isSmallInteger := isInteger && k.IsInt64() && k.Int64() == int64(int32(k.Int64()))
	if isSmallInteger { // the decimals then do not depend on the size of the result
		r.scaledBy = 1
	}
	switch {
	case base.digits.Sign() == 0 && k.Sign() > 0:
		r.rounded = func(scale int) (numeric, bool) { return numeric{base.digits, scale}, true }
		return r, nil
	case isSmallInteger && base.hasExactPower(k):
		r.rounded = func(scale int) (numeric, bool) {
			power, one := base.exactPower(k), numeric{digits: big.NewInt(1)}
			if k.Sign() >= 0 {
				return power.round(scale), power.round(scale).equals(power)
			}
			inverse := numeric{nearest(pow10(scale+power.scale), power.digits), scale}
			return inverse, inverse.combine("*", power).equals(one)
		}
		return r, nil
	}
	return inexactPower(r, base, exponent, isSmallInteger)
}

// inexactPower completes r for a power that is computed from the logarithm of its base, which is not zero.
func inexactPower(r irrational, base, exponent numeric, isSmallInteger bool) (irrational, error) {
	x := []numeric{{new(big.Int).Abs(base.digits), base.scale}, exponent}
	lnSize, _ := x[0].lnSize() // the base is positive
	// PostgreSQL takes the size from a logarithm of about eight digits, which decides it for a result near a power of ten.
	roughScale := max(8-lnSize, 0)
	ln, _ := approximated(x[:1], lnSize, func(x []*big.Float) *big.Float { return bigLn(x[0]) })(roughScale)
	size, _ := ln.combine("*", exponent).round(roughScale).bigFloat(64).Float64()
	size *= log10E
	switch {
	case isSmallInteger && size < -maxNumericDigits-1:
		r.rounded = func(scale int) (numeric, bool) { return numeric{new(big.Int), scale}, false }
		return r, nil
	case math.Abs(size) > maxNumericDigits+1:
		return r, errNumericRange
	case !isSmallInteger:
		r.scale, r.scaledBy = quotientDigits-int(size), 2
	}
	r.rounded = approximated(x, int(size), func(x []*big.Float) *big.Float {
		power := bigExp(new(big.Float).Mul(bigLn(x[0]), x[1]))
		if base.digits.Sign() < 0 && exponent.digits.Bit(0) == 1 {
			power.Neg(power)
		}
		return power
	})
	return r, nil
}
