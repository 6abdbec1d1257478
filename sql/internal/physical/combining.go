package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// combining returns the local aggregation of the exchange before a streaming aggregation; nil if it could change the results.
func (p *Plan) combining(n *logical.Node) *exec.Combining {
	var c exec.Combining
	switch op := n.Op.(type) {
	case *logical.GroupOp:
		if op.DueColumn < 0 && !op.MiniBatch { // each row causes a change
			return nil
		}
		c.By, c.Aggregates = op.Keys, op.Aggregates
	case *logical.PaneOp:
		if op.Window.Kind == opspec.Session {
			return nil
		}
		c.By, c.Aggregates = op.Keys, op.Aggregates
		if op.Window.Rowtime >= 0 {
			c.By = append(slices.Clone(op.Keys), op.Window.Rowtime)
		}
	default:
		return nil
	}
	s := &p.planner.Settings
	needsRows := func(c logical.Call) bool { return !c.Mergeable() || !isAssociative(c) && !s.TwoPhase }
	if s.Batch || slices.Contains(s.Disabled, contract.TwoPhaseAggregation) || n.Inputs[0].Updating ||
		slices.ContainsFunc(n.Calls, needsRows) {
		return nil
	}
	return &c
}

// isAssociative reports whether a mergeable call has the same result however its rows are combined. Floating-point sums round
// differently, and a batch of the widest decimals can overflow where the running sum does not.
func isAssociative(c logical.Call) bool {
	const batchDigits = 4
	wide := func(t types.Type) bool { return t.Kind == types.Decimal && t.Precision > types.MaxDigits-batchDigits }
	sums := c.Signature.Name == "SUM" || c.Signature.Name == "AVG"
	return !c.Spec.Func.Inexact() && (!sums || !slices.ContainsFunc(c.Signature.Args, wide))
}
