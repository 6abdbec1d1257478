package bind

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// setReturning returns the calls of unnest and generate_series in expressions of PostgreSQL's dialect, outside of subqueries and of
// what sc has computed.
func setReturning(exprs any, sc *scope) (calls []*ast.Operation) {
	syntax.Walk(exprs, func(n ast.Node) bool {
		if e, ok := n.(ast.Expr); ok {
			if _, _, known := sc.knows(e); known {
				return false
			}
		}
		if o, ok := n.(*ast.Operation); ok && o.Name == "ELEMENTS" {
			calls = append(calls, o)
			return false
		}
		_, query := n.(*ast.Query)
		return !query
	})
	return calls
}

// expandSets repeats each row for the values of the set-returning functions in exprs, unless an earlier step has done so.
func (p *pass) expandSets(s *ast.Select, r rel, exprs any) (_ rel, err error) {
	if !p.dialect.postgres {
		return r, nil
	}
	var calls []*ast.Operation
	var arrays []ast.Expr
	for _, call := range setReturning(exprs, r.scope) {
		if !slices.ContainsFunc(calls, func(c *ast.Operation) bool { return r.scope.digest(c) == r.scope.digest(call) }) {
			calls, arrays = append(calls, call), append(arrays, call.Args[0])
		}
	}
	if calls == nil {
		return r, nil
	}
	if s.Qualify != nil {
		return r, at(calls[0], "a set-returning function cannot be combined with DISTINCT ON or WITH TIES: move it to FROM")
	}
	if r, err = p.queries(r, arrays); err != nil {
		return r, err
	}
	r.scope.fields = r.node.Columns
	rows, err := p.unnestTogether(r, &ast.Unnest{At: calls[0].At, Args: arrays})
	if err != nil {
		return r, err
	}
	r = rel{rows.node, r.scope.clone()}
	for i, call := range calls {
		column := len(r.node.Columns) - len(calls) + i
		r.scope.learn(call, column, r.node.Columns[column])
	}
	return r, nil
}

// unnestTogether appends a column for each array of t. The arrays advance in step.
func (p *pass) unnestTogether(r rel, t *ast.Unnest) (rel, error) {
	if len(t.Args) == 1 {
		return p.unnest(r, t, false)
	}
	arrays, fields := make([]expr.Expr, len(t.Args)), make([]logical.Field, len(t.Args))
	for i, array := range t.Args {
		b, err := p.bind(array, r.scope)
		if err != nil {
			return r, err
		}
		arrays[i], fields[i] = b.X, b.Field
	}
	rows, err := p.unnestBound(r, t, p.ofExpr(postgres.Zip(arrays), t.Args[0], r.scope), false)
	if err != nil {
		return r, err
	}
	for i, f := range fields {
		rows.node.Columns[len(rows.node.Columns)-len(fields)+i].Source = f.Source
	}
	return rows, nil
}
