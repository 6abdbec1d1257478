package jobgraph

// Revision marks the nodes and edges in which a release runs a job differently than earlier releases did.
//
// A running job is recovered only by a binary that gives it the same fingerprint. So the fingerprint is that of the graph as it was, and
// the job runs as the graph is now. State is assigned by UID, so a revision must not remove a node that has state.
type Revision uint8

// The revisions.
const (
	// Unrevised counts in the fingerprint, and runs.
	Unrevised Revision = iota
	// Added runs, and does not count in the fingerprint. The edges of an Added node are Added.
	Added
	// Removed counts in the fingerprint, and does not run. The edges of a Removed node are Removed.
	Removed
	// Stateless is a node whose Format counts in the fingerprint, and which no longer keeps that state.
	Stateless
)

// running is the graph that runs.
func (g *Graph) running() *Graph {
	r := g.without(Removed)
	for _, n := range r.Nodes {
		if n.Revision == Stateless {
			n.Format = ""
		}
	}
	return r
}

// without is a copy of g that lacks the nodes and edges of one revision.
func (g *Graph) without(r Revision) *Graph {
	rest, ids := &Graph{Name: g.Name}, make([]int, len(g.Nodes))
	for i, n := range g.Nodes {
		if n.Revision != r {
			ids[i] = rest.AddNode(new(*n)).ID
		}
	}
	for _, e := range g.Edges {
		if e.Revision != r {
			moved := *e
			moved.From, moved.To = ids[e.From], ids[e.To]
			rest.AddEdge(&moved)
		}
	}
	return rest
}

// fingerprint is that of the graph before its revisions.
func (g *Graph) fingerprint(o Options) (string, error) {
	o.Scaling = Scaling{} // it covers only the nodes that run
	nodes, edges, err := g.without(Added).resolve(o)
	return describe(g.Name, nodes, edges).Fingerprint(), err
}
