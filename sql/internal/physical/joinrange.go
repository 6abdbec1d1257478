package physical

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/joinindex"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file tells a streaming join how to avoid visiting all rows of a large key: see opspec.Range and opspec.Updates.
//
// A Range has the comparisons by which the join indexes its rows. Updates has the columns that are read downstream, so
// that an update can skip the partners for which nothing visible changes. To find those columns, useOf follows the
// filters and projections after the join. A comparison in one of those filters can also become the Range, as for WHERE
// price > (SELECT AVG(price) …), whose join has no condition.

// streamingJoin returns the spec of a regular join, with its Range and its Updates where they apply.
func (p *Plan) streamingJoin(n *logical.Node) opspec.JoinSpec {
	spec, op := p.compiledJoin(n), logical.OpOf[logical.JoinOp](n)
	spec.Left.AppendOnly = !n.Inputs[logical.LeftSide].Updating
	rest := op.Conditions
	if spec.Band == nil && spec.AnyOf == nil {
		spec.Range, rest = p.rangeOf(op, rest)
	}
	if all := logical.AllConjuncts(op.Conditions); op.Kind.IsSemiOrAnti() && len(all) == 1 && logical.Movable(all[0]) {
		spec.IndexDecides = spec.Range != nil && spec.Range.Bounds[0].Op != "=" || len(spec.AnyOf) == 1 && spec.AnyOf[0].OrNull
	}
	// Updates lets the join retract a pair with other values than it was inserted with. A retractable error is counted by
	// its message, which has all columns of the pair, so such a retraction would not remove the error.
	if spec.Consolidates && !op.AtEnd && !(p.of(n).retractsErrors && slices.ContainsFunc(rest, logical.MayFail)) {
		p.planUpdates(n, &spec, rest)
	}
	return spec
}

// rangeOf returns the range in some conditions on the pairs of a join, or nil, and the other conjuncts.
func (p *Plan) rangeOf(op *logical.JoinOp, conditions []expr.Expr) (*opspec.Range, []expr.Expr) {
	found, rest := joinindex.Find(conditions, slices.Concat(op.Fields[:]...), len(op.Fields[logical.LeftSide]))
	if found == nil {
		return nil, rest
	}
	r, env := &opspec.Range{}, p.env(nil)
	for _, c := range found {
		bound := opspec.RangeBound{Op: c.Op, Form: c.Operands[0].Type().Physical()}
		for s, x := range c.Operands {
			bound.Operands[s], r.OneOperand[s] = p.kernel(x), expr.Equal(x, found[0].Operands[s])
			r.Names[s] += fmt.Sprintln(x, x.Type(), c.Op, logical.TypesOf(op.Fields[s]), env.Zone, env.LegacyCasts)
		}
		r.Bounds = append(r.Bounds, bound)
	}
	return r, rest
}

// planUpdates sets spec.Updates, and may set a downstream range. rest are the conjuncts of the join that are not in its range.
func (p *Plan) planUpdates(n *logical.Node, spec *opspec.JoinSpec, rest []expr.Expr) {
	op := n.Join()
	shortens := func(s int) bool { return n.Inputs[s].Updating && !op.Kind.Keeps(s) }
	if !shortens(logical.LeftSide) && !shortens(logical.RightSide) {
		return
	}
	use := p.useOf(n)
	var downstream *opspec.Range
	if spec.Range == nil && spec.Band == nil && spec.AnyOf == nil && len(rest) == 0 {
		downstream, use.filters = p.rangeOf(op, use.filters)
	}
	if use.retractsErrors && slices.ContainsFunc(use.filters, logical.MayFail) {
		return
	}
	if downstream != nil {
		spec.Range, downstream.Downstream = downstream, true
	}
	spec.Updates = &opspec.Updates{}
	width, read := len(op.Fields[logical.LeftSide]), []int(nil)
	for _, x := range slices.Concat(rest, use.filters, use.results) {
		read = union(read, expr.Columns(x))
	}
	for _, c := range read {
		s := logical.LeftSide
		if c >= width {
			s, c = logical.RightSide, c-width
		}
		spec.Updates.Read[s] = append(spec.Updates.Read[s], c)
	}
}

// joinUse describes the filters and projections that directly follow a join, by expressions over the join's columns.
type joinUse struct {
	filters, results []expr.Expr
	retractsErrors   bool // one of the filters does
}

// useOf describes what becomes of a join's rows. It follows them through filters and projections, for as long as each
// node has only one reader, and nothing in between stores the rows. joinUse.results are the columns of the last such
// node.
func (p *Plan) useOf(n *logical.Node) joinUse {
	use := joinUse{results: logical.ColumnsAt(n.Columns, 0)}
	over := func(xs []expr.Expr) (all []expr.Expr) {
		for _, x := range xs {
			all = append(all, expr.Over(x, use.results))
		}
		return all
	}
	for n = p.onlyReader(n); n != nil && !slices.ContainsFunc(use.results, logical.Unpushable); n = p.onlyReader(n) {
		switch c := p.of(n); {
		case len(c.feeds) > 0:
			return use
		case n.IsFilter():
			use.filters, use.retractsErrors = append(use.filters, over(n.Expressions)...), use.retractsErrors || c.retractsErrors
		case n.Kind == logical.KindAlias || n.IsCalc() && !c.retractsErrors:
			use.results = over(n.Projection())
		default:
			return use
		}
	}
	return use
}

// onlyReader returns the node that reads n, or nil if there are several.
func (p *Plan) onlyReader(n *logical.Node) *logical.Node {
	if readers := p.of(n).readers; len(readers) == 1 {
		return readers[0]
	}
	return nil
}
