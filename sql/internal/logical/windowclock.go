package logical

import (
	"slices"

	"github.com/weirstream/weir/sql/internal/contract"
)

// A GROUP BY over windows in processing time cannot end them by its own clock if another operator has assigned them: rows that are still
// in flight would form a second group. So the clock upstream of that operator becomes a watermark, which follows the rows.

const (
	clockedClause = "GROUP BY of windows in processing time"
	keptClock     = "a window can have several partial results unless table.optimizer.streaming-plan-version is 4"
)

// endByWatermarks returns the input for a GROUP BY of the processing-time windows of in. byClock says that the job keeps the plan in which
// the GROUP BY reads the clock itself. If the windows can end neither way, the result has no Windows.
func (p *Planner) endByWatermarks(in *Node) (_ *Node, byClock bool) {
	if p.Settings.Batch {
		return in, true
	}
	p.HasStandardClause = true
	if p.Settings.StreamingVersion < contract.StreamingV4 {
		p.IgnoreClause(clockedClause, keptClock)
		return in, true
	}
	p.NeedsVersion4 = true
	if n := clocked(in); n != nil {
		return n, false
	}
	n := p.Alias(in, in.Columns)
	n.Windows = nil
	return n, false
}

// clocked returns n with the watermarks of a clock, or nil if an operator since its window function needs those of event time. It copies
// the nodes that it changes, because they may have other consumers.
func clocked(n *Node) *Node {
	c := *n
	switch op := n.Op.(type) {
	case *WindowOp:
		if op.Clocked {
			return n
		}
		spec := *op
		spec.Clocked, c.Op = true, &spec
		return behindClock(&c)
	case *PaneOp:
		if op.Window.Clocked {
			return n
		}
		spec := *op
		spec.Window.Clocked, c.Op = true, &spec
		return behindClock(&c)
	}
	if n.Kind == KindWindowAggregate { // endByWatermarks has made its input
		return n
	} else if !ignoresEventTime(n) {
		return nil
	}
	c.Inputs = make([]*Node, len(n.Inputs))
	for i, in := range n.Inputs {
		c.Inputs[i] = clocked(in)
	}
	switch {
	case slices.Contains(c.Inputs, nil):
		return nil
	case slices.Equal(c.Inputs, n.Inputs):
		return n
	}
	return &c
}

// ignoresEventTime reports whether n is known to give the same rows with any watermarks.
func ignoresEventTime(n *Node) bool {
	switch op := n.Op.(type) {
	case *RankOp:
		return op.DueColumn < 0
	case *OverOp:
		return op.Time == ByArrival
	case *LookupJoinOp:
		return !ReadsWatermark(op.Conditions)
	}
	passing := []Kind{KindAlias, KindUnion, KindCalc, KindCorrelate, KindExpand, KindPredict}
	return slices.Contains(passing, n.Kind) && !ReadsWatermark(n.Expressions)
}

// behindClock inserts a clock between n and its input, and returns n.
func behindClock(n *Node) *Node {
	in := n.Inputs[0]
	n.markClocked()
	n.Inputs = []*Node{{
		Kind: KindWatermarkClock, Inputs: []*Node{in}, Columns: in.Columns, Op: &ClockOp{}, Digest: "clock",
		Updating: in.Updating, UniqueKeys: in.UniqueKeys,
	}}
	return n
}
