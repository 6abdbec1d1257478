package postgres

import (
	"errors"
	"math/big"
	"strings"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// aggregate binds the operations that the parser puts around Flink's aggregates: on their arguments, and on their results.
func (b *binder) aggregate(name string, args []value) (_ value, ok bool) {
	if (name == "SUM" || name == "AVG") && isPacked(args[0]) {
		return b.ofPacked(name, args[0], args[1]), true
	}
	switch name {
	case "WITH SPAN":
		return b.of(withSpan(b.settle(args[0]))), true
	case "SUMMAND", "WIDE SUMMAND", "SQUARE", "FLOAT":
		return b.summand(name, args[0]), true
	case "CONDITION":
		return b.of(b.condition(args[0])), true
	case "TEXT", "SEPARATOR":
		b.charsAsText(name, args)
		if args[0].kind != unknownKind && args[0].kind != types.Varchar {
			b.noFunction("string_agg", args)
		}
		v := b.known(args[0])
		if name == "SEPARATOR" {
			v.x = b.flinkCall("COALESCE", v.x, &expr.Literal{Value: "", T: text.Required()})
		}
		return v, true
	case "EXTREME":
		v := b.known(args[0])
		if v.kind == charKind && v.x.Type().Length < types.MaxLength { // all values have the same padding
			return v, true
		} else if kindNames[v.kind] == "" || v.kind == types.Boolean || v.kind == types.Varbinary || v.kind == intervalKind {
			b.noFunction("min or max", args)
		} else if v.kind == types.Varchar {
			v = b.cast(v, text)
		}
		return v, true
	case "PERCENTILE_CONT", "PERCENTILE_DISC":
		return b.percentile(name, args[0], args[1]), true
	case "BIT_AND", "BIT_OR", "BIT_XOR":
		return b.bitsOf(name, args[0]), true
	case "MODE":
		return b.mode(args[0]), true
	case "SUM":
		return b.total(args[0], args[1]), true
	case "AVG":
		count := b.of(b.flinkCall("NULLIF", args[1].x, &expr.Literal{Value: int64(0), T: types.Of(types.BigInt).Required()}))
		return b.arithmetic("/", b.total(args[0], args[1]), count), true
	case "VAR_SAMP", "VAR_POP", "STDDEV_SAMP", "STDDEV_POP":
		if isFloating(args[0].kind) {
			return args[3], true
		}
		return b.spread(name, b.total(args[0], args[1]), args[1], b.total(args[2], args[1])), true
	}
	return value{}, false
}

// summand converts a number to a type in which its sum cannot wrap around.
func (b *binder) summand(name string, v value) value {
	switch {
	case v.kind == intervalKind && strings.HasSuffix(name, "SUMMAND"):
		return b.packed(v)
	case !isNumber(v.kind):
		b.fail("function does not exist: sum, avg, percentile_cont and the variances need a number, not %s; add a cast", nameOf(v.kind))
	case name == "FLOAT" || isFloating(v.kind) && name != "SUMMAND":
		return b.convert(v, types.Double)
	case isFloating(v.kind):
		return v
	case name == "SUMMAND" && v.kind < types.BigInt:
		return b.convert(v, types.BigInt)
	}
	v = b.convert(v, types.Decimal)
	if name == "SQUARE" {
		return b.arithmetic("*", v, v)
	}
	return v
}

// total fails where Flink's sum is null because it has too many digits.
func (b *binder) total(sum, count value) value {
	if sum.kind != types.Decimal {
		return sum
	}
	check := func(a []types.Value) (types.Value, error) {
		if n, _ := a[1].(int64); a[0] == nil && n > 0 {
			return nil, errors.New("numeric field overflow: a sum has more than 38 digits")
		}
		return a[0], nil
	}
	sum.x = b.lenient("sum", sum.x.Type(), check, sum.x, count.x)
	return sum
}

// spread is the variance or the standard deviation of exact numbers.
func (b *binder) spread(name string, sum, count, squares value) value {
	v := loose(b.call(strings.ToLower(name), text, func(a []types.Value) (types.Value, error) {
		s, n, divisor := numericOf(a[0]), a[1].(int64), a[1].(int64)
		if strings.HasSuffix(name, "SAMP") {
			divisor--
		}
		if divisor == 0 {
			return nil, nil
		}
		rows := numeric{digits: big.NewInt(n)}
		deviations := rows.combine("*", numericOf(a[2])).combine("-", s.combine("*", s))
		if deviations.digits.Sign() <= 0 {
			return "0", nil
		}
		pairs := rows.combine("*", numeric{digits: big.NewInt(divisor)})
		if sum.plain {
			return estimatedSpread(name, deviations, pairs)
		}
		result := func(variance numeric) numeric {
			if strings.HasPrefix(name, "STDDEV") {
				return variance.root() // it has the decimals of the variance, also if those end in zeros
			}
			return variance
		}
		alike := func(x, y numeric) bool { return result(x).equals(result(y)) }
		variance, err := divide(deviations, pairs, sum.vague || squares.vague, false, alike)
		if err != nil {
			return nil, err
		}
		return result(variance).text()
	}, b.spell(sum).x, count.x, b.spell(squares).x))
	v.vague, v.plain = sum.vague || squares.vague, sum.plain
	if v.plain {
		v.certainty = estimated
	}
	return v
}

func estimatedSpread(name string, deviations, pairs numeric) (types.Value, error) {
	variance, err := spanning(deviations, deviations).over(spanning(pairs, pairs))
	if err != nil {
		return nil, err
	} else if strings.HasPrefix(name, "STDDEV") {
		return variance.root().text()
	}
	return variance.text()
}
