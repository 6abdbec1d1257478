package postgres

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// roundings have each function for doubles and for numerics.
var roundings = map[string]struct {
	float    func(float64) float64
	quotient func(a, b *big.Int) *big.Int
}{
	"round": {math.RoundToEven, nearest}, "trunc": {math.Trunc, towardZero}, "floor": {math.Floor, downward},
	"ceil": {math.Ceil, upward}, "ceiling": {math.Ceil, upward},
}

// transcendentals are Flink's names of the functions of doubles.
var transcendentals = map[string]string{
	"sqrt": "SQRT", "exp": "EXP", "ln": "LN", "log": "LOG10", "log10": "LOG10", "power": "POWER", "pow": "POWER", "^": "POWER",
}

// math binds the functions whose type depends on that of a number.
func (b *binder) math(name string, args []value) (_ value, ok bool) {
	if len(args) == 0 || slices.ContainsFunc(args, func(v value) bool { return !isNumber(v.kind) && v.kind != unknownKind }) {
		return value{}, false
	}
	v, double := args[0], types.Of(types.Double)
	rounding, rounds := roundings[name]
	switch {
	case name == "mod" && len(args) == 2:
		return b.arithmetic("%", v, args[1]), true
	case name == "div" && len(args) == 2 && !isFloating(v.kind) && !isFloating(args[1].kind):
		return b.integerQuotient(v, args[1]), true
	case transcendentals[name] != "" && len(args) == 1+strings.Count(transcendentals[name], "POWER"):
		return b.transcendental(name, args), true
	case name == "log" && len(args) == 2 && !isFloating(v.kind) && !isFloating(args[1].kind):
		return b.numericFunction(name, args), true
	case rounds && len(args) == 1 && v.kind != types.Decimal:
		f := func(a []types.Value) (types.Value, error) { return rounding.float(a[0].(float64)), nil }
		return b.of(b.call(name, double, f, b.convert(v, types.Double).x)), true
	case rounds && len(args) == 1:
		return b.rounded(name, v, &expr.Literal{Value: int64(0), T: types.Of(types.Int)}), true
	case (name == "round" || name == "trunc") && len(args) == 2 && !isFloating(v.kind) && widens(args[1].kind, types.Int):
		return b.rounded(name, v, b.convert(args[1], types.Int).x), true
	case len(args) > 1 || v.kind == unknownKind:
	case name == "trim_scale" && widens(v.kind, types.Decimal):
		return b.trimScale(v), true
	case name == "abs":
		return b.abs(v), true
	case name == "sign" && v.kind == types.Decimal:
		f := func(a []types.Value) (types.Value, error) {
			return types.Of128(int64(numericOf(a[0]).digits.Sign())), nil
		}
		return b.of(b.call(name, types.DecimalOf(1, 0), f, b.spell(v).x)), true
	case name == "sign":
		return b.of(b.call(name, double, func(a []types.Value) (types.Value, error) {
			if f := a[0].(float64); f > 0 || f < 0 {
				return math.Copysign(1, f), nil
			}
			return 0.0, nil
		}, b.convert(v, types.Double).x)), true
	}
	return value{}, false
}

// integerQuotient is div, which truncates the exact quotient.
func (b *binder) integerQuotient(l, r value) value {
	return value{kind: types.Decimal, spelled: true, x: b.call("div", text, func(a []types.Value) (types.Value, error) {
		x, y := numericOf(a[0]), numericOf(a[1])
		if y.digits.Sign() == 0 {
			return nil, errDivisionByZero
		}
		scale := max(x.scale, y.scale)
		return numeric{digits: towardZero(x.round(scale).digits, y.round(scale).digits)}.text()
	}, b.spell(l).x, b.spell(r).x)}
}

func (b *binder) abs(v value) value {
	if v.certainty != exact {
		v.x = b.call("abs of estimate", text, func(a []types.Value) (types.Value, error) { return estimateOf(a[0]).abs().text() }, v.x)
		return v
	} else if v.kind == types.Decimal {
		v = b.spell(v)
	}
	k := v.kind
	v.x = b.call("abs", storage(k), func(a []types.Value) (types.Value, error) {
		switch x := a[0].(type) {
		case int64:
			return whole(max(x, -x), x != math.MinInt64, k)
		case float64:
			return math.Abs(x), nil
		}
		return strings.TrimPrefix(a[0].(string), "-"), nil
	}, v.x)
	return v
}

func (b *binder) rounded(name string, v value, decimals expr.Expr) value {
	l, constant := decimals.(*expr.Literal)
	var scale int64
	if constant {
		scale, _ = l.Value.(int64)
		v = b.beforeRounding(v, name, int(scale))
	}
	r := loose(b.call(name, text, func(a []types.Value) (types.Value, error) {
		if n := a[1].(int64); max(n, -n) > maxNumericDigits {
			return nil, fmt.Errorf("a numeric may have %d digits", maxNumericDigits)
		}
		return numericOf(a[0]).rescale(int(a[1].(int64)), roundings[name].quotient).text()
	}, b.spell(v).x, decimals))
	if constant {
		r.scale, r.varies = max(int(scale), 0), false
	}
	return r
}

// transcendental binds a function of doubles to Flink's, and checks its domain and its range.
func (b *binder) transcendental(name string, args []value) value {
	has := func(k func(types.Kind) bool) bool {
		return slices.ContainsFunc(args, func(v value) bool { return k(v.kind) })
	}
	if has(func(k types.Kind) bool { return k == types.Decimal }) && !has(isFloating) {
		return b.numericFunction(name, args)
	}
	var operands []expr.Expr
	for _, v := range args {
		operands = append(operands, b.convert(v, types.Double).x)
	}
	flinkName := transcendentals[name]
	return b.of(b.call(name, types.Of(types.Double), func(a []types.Value) (types.Value, error) {
		result, x := a[0].(float64), a[1].(float64)
		if math.IsNaN(result) || math.IsInf(result, 0) || result == 0 && (flinkName == "EXP" || flinkName == "POWER" && x != 0) {
			return nil, errors.New("the argument or the result of " + name + " is out of range")
		}
		return result, nil
	}, b.flinkCall(flinkName, operands...), operands[0]))
}
