package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// parameter binds e as a null of its type if it is a parameter. Otherwise it returns nil, and suggests a type for the
// parameters among the operands of e.
func (p *pass) parameter(e ast.Expr, s *expr.Scope) expr.Expr {
	var operands []ast.Expr
	var suggested types.Type
	switch e := e.(type) {
	case *ast.Parameter:
		return &expr.Literal{T: p.Settings.ParameterType(e, types.Of(types.Varchar))}
	case *ast.Cast:
		operands, suggested = []ast.Expr{e.X}, e.To
	case *ast.Binary:
		operands = []ast.Expr{e.L, e.R}
	case *ast.Between:
		operands = []ast.Expr{e.X, e.Low, e.High}
	case *ast.In:
		operands = append([]ast.Expr{e.X}, e.List...)
	case *ast.Call:
		if slices.Contains([]string{"COALESCE", "IFNULL", "NULLIF", "GREATEST", "LEAST", "MOD"}, strings.ToUpper(e.Name.Last())) {
			operands = e.Args
		}
	}
	var parameters []*ast.Parameter
	var other ast.Expr
	for _, x := range operands {
		if v, ok := x.(*ast.Parameter); ok {
			if p.Settings.ParameterType(v, types.Type{}).Kind == types.Null {
				parameters = append(parameters, v)
			}
		} else if other == nil {
			other = x
		}
	}
	if parameters != nil && other != nil {
		suggested = types.Of(types.Varchar)
		if x, err := expr.Bind(other, s); err == nil && x.Type().Kind != types.Null { // else binding e reports it
			suggested = x.Type()
		}
	}
	for _, v := range parameters {
		p.Settings.ParameterType(v, suggested)
	}
	return nil
}
