package jobgraph

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// inEdge describes e for its consumer, which may have to store or restore the records in flight on it.
func (c *chainer) inEdge(e Edge) operators.InEdge {
	return operators.InEdge{
		From: c.nodes[e.From].UID, Input: e.Input, Strategy: e.Strategy, Route: e.Route, Codec: e.Record.Batches,
		Format:     fmt.Sprintf("%s %016x", e.Record.Format, flow.HashString(e.Record.Layout.String())),
		Overtaking: overtaking(e, &c.nodes[e.To]),
	}
}

// msgpackFormat begins the format of records that are stored in MessagePack, which drops unexported fields.
const msgpackFormat = "m1:"

// overtaking says whether the barriers of unaligned checkpoints may overtake the records on e.
func overtaking(e Edge, to *Node) operators.Overtaking {
	single := to.Fixed && to.Parallelism == 1 // its records never need another route
	switch {
	case e.Record.Batches == nil, !single && !e.Strategy.Reroutable():
		return operators.NeverOvertake
	case !single && e.Strategy == operators.Custom, strings.HasPrefix(e.Record.Format, msgpackFormat):
		return operators.OvertakeIfForced
	}
	return operators.AlwaysOvertake
}
