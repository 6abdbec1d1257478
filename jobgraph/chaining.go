package jobgraph

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// JobGraph is a Graph whose operators were chained into vertices, for one parallelism.
type JobGraph struct {
	Name        string
	Vertices    []*Vertex
	Edges       []*JobEdge
	Fingerprint string
	Bounded     bool
	// Batch and Staged are those of the Graph.
	Batch, Staged bool
	// Coordination is that of the Graph.
	Coordination *Coordination

	graph   *Graph
	options Options
}

// Places are those of the sinks that should have them for themselves, sorted.
func (j *JobGraph) Places() []string {
	var all []string
	for _, n := range j.graph.Nodes {
		if n.Place != "" {
			all = append(all, n.Place)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Vertex is a chain of operators that runs as Parallelism subtasks.
type Vertex struct {
	ID             flow.VertexID
	Name           string // for people
	PlanName       string // for programs, as in the labels of metrics
	Parallelism    int
	MaxParallelism int
	Group          string
	// Steps are the chain in topological order, without Exits: those depend on the subtask.
	Steps []operators.Step
	// Inner has Node.Inner of all steps.
	Inner []string
	// Source is set when the head is a source.
	Source *Source
	// In and Out are indexes into JobGraph.Edges, in a fixed order.
	In, Out []int
	// Collects is that of the head.
	Collects []int
	// Commits says that the chain has a sink.
	Commits bool
}

// UIDs are those of the vertex' operators.
func (v *Vertex) UIDs() []string {
	u := make([]string, len(v.Steps))
	for i, s := range v.Steps {
		u[i] = s.UID
	}
	return u
}

// StateUIDs are those under which the vertex stores state: UIDs, and then Inner.
func (v *Vertex) StateUIDs() []string { return append(v.UIDs(), v.Inner...) }

// JobEdge leads from an output of a vertex' step to an input of another vertex' head.
type JobEdge struct {
	From, To     flow.VertexID
	Step, Output int
	Input        int
	Strategy     operators.Strategy
	Route        any
	// Record is what travels on the edge.
	Record Record
	// Feedback says that the edge leads from the head of a vertex back to it. It is the last of the vertex's In and Out.
	Feedback bool
}

// Pointwise reports whether a subtask is joined to a few others only, not to all.
func (e *JobEdge) Pointwise() bool {
	return e.Strategy == operators.Forward || e.Strategy == operators.Rescale
}

// Job chains the graph for the given options. Its error lists all mistakes, each with the step's name.
func (g *Graph) Job(o Options) (*JobGraph, error) {
	nodes, edges, err := g.running().resolve(o)
	if err != nil {
		return nil, err
	}
	skipExchanges(nodes, edges)
	c := chainer{nodes: nodes, edges: edges, in: make([][]int, len(nodes)), out: make([][]int, len(nodes))}
	for i, e := range edges {
		c.in[e.To] = append(c.in[e.To], i)
		c.out[e.From] = append(c.out[e.From], i)
	}
	j := c.chain()
	j.Name, j.Bounded, j.graph, j.options = g.Name, g.Bounded(), g, o
	j.Batch, j.Staged, j.Coordination = g.Batch(), g.Staged, g.Coordination
	if j.Fingerprint, err = g.fingerprint(o); err != nil {
		return nil, err
	}
	return j, nil
}

// Rescale is the same job at another parallelism: of the steps that do not set their own, or with all of all but those that
// must run as they are. Its fingerprint, UIDs and key groups are those of j, so that it takes over j's state.
// It undoes RescaleOperators.
func (j *JobGraph) Rescale(parallelism int, all bool) (*JobGraph, error) {
	if parallelism < 1 {
		return nil, fmt.Errorf("job %s: parallelism %d: it must be at least 1", j.Name, parallelism)
	}
	o := j.options
	o.Parallelism, o.Override, o.Scaling = parallelism, all, Scaling{}
	k, err := j.graph.Job(o)
	if err != nil {
		return nil, fmt.Errorf("job %s cannot be rescaled to a parallelism of %d: %w", j.Name, parallelism, err)
	}
	return k, nil
}

type chainer struct {
	nodes   []Node
	edges   []Edge
	in, out [][]int
	vertex  []flow.VertexID // of each node
	step    []int           // of each node, within its vertex
}

// chained reports whether edge e is a call within one subtask.
func (c *chainer) chained(e Edge) bool {
	from, to := &c.nodes[e.From], &c.nodes[e.To]
	return e.Strategy == operators.Forward && len(c.in[e.To]) == 1 &&
		from.Parallelism == to.Parallelism && from.MaxParallelism == to.MaxParallelism && from.Group == to.Group &&
		!from.NoChainAfter && !to.NoChainBefore && to.Feedback == nil
}

// chain walks the nodes, which are in topological order because an edge can only lead to a node that was made later.
func (c *chainer) chain() *JobGraph {
	j := &JobGraph{}
	c.vertex, c.step = make([]flow.VertexID, len(c.nodes)), make([]int, len(c.nodes))
	for i := range c.nodes {
		n := &c.nodes[i]
		s := operators.Step{UID: n.UID, New: n.New, Text: n.Text}
		for _, k := range c.in[i] {
			e := c.edges[k]
			key, _ := e.Route.(operators.KeyTexter)
			s.Views = append(s.Views, operators.InputView{Input: e.Input, Text: c.nodes[e.From].Text, Key: key})
			s.Edges = append(s.Edges, c.inEdge(e))
		}
		if len(c.in[i]) == 1 && c.chained(c.edges[c.in[i][0]]) {
			e := c.edges[c.in[i][0]]
			v := j.Vertices[c.vertex[e.From]]
			s.Inputs = []operators.Link{{From: c.step[e.From], Output: e.Output, Input: e.Input}}
			c.vertex[i], c.step[i] = v.ID, len(v.Steps)
			v.Steps, v.Inner, v.Commits = append(v.Steps, s), append(v.Inner, n.Inner...), v.Commits || n.Kind == kindSink
			continue
		}
		v := &Vertex{ID: flow.VertexID(len(j.Vertices)), Parallelism: n.Parallelism, MaxParallelism: n.MaxParallelism, Group: n.Group, Source: n.Source}
		v.Steps, v.Inner, v.Collects, v.Commits = []operators.Step{s}, slices.Clone(n.Inner), n.Collects, n.Kind == kindSink
		c.vertex[i] = v.ID
		j.Vertices = append(j.Vertices, v)
	}
	for _, e := range c.edges {
		if len(c.in[e.To]) == 1 && c.chained(e) {
			continue
		}
		k := len(j.Edges)
		je := &JobEdge{From: c.vertex[e.From], To: c.vertex[e.To], Step: c.step[e.From], Output: e.Output, Input: e.Input, Strategy: e.Strategy, Route: e.Route, Record: e.Record}
		j.Edges = append(j.Edges, je)
		j.Vertices[je.From].Out = append(j.Vertices[je.From].Out, k)
		j.Vertices[je.To].In = append(j.Vertices[je.To].In, k)
	}
	c.addFeedback(j)
	c.name(j)
	return j
}
