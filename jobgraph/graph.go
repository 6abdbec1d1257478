package jobgraph

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Limits of a graph: far above what anybody writes by hand, low enough that a mistake in a loop is noticed.
const (
	MaxNodes       = 1000
	MaxParallelism = 1 << 12 // subtasks of one vertex
)

// DefaultGroup is the slot sharing group of nodes that name none.
const DefaultGroup = "default"

// Graph is a job as it was wired: operators and the edges between them.
type Graph struct {
	Name  string
	Nodes []*Node
	Edges []*Edge
	// Warnings are written to the job's log when it starts. They are not part of the fingerprint.
	Warnings []string
	// Staged makes all exchanges blocking shuffles through files, so that the job runs one vertex after the other, in any number of
	// slots. It is then a batch job.
	Staged bool
	// Coordination is nil for a job without a coordinator.
	Coordination *Coordination

	uniform bool // it stands for a program that does not know Options.Scaling
}

// Node is one operator of a job.
type Node struct {
	ID   int
	Kind string // map, filter, window …; the default name
	Name string // for people; unique names read better but are not required
	UID  string // for state; unique
	// Inner are the UIDs of further operators that run inside this one, and store their state under their own UIDs.
	Inner []string
	// Parallelism is the number of subtasks; 0 is the job's default.
	Parallelism int
	// Fixed says that Options.Override must leave Parallelism as it is.
	Fixed bool
	// MaxParallelism is the number of key groups; 0 is flow.DefaultMaxParallelism.
	MaxParallelism int
	Group          string
	// NoChainBefore and NoChainAfter keep the node out of the chain of its input or of its outputs.
	NoChainBefore, NoChainAfter bool
	New                         func() operators.Operator
	// Text is operators.Step.Text.
	Text func(v any) string
	// Source is set for sources.
	Source *Source
	// Format describes the node's state for the fingerprint.
	Format string
	// Place is where a sink writes to that no other job should write to; "" for none.
	Place string
	// About is optional.
	About About
	// CleanUp is that of a sink; nil for none.
	CleanUp connectors.CleanUp
	// Check looks for mistakes that can be seen before the job runs; nil for nothing to check.
	Check func() error
	// Revision says whether the node runs, and whether it counts in the fingerprint.
	Revision Revision
	// Collects lists the inputs that a batch operator reads to their end before it emits anything. Its data is in no checkpoint,
	// which makes the job a batch job.
	Collects []int
	// Feedback is set for an operators.Iterator.
	Feedback *Feedback
	// Unbounded says what state the operator never removes, and what to do about it; "" if there is none, or if that is
	// up to the user's function.
	Unbounded string
	// CountsFailedRows says that the operator has state while rows of a materialized table fail, even if it has no Format.
	CountsFailedRows bool
	// StoredInputs describes the rows that the operator stores of each input, if an edited operator can take them over.
	StoredInputs string
}

// Source is what the job's master needs to know of a source.
type Source struct {
	Bounded    bool
	Enumerator func() (connectors.Enumerator, error)
}

// Edge leads from an output of one node to an input of another.
type Edge struct {
	From, Output int
	To, Input    int
	// Strategy is how records are spread. Auto is Forward where the parallelism is equal, and elsewhere Rebalance, or Pinned for changes.
	Strategy operators.Strategy
	Auto     bool
	// Tied says that an Auto edge must stay Forward when single operators are rescaled.
	Tied bool
	// Route is operators.PartitionSpec's.
	Route any
	// Record is what travels on the edge.
	Record Record
	// Revision says whether the edge is used, and whether it counts in the fingerprint.
	Revision Revision
}

// Record is what is known of the records on an edge.
type Record struct {
	// Layout is their type's.
	Layout Layout
	// Batches writes and reads the records between processes; Format is its fingerprint.
	Batches codec.BatchCodec
	Format  string
	// Released takes the place of Format in the fingerprint of a built-in job, unless it is "". See Revision.
	Released string
	// Changes says that the records take away earlier ones: their order counts.
	Changes bool
}

// Options are what is given when a job is started.
type Options struct {
	// Parallelism is the default number of subtasks of a vertex; 0 is 1.
	Parallelism int
	// Override has Parallelism also replace what steps have set themselves, but for steps that are Fixed.
	Override bool
	// NoChaining runs every operator as a subtask of its own.
	NoChaining bool
	// Scaling is the parallelism of single operators.
	Scaling Scaling
}

// AddNode appends n and numbers it.
func (g *Graph) AddNode(n *Node) *Node {
	n.ID = len(g.Nodes)
	g.Nodes = append(g.Nodes, n)
	return n
}

// AddEdge appends e.
func (g *Graph) AddEdge(e *Edge) { g.Edges = append(g.Edges, e) }

// Bounded reports whether the input of all sources ends.
func (g *Graph) Bounded() bool {
	for _, n := range g.Nodes {
		if n.Source != nil && !n.Source.Bounded {
			return false
		}
	}
	return true
}

// Check reports all mistakes that can be seen whatever the parallelism, each with the name of its step.
func (g *Graph) Check() error {
	if len(g.Nodes) == 0 {
		return errors.New("the job has no operators: begin with stream.From")
	}
	if len(g.Nodes) > MaxNodes {
		return fmt.Errorf("the job has %d operators, the limit is %d", len(g.Nodes), MaxNodes)
	}
	errs := []error{g.checkBatch(), g.checkFeedback()}
	uids := map[string]string{}
	for _, n := range g.Nodes {
		if other, taken := uids[n.UID]; taken {
			errs = append(errs, fmt.Errorf("%s: UID %q is taken by %s: UIDs identify state and must be unique", n.Name, n.UID, other))
		}
		uids[n.UID] = n.Name
		errs = append(errs, n.checkParallelism(n.Parallelism))
	}
	for _, e := range g.Edges {
		from, to := g.Nodes[e.From], g.Nodes[e.To]
		if from.Parallelism > 0 && to.Parallelism > 0 {
			errs = append(errs, e.checkForward(from, to))
		}
	}
	return errors.Join(errs...)
}

// checkParallelism holds parallelism p, which may be 0, and the number of key groups against their limits.
func (n *Node) checkParallelism(p int) error {
	most := orDefault(n.MaxParallelism, flow.DefaultMaxParallelism)
	switch {
	case most < 0:
		return fmt.Errorf("%s: maximum parallelism %d: it must be at least 1", n.Title(), most)
	case most > flow.MaxKeyGroups:
		return fmt.Errorf("%s: maximum parallelism %d is above the limit of %d", n.Title(), most, flow.MaxKeyGroups)
	case p < 0:
		return fmt.Errorf("%s: parallelism %d: it must be at least 1", n.Title(), p)
	case p > MaxParallelism:
		return fmt.Errorf("%s: parallelism %d is above the limit of %d subtasks", n.Title(), p, MaxParallelism)
	case p > most:
		return fmt.Errorf("%s: parallelism %d is above its maximum of %d, the number of its key groups: set a parallelism of at most %[3]d. "+
			"SQL and Python jobs cannot raise the maximum. Before it has state, a Go job can with stream.MaxParallelism, and a Flink jar with "+
			"-D pipeline.max-parallelism", n.Title(), p, most)
	}
	return nil
}

// checkForward refuses Forward between steps of different parallelism.
func (e *Edge) checkForward(from, to *Node) error {
	if e.Auto || e.Strategy != operators.Forward || from.Parallelism == to.Parallelism {
		return nil
	}
	return fmt.Errorf("%s → %s: Forward needs equal parallelism, not %d and %d: use Rebalance or Rescale", from.Name, to.Name, from.Parallelism, to.Parallelism)
}

// parallelism is that of n without Options.Scaling.
func (n *Node) parallelism(o Options) int {
	if n.Parallelism == 0 || o.Override && !n.Fixed {
		return max(1, o.Parallelism)
	}
	return n.Parallelism
}

// resolve fills in defaults and reports every mistake that the parallelism makes visible.
func (g *Graph) resolve(o Options) ([]Node, []Edge, error) {
	if o.Parallelism < 0 {
		return nil, nil, fmt.Errorf("parallelism %d: it must be at least 1", o.Parallelism)
	}
	if err := g.Check(); err != nil {
		return nil, nil, err
	}
	var errs []error
	nodes := make([]Node, len(g.Nodes))
	for i, n := range g.Nodes {
		nodes[i] = *n
		m := &nodes[i]
		if m.Parallelism = n.parallelism(o); !m.Fixed {
			m.Parallelism = orDefault(o.Scaling.Operators[m.UID], m.Parallelism)
		}
		m.MaxParallelism = orDefault(m.MaxParallelism, flow.DefaultMaxParallelism)
		if m.Group == "" {
			m.Group = DefaultGroup
		}
		if o.NoChaining {
			m.NoChainBefore, m.NoChainAfter = true, true
		}
		errs = append(errs, m.checkParallelism(m.Parallelism))
	}
	edges, changes := make([]Edge, len(g.Edges)), g.changes()
	for i, e := range g.Edges {
		edges[i] = *e
		d := &edges[i]
		from, to := &nodes[d.From], &nodes[d.To]
		same := from.Parallelism == to.Parallelism && !o.Scaling.apart(from, to)
		switch {
		case d.Auto && same:
			d.Strategy = operators.Forward
		case d.Auto && changes[i]:
			d.Strategy = operators.Pinned
		case d.Auto:
			d.Strategy = operators.Rebalance
		default:
			errs = append(errs, d.checkForward(from, to))
		}
	}
	return nodes, edges, errors.Join(errs...)
}

func orDefault(v, d int) int {
	if v == 0 {
		return d
	}
	return v
}
