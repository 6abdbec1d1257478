package postgres

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// unify converts the alternatives of a CASE or its like to their common type. The result describes any of them, and lacks its x.
func (b *binder) unify(name string, values []value) (result value, alternatives []expr.Expr) {
	for _, v := range values {
		if widens(result.kind, v.kind) {
			result.kind = v.kind
		} else if !widens(v.kind, result.kind) && (!isString(v.kind) || !isString(result.kind)) {
			b.fail("%s types %s and %s cannot be matched", name, nameOf(result.kind), nameOf(v.kind))
		}
	}
	if result.kind == unknownKind {
		result.kind = types.Varchar
	}
	if result.kind == types.Array {
		return result, b.unifyArrays(name, values)
	}
	scales, varchar := map[int]bool{}, false
	for i, v := range slices.Backward(values) {
		if v.kind != unknownKind {
			varchar = v.kind == types.Varchar && v.x.Type().Length < types.MaxLength
		}
		v = b.convert(v, result.kind)
		if l, ok := v.x.(*expr.Literal); !ok || l.Value != nil {
			scales[v.scale] = true
		}
		values[i], result.scale, result.spelled = v, max(result.scale, v.scale), result.spelled || v.spelled
		result.varies, result.vague = result.varies || v.varies || len(scales) > 1, result.vague || v.vague
		result.plain, result.certainty = result.plain || v.plain, max(result.certainty, v.certainty)
	}
	result.spelled = result.spelled || result.varies
	for _, v := range values {
		switch {
		case result.kind == charKind:
			v = b.retyped(v, storage(charKind))
		case result.spelled:
			v = b.spellOrEstimate(v)
		case result.kind == types.Time || result.kind == types.Varchar && !varchar:
			v.x = b.flinkCast(v.x, storage(result.kind))
		case varchar && v.x.Type().Length == types.MaxLength:
			v.x = b.call("varchar", anyVarchar, func(a []types.Value) (types.Value, error) { return a[0], nil }, v.x)
		}
		alternatives = append(alternatives, v.x)
	}
	return result, alternatives
}

// anyVarchar is the longest type that clients see as a varchar.
var anyVarchar = types.Type{Kind: types.Varchar, Length: 10 << 20}

func (b *binder) condition(v value) expr.Expr {
	if v.kind != types.Boolean && v.kind != unknownKind {
		b.fail("a boolean is needed here, not %s", nameOf(v.kind))
	}
	return b.convert(v, types.Boolean).x
}

// caseOf has the operand if there is one, then conditions and results in turns, and last the result of ELSE.
func (b *binder) caseOf(hasOperand bool, args []value) value {
	var operands []expr.Expr
	c := &ast.Case{}
	results, tested := []value{args[len(args)-1]}, []value(nil) // PostgreSQL prefers the type of ELSE
	if hasOperand {
		tested, args = []value{b.known(args[0])}, args[1:]
	}
	for i := 0; i+1 < len(args); i += 2 {
		when := args[i]
		if hasOperand && when.kind == unknownKind {
			when = b.convert(when, tested[0].kind)
		}
		tested, results = append(tested, when), append(results, args[i+1])
	}
	if hasOperand {
		operands, c.Operand = b.comparable(b.listKind("=", tested), tested), hole(0)
	} else {
		for _, v := range tested {
			operands = append(operands, b.condition(v))
		}
	}
	result, alternatives := b.unify("CASE", results)
	n, whens := len(operands), len(results)-1
	c.Else = hole(n)
	for i := range whens {
		c.Whens = append(c.Whens, ast.When{Cond: hole(n - whens + i), Then: hole(n + 1 + i)})
	}
	result.x = b.flink(c, append(operands, alternatives...)...)
	return result
}

// choice is coalesce, greatest, least or nullif.
func (b *binder) choice(name string, args []value) value {
	if len(args) == 0 || name == "nullif" && len(args) != 2 {
		b.noFunction(name, args)
	}
	if name == "nullif" {
		return b.nullIf(args[0], args[1])
	}
	result, alternatives := b.unify(name, args)
	if name == "coalesce" {
		result.x = b.flinkCall("COALESCE", alternatives...)
		return result
	}
	t, _ := types.Common(typesOf(alternatives)...) // they have one kind
	if kindNames[result.kind] == "" {
		b.noFunction(name, args)
	}
	for i, x := range alternatives {
		alternatives[i] = b.flinkCast(x, t.Nullable())
	}
	sign, spelled := map[string]int{"greatest": 1, "least": -1}[name], result.spelled
	best := func(a []types.Value) (best types.Value, _ error) {
		for _, v := range a {
			switch {
			case v == nil:
			case best != nil && result.kind == intervalKind:
				if cmp.Compare(intervalOf(v).span(), intervalOf(best).span()) == sign {
					best = v
				}
			case best == nil, spelled && numericOf(v).combine("-", numericOf(best)).digits.Sign() == sign,
				!spelled && types.Compare(t, v, best)*sign > 0:
				best = v
			}
		}
		return best, nil
	}
	if result.certainty != exact {
		result.x = b.lenient(name+" estimate", t, extremeEstimate(sign), alternatives...)
		return result
	} else if spelled {
		name = "numeric " + name
	} else if result.kind == intervalKind {
		name = "interval " + name
	}
	result.x = b.lenient(name, t, best, alternatives...)
	return result
}

func typesOf(list []expr.Expr) (all []types.Type) {
	for _, x := range list {
		all = append(all, x.Type())
	}
	return all
}

// nullIf has the type that = converts its first operand to.
func (b *binder) nullIf(l, r value) value {
	k := b.operandKind("=", l, r)
	switch {
	case k == unknownKind || k == types.Varchar:
		l = b.cast(l, text)
	case l.kind == unknownKind || k == types.Decimal || isFloating(k) && !isFloating(l.kind):
		l = b.convert(l, k)
	}
	operands := b.comparable(b.operandKind("=", l, r), []value{l, r})
	if operands[0] == l.x {
		l.x = b.flinkCall("NULLIF", operands...)
		return l
	}
	equal := b.flink(&ast.Binary{Op: "=", L: hole(0), R: hole(1)}, operands...)
	l.x = b.flink(&ast.Case{Whens: []ast.When{{Cond: hole(0), Then: &ast.Literal{}}}, Else: hole(1)}, equal, l.x)
	return l
}

// countNulls is num_nulls or num_nonnulls.
func (b *binder) countNulls(name string, args []value) value {
	if len(args) == 0 {
		b.noFunction(name, args)
	}
	operands := make([]expr.Expr, len(args))
	for i, v := range args {
		operands[i] = cmp.Or(v.printed, b.known(v).x)
	}
	return b.of(b.lenient(name, types.Of(types.Int), func(a []types.Value) (types.Value, error) {
		var n int64
		for _, v := range a {
			if (v == nil) == (name == "num_nulls") {
				n++
			}
		}
		return n, nil
	}, operands...))
}
