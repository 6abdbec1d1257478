package postgres

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// The kinds that stand for types which Flink lacks.
const (
	unknownKind  = types.Null // a string literal, NULL or a parameter, which takes its type from the context
	intervalKind = types.IntervalSeconds
)

// value is a bound expression with its type in PostgreSQL.
//
// A numeric has a scale for each value, and a DECIMAL one for each column. So within an expression a numeric may be spelled: x then has
// its text. It becomes a DECIMAL where it leaves the expression, or fails if that would lose a digit. An interval is always text.
type value struct {
	x    expr.Expr // nil for a parameter of unknown kind
	kind types.Kind
	// parameter is set for one of unknown kind.
	parameter *ast.Parameter
	// argument is set for a parameter without a cast that is passed as a string. It may stand for JSON.
	argument bool
	spelled  bool
	// node is the syntax tree of the value, or nil.
	node ast.Expr
	// printed is the column from which an interval was read. It serves where the text is enough, also for a value that is out of range.
	printed expr.Expr
	// scale is the most decimals of a numeric. varies says that some values have fewer, and vague that x does not tell how many.
	scale         int
	varies, vague bool
	// vagueOperands has vague of the dividend and the divisor, if x is a quotient.
	vagueOperands [2]bool
	doubtful      bool // x is a quotient that binder.doubtful counts
	// plain and certainty are described in plainnumeric.go. A plain numeric is also vague.
	plain     bool
	certainty certainty
}

// Context is what expressions are bound in.
type Context struct {
	// Scope binds columns, and all that is the same in both dialects.
	Scope *expr.Scope
	// Computed reports whether an earlier step has computed an expression, such as a key of GROUP BY.
	Computed func(ast.Expr) bool
	// IsHstore reports whether a string is a column that has the type hstore at its source.
	IsHstore func(ast.Expr) bool
	// ComparesAsChar reports whether a string without a length is a varchar, which a comparison with a char(n) converts to that type.
	ComparesAsChar func(ast.Expr) bool
	// NeedsDecimals is called if a quotient or a text is likely to fail unless its operands come from spelled columns.
	NeedsDecimals func()
	// RangeType returns the name of the type that a column has at its source if that is a range, and otherwise "".
	RangeType func(ast.Expr) string
	// ParameterType is that of the planner's settings.
	ParameterType func(*ast.Parameter, types.Type) types.Type
	// Now is the time of the statement. If it is zero, the clock is read for each row.
	Now time.Time
}

type binder struct {
	Context
	at ast.Node // what is being bound
	// doubtful counts the quotients for which to call NeedsDecimals.
	doubtful int
}

// Owns reports whether the meaning of a node depends on the dialect.
func Owns(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Operation, *ast.Between:
		return true
	case *ast.In:
		return e.Query == nil
	case *ast.Binary:
		return slices.Contains([]string{"=", "<>", "<", "<=", ">", ">=", "IS DISTINCT FROM", "IS NOT DISTINCT FROM"}, e.Op)
	case *ast.Is:
		return e.What == "NULL"
	}
	return false
}

// refusal is the panic that ends binding.
type refusal struct{ error }

// Bind binds a node that the dialect owns.
func Bind(e ast.Expr, c Context) (x expr.Expr, err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case refusal:
			err = r.error
		default:
			panic(r)
		}
	}()
	b := &binder{Context: c, at: e}
	switch o, ok := e.(*ast.Operation); {
	case ok && o.Name == "SHOWN":
		x = b.shown(b.bind(o.Args[0]))
	case ok && o.Name == "SPELLED":
		x = b.spelledColumn(b.bind(o.Args[0]))
	default:
		x = b.settle(b.own(e))
	}
	if b.doubtful > 0 {
		b.NeedsDecimals()
	}
	return x, nil
}

func (b *binder) fail(format string, args ...any) {
	panic(refusal{ast.Errorf(b.at, format, args...)})
}

func must(x expr.Expr, err error) expr.Expr {
	if err != nil {
		panic(refusal{err})
	}
	return x
}

func (b *binder) bind(e ast.Expr) value {
	switch e := e.(type) {
	case *ast.Parameter:
		if t := b.ParameterType(e, types.Type{}); t.Kind != types.Null {
			return b.argument(&expr.Literal{T: t})
		}
		return value{parameter: e}
	case *ast.Literal:
		if e.Kind == ast.String {
			return value{x: &expr.Literal{Value: e.Text, T: text.Required()}}
		}
	}
	var v value
	if Owns(e) && !b.Computed(e) {
		v = b.own(e)
	} else {
		v = b.of(must(expr.Bind(e, b.Scope)))
	}
	v.node = e
	return v
}

func (b *binder) all(list ...ast.Expr) []value {
	values := make([]value, len(list))
	for i, e := range list {
		values[i] = b.bind(e)
	}
	return values
}

func (b *binder) own(e ast.Expr) value {
	around := b.at
	defer func() { b.at = around }()
	b.at = e
	switch e := e.(type) {
	case *ast.Binary:
		return b.compare(e.Op, b.bind(e.L), b.bind(e.R))
	case *ast.Between:
		return b.between(e)
	case *ast.In:
		return b.in(e)
	case *ast.Is:
		x := b.known(b.bind(e.X))
		if x.kind == types.Row {
			b.fail("IS NULL of a row is not supported in PostgreSQL's dialect: test one of its fields")
		}
		return b.of(b.flink(&ast.Is{X: hole(0), Not: e.Not, What: e.What}, cmp.Or(x.printed, x.x)))
	}
	return b.operation(e.(*ast.Operation))
}

// of gives an expression of the engine its type in PostgreSQL.
func (b *binder) of(x expr.Expr) value {
	if v, ok := b.ofUnspelled(x); ok {
		return v
	}
	t := x.Type()
	switch {
	case t.Kind == types.TinyInt:
		x = b.flinkCast(x, types.Of(types.SmallInt))
	case t.Kind == types.Char:
		x = b.flinkCast(x, text)
	case t.Kind == types.Binary:
		x = b.flinkCast(x, types.Of(types.Varbinary))
	case t.IsTimestamp() && t.Nanos():
		x = b.flinkCast(x, types.Of(t.Kind))
	case t.Mark() == types.PostgresInterval:
		v := b.convert(value{x: x, kind: types.Varchar}, intervalKind)
		v.printed = x
		return v
	case t.IsInterval():
		b.fail("a column of type %v is not supported in PostgreSQL's dialect", t.Nullable())
	case t.Kind == types.Decimal:
		vague := t.Interval == vagueMark || isPlain(t)
		return value{x: x, kind: t.Kind, scale: t.Scale, varies: vague, vague: vague, plain: isPlain(t)}
	}
	return value{x: x, kind: kindOf(x.Type())}
}

// argument is of for the value of a parameter.
func (b *binder) argument(x expr.Expr) value {
	v := b.of(x)
	if v.kind == jsonbKind { // it has the client's text, and not yet the normal form
		return b.convert(b.retyped(v, text), jsonbKind)
	}
	v.argument, v.printed = v.kind == types.Varchar, nil
	return v
}

// vagueMark is in the field Interval of a DECIMAL whose values PostgreSQL may show with fewer decimals.
const vagueMark = "vague"

// settle returns a value as a column of the engine can hold it.
func (b *binder) settle(v value) expr.Expr {
	v = b.known(v)
	if v.plain && !isPlain(v.x.Type()) {
		v = b.spell(v)
	}
	switch {
	case v.printed != nil:
		return v.printed
	case v.kind == intervalKind:
		return b.call("interval", types.Marked(types.PostgresInterval), printInterval, v.x)
	case isFloating(v.kind):
		return b.call("float", types.Of(v.kind), canonicalFloat, v.x)
	case v.spelled:
		t := types.Type{Kind: types.Decimal, Precision: types.MaxDigits, Scale: v.scale}
		if v.varies || v.vague || v.scale > looseScale {
			t.Scale, t.Interval = min(v.scale, looseScale), vagueMark
		}
		if v.plain {
			t.Interval = pgtext.Numeric
		}
		return b.call("numeric", t, func(a []types.Value) (types.Value, error) { return numericOf(a[0]).exactly(t) }, v.x)
	}
	return v.x
}

func printInterval(a []types.Value) (types.Value, error) { return intervalOf(a[0]).String(), nil }

// canonicalFloat gives equal floats equal bits, by which the engine compares keys.
func canonicalFloat(a []types.Value) (types.Value, error) {
	switch f := a[0].(float64); {
	case f == 0:
		return 0.0, nil
	case math.IsNaN(f):
		return math.NaN(), nil
	}
	return a[0], nil
}

// shown is settle for a column that goes to the client.
func (b *binder) shown(v value) expr.Expr {
	t := text
	switch {
	case v.kind == intervalKind:
		t.Interval = pgtext.Interval
		return b.call("interval", t, printInterval, v.x)
	case v.spelled:
		if v.plain {
			v = b.trimScale(v)
		}
		t.Interval = pgtext.Numeric
		return b.call("numeric", t, func(a []types.Value) (types.Value, error) { return a[0], nil }, v.x)
	case isFloating(v.kind):
		return v.x
	}
	return b.settle(v)
}

// hole stands for an operand in a node that flink binds.
func hole(i int) ast.Expr { return &ast.Parameter{Number: i} }

func holes(n int) []ast.Expr {
	list := make([]ast.Expr, n)
	for i := range list {
		list[i] = hole(i)
	}
	return list
}

// flink binds a node in Flink's dialect.
func (b *binder) flink(e ast.Expr, operands ...expr.Expr) expr.Expr {
	env := *b.Scope.Env
	env.LegacyCasts, env.Remote = false, nil
	x, err := expr.Bind(e, &expr.Scope{Env: &env, Replace: func(e ast.Expr) (expr.Expr, error) {
		if p, ok := e.(*ast.Parameter); ok {
			return operands[p.Number], nil
		}
		return nil, nil
	}})
	if err != nil {
		b.fail("%v", err)
	}
	return x
}

func (b *binder) flinkCall(name string, args ...expr.Expr) expr.Expr {
	return b.flink(&ast.Call{Name: ast.Name{Parts: []string{name}}, Args: holes(len(args))}, args...)
}

func (b *binder) flinkCast(x expr.Expr, to types.Type) expr.Expr {
	if types.Same(x.Type(), to) {
		return x
	}
	return b.flink(&ast.Cast{X: hole(0), To: to}, x)
}

// call is a function that is null if an argument is. name and t must determine f.
func (b *binder) call(name string, t types.Type, f expr.Scalar, args ...expr.Expr) expr.Expr {
	return b.open(name, t, true, func(*time.Location) expr.Scalar { return f }, args...)
}

// lenient is call for a function that sees nulls.
func (b *binder) lenient(name string, t types.Type, f expr.Scalar, args ...expr.Expr) expr.Expr {
	return b.open(name, t, false, func(*time.Location) expr.Scalar { return f }, args...)
}

// open is call for a function that needs the session's zone, sees nulls or keeps something between rows.
func (b *binder) open(name string, t types.Type, strict bool, open func(*time.Location) expr.Scalar, args ...expr.Expr) expr.Expr {
	t.NotNull = false
	detail := fmt.Sprintf(":postgres %v", t)
	for _, a := range args {
		detail += " " + a.Type().Kind.String()
	}
	c := expr.NewCall(name, detail+t.Interval, args, t, strict, func(env *expr.Env) expr.Scalar {
		if env.Zone == nil {
			return open(time.UTC)
		}
		return open(env.Zone)
	})
	if slices.ContainsFunc(args, func(a expr.Expr) bool { _, ok := a.(*expr.Literal); return !ok }) {
		return c
	}
	v, err := expr.EvaluateCall(c, b.Scope.Env)
	if err != nil { // it is left for the rows: a CASE may guard it
		return c
	}
	t.NotNull = v != nil
	return &expr.Literal{Value: v, T: t}
}

func (b *binder) operation(o *ast.Operation) value {
	switch o.Name {
	case "FLINK":
		return b.argument(must(expr.Bind(o.Args[0], &expr.Scope{Env: b.Scope.Env})))
	case "CAST":
		return b.cast(b.bind(o.Args[0]), o.To)
	case "BUILT IN", "OF CITEXT": // they matter only to the check of source types
		return b.bind(o.Args[0])
	case "PASSED":
		v, to := b.bind(o.Args[0]), kindOf(o.To)
		if !v.mayBe(to) && (v.kind != charKind || to != types.Varchar) {
			b.fail("the function takes %s here, not %s: cast the argument", nameOf(to), nameOf(v.kind))
		}
		return b.cast(v, o.To)
	case "EMPTY ARRAY":
		return b.of(&expr.Literal{Value: []types.Value{}, T: b.arrayType(o.To).Required()})
	case "RANGE KEY":
		return b.rangeKey(b.bind(o.Args[0]))
	case "FRAME OFFSET":
		return b.frameOffset(b.bind(o.Args[0]), b.all(o.Args[1:]...))
	case "NUMERIC":
		return b.convert(b.bind(o.Args[0]), types.Decimal)
	case "VALUE", "SHOWN":
		if negative, ok := o.Args[0].(*ast.Unary); ok && negative.Op == "-" {
			return b.of(b.flink(negative))
		}
		if l, ok := o.Args[0].(*ast.Literal); ok && l.Kind == ast.String {
			t := text.Required()
			t.Interval = literalMark
			return b.of(&expr.Literal{Value: l.Text, T: t})
		}
		return b.known(b.bind(o.Args[0]))
	case "SERIES":
		return b.series(b.all(o.Args...))
	case "SUBSCRIPTS":
		return b.subscripts(b.all(o.Args...))
	case "QUANTIFIED":
		return b.quantified(o)
	case "MATCHES ANY", "MATCHES ALL":
		return b.matchesElements(o)
	case "to_tsvector":
		return b.toTSVector(o.Args)
	case "REGCONFIG":
		b.fail("the type regconfig is supported only in the first argument of to_tsvector")
	case "ANY":
		return b.anyOf(o)
	case "IN NOTHING":
		b.known(b.bind(o.Args[0]))
		return b.of(&expr.Literal{Value: false, T: types.Of(types.Boolean).Required()})
	}
	return b.applied(o)
}

// applied binds an operation whose operands are ordinary expressions.
func (b *binder) applied(o *ast.Operation) value {
	if strings.Contains(o.Name, ".") { // the arguments of an aggregate would be refused first, for not being grouped
		b.fail("function %s does not exist, or is not supported in PostgreSQL's dialect; nor are user-defined aggregates", o.Name)
	}
	args := b.all(o.Args...)
	if (o.Name == "->" || o.Name == "?") && args[0].kind == types.Varchar && b.IsHstore(o.Args[0]) {
		return b.hstoreOperator(o.Name, args[0], args[1])
	}
	if v, ok := b.onRange(o, args); ok {
		return v
	}
	if v, ok := b.editArray(o.Name, args); ok {
		return v
	}
	if v, ok := b.editJSON(o.Name, args); ok {
		return v
	}
	if v, ok := b.aggregate(o.Name, args); ok {
		return v
	}
	if v, ok := b.array(o.Name, args); ok {
		return v
	}
	if v, ok := b.json(o.Name, args); ok {
		return v
	}
	switch o.Name {
	case "<<", ">>", "&", "|", "#":
		if len(args) == 2 {
			return b.bitwise(o.Name, args[0], args[1])
		}
	case "+", "-", "*", "/", "%":
		if len(args) == 1 {
			return b.signed(o.Name, args[0])
		}
		return b.arithmetic(o.Name, args[0], args[1])
	case "||", "concat", "concat_ws":
		return b.concat(o.Name, args)
	case "overlaps":
		return b.periodsOverlap(args)
	case "ROW KEY":
		return b.rowKey(args)
	case "num_nulls", "num_nonnulls":
		return b.countNulls(o.Name, args)
	case "regexp_matches":
		return b.allMatches(args)
	case "CASE", "CASE OF":
		return b.caseOf(o.Name == "CASE OF", args)
	case "coalesce", "greatest", "least", "nullif":
		return b.choice(o.Name, args)
	case "now", "current_timestamp", "transaction_timestamp", "statement_timestamp", "localtimestamp", "current_date":
		if len(args) == 0 {
			return b.clock(o.Name)
		}
	}
	return b.function(o.Name, args)
}

func (b *binder) clock(name string) value {
	instant := types.Of(types.TimestampLtz).Required()
	now := b.of(&expr.Literal{Value: b.Now.UnixMicro(), T: instant})
	if b.Now.IsZero() {
		now = b.of(b.flinkCall("NOW"))
	}
	switch name {
	case "localtimestamp":
		return b.convert(now, types.Timestamp)
	case "current_date":
		return b.convert(now, types.Date)
	}
	return now
}
