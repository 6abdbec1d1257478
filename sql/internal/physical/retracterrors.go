package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file chooses the operators of a materialized table whose errors are retractable: see opspec.ErrorPolicy. Such an operator adds one
// to a count for each failed insert, and subtracts one for each failed retraction. So it must get a retraction of each row that ceases to
// exist, with the same values, and no other retraction. Other operators fail the job.

// MayRetractErrors reports whether an operator upstream of top can fail for a row.
func MayRetractErrors(top *logical.Node) bool {
	return slices.ContainsFunc(logical.InputsFirst(top), mayFail)
}

func mayFail(n *logical.Node) bool {
	return n.Kind == logical.KindSingleValue || slices.ContainsFunc(slices.Concat(n.Expressions, n.Conditions()), logical.MayFail)
}

// planRetractableErrors sets choice.retractsErrors and choice.exact, from the sources to the sink. A node is inexact if its retractions
// may not match its inserts one to one, as after a time to live has dropped state. Its readers cannot retract their errors.
func (p *Plan) planRetractableErrors() {
	s := &p.planner.Settings
	if !s.RetractsErrors || s.SkipErrors || s.Batch || len(p.sinks) != 1 || p.bounded(p.sinks[0]) {
		return
	}
	if sink := logical.OpOf[logical.SinkOp](p.sinks[0]); sink == nil || !sink.Stored {
		return
	}
	nodes := logical.InputsFirst(p.sinks...)
	volatile, inexact := logical.VolatileColumns(nodes), map[*logical.Node]bool{}
	for _, n := range nodes {
		fromInexact := slices.ContainsFunc(n.Inputs, func(in *logical.Node) bool { return inexact[in] })
		switch {
		case !n.Updating || n.Kind == logical.KindTableChanges || n.Step() != nil && n.Step().FromSQL:
		case n.Kind == logical.KindGroupAggregate:
			inexact[n] = hasTTL(n)
		default: // the changelog of a connector may begin with a retraction, or delete by key
			inexact[n] = fromInexact || len(n.Inputs) == 0 || hasTTL(n) || volatile[n] != nil || hasVolatileCondition(n)
		}
		changes := slices.ContainsFunc(n.Inputs, func(in *logical.Node) bool { return in.Updating })
		p.of(n).retractsErrors = changes && !fromInexact && mayFail(n) && p.evaluatesEachChange(n)
		p.of(n).exact = n.Updating && !inexact[n]
	}
}

func hasVolatileCondition(n *logical.Node) bool {
	return slices.ContainsFunc(n.Conditions(), isNondeterministic)
}

func isNondeterministic(x expr.Expr) bool { return !expr.IsDeterministic(x) }

// evaluatesEachChange reports whether the operator of n evaluates the same expressions for a row as for its retraction, once each.
func (p *Plan) evaluatesEachChange(n *logical.Node) bool {
	if c := p.of(n); n.Async != nil || hasTTL(n) || hasVolatileCondition(n) || c.upserts || c.versions || c.rising {
		return false
	}
	if n.Kind != logical.KindJoin {
		return n.IsCalc() || n.Kind == logical.KindSingleValue
	}
	// A large key skips pairs, by an index or after the first match. relevantPairs covers an index on a term that cannot fail.
	spec := joinSpec(n)
	failingAlternatives := slices.ContainsFunc(n.Conditions(), func(x expr.Expr) bool {
		c, isCall := x.(*expr.Call)
		return isCall && c.Name == "OR" && logical.MayFail(x)
	})
	return (spec.AnyOf == nil || !failingAlternatives) && (!spec.Kind.IsSemiOrAnti() || !spec.Right.AppendOnly)
}

// relevantPairs passes the pairs of a join that no condition rejects by itself. An error must count only for those, because a join may
// test any other pair when it is inserted, and skip it when it is retracted.
func (p *Plan) relevantPairs(conditions []expr.Expr) func(*opspec.Runtime) opspec.Filter {
	return func(r *opspec.Runtime) opspec.Filter {
		var filters []opspec.Filter
		for _, x := range conditions {
			filters = append(filters, exec.Lenient(p.filter(x))(r))
		}
		return exec.All(filters)
	}
}

// chainRetractsErrors reports whether the errors of a multi-way join are retractable. It evaluates its conditions for its results.
func (p *Plan) chainRetractsErrors(c *joinChain) bool {
	last := c.joins[len(c.joins)-1]
	return p.of(last).exact && slices.ContainsFunc(c.conditions, logical.MayFail)
}
