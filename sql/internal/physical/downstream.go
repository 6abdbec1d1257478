package physical

import "github.com/weirstream/weir/sql/internal/logical"

// downstream summarizes the operators on all paths from a node to the sinks. Plan.pushDown computes it from the sinks
// towards the sources, and scans choose by it how they read.
type downstream struct {
	// limited says that every path has a LIMIT.
	limited bool
	// blocks says that some path has an operator that, in batch mode, emits only at the end of its input.
	blocks bool
	// seesEachWatermark says that some path has an operator whose result depends on each watermark, and not only on which
	// rows are late.
	seesEachWatermark bool
	// seesOrder says that some path has an operator whose result may depend on the order of rows.
	seesOrder bool
}

// downstreamOfInputs adds n to d, which is downstream of n.
func (p *Plan) downstreamOfInputs(n *logical.Node, d downstream) downstream {
	waits := n.State.AtEnd && !p.of(n).batch && !n.State.Revised
	return downstream{
		limited:           d.limited || n.Limit > 0,
		blocks:            d.blocks || n.Sort() != nil || n.Kind.IsAggregate() || waits,
		seesEachWatermark: d.seesEachWatermark || observesWatermarks(n, d.seesOrder),
		seesOrder:         d.seesOrder || !ignoresOrder(n),
	}
}

// merge combines the paths through two readers of one node.
func (d downstream) merge(other downstream) downstream {
	return downstream{
		limited:           d.limited && other.limited,
		blocks:            d.blocks || other.blocks,
		seesEachWatermark: d.seesEachWatermark || other.seesEachWatermark,
		seesOrder:         d.seesOrder || other.seesOrder,
	}
}
