package bind

import (
	"github.com/weirstream/weir/sql/ast"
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

// expandSets repeats each row for the values of the set-returning function in exprs, unless an earlier step has done so.
func (p *pass) expandSets(s *ast.Select, r rel, exprs any) (_ rel, err error) {
	if !p.dialect.postgres {
		return r, nil
	}
	expanded := false
	for _, call := range setReturning(exprs, r.scope) {
		if _, _, known := r.scope.knows(call); known {
			continue
		}
		if expanded || s.Qualify != nil {
			return r, at(call, "a set-returning function cannot stand beside another one, or with DISTINCT ON or WITH TIES: move it to FROM")
		}
		if r, err = p.queries(r, call.Args); err != nil {
			return r, err
		}
		r.scope.fields = r.node.Columns
		rows, err := p.unnest(r, &ast.Unnest{At: call.At, Args: call.Args}, false)
		if err != nil {
			return r, err
		}
		last := len(rows.node.Columns) - 1
		r, expanded = rel{rows.node, r.scope.clone()}, true
		r.scope.learn(call, last, r.node.Columns[last])
	}
	return r, nil
}
