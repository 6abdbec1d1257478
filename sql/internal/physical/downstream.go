package physical

import "github.com/weirstream/weir/sql/internal/logical"

// downstream summarizes the operators on all paths from a node to the sinks. Plan.pushDown computes it from the sinks
// towards the sources. A scan uses it to decide whether it may skip intermediate watermarks, and how to read a message
// queue. Other operators use it to decide whether the order of their output matters.
type downstream struct {
	// allLimited says that every path has a LIMIT.
	allLimited bool
	// waitsForEnd says that some path has an operator that, in batch mode, emits only at the end of its input.
	waitsForEnd bool
	// seesEachWatermark says that some path has an operator whose result depends on each single watermark, such as a
	// user's function with timers. Otherwise it only matters which rows are late, and a source may emit fewer watermarks.
	seesEachWatermark bool
	// seesOrder says that some path has an operator whose result may depend on the order of rows.
	seesOrder bool
}

// downstreamOfInputs returns the summary for the inputs of n: that of n itself, d, extended by the operator of n.
func (p *Plan) downstreamOfInputs(n *logical.Node, d downstream) downstream {
	// Besides sorts and aggregations, a join, a Top-N or a set operation waits if it was planned to emit only final rows
	// (AtEnd). It is not counted if it runs as a spilling batch operator, or if a bug fix has given it a new UID
	// (Revised). Counting those would make protectQueue fail jobs that earlier releases ran.
	emitsAtEnd := n.State.AtEnd && !p.of(n).batch && !n.State.Revised
	return downstream{
		allLimited:        d.allLimited || n.Limit > 0,
		waitsForEnd:       d.waitsForEnd || n.Sort() != nil || n.Kind.IsAggregate() || emitsAtEnd,
		seesEachWatermark: d.seesEachWatermark || observesWatermarks(n, d.seesOrder),
		seesOrder:         d.seesOrder || !ignoresOrder(n),
	}
}

// merge combines the summaries of two operators that read the same node.
func (d downstream) merge(other downstream) downstream {
	return downstream{
		allLimited:        d.allLimited && other.allLimited,
		waitsForEnd:       d.waitsForEnd || other.waitsForEnd,
		seesEachWatermark: d.seesEachWatermark || other.seesEachWatermark,
		seesOrder:         d.seesOrder || other.seesOrder,
	}
}
