package expr

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Bind gives e its meaning in a scope: it finds columns and functions, adds the implicit casts, and works out what is constant.
// Errors are *ast.Error.
func Bind(e ast.Expr, s *Scope) (Expr, error) {
	b := &binder{scope: s}
	return b.bind(e)
}

// BindCondition is Bind for what must be a BOOLEAN: WHERE, HAVING, ON.
func BindCondition(e ast.Expr, s *Scope) (Expr, error) {
	b := &binder{scope: s}
	return b.condition(e)
}

type binder struct {
	scope *Scope
	depth int // how many LETs this lies in
}

func (b *binder) bind(e ast.Expr) (Expr, error) {
	if b.scope.Replace != nil {
		if x, err := b.scope.Replace(e); x != nil || err != nil {
			return x, err
		}
	}
	x, err := b.meaning(e)
	if err != nil {
		return nil, err
	}
	return b.fold(x), nil
}

func (b *binder) meaning(e ast.Expr) (Expr, error) {
	switch e := e.(type) {
	case *ast.Literal:
		return literal(e)
	case *ast.IntervalLiteral:
		return interval(e)
	case *ast.Ref:
		return b.scope.Find(e.Name)
	case *ast.Unary:
		return b.unary(e)
	case *ast.Binary:
		return b.binary(e)
	case *ast.Is:
		return b.is(e)
	case *ast.Between:
		return b.between(e)
	case *ast.In:
		return b.in(e)
	case *ast.Like:
		return b.like(e)
	case *ast.Case:
		return b.caseOf(e)
	case *ast.Cast:
		return b.cast(e)
	case *ast.Call:
		return b.call(e)
	case *ast.ArrayExpr:
		return b.array(e)
	case *ast.MapExpr:
		return b.mapOf(e)
	case *ast.RowExpr:
		return b.row(e)
	case *ast.Index:
		return b.index(e)
	case *ast.Field:
		x, err := b.bind(e.X)
		if err != nil {
			return nil, err
		}
		return field(e, x, e.Name)
	case *ast.Subquery, *ast.Exists, *ast.Quantified:
		return nil, wrong(e, "a subquery is not allowed here", "join its table instead")
	case *ast.Star:
		return nil, wrong(e, "* is not allowed here", "write it alone after SELECT, or COUNT(*)")
	case *ast.AtTimeZone:
		return nil, wrong(e, "AT TIME ZONE is not supported", "use CONVERT_TZ, or SET 'table.local-time-zone'")
	case *ast.Symbol:
		return &Literal{Value: e.Word, T: types.Type{Kind: types.Symbol, NotNull: true}}, nil
	case *ast.NamedArg:
		b.scope.Env.ignore(e.Name+" =>", "this function takes its arguments in the written order")
		return b.bind(e.Value)
	}
	return nil, wrong(e, "this is not allowed in an expression", "")
}

func (b *binder) all(list []ast.Expr) ([]Expr, error) {
	out := make([]Expr, len(list))
	for i, e := range list {
		x, err := b.bind(e)
		if err != nil {
			return nil, err
		}
		out[i] = x
	}
	return out, nil
}

// fold works out calls whose arguments are all constant. What fails is left for the rows, if there are any.
func (b *binder) fold(e Expr) Expr {
	c, ok := e.(*Call)
	if !ok || c.Volatile || c.late || len(c.Args) == 0 && c.Name != "PI" && c.Name != "E" {
		return e
	}
	for _, a := range c.Args {
		if _, ok := a.(*Literal); !ok {
			return e
		}
	}
	v, err := b.scope.env().Constants.fold(foldingBudget(c), c, b.scope.env())
	if err != nil { // it is left for the rows, if there are any
		return e
	}
	return &Literal{Value: v, T: c.T}
}

// Evaluate is the value of an expression that reads no column.
func Evaluate(e Expr, env *Env) (v types.Value, err error) {
	budget := &Budget{}
	budget.Begin(1)
	return evaluateWithin(budget, e, env)
}

// EvaluateCall is Evaluate for a call that may also be left for the rows. With Env.SmallConstants a large result is an error.
func EvaluateCall(c *Call, env *Env) (types.Value, error) {
	env = cmp.Or(env, noEnv)
	if env.SmallConstants {
		return env.Constants.fold(foldingBudget(c), c, env)
	}
	return env.Constants.fold(env.Constants.largeBudget(), c, env)
}

func evaluateWithin(budget *Budget, e Expr, env *Env) (v types.Value, err error) {
	defer Recover(&err)
	bounded := *cmp.Or(env, noEnv)
	bounded.Budget = budget
	one := &column.Batch{N: 1}
	return Compile(e, &bounded)(one, column.All(1)).Value(e.Type(), 0), nil
}

func (b *binder) unary(e *ast.Unary) (Expr, error) {
	if e.Op == "NOT" {
		x, err := b.condition(e.X)
		if err != nil {
			return nil, err
		}
		return not(x), nil
	}
	if l, ok := e.X.(*ast.Literal); ok && e.Op == "-" && (l.Kind == ast.Number || l.Kind == ast.Decimal || l.Kind == ast.Float) {
		signed := *l
		signed.Text = "-" + l.Text
		return literal(&signed)
	}
	x, err := b.bind(e.X)
	if err != nil {
		return nil, err
	}
	t := x.Type()
	if !t.IsNumber() && !t.IsInterval() && t.Kind != types.Null {
		return nil, wrong(e, e.Op+" needs a number, not "+kindOf(t), castHint(x, "INT"))
	}
	if e.Op == "+" || t.Kind == types.Null {
		return x, nil
	}
	return negative(x), nil
}

func kindOf(t types.Type) string { return t.Nullable().String() }

func castHint(x Expr, to string) string {
	if _, ok := x.(*Literal); ok {
		return ""
	}
	return "write CAST(" + spell(x) + " AS " + to + ")"
}

// condition is e as a BOOLEAN.
func (b *binder) condition(e ast.Expr) (Expr, error) {
	x, err := b.bind(e)
	if err != nil {
		return nil, err
	}
	switch x.Type().Kind {
	case types.Boolean:
		return x, nil
	case types.Null:
		return cast(x, types.Type{Kind: types.Boolean}), nil
	}
	return nil, wrong(e, "a condition is needed here, not "+kindOf(x.Type()), "compare it with something, such as = or IS NOT NULL")
}

func (b *binder) binary(e *ast.Binary) (Expr, error) {
	switch e.Op {
	case "AND", "OR":
		l, err := b.condition(e.L)
		if err != nil {
			return nil, err
		}
		r, err := b.condition(e.R)
		if err != nil {
			return nil, err
		}
		return logic(e.Op, l, r), nil
	case "OVERLAPS":
		return b.overlaps(e)
	case "CONTAINS", "EQUALS", "PRECEDES", "SUCCEEDS":
		return nil, wrong(e, "the period operator "+e.Op+" is not supported", "compare the ends of the periods, or use OVERLAPS")
	}
	l, err := b.bind(e.L)
	if err != nil {
		return nil, err
	}
	r, err := b.bind(e.R)
	if err != nil {
		return nil, err
	}
	switch e.Op {
	case "+", "-", "*", "/", "%":
		return b.arithmetic(e, l, r)
	case "||":
		return b.function(e, "||", []Expr{l, r})
	}
	return b.compare(e, e.Op, l, r)
}

func (b *binder) arithmetic(e *ast.Binary, l, r Expr) (Expr, error) {
	lt, rt := l.Type(), r.Type()
	if lt.Kind == types.Null && rt.Kind != types.Null {
		l, lt = cast(l, rt), rt
	} else if rt.Kind == types.Null && lt.Kind != types.Null {
		r, rt = cast(r, lt), lt
	}
	if lt.IsNumber() && rt.IsNumber() {
		return arithmetic(e.Op, l, r), nil
	}
	if x := temporal(e.Op, l, r); x != nil {
		return x, nil
	}
	hint := ""
	switch {
	case lt.IsText() && e.Op == "+" || rt.IsText() && e.Op == "+":
		hint = "concatenate strings with ||; for a number in a string use CAST(… AS INT)"
	case lt.IsText():
		hint = castHint(l, "INT")
	case rt.IsText():
		hint = castHint(r, "INT")
	case lt.IsTemporal() && rt.IsTemporal():
		hint = "write TIMESTAMPDIFF(SECOND, " + spell(r) + ", " + spell(l) + ")"
	case lt.IsTemporal() && rt.IsNumber():
		hint = "write INTERVAL '" + spell(r) + "' DAY"
	}
	return nil, wrong(e, "no "+e.Op+" for "+kindOf(lt)+" and "+kindOf(rt), hint)
}

// compare is l op r with the implicit casts that Flink makes: between numbers, from a text to a date or time, and, but for = and <>, to
// a number.
func (b *binder) compare(e ast.Node, op string, l, r Expr) (Expr, error) {
	lt, rt := l.Type(), r.Type()
	t, ok := comparable(lt, rt)
	if !ok && (op[0] == '<' && op != "<>" || op[0] == '>') {
		if t, ok = rt, lt.IsText() && rt.IsNumber(); !ok {
			t, ok = lt, rt.IsText() && lt.IsNumber()
		}
	}
	if ok && op != "=" && op != "<>" && op[0] != 'I' && !t.Comparable() && t.Kind != types.Null {
		return nil, wrong(e, kindOf(t)+" cannot be ordered", "compare with = or <>")
	}
	if !ok {
		hint := castHint(r, kindOf(lt))
		if lt.IsText() {
			hint = castHint(l, kindOf(rt))
			if v, isLiteral := r.(*Literal); isLiteral && rt.IsNumber() && v.Value != nil {
				hint = "write " + spell(l) + " " + op + " '" + spell(r) + "', or CAST(" + spell(l) + " AS " + kindOf(rt) + ")"
			}
		}
		return nil, wrong(e, "cannot compare "+kindOf(lt)+" with "+kindOf(rt), hint)
	}
	if t.IsTemporal() && (op == "=" || op == "<>") { // a text that is no such time makes the result NULL
		l, r = attempt(l, t), attempt(r, t)
	}
	l, r = cast(l, t), cast(r, t)
	switch op {
	case "IS DISTINCT FROM":
		return distinct(l, r, false), nil
	case "IS NOT DISTINCT FROM":
		return distinct(l, r, true), nil
	}
	c := comparison(op, l, r)
	if op == "=" && t.Kind == types.Row && comparesLists(e) && slices.ContainsFunc(t.Fields, func(f types.Field) bool { return !f.Type.NotNull }) {
		c.T.NotNull, c.compile = false, compileEqualLists
	}
	return c, nil
}

// comparesLists says whether e is written as (a, b) = (c, d) or (a, b) IN (…).
func comparesLists(e ast.Node) bool {
	isList := func(x ast.Expr) bool { _, ok := x.(*ast.RowExpr); return ok }
	switch e := e.(type) {
	case *ast.Binary:
		return isList(e.L) && isList(e.R)
	case *ast.In:
		return isList(e.X)
	}
	return false
}

// attempt is a text as a time of type t, or NULL; what is no text stays.
func attempt(x Expr, t types.Type) Expr {
	if !x.Type().IsText() {
		return x
	}
	if l, ok := cast(x, t).(*Literal); ok {
		return l
	}
	return newCast(x, t, true)
}

// comparable is the type in which two types are compared.
func comparable(a, b types.Type) (types.Type, bool) {
	switch {
	case a.Kind == types.Null && b.Kind == types.Null:
		return types.Type{Kind: types.Boolean}, true
	case a.IsText() && b.IsTemporal():
		return b, true
	case b.IsText() && a.IsTemporal():
		return a, true
	case a.Kind == types.Date && b.IsTimestamp(), b.Kind == types.Date && a.IsTimestamp():
		return a, false
	}
	return types.Common(a, b)
}

func (b *binder) is(e *ast.Is) (Expr, error) {
	x, err := b.bind(e.X)
	if err != nil {
		return nil, err
	}
	switch e.What {
	case "NULL":
		return is(x, e.What, e.Not), nil
	case "TRUE", "FALSE", "UNKNOWN":
		if x.Type().Kind == types.Null {
			x = cast(x, types.Type{Kind: types.Boolean})
		}
		if x.Type().Kind != types.Boolean {
			return nil, wrong(e, "IS "+e.What+" needs a BOOLEAN, not "+kindOf(x.Type()), "write = or IS NULL")
		}
		return is(x, e.What, e.Not), nil
	}
	y, err := b.function(e, "IS "+e.What, []Expr{x})
	if err == nil && e.Not {
		y = not(y)
	}
	return y, err
}

func (b *binder) between(e *ast.Between) (Expr, error) {
	x, err := b.all([]ast.Expr{e.X, e.Low, e.High})
	if err != nil {
		return nil, err
	}
	y, err := b.let(x[0], func(it Expr) (Expr, error) {
		y, err := b.within(e, it, x[1], x[2])
		if err != nil || !e.Symmetric {
			return y, err
		}
		z, err := b.within(e, it, x[2], x[1])
		if err != nil {
			return nil, err
		}
		return logic("OR", y, z), nil
	})
	if err == nil && e.Not {
		return not(b.fold(y)), nil
	}
	return y, err
}

func (b *binder) within(e ast.Node, x, low, high Expr) (Expr, error) {
	l, err := b.compare(e, ">=", x, low)
	if err != nil {
		return nil, err
	}
	h, err := b.compare(e, "<=", x, high)
	if err != nil {
		return nil, err
	}
	return b.fold(logic("AND", b.fold(l), b.fold(h))), nil
}

func (b *binder) caseOf(e *ast.Case) (Expr, error) {
	if e.Operand == nil {
		return b.branches(e, nil)
	}
	operand, err := b.bind(e.Operand)
	if err != nil {
		return nil, err
	}
	return b.let(operand, func(it Expr) (Expr, error) { return b.branches(e, it) })
}

func (b *binder) branches(e *ast.Case, operand Expr) (Expr, error) {
	var args []Expr
	var results []types.Type
	var err error
	for _, w := range e.Whens {
		var cond Expr
		if operand == nil {
			cond, err = b.condition(w.Cond)
		} else {
			cond, err = b.isOneOf(operand, w.Cond)
		}
		if err != nil {
			return nil, err
		}
		then, err := b.bind(w.Then)
		if err != nil {
			return nil, err
		}
		args, results = append(args, b.fold(cond), then), append(results, then.Type())
	}
	var last Expr = &Literal{}
	if e.Else != nil {
		if last, err = b.bind(e.Else); err != nil {
			return nil, err
		}
	}
	t, ok := types.Common(append(results, last.Type())...)
	if !ok {
		return nil, wrong(e, "the results of CASE have no common type: "+list(append(results, last.Type())), "CAST them to the same type")
	}
	if t.Kind == types.Null {
		return nil, wrong(e, "all results of CASE are NULL", "write CAST(NULL AS …) for one of them")
	}
	for i := 1; i < len(args); i += 2 {
		args[i] = cast(args[i], t)
	}
	return choose(t, append(args, cast(last, t))), nil
}

// isOneOf is the condition of CASE x WHEN a THEN; also of WHEN a, b THEN, which is parsed as a row.
func (b *binder) isOneOf(x Expr, when ast.Expr) (Expr, error) {
	items := []ast.Expr{when}
	if row, ok := when.(*ast.RowExpr); ok && x.Type().Kind != types.Row {
		items = row.Items
	}
	var out Expr
	for _, item := range items {
		v, err := b.bind(item)
		if err != nil {
			return nil, err
		}
		same, err := b.compare(item, "=", x, v)
		if err != nil {
			return nil, err
		}
		if same = b.fold(same); out == nil {
			out = same
		} else {
			out = b.fold(logic("OR", out, same))
		}
	}
	return out, nil
}

func list(ts []types.Type) string {
	var names []string
	for _, t := range ts {
		names = append(names, kindOf(t))
	}
	return strings.Join(names, ", ")
}

func (b *binder) cast(e *ast.Cast) (Expr, error) {
	x, err := b.bind(e.X)
	if err != nil {
		return nil, err
	}
	from := x.Type()
	if from.Kind == types.Null {
		return cast(x, e.To), nil
	}
	if !CanCast(from, e.To) {
		hint := ""
		if from.IsNumber() && e.To.IsTimestamp() {
			hint = "write TO_TIMESTAMP_LTZ(" + spell(x) + ", 3) for milliseconds since 1970, or 0 for seconds"
		}
		return nil, wrong(e, "no cast from "+kindOf(from)+" to "+kindOf(e.To), hint)
	}
	return newCast(x, e.To, e.Try || b.scope.Env != nil && b.scope.Env.LegacyCasts), nil
}

// field is x.name.
func field(e ast.Node, x Expr, name string) (Expr, error) {
	t := x.Type()
	if t.Kind != types.Row {
		return nil, wrong(e, describe(x)+" is "+kindOf(t)+" and has no field "+name, "")
	}
	var names []string
	for i, f := range t.Fields {
		if f.Name == name {
			ft := f.Type
			ft.NotNull = ft.NotNull && t.NotNull
			return &Call{Name: "FIELD", Args: []Expr{x}, T: ft, Detail: "." + name, compile: func(c *Call, args []Kernel, _ *Env) Kernel {
				return fieldKernel(c, args, t, i)
			}}, nil
		}
		names = append(names, f.Name)
	}
	return nil, wrong(e, "no field "+name+" in "+describe(x), "there are "+strings.Join(names, ", "))
}
