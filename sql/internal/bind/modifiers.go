package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

type modifiers = []expr.Modifier

// checkCalls deals with the modifiers, such as FILTER, that the functions of the planner do not implement. It refuses
// those that could change the result, and warns of the others. Package expr checks scalar functions. Queries within q
// are checked when they are planned.
func (p *pass) checkCalls(q *ast.Query) (err error) {
	syntax.Walk(q, func(n ast.Node) bool {
		if err != nil {
			return false
		}
		switch n := n.(type) {
		case *ast.Query:
			return n == q
		case *ast.TableFunc:
			err = p.checkTableCall(n.Call)
		case *ast.Call:
			err = p.checkCall(n)
		}
		return true
	})
	return err
}

func (p *pass) checkTableCall(c *ast.Call) error {
	name := strings.ToUpper(c.Name.Last())
	_, window := windowKinds[name]
	for _, a := range c.Args {
		if named, ok := a.(*ast.NamedArg); ok {
			a = named.Value
		}
		if t, ok := a.(*ast.TableArg); ok && t.OrderBy != nil {
			if !window && name != "TO_CHANGELOG" && name != "ML_PREDICT" {
				return p.Refuse(at(t, "a table argument does not take ORDER BY: table functions get their rows in order of arrival"))
			}
			p.IgnoreClause("ORDER BY in "+name, "the function does not depend on the order of rows")
		}
	}
	return p.Env().CheckModifiers(c, nil, modifiers{expr.WithOrderBy, expr.WithIgnoreNulls, expr.WithRespectNulls})
}

// checkCall leaves IGNORE NULLS and RESPECT NULLS to checkNulls where they depend on the type of the argument.
func (p *pass) checkCall(c *ast.Call) error {
	name, env := strings.ToUpper(c.Name.Last()), p.Env()
	window, _, _ := strings.Cut(name, "_")
	_, ofWindow := windowKinds[window]
	switch name {
	case "ROW_NUMBER", "RANK", "DENSE_RANK", "CUME_DIST", "PERCENT_RANK", "NTILE":
		if len(c.Args) > 0 && name != "NTILE" {
			p.IgnoreClause("the arguments of "+name, "it ranks by the ORDER BY of its OVER")
		}
		return env.CheckModifiers(c, modifiers{expr.WithOver},
			modifiers{expr.WithStar, expr.WithDistinct, expr.WithIgnoreNulls, expr.WithRespectNulls})
	case "LAG", "LEAD":
		return env.CheckModifiers(c, modifiers{expr.WithOver, expr.WithIgnoreNulls, expr.WithRespectNulls}, nil)
	}
	switch {
	case aggregate.Is(name), p.isRemoteAggregate(c):
		return p.checkAggregate(c, name)
	case navigates(name):
		return env.CheckModifiers(c, modifiers{expr.WithRespectNulls}, nil)
	case isGrouping(c), ofWindow, name == "MATCH_ROWTIME", name == "PROCTIME":
		return env.CheckModifiers(c, nil, modifiers{expr.WithDistinct, expr.WithOrderBy, expr.WithIgnoreNulls, expr.WithRespectNulls})
	case c.Over != nil: // either the function is unknown, or it is a scalar one
		_, err := expr.Bind(c, &expr.Scope{Env: env})
		return err
	}
	return nil
}

func (p *pass) checkAggregate(c *ast.Call, name string) error {
	implemented := modifiers{expr.WithOver, expr.WithFilter, expr.WithDistinct}
	ignored := modifiers{expr.WithOrderBy, expr.WithIgnoreNulls, expr.WithRespectNulls}
	if !aggregate.BuiltIn(name) || p.isRemoteAggregate(c) {
		return p.Env().CheckModifiers(c, append(implemented, expr.WithStar), ignored)
	}
	implemented = append(implemented, expr.WithIgnoreNulls)
	switch name {
	case "COUNT":
		implemented = append(implemented, expr.WithStar)
	case "PERCENTILE":
		if len(c.OrderBy) > 0 && c.OrderBy[0].Desc { // which asks for the share from the other end
			ignored = nil
		}
	case "ARRAY_AGG", "FIRST_VALUE", "LAST_VALUE", "COLLECT", "SINGLE_VALUE", "JSON_ARRAYAGG", "JSON_OBJECTAGG":
		implemented = append(implemented, expr.WithRespectNulls)
	}
	if aggregate.Orderable(name) {
		implemented = append(implemented, expr.WithOrderBy)
	}
	return p.Env().CheckModifiers(c, implemented, ignored)
}

// checkNulls refuses IGNORE NULLS or RESPECT NULLS if the function does the opposite, and its value can be NULL.
func checkNulls(c *ast.Call, value types.Type) error {
	name := strings.ToUpper(c.Name.Last())
	skips := slices.Contains([]string{"FIRST_VALUE", "LAST_VALUE", "COLLECT"}, name)
	keeps := slices.Contains([]string{"LAG", "LEAD", "SINGLE_VALUE"}, name)
	if c.JSON != nil {
		skips = c.JSON.OnNull == "ABSENT" || c.JSON.OnNull == "" && name == "JSON_ARRAYAGG"
		keeps = !skips
	}
	switch {
	case value.NotNull:
	case c.IgnoreNulls && keeps:
		return at(c, "%s does not take IGNORE NULLS for a value that can be NULL", name)
	case c.RespectNulls && skips:
		return at(c, "%s does not take RESPECT NULLS for a value that can be NULL", name)
	}
	return nil
}
