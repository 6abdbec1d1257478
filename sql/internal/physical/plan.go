package physical

import (
	"slices"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/exec/batch"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// Plan is a logical plan with the choice of its operators.
type Plan struct {
	planner *logical.Planner
	sinks   []*logical.Node
	choices map[*logical.Node]*choice

	unremembered []string
}

// choice is what this package has decided about one node.
type choice struct {
	// batch says that the node runs as a batch operator, which spills to disk and takes no checkpoints.
	batch bool
	// used is what the node's readers use of its rows.
	used demand
	// notes say what a source has taken over, and how a join runs, for EXPLAIN.
	notes []string

	// The specs that planning completes, for nodes of these kinds.
	scan      *opspec.ScanSpec
	hashJoin  *batch.HashJoinSpec
	normalize *opspec.NormalizeSpec
	last      *opspec.MaterializerSpec

	// group is set for a scan that shares its source.
	group *scanGroup

	// replacement is the multi-way join that runs in place of this join and those before it, or the operator that remembers the results
	// of this filter or projection. It is not part of the plan.
	replacement *logical.Node
	// chain has the joins that a multi-way join runs.
	chain *joinChain
	// feeds run in place of the inputs with the same index. They have the same columns, and are not part of the plan.
	feeds map[int]*logical.Node
	// deletes emit keys whose source row is gone. They are the second input of a SinkMaterializer.
	deletes []*logical.Node
	// output is the output of its input that a feed reads.
	output int
	// retired marks a ChangelogNormalize or SinkMaterializer that is not needed: it passes its rows on and has no state.
	retired bool

	// volatile marks the volatile columns of the first input, or of a scan; nil if there are none.
	volatile []bool
	// upserts says that all readers apply the rows by key, and rising that a Top-N relies on their never being deleted.
	upserts, rising bool
	// versions says that the rows are changes which become the versions of a temporal join. versionKey are the columns
	// that it needs of a Delete.
	versions   bool
	versionKey []int
	// retractsErrors is opspec.ErrorPolicy.Retractable. exact says that the node's retractions would allow that downstream.
	retractsErrors, exact bool
	// keyDeletes says that a sink takes the retractions of this scan by their key alone.
	keyDeletes bool
	// consolidates says that the node and all downstream of it need only the net changes of a batch.
	consolidates bool
	rewrites     opspec.Rewrites
	// readers are the nodes that read this one. They are known wherever consolidates is set.
	readers []*logical.Node
}

// New chooses the operators for the plan upstream of some sinks.
func New(planner *logical.Planner, sinks []*logical.Node) *Plan {
	p := &Plan{planner: planner, sinks: sinks, choices: map[*logical.Node]*choice{}}
	table := OperatorsOf(contract.VersionOf(planner.Settings))
	for _, n := range logical.InputsFirst(sinks...) {
		c := p.of(n)
		c.batch = table.Batch(n)
		if c.batch && n.Join() != nil {
			p.chooseHashJoin(n)
		}
	}
	p.planErrors()
	p.pushDown()
	p.planJoinFilters()
	p.planRetractableErrors()
	p.planUpserts()
	p.planRememberedResults()
	p.planSharedScans()
	p.planRewrites()
	p.planMultiJoins()
	p.planConsolidation()
	return p
}

// of returns the choices for a node.
func (p *Plan) of(n *logical.Node) *choice {
	c := p.choices[n]
	if c == nil {
		c = &choice{feeds: map[int]*logical.Node{}}
		switch op := n.Op.(type) {
		case *logical.NormalizeOp:
			c.normalize = new(opspec.NormalizeSpec(*op))
		case *logical.MaterializerOp:
			c.last, c.retired = new(op.MaterializerSpec), op.Retired
		}
		p.choices[n] = c
	}
	return c
}

// source describes the source of n to the job graph; nil if n is none.
func (p *Plan) source(n *logical.Node) *jobgraph.Source {
	spec := p.of(n).scan
	if spec == nil {
		return nil
	}
	return &jobgraph.Source{Bounded: spec.Source.Bounded() || spec.Limit > 0, Enumerator: spec.Source.Enumerator}
}

// bounded is Node.Bounded for sources that have taken a LIMIT over.
func (p *Plan) bounded(top *logical.Node) bool {
	return !slices.ContainsFunc(logical.InputsFirst(top), func(n *logical.Node) bool {
		return n.IsSource() && !p.source(n).Bounded || n.Step() != nil && !n.Step().Bounded
	})
}
