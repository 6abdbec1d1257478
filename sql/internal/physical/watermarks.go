package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file decides where a source may coalesce its watermarks: see opspec.ScanSpec.Coalesce.

// observesWatermarks reports whether results could change if n got fewer watermarks, although the same rows of the sources are late.
// ordered says that the order of its output matters.
func observesWatermarks(n *logical.Node, ordered bool) bool {
	changes := slices.ContainsFunc(n.Inputs, func(in *logical.Node) bool { return in.Updating })
	if changes && !ignoresWatermarks(n) && !ignoresOrder(n) { // a retraction has the time of an older row, and may be late
		return true
	}
	switch op := n.Op.(type) {
	case *logical.ProcessOp, *logical.RecordsOp: // the user's timers
		return true
	case *logical.SinkOp:
		return op.Step != nil
	case *logical.OverOp:
		return ordered
	case *logical.TemporalJoinOp:
		return ordered || logical.ReadsWatermark(op.Conditions)
	case *logical.MatchOp:
		return ordered || logical.ReadsWatermark(slices.Concat(op.Conditions, op.Values))
	case *logical.JoinOp: // rows without a match come at a watermark, and the others at once
		return op.Time != nil && op.Kind != opspec.Inner || logical.ReadsWatermark(op.Conditions)
	case *logical.LookupJoinOp:
		return logical.ReadsWatermark(op.Conditions)
	}
	return logical.ReadsWatermark(n.Expressions)
}

// ignoresOrder reports whether a node treats each row by itself.
func ignoresOrder(n *logical.Node) bool {
	switch op := n.Op.(type) {
	case nil, *logical.FilterOp, *logical.ProjectOp:
		return true
	case *logical.SinkOp:
		return op.Upserts == nil && !op.Stored && len(op.Key) == 0
	}
	return false
}
