package jobgraph

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Batch reports whether the job takes no checkpoint before the end of its input, and so repeats its work after a failure.
func (g *Graph) Batch() bool {
	return g.Staged || slices.ContainsFunc(g.Nodes, func(n *Node) bool { return len(n.Collects) > 0 })
}

// checkBatch refuses a batch job that never ends.
func (g *Graph) checkBatch() error {
	batch := slices.IndexFunc(g.Nodes, func(n *Node) bool { return len(n.Collects) > 0 })
	endless := slices.IndexFunc(g.Nodes, func(n *Node) bool { return n.Source != nil && !n.Source.Bounded })
	switch {
	case endless < 0 || !g.Batch():
		return nil
	case batch < 0:
		return fmt.Errorf("blocking shuffles need bounded sources, and %s is not: bound it, or use pipelined shuffles", g.Nodes[endless].Title())
	}
	return fmt.Errorf("%s is a batch operator, so all sources of the job must be bounded, and %s is not: bound it, or move it to "+
		"another job", g.Nodes[batch].Title(), g.Nodes[endless].Title())
}

// skipExchanges lets a batch operator with one subtask be chained to an input with one subtask.
func skipExchanges(nodes []Node, edges []Edge) {
	for i := range edges {
		e := &edges[i]
		if to := &nodes[e.To]; e.Strategy == operators.Hash && len(to.Collects) > 0 && to.Parallelism == 1 && nodes[e.From].Parallelism == 1 {
			e.Strategy = operators.Forward
		}
	}
}

// Deferred lists the inputs that a vertex can leave unread until the input that it collects has ended, such as the probe side
// of a hash join. That backpressures the producers, so it is safe only if they feed nothing else: they might feed the build side.
func (j *JobGraph) Deferred(id flow.VertexID) (inputs []int) {
	v := j.Vertices[id]
	if len(v.Collects) == 0 || j.Staged {
		return nil
	}
	for _, k := range v.In {
		if input := j.Edges[k].Input; !slices.Contains(v.Collects, input) && !slices.Contains(inputs, input) {
			if !j.feedsOnly(id, input) {
				return nil
			}
			inputs = append(inputs, input)
		}
	}
	return inputs
}

// feedsOnly reports whether backpressure from one input of a vertex can stall nothing but the producers of that input.
func (j *JobGraph) feedsOnly(id flow.VertexID, input int) bool {
	stalls := func(e *JobEdge) bool { return e.To == id && e.Input == input }
	stalled := make([]bool, len(j.Vertices))
	for _, v := range slices.Backward(j.Vertices[:id]) {
		others := false
		for _, k := range v.Out {
			switch e := j.Edges[k]; {
			case stalls(e), stalled[e.To] && !slices.Contains(j.Vertices[e.To].Collects, e.Input):
				stalled[v.ID] = true
			default:
				others = true
			}
		}
		if stalled[v.ID] && others {
			return false
		}
	}
	return true
}

// kindSink is the Kind of the nodes that write a job's results.
const kindSink = "sink"

// ChannelOf returns the number that the producer of a lane gives its channel to subtask s.
func (j *JobGraph) ChannelOf(l Lane, s flow.SubtaskID) int {
	first, _ := j.consumers(j.Edges[l.Edge], l.From.Index)
	return s.Index - first
}
