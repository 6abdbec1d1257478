package postgres

import (
	"cmp"
	"math"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

func (b *binder) noOperator(op string, l, r value) {
	b.fail("operator does not exist, or is not supported: %s %s %s", nameOf(l.kind), op, nameOf(r.kind))
}

// operandKind is the kind to which an operator converts two numbers, or two times.
func (b *binder) operandKind(op string, l, r value) types.Kind {
	k := l.kind
	switch {
	case l.kind == charKind && r.kind == types.Varchar:
		return b.kindBesideChar(r)
	case l.kind == types.Varchar && r.kind == charKind:
		return b.kindBesideChar(l)
	case l.kind == jsonbKind && r.argument:
	case widens(l.kind, r.kind), l.argument && r.kind == jsonbKind:
		k = r.kind
	case !widens(r.kind, l.kind):
		b.noOperator(op, l, r)
	}
	if k == types.Float && l.kind != r.kind && l.kind != unknownKind && r.kind != unknownKind {
		return types.Double
	}
	return k
}

func (b *binder) signed(op string, v value) value {
	switch {
	case v.kind == intervalKind && op == "-":
		return b.timeArithmetic(op, b.convert(value{x: &expr.Literal{Value: "0 days", T: text}}, intervalKind), v)
	case !isNumber(v.kind):
		b.fail("operator does not exist, or is not supported: %s %s", op, nameOf(v.kind))
	case op == "+":
		return v
	case v.kind == types.Decimal && !v.spelled:
		v.x = b.flink(&ast.Unary{Op: op, X: hole(0)}, v.x)
		return v
	}
	return b.arithmetic("*", v, b.convert(value{x: &expr.Literal{Value: "-1", T: text}}, v.kind))
}

func (b *binder) arithmetic(op string, l, r value) value {
	if isMoment(l.kind) || isMoment(r.kind) || l.kind == intervalKind || r.kind == intervalKind || l.kind == types.Time {
		return b.timeArithmetic(op, l, r)
	}
	k := b.operandKind(op, l, r)
	if !isNumber(k) || isFloating(k) && op == "%" {
		b.noOperator(op, l, r)
	}
	l, r = b.convert(l, k), b.convert(r, k)
	if k == types.Decimal {
		return b.numericArithmetic(op, l, r)
	}
	return b.of(b.call(op, types.Of(k), func(a []types.Value) (types.Value, error) {
		if isFloating(k) {
			return floatArithmetic(op, a[0].(float64), a[1].(float64), k)
		}
		return wholeArithmetic(op, a[0].(int64), a[1].(int64), k)
	}, l.x, r.x))
}

// bitwise is <<, >>, &, | or #. As on the processors that PostgreSQL runs on, a shift takes its count modulo the width of a register.
func (b *binder) bitwise(op string, l, r value) value {
	k, right := l.kind, types.Int
	if op != "<<" && op != ">>" {
		k = b.operandKind(op, l, r)
		right = k
	}
	if !isWhole(k) || !widens(r.kind, right) {
		b.noOperator(op, l, r)
	}
	bits := int64(16) << (k - types.SmallInt)
	return b.of(b.call(op, types.Of(k), func(a []types.Value) (types.Value, error) {
		x, y := a[0].(int64), a[1].(int64)
		switch count := y & (max(bits, 32) - 1); op {
		case "<<":
			return x << count << (64 - bits) >> (64 - bits), nil
		case ">>":
			return x >> count, nil
		case "&":
			return x & y, nil
		case "|":
			return x | y, nil
		}
		return x ^ y, nil
	}, b.convert(l, k).x, b.convert(r, right).x))
}

func wholeArithmetic(op string, x, y int64, k types.Kind) (types.Value, error) {
	switch {
	case op == "+":
		return whole(x+y, x+y > x == (y > 0), k)
	case op == "-":
		return whole(x-y, x-y < x == (y > 0), k)
	case op == "*":
		n, fits := types.Product(x, y).Int64()
		return whole(n, fits, k)
	case y == 0:
		return nil, errDivisionByZero
	case op == "%":
		return x % y, nil
	}
	return whole(x/y, x != math.MinInt64 || y != -1, k)
}

func floatArithmetic(op string, x, y float64, k types.Kind) (types.Value, error) {
	infinite := math.IsInf(x, 0) || math.IsInf(y, 0)
	switch {
	case op == "+":
		return floating(x+y, k, infinite, true)
	case op == "-":
		return floating(x-y, k, infinite, true)
	case op == "*":
		return floating(x*y, k, infinite, x == 0 || y == 0)
	case y == 0 && !math.IsNaN(x):
		return nil, errDivisionByZero
	}
	return floating(x/y, k, infinite, x == 0 || infinite)
}

func (b *binder) numericArithmetic(op string, l, r value) value {
	v := value{kind: types.Decimal, scale: max(l.scale, r.scale), varies: l.varies || r.varies, vague: l.vague || r.vague, spelled: true}
	v.plain = l.plain || r.plain
	if op == "*" {
		v.scale = l.scale + r.scale
	}
	if !l.spelled && !r.spelled && !v.vague && op != "/" && op != "%" {
		if types.Arithmetic(op, l.x.Type(), r.x.Type()).Precision < types.MaxDigits { // so it is exact
			return b.of(b.flink(&ast.Binary{Op: op, L: hole(0), R: hole(1)}, l.x, r.x))
		}
	}
	if op == "/" {
		v.scale, v.varies, v.vagueOperands = looseScale, true, [2]bool{l.vague, r.vague}
	}
	if op == "/" && v.plain || op != "%" && max(l.certainty, r.certainty) != exact {
		return b.estimatedArithmetic(op, v, l, r)
	}
	v.doubtful = op == "/" && (l.needsDecimals() || r.needsDecimals())
	if v.doubtful {
		b.doubtful++
	}
	v.x = b.call("numeric "+op, text, func(a []types.Value) (types.Value, error) {
		x, y := numericOf(a[0]), numericOf(a[1])
		switch {
		case op == "/":
			q, err := divide(x, y, l.vague, r.vague, numeric.equals)
			if err != nil {
				return nil, err
			}
			return q.text()
		case op == "%" && y.digits.Sign() == 0:
			return nil, errDivisionByZero
		}
		return x.combine(op, y).text()
	}, b.spell(l).x, b.spell(r).x)
	return v
}

func (b *binder) timeArithmetic(op string, l, r value) value {
	if (op == "+" && !isMoment(l.kind) && isMoment(r.kind)) || op == "*" && r.kind == intervalKind ||
		op == "+" && l.kind == intervalKind && r.kind == types.Time {
		l, r = r, l
	}
	if l.kind == unknownKind && op != "*" && op != "/" {
		l = b.convert(l, r.kind)
	}
	if r.kind == unknownKind && op == "-" {
		r = b.convert(r, l.kind)
	}
	if l.kind == types.Date && r.kind == unknownKind || l.kind == unknownKind {
		b.noOperator(op, l, r)
	}
	v, ok := b.overload(op, timeOperators[op], []value{l, r})
	if !ok {
		b.noOperator(op, l, r)
	}
	return v
}

// comparable converts values to one kind, and returns them in a form that Flink's comparisons order as PostgreSQL does.
func (b *binder) comparable(k types.Kind, values []value) []expr.Expr {
	if k == unknownKind {
		k = types.Varchar
	}
	if marks[k] != "" {
		return b.sortKeys(k, values)
	}
	if kindNames[k] == "" {
		b.fail("comparing values of type %s is not supported in PostgreSQL's dialect", nameOf(k))
	}
	keyed, integer, scale := false, 0, 0
	out := make([]expr.Expr, len(values))
	for i, v := range values {
		if !isWhole(k) || !isWhole(v.kind) {
			v = b.convert(v, k)
		}
		t := v.x.Type()
		values[i], out[i], keyed, integer, scale = v, v.x, keyed || v.spelled, max(integer, t.Precision-t.Scale), max(scale, t.Scale)
	}
	for i, v := range values {
		switch {
		case k == types.Decimal && (keyed || integer+scale > types.MaxDigits):
			out[i] = b.call("numeric key", text, func(a []types.Value) (types.Value, error) { return numericOf(a[0]).key(), nil }, b.spell(v).x)
		case isFloating(k):
			out[i] = b.call("float key", types.Of(types.BigInt), floatKey, v.x)
		case k == intervalKind:
			out[i] = b.call("interval key", types.Of(types.BigInt), func(a []types.Value) (types.Value, error) {
				return intervalOf(a[0]).span(), nil
			}, v.x)
		case k == types.Time:
			out[i] = b.flinkCast(v.x, storage(k))
		}
	}
	return out
}

// floatKey orders NaN above all numbers, and makes it equal to itself.
func floatKey(a []types.Value) (types.Value, error) {
	f := a[0].(float64)
	switch key := int64(math.Float64bits(math.Abs(f))); {
	case math.IsNaN(f):
		return int64(math.MaxInt64), nil
	case f < 0:
		return -key, nil
	default:
		return key, nil
	}
}

func (b *binder) compare(op string, l, r value) value {
	k := b.operandKind(op, l, r)
	if k == types.Array && (op == "=" || op == "<>") {
		return b.equalArrays(op, l, r)
	}
	if k == types.Decimal && max(l.certainty, r.certainty) != exact && !strings.HasPrefix(op, "IS") {
		l, r = b.signOfDifference(l, r)
	}
	operands := b.comparable(k, []value{l, r})
	return b.of(b.flink(&ast.Binary{Op: op, L: hole(0), R: hole(1)}, operands...))
}

// listKind is the kind in which the first value is compared with the others.
func (b *binder) listKind(op string, values []value) types.Kind {
	widest := values[0]
	for _, v := range values[1:] {
		mixed := v.kind != widest.kind && v.kind != unknownKind && widest.kind != unknownKind
		if mixed && (v.kind == types.Float || widest.kind == types.Float) && op == "IN" && len(values) > 2 {
			b.fail("IN with reals and other numbers is not supported: cast them to one type") // PostgreSQL may compare them as reals
		}
		if mixed && (v.kind == charKind || widest.kind == charKind) && len(values) > 2 && !v.argument {
			b.fail("%s with char(n) and other types is not supported: cast them to text", op)
		}
		widest.kind = b.operandKind(op, widest, v)
	}
	return widest.kind
}

func (b *binder) between(e *ast.Between) value {
	values := b.all(e.X, e.Low, e.High)
	for i, v := range values {
		if v.kind == unknownKind && values[0].kind != unknownKind {
			values[i] = b.convert(v, values[0].kind)
		}
	}
	operands := b.comparable(b.listKind("BETWEEN", values), values)
	return b.of(b.flink(&ast.Between{X: hole(0), Low: hole(1), High: hole(2), Not: e.Not, Symmetric: e.Symmetric}, operands...))
}

func (b *binder) in(e *ast.In) value {
	values := append(b.all(e.X), b.all(e.List...)...)
	operands := b.comparable(b.listKind("IN", values), values)
	return b.of(b.flink(&ast.In{X: hole(0), List: holes(len(values))[1:], Not: e.Not}, operands...))
}

// anyOf is x = ANY (array). Of a parameter it only finds the type: the parser has made an IN of it by the time that the query runs.
func (b *binder) anyOf(o *ast.Operation) value {
	x, array := b.bind(o.Args[0]), o.Args[1]
	t := types.Type{Kind: types.Array, Elem: new(types.Of(cmp.Or(x.kind, types.Varchar)))}
	if marks[x.kind] != "" {
		t.Elem = new(text)
	}
	if c, ok := array.(*ast.Operation); ok && c.Name == "CAST" && c.To.Kind == types.Array {
		array, t.Elem = c.Args[0], new(types.Of(c.To.Elem.Kind))
	}
	p, ok := array.(*ast.Parameter)
	if !ok {
		return b.contains(x, b.bind(o.Args[1]))
	}
	b.known(x)
	b.ParameterType(p, t)
	return b.of(&expr.Literal{T: types.Of(types.Boolean)})
}

// concat is ||, concat or concat_ws.
func (b *binder) concat(name string, args []value) value {
	b.charsAsText(name, args)
	isText := func(v value) bool { return v.kind == types.Varchar || v.kind == unknownKind }
	switch {
	case name == "||" && (!isText(args[0]) && !isText(args[1]) || args[0].kind == types.Varbinary || args[1].kind == types.Varbinary):
		b.noOperator(name, args[0], args[1])
	case len(args) == 0 || name == "concat_ws" && (len(args) < 2 || !isText(args[0])):
		b.noFunction(name, args)
	}
	texts := make([]expr.Expr, len(args))
	for i, v := range args {
		if name == "||" {
			texts[i] = b.convert(v, types.Varchar).x
		} else {
			texts[i] = b.output(v)
		}
	}
	join := func(a []types.Value) (types.Value, error) {
		separator, size := "", 0
		if name == "concat_ws" {
			if a[0] == nil {
				return nil, nil
			}
			separator, a = a[0].(string), a[1:]
		}
		parts := make([]string, 0, len(a))
		for _, v := range a {
			if s, ok := v.(string); ok {
				parts, size = append(parts, s), size+len(s)+len(separator)
			}
		}
		if size > maxText {
			return nil, errLongText
		}
		return strings.Join(parts, separator), nil
	}
	return b.of(b.open(name, text, name == "||", func(*time.Location) expr.Scalar { return join }, texts...))
}
