package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// combining returns the local aggregation of the exchange before a streaming aggregation; nil if it could change the results.
func (p *Plan) combining(n *logical.Node) *exec.Combining {
	var c exec.Combining
	switch op := n.Op.(type) {
	case *logical.GroupOp:
		if op.Due < 0 && !op.MiniBatch { // each row causes a change
			return nil
		}
		c.By, c.Aggregates = op.Keys, op.Aggregates
	case *logical.PaneOp:
		if op.Window.Kind == exec.Session {
			return nil
		}
		if c.By, c.Aggregates = op.Keys, op.Aggregates; op.Window.Rowtime >= 0 {
			c.By = append(slices.Clone(op.Keys), op.Window.Rowtime)
		}
	default:
		return nil
	}
	s := &p.planner.Settings
	needsRows := func(c logical.Call) bool { return !c.Mergeable() || c.Spec.Func.Inexact() && !s.TwoPhase }
	if s.Batch || slices.Contains(s.Disabled, contract.TwoPhaseAggregation) || n.Inputs[0].Changes || slices.ContainsFunc(n.Calls, needsRows) {
		return nil
	}
	return &c
}
