package physical

import (
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/logical"
)

// globalGroup returns the operator of an aggregation without keys in the job of a materialized table; nil for other
// aggregations. Unlike a stream, such a table has the aggregation's row for an empty input.
func (p *Plan) globalGroup(n *logical.Node, spec opspec.GroupSpec) factory {
	stores := func(sink *logical.Node) bool {
		op := logical.OpOf[logical.SinkOp](sink)
		return op != nil && op.Stored
	}
	if !n.IsGlobalAggregate() || spec.TTL > 0 || !slices.ContainsFunc(p.sinks, stores) {
		return nil
	}
	emitsEmpty := p.planner.WhyNoEmptyResult(n, logical.InputsFirst(p.sinks...)) == ""
	return func() operators.Operator { return aggregation.NewGlobalGroup(spec, emitsEmpty) }
}
