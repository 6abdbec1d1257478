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

// downstreamOfInputs returns the summary for the inputs of n. d is the summary of n, and the result adds n's operator.
func (p *Plan) downstreamOfInputs(n *logical.Node, d downstream) downstream {
	return downstream{
		allLimited:        d.allLimited || n.Limit > 0,
		waitsForEnd:       d.waitsForEnd || p.waitsForEnd(n),
		seesEachWatermark: d.seesEachWatermark || observesWatermarks(n, d.seesOrder),
		seesOrder:         d.seesOrder || !ignoresOrder(n),
	}
}

// waitsForEnd reports whether n, in batch mode, holds rows back until its input ends. protectQueue refuses to read a
// message queue upstream of such an operator.
func (p *Plan) waitsForEnd(n *logical.Node) bool {
	// A streaming join with State.AtEnd holds its unmatched rows back. A hash join does not count, because it emits its
	// probe rows as they arrive.
	holdsUnmatched := n.State.AtEnd && !p.of(n).batch
	return n.Kind.IsAggregate() || emitsOnlyAtEnd(n) || holdsUnmatched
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
