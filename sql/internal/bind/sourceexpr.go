package bind

import (
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// withSourceType checks the expression e, which is bound as b, and gives b the source type of its value.
func (p *pass) withSourceType(b logical.Bound, e ast.Expr, s *scope) logical.Bound {
	if !p.typeCheck.active {
		return b
	}
	own := exprCheck{&p.typeCheck, s}.typeOf(e)
	if own == nil && b.Field.Source.Restricts(p.dialect.postgres) && !b.Field.Source.Sorts() {
		// A cast to text computes nothing, but needs a column without the restrictions.
		same := func(args []types.Value) (types.Value, error) { return args[0], nil }
		b = p.ofExpr(expr.NewCall("TEXT", "", []expr.Expr{b.X}, b.X.Type(), true, func(*expr.Env) expr.Scalar { return same }), e, s)
	}
	b.Field.Source = own
	return b
}

// exprCheck checks the expressions of a scope, in either dialect. It refuses whatever it does not know.
type exprCheck struct {
	*typeCheck
	scope *scope
}

// typeOf checks an expression, which may be nil, and returns the source type of its value.
func (c exprCheck) typeOf(e ast.Expr) *contract.SourceType {
	if e == nil {
		return nil
	}
	_, computed, known := c.scope.knows(e)
	if known && computed.Source != nil && computed.Source.Class == contract.UUIDClass && endsInCast(e) {
		return nil // a group or an aggregate has used the column itself for its cast to text
	} else if known {
		return computed.Source
	}
	switch e := e.(type) {
	case *ast.Ref:
		f, _, _ := c.scope.lookup(e.Name) // binding has found it
		return f.field.Source
	case *ast.Binary:
		return c.call(e, e.Op, e.L, e.R)
	case *ast.Between:
		return c.call(e, "BETWEEN", e.X, e.Low, e.High)
	case *ast.In:
		return c.call(e, "IN", append([]ast.Expr{e.X}, e.List...)...)
	case *ast.Index:
		return c.call(e, "SUBSCRIPT", operandsOf(e)...)
	case *ast.Is:
		return c.call(e, "IS", e.X)
	case *ast.Cast:
		c.cast(e, e.X, e.To)
		return nil
	case *ast.Call:
		return c.call(e, e.Name.Last(), operandsOf(e)...)
	case *ast.Operation:
		if e.Name == "CAST" {
			c.cast(e, e.Args[0], e.To)
			return nil
		}
		return c.call(e, e.Name, e.Args...)
	case *ast.Case:
		args := []ast.Expr{e.Operand}
		for _, w := range e.Whens {
			args = append(args, w.Cond, w.Then)
		}
		return c.caseOf(e, append(args, e.Else))
	}
	return c.call(e, "this expression", operandsOf(e)...)
}

func operandsOf(e ast.Expr) (operands []ast.Expr) {
	syntax.Walk(e, func(n ast.Node) bool {
		x, isExpr := n.(ast.Expr)
		if isExpr && x != e {
			operands = append(operands, x)
			return false
		}
		return true
	})
	return operands
}

// cast allows the types that read the same value from the text. The digits of bits are not those of their number.
func (c exprCheck) cast(e, x ast.Expr, to types.Type) {
	t := c.typeOf(x)
	c.require(t == nil || t.Class != contract.PaddedClass && (to.IsText() || t.Name != "bit" && t.Name != "varbit"), t, e, "this cast")
}

// passesValues are the operations whose result is one of their arguments, or its elements.
var passesValues = []string{
	"VALUE", "SHOWN", "EXTREME", "ELEMENT", "ELEMENTS", "UNNESTED", "ARRAY", "SUBSCRIPT", "RANGE KEY", "COALESCE", "IFNULL", "IF",
}

// readsJSON matches the operators and functions that parse their argument, in upper case.
var readsJSON = regexp.MustCompile(`^(->|#>|@>|<@|\?|JSONB?_(VALUE|QUERY|EXISTS|TYPEOF|ARRAY_LENGTH|ARRAY_ELEMENTS|EXTRACT_PATH))`)

func (c exprCheck) call(e ast.Expr, name string, args ...ast.Expr) (result *contract.SourceType) {
	upper := strings.ToUpper(name)
	switch upper {
	case "CASE OF":
		return c.caseOf(e, args)
	case "CASE":
		return c.caseOf(e, append([]ast.Expr{nil}, args...))
	case "=", "<>", "IN", "ANY", "IS DISTINCT FROM", "IS NOT DISTINCT FROM":
		c.compare(e, name, args)
		return nil
	case "NULLIF":
		return c.compare(e, name, args)
	case "<", "<=", ">", ">=", "BETWEEN", "GREATEST", "LEAST":
		t := c.compare(e, name, args)
		c.require(t.Sorts(), t, e, name)
		if upper == "GREATEST" || upper == "LEAST" {
			return t
		}
		return nil
	}
	for _, a := range args {
		t := c.typeOf(a)
		switch {
		case t == nil, upper == "IS", upper == "IN NOTHING":
		case slices.Contains(passesValues, upper):
			result = eitherType(result, t)
		case t.Class == contract.PaddedClass:
			c.require(upper == "RTRIM" && len(args) == 1, t, e, name)
		default:
			c.require(isLabel(t) || t.Class == contract.JSONClass && readsJSON.MatchString(upper), t, e, name)
		}
	}
	if result != nil && result.Class == contract.UUIDClass {
		c.checkConstants(e, name, result, args)
	}
	return result
}

// caseOf takes the operand or nil, each condition with its result, and the result of ELSE.
func (c exprCheck) caseOf(e ast.Expr, args []ast.Expr) *contract.SourceType {
	var results []ast.Expr
	compared := []ast.Expr{args[0]}
	for i := 1; i < len(args); i++ {
		if i%2 == 1 && i < len(args)-1 {
			compared = append(compared, args[i])
		} else {
			results = append(results, args[i])
		}
	}
	c.compare(e, "CASE", compared)
	return c.call(e, "COALESCE", results...)
}

// compare checks whether the first operand can be tested for equality with the others. It returns their common type.
func (c exprCheck) compare(e ast.Expr, operation string, operands []ast.Expr) *contract.SourceType {
	first := c.typeOf(operands[0])
	common := first
	for _, operand := range operands[1:] {
		other := c.typeOf(operand)
		c.checkEqual(first, other, e, operation)
		common = eitherType(common, other)
	}
	c.checkConstants(e, operation, common, operands)
	return common
}

func (c exprCheck) checkConstants(e ast.Expr, operation string, t *contract.SourceType, operands []ast.Expr) {
	for _, operand := range operands {
		text, isConstant := stringConstant(operand)
		c.require(!isConstant || t.Matches(text), t, e, operation+" with this constant")
	}
}

// endsInCast reports whether e is a cast, or takes its value from a first argument that is one.
func endsInCast(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Cast:
		return true
	case *ast.Call:
		return len(e.Args) > 0 && endsInCast(e.Args[0])
	case *ast.Operation:
		return e.Name == "CAST" || len(e.Args) == 1 && endsInCast(e.Args[0])
	}
	return false
}

// stringConstant finds a literal, also in the forms in which the values of parameters arrive.
func stringConstant(e ast.Expr) (text string, ok bool) {
	switch e := e.(type) {
	case *ast.Literal:
		return e.Text, e.Kind == ast.String
	case *ast.Cast:
		return stringConstant(e.X)
	case *ast.Operation:
		if e.Name == "FLINK" || e.Name == "VALUE" {
			return stringConstant(e.Args[0])
		}
	}
	return "", false
}
