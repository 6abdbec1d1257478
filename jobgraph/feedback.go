package jobgraph

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/operators"
)

// Feedback is an edge from all subtasks of an operator to all subtasks of the same operator. It is not among Graph.Edges.
type Feedback struct {
	// Input is the operator's input for the edge. It follows all other inputs.
	Input  int
	Record Record
	// Streaming says that the operator works while its input arrives, which therefore need not end.
	Streaming bool
}

// addFeedback adds the feedback edges, after all others.
func (c *chainer) addFeedback(j *JobGraph) {
	for i := range c.nodes {
		f := c.nodes[i].Feedback
		if f == nil {
			continue
		}
		v, k := j.Vertices[c.vertex[i]], len(j.Edges)
		j.Edges = append(j.Edges, &JobEdge{From: v.ID, To: v.ID, Input: f.Input, Strategy: operators.Custom, Record: f.Record, Feedback: true})
		v.In, v.Out = append(v.In, k), append(v.Out, k)
		v.Steps[0].Edges = append(v.Steps[0].Edges, operators.InEdge{From: c.nodes[i].UID, Input: f.Input, Strategy: operators.Custom})
	}
}

// checkFeedback refuses iterations that could never begin.
func (g *Graph) checkFeedback() error {
	var errs []error
	for i, n := range g.Nodes {
		if n.Feedback == nil {
			continue
		}
		if g.Staged {
			errs = append(errs, fmt.Errorf("%s is an iteration, whose subtasks must run at the same time: use pipelined shuffles", n.Name))
		}
		if source := g.unboundedSourceOf(i); source != nil && !n.Feedback.Streaming {
			errs = append(errs, fmt.Errorf("%s is an iteration, which begins at the end of its input, and %s never ends: bound it",
				n.Name, source.Name))
		}
	}
	return errors.Join(errs...)
}

// unboundedSourceOf returns an unbounded source upstream of a node, or nil.
func (g *Graph) unboundedSourceOf(node int) *Node {
	for found, i := []int{node}, 0; i < len(found); i++ {
		if n := g.Nodes[found[i]]; n.Source != nil && !n.Source.Bounded {
			return n
		}
		for _, e := range g.Edges {
			if e.To == found[i] && !slices.Contains(found, e.From) {
				found = append(found, e.From)
			}
		}
	}
	return nil
}
