package dialect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// NewScope returns a scope in which expr.Bind follows Flink CDC. The names in named take precedence over the columns, and the caller may
// add to them between expressions.
func NewScope(columns []expr.Name, named map[string]expr.Expr, zone *time.Location) *expr.Scope {
	b := &binder{named: named, zone: zone, bound: map[ast.Expr]expr.Expr{}}
	b.scope = &expr.Scope{Columns: columns, Env: &expr.Env{Zone: zone}, Replace: b.replace}
	return b.scope
}

// Env returns a copy of env with which the expressions of a scope can be compiled.
func Env(env expr.Env) *expr.Env {
	env.Operator = cmp.Or(env.Operator, &operators.Context{}) // the functions of this package need one, and do not use it
	return &env
}

type binder struct {
	scope *expr.Scope
	named map[string]expr.Expr
	zone  *time.Location
	bound map[ast.Expr]expr.Expr // so that no part is bound twice, which would take exponential time
	asSQL ast.Expr               // the part that is left to SQL
}

// replace returns nil for what has SQL's meaning.
func (b *binder) replace(e ast.Expr) (expr.Expr, error) {
	if x := b.bound[e]; x != nil || e == b.asSQL {
		b.asSQL = nil
		return x, nil
	}
	switch e := e.(type) {
	case *ast.Ref:
		if len(e.Name.Parts) == 1 {
			return b.named[e.Name.Last()], nil
		}
	case *ast.Binary:
		switch e.Op {
		case "=", "<", "<=", ">", ">=":
			return b.twoValued(e, false)
		case "<>":
			return b.twoValued(e, true)
		case "||":
			return b.concat(e.L, e.R)
		}
	case *ast.Between:
		return b.twoValued(e, e.Not)
	case *ast.In:
		return b.twoValued(e, e.Not)
	case *ast.Like:
		return b.like(e)
	case *ast.Cast:
		return b.cast(e)
	case *ast.Index:
		return b.index(e)
	case *ast.RowExpr:
		return b.row(e)
	case *ast.Call:
		return b.call(e)
	}
	return nil, nil
}

func (b *binder) call(e *ast.Call) (expr.Expr, error) {
	name := strings.ToUpper(e.Name.Last())
	if err := b.coerce(name, e); err != nil {
		return nil, err
	}
	bind := map[string]func(args []expr.Expr) (expr.Expr, error){
		"CONCAT": b.join, "TRIM": trim, "DATE_FORMAT": b.dateFormat, "DATE_FORMAT_TZ": dateFormatInZone, "DATE_ADD": b.dateAdd,
		"TIMESTAMPDIFF": b.timestampDiff, "TIMESTAMP_DIFF": b.timestampDiff, "TIMESTAMPADD": b.timestampAdd,
		"TO_DATE": b.toDate, "TO_TIMESTAMP": b.toTimestamp, "TO_TIMESTAMP_LTZ": b.toInstant,
		"FROM_BASE64_BINARY": fromBase64, "OVERLAY": overlayBytes, "POSITION": positionInBytes,
	}[name]
	if bind == nil || e.NoParens {
		return nil, nil
	}
	if err := b.scope.Env.CheckScalar(e); err != nil {
		return nil, err
	}
	args, err := b.all(e.Args...)
	if err != nil {
		return nil, err
	}
	x, err := bind(args)
	if usage := usages[name]; x == nil && err == nil && usage != "" {
		err = fmt.Errorf("%s does not take these arguments: it is %[1]s(%s)", name, usage)
	}
	return x, err
}

// takesText has the functions whose first argument may also be a number or a BOOLEAN, which is cast to a string.
var takesText = []string{
	"CHAR_LENGTH", "UPPER", "LOWER", "SUBSTR", "SUBSTRING", "REGEXP_REPLACE", "PARSE_JSON", "TRY_PARSE_JSON", "TO_DATE", "TO_TIMESTAMP",
	"UNIX_TIMESTAMP",
}

func (b *binder) coerce(name string, e *ast.Call) error {
	if len(e.Args) == 0 || !slices.Contains(takesText, name) {
		return nil
	}
	args, err := b.all(e.Args[0])
	if err == nil && (args[0].Type().IsNumber() || args[0].Type().Kind == types.Boolean) {
		b.bound[e.Args[0]], err = b.toText(args[0])
	}
	return err
}

// usages has the functions that SQL lacks.
var usages = map[string]string{
	"DATE_FORMAT_TZ": "timestamp[, pattern], zone", "DATE_ADD": "date or timestamp or string, days",
	"TIMESTAMP_DIFF": "'DAY', timestamp, timestamp", "FROM_BASE64_BINARY": "string",
}

// row names its fields f0, f1 and so on.
func (b *binder) row(e *ast.RowExpr) (expr.Expr, error) {
	b.asSQL = e
	x, err := expr.Bind(e, b.scope)
	if err != nil {
		return nil, err
	}
	t := x.Type()
	t.Fields = slices.Clone(t.Fields)
	for i := range t.Fields {
		t.Fields[i].Name, t.Fields[i].Type = fmt.Sprint("f", i), t.Fields[i].Type.Nullable()
	}
	return b.sql("CAST(a AS "+t.Nullable().String()+")", x)
}

func (b *binder) all(parts ...ast.Expr) (all []expr.Expr, err error) {
	for _, e := range parts {
		x, err := expr.Bind(e, b.scope)
		if err != nil {
			return nil, err
		}
		b.bound[e], all = x, append(all, x)
	}
	return all, nil
}

// sql binds an expression of SQL in which a, b and c stand for args.
func (b *binder) sql(template string, args ...expr.Expr) (expr.Expr, error) {
	e, err := parser.Expr(template)
	if err != nil {
		return nil, err
	}
	return expr.Bind(e, &expr.Scope{Env: b.scope.Env, Replace: func(e ast.Expr) (expr.Expr, error) {
		if ref, ok := e.(*ast.Ref); ok {
			return args[ref.Name.Last()[0]-'a'], nil
		}
		return nil, nil
	}})
}

// twoValued binds a comparison, which has the value ifNull where SQL's is NULL.
func (b *binder) twoValued(e ast.Expr, ifNull bool) (expr.Expr, error) {
	b.asSQL = e
	x, err := expr.Bind(e, b.scope)
	switch {
	case err != nil || x.Type().NotNull:
		return x, err
	case ifNull:
		return b.sql("a IS NOT FALSE", x)
	}
	return b.sql("a IS TRUE", x)
}

// rowFunc computes a value from arguments, none of which is NULL. It must not keep args.
type rowFunc func(args []types.Value) (types.Value, error)

// function returns a call that is NULL if an argument is. open is called once for each kernel.
func function(name string, result types.Type, open func() rowFunc, args ...expr.Expr) expr.Expr {
	f := &expr.Remote{Name: name, Result: result.Nullable()}
	for _, a := range args {
		f.Params = append(f.Params, types.Field{Type: a.Type().Required()})
	}
	f.Open = func(*operators.Context) func([]*column.Column, []int32, *column.Column) error {
		compute, values := open(), make([]types.Value, len(args))
		return func(in []*column.Column, rows []int32, out *column.Column) error {
			for _, row := range rows {
				for i, c := range in {
					values[i] = c.Value(f.Params[i].Type, int(row))
				}
				v, err := compute(values)
				if err != nil {
					return &expr.Failure{Msg: strings.ToUpper(name) + ": " + err.Error()}
				}
				out.Set(result, int(row), v)
			}
			return nil
		}
	}
	return expr.CallRemote(f, args...)
}

// stateless is the argument of function for a rowFunc that keeps nothing between rows.
func stateless(f rowFunc) func() rowFunc { return func() rowFunc { return f } }

func areText(args ...expr.Expr) bool {
	for _, a := range args {
		if !a.Type().IsText() {
			return false
		}
	}
	return true
}

var text = types.Of(types.Varchar)

func literal(s string) expr.Expr { return &expr.Literal{Value: s, T: text.Required()} }
