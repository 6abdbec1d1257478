package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// This file gives PostgreSQL's dialect the results of standard SQL where Flink has others: for aggregates of no rows, and for
// window functions in correlated queries.

const keptPlanReason = "the job keeps the plan of release 0.5, so its results stay wrong until it runs from scratch"

// standardizes reports whether to plan a clause as in standard SQL. Ask only if that changes the plan. A job with the state of release
// 0.5 keeps Flink's plan, and gets a warning.
func (p *pass) standardizes(clause string) bool {
	return p.dialect.postgres && p.standardizesForReader(clause)
}

// standardizesForReader is standardizes for a query in either dialect, whose reader is in PostgreSQL's.
func (p *pass) standardizesForReader(clause string) bool {
	if !p.mayLeaveFlinksPlan() {
		p.IgnoreClause(clause, keptPlanReason)
		return false
	}
	return true
}

// mayLeaveFlinksPlan reports whether the job is free of the state of release 0.5, and notes that its plan depends on that.
func (p *pass) mayLeaveFlinksPlan() bool {
	if p.Settings.Batch {
		return true
	}
	free := p.Settings.StreamingVersion >= contract.StreamingV4
	p.HasStandardClause, p.NeedsVersion4 = true, p.NeedsVersion4 || free
	return free
}

// forAskedKeys plans a scalar subquery again, for only the values that the rows of r have. sub is its lifted plan, which would fail for
// several rows of any key. If the query has no general form, or if the outer values cannot be grouped by their text, that plan only loses
// the rows that no outer row asks for.
func (p *pass) forAskedKeys(q *ast.Query, r rel, sub *result) (*result, error) {
	if !p.dialect.postgres || len(sub.lifted) == 0 || p.needDomain[q] || !p.mayLeaveFlinksPlan() {
		return sub, nil
	}
	outer, all := *r.scope, p.shadowed[q]
	p.shadowed[q] = shadowedNames(p.domainOf(q, r), sub.lifted)
	outer.rows, outer.anyPairs, outer.domain = r.node, false, p.domainOf(q, r)
	if outer.domain != nil && !slices.ContainsFunc(outer.domain.node.Columns, func(f logical.Field) bool { return !f.Source.Groups() }) {
		if general, err := p.query(q, &outer, orderUnused); err == nil { // otherwise sub is the plan
			p.needDomain[q] = true
			return general, nil
		}
	}
	p.shadowed[q] = all
	return p.withoutUnasked(q, r, sub)
}

// withoutUnasked keeps the rows of the lifted plan sub that meet its conditions with some row of r.
func (p *pass) withoutUnasked(q *ast.Query, r rel, sub *result) (*result, error) {
	var on []ast.Expr
	for _, c := range sub.lifted {
		on = append(on, syntax.ReplaceRefs(c, onOtherSide))
	}
	outer := p.Alias(r.node, logical.WithoutTimeAttributes(r.node.Columns))
	asked, err := p.joined(rel{p.own(sub), &scope{}}, rel{outer, &scope{}}, logical.Semi, on, q)
	if err != nil {
		return nil, err
	}
	kept := *sub
	kept.node = asked.node
	kept.node = p.own(&kept)
	return &kept, nil
}

// onOtherSide returns the name that a column has by its place in a join, after the sides of the join are swapped.
func onOtherSide(ref *ast.Ref) ast.Expr {
	side, column, sided := strings.Cut(ref.Name.Parts[0], ".")
	if !sided || !isNumbered(ref) {
		return ref
	}
	other := map[string]string{"\x000": "\x001", "\x001": "\x000"}[side]
	return withRest(&ast.Ref{At: ref.At, Name: ast.Name{At: ref.Name.At, Parts: []string{other + "." + column}}}, ref.Name.Parts[1:])
}

// inSubquery returns x IN ((SELECT …)) as IN with a subquery, where Flink's dialect sees a list of one value. It returns any other e
// unchanged.
func (p *pass) inSubquery(e ast.Expr) ast.Expr {
	if in, ok := e.(*ast.In); ok && len(in.List) == 1 {
		if sub, ok := in.List[0].(*ast.Subquery); ok && p.standardizes("IN ((SELECT …))") {
			return &ast.In{At: in.At, X: in.X, Not: in.Not, Query: sub.Query}
		}
	}
	return e
}

// refuseOuterAggregates refuses an aggregate of only outer columns, which standard SQL computes in the outer query.
func (p *pass) refuseOuterAggregates(calls []*ast.Call, sc *scope) error {
	if sc.outer == nil {
		return nil
	}
	for _, c := range calls {
		outer, other := false, false
		syntax.Walk(p.inputsOf(c), func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.Query:
				other = true
			case *ast.Ref:
				_, inner, _ := sc.inLeaves(n.Name.Parts, n.Name) // binding the call refuses an ambiguous name
				_, known, _ := sc.lookup(n.Name)                 // likewise
				isOuter := known && !inner && !isNumbered(n)
				outer, other = outer || isOuter, other || !isOuter
			}
			return !other
		})
		if outer && !other && p.standardizes("an aggregate of outer columns") {
			return at(c, "an aggregate of only the outer query's columns is not supported in a subquery: compute it in the outer query")
		}
	}
	return nil
}

// emptyTotals returns the grouping sets that need a row even without input: those without keys but the last refs ones. A lifted query
// cannot have such rows, and notes that in outer instead.
func (p *pass) emptyTotals(g *grouping, refs int, outer *scope) (sets []int) {
	for i, set := range g.sets {
		if len(set) == refs {
			sets = append(sets, i)
		}
	}
	if refs > 0 && !outer.general() {
		outer.lacksEmptyGroup = outer.lacksEmptyGroup || sets != nil || len(g.keys) == refs
		return nil
	}
	if sets == nil || !p.standardizes("the total of no rows") {
		return nil
	}
	return sets
}

// withEmptyTotals is withEmptyTotal for several sets. expanded is the input of groups.
func (p *pass) withEmptyTotals(groups *logical.Node, expanded rel, sets []int, t ast.Node) (all *logical.Node, err error) {
	var d *domain
	if expanded.scope.outer.general() {
		d = expanded.scope.outer.domain
	}
	all = groups
	for _, set := range sets {
		if all, err = p.withEmptyTotal(all, groups, expanded.node, set, d, t); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// withEmptyTotal adds the row of a grouping set without keys to groups, while that set has no input. expanded is the node that repeats
// the input for each set. With a domain, there is such a row for each of its values, which are the last keys.
func (p *pass) withEmptyTotal(all, groups, expanded *logical.Node, set int, d *domain, t ast.Node) (*logical.Node, error) {
	op := logical.OpOf[logical.ExpandOp](expanded)
	keys, ids := len(op.Keys), op.Sets[set].IDs
	asked, on := p.oneRow(), []ast.Expr(nil)
	if d != nil {
		asked, on = d.node, sameValues(d.from(0), keys-len(d.columns))
	}
	ofSet := &ast.Binary{Op: "=", L: numbered(ast.At{}, keys), R: maker{}.number(set)}
	found, err := p.restrict(rel{groups, &scope{fields: groups.Columns}}, ofSet)
	if err != nil {
		return nil, err
	}
	missing, err := p.joined(rel{asked, &scope{}}, rel{found.node, &scope{}}, logical.Anti, on, t)
	if err != nil {
		return nil, err
	}
	row := make([]expr.Expr, len(groups.Columns))
	for i, f := range groups.Columns {
		var value types.Value
		switch call := i - keys - len(ids); {
		case call >= 0 && groups.Calls[call].Signature.Remote != nil:
			return nil, at(t, "a total of grouping sets cannot have an aggregate in Python or Java: add the total with UNION ALL")
		case call >= 0:
			var result column.Column
			groups.Calls[call].Spec.Func.Accumulator().Result(&result, 0)
			value = result.Value(f.Type, 0)
		case i >= keys:
			value = ids[i-keys]
		}
		row[i] = &expr.Literal{Value: value, T: f.Type}
	}
	copy(row[keys-len(asked.Columns):], logical.ColumnsAt(missing.node.Columns, 0))
	empty := p.Reproject(missing.node, row, groups.Columns)
	both, updating := []*logical.Node{all, empty}, all.Updating || empty.Updating
	return &logical.Node{Kind: logical.KindUnion, Inputs: both, Columns: slices.Clone(groups.Columns), Updating: updating}, nil
}
