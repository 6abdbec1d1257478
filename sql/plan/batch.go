package plan

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
)

// In batch mode no operator emits a row that it retracts later. Such a row could fail a CAST downstream, or leave a NaN
// in a sum, although it is not part of the result. Operators that would retract wait for the end of their input instead.
// A changelog source is materialized before any other operator sees it.

// Versions of the batch planner. A job keeps the version with which it was submitted, because its state depends on it.
const (
	// BatchV1 runs the streaming operators in the written order, and materializes only the result.
	BatchV1 = 1
	// BatchV2 emits no retractions, reorders joins to avoid cross products, and finds join keys within OR.
	BatchV2 = 2
	// BatchV3 joins, aggregates and sorts with batch operators, which spill to disk and take no checkpoints.
	BatchV3 = 3
	// BatchV4 also has batch operators for OVER, Top-N, set operations, scalar subqueries, windows, and joins on a range
	// or an OR.
	BatchV4 = 4
)

// rewrites reports whether the query may be rewritten in ways that change its state.
func (p *planner) rewrites() bool { return p.settings.Batch && p.settings.BatchVersion != BatchV1 }

// blocks reports whether operators that would retract wait for the end of their input.
func (p *planner) blocks() bool { return p.rewrites() && !p.needs.history }

// needHistory records that the job reads the changes of a table, and not only its final rows. It is then planned again,
// with retractions.
func (p *planner) needHistory() { p.needs.history = p.needs.history || p.rewrites() }

// atEnd marks an operator that emits at the end of its input. It gets a UID of its own, since the state of the
// retracting operator does not say which rows were emitted already.
func (n *Node) atEnd() {
	n.changes = false
	n.how += ", at the end"
}

// materialized returns the rows that remain of a changelog, if operators block; otherwise it returns in.
func (p *planner) materialized(in *Node) *Node {
	if !in.changes || !p.blocks() {
		return in
	}
	spec := exec.SetSpec{Kind: exec.Remaining, Types: in.types(), AtEnd: true}
	n := &Node{
		Kind: "Materialize", Inputs: []*Node{in}, Columns: in.Columns, unique: in.unique,
		meaning: "final rows of " + strings.Join(in.tables(), ", "),
		make:    func() operators.Operator { return exec.NewSetOp(spec) },
	}
	n.keyed(upTo(len(in.Columns)))
	if p.spillsAll() && in.bounded() {
		n.runAsBatch(func() operators.Operator { return exec.NewBatchSetOp(spec) })
	}
	return n
}

// batchPlan is the part of a Node that concerns batch operators.
type batchPlan struct {
	// collects is jobgraph.Node.Collects; nil for other operators.
	collects []int
	// hashJoin is the spec of a hash join. The node reads it when it makes its operator. See buildOn.
	hashJoin *exec.HashJoinSpec
}

// takesBatchOperator reports whether n may run as a batch operator: its inputs end, and have no retractions.
func (p *planner) takesBatchOperator(n *Node) bool {
	older := p.settings.BatchVersion == BatchV1 || p.settings.BatchVersion == BatchV2
	return p.blocks() && !older && !slices.ContainsFunc(n.Inputs, func(in *Node) bool { return in.changes || !in.bounded() })
}

// spillsAll reports whether the plan may use the batch operators of BatchV4.
func (p *planner) spillsAll() bool {
	return p.blocks() && (p.settings.BatchVersion == 0 || p.settings.BatchVersion >= BatchV4)
}

// preferBatch runs n as a batch operator of BatchV4, if it can be one.
func (p *planner) preferBatch(n *Node, make func() operators.Operator) {
	if p.spillsAll() && p.takesBatchOperator(n) {
		n.runAsBatch(make)
	}
}

// hasWatermarks reports whether a node of a batch plan may get watermarks before the end. Only streams of a Go program have
// them. An operator that emits by watermarks must then go on doing so, or its rows would be late downstream.
func (n *Node) hasWatermarks() bool {
	return slices.ContainsFunc(inputsFirst(n), func(n *Node) bool { return n.step != nil })
}

// runAsBatch replaces the operator of n. The node gets a UID of its own, since a batch operator restores no state.
func (n *Node) runAsBatch(make func() operators.Operator) {
	n.make, n.collects = make, upTo(len(n.Inputs))
	n.how += ", batch"
}

// asHashJoin makes a join a hash join that builds on its right input, if it can be one.
func (p *planner) asHashJoin(n *Node, join *exec.JoinSpec) {
	if !p.takesBatchOperator(n) || join.Interval || !p.spillsAll() && !join.ByEquality() {
		return
	}
	spec := &exec.HashJoinSpec{JoinSpec: *join}
	n.runAsBatch(func() operators.Operator { return exec.NewHashJoin(*spec) })
	n.hashJoin = spec
	n.buildOn(false, false)
}

// buildOn chooses the build side of a hash join, and broadcasts it if that is asked for and possible. It must be called before
// nodes are added on top of n, because these may rely on how its rows are partitioned.
func (n *Node) buildOn(left, broadcast bool) {
	spec := n.hashJoin
	spec.BuildLeft = left
	spec.Broadcast, n.collects = broadcast && spec.CanBroadcast(), []int{spec.BuildInput()}
	if spec.Broadcast {
		n.keys, n.single, n.hashed = nil, false, nil
	}
}

// asHashGroup makes an aggregation a hash aggregation, if it can be one.
func (p *planner) asHashGroup(n *Node, spec exec.GroupSpec) *Node {
	make := func() operators.Operator { return exec.NewHashGroup(spec) }
	switch {
	case spec.AtEnd && p.takesBatchOperator(n):
		n.runAsBatch(make)
	case p.spillsAll() && n.Kind == "WindowAggregate" && !spec.Clock && !n.hasWatermarks():
		p.preferBatch(n, make)
	}
	return n
}

// asBatchSort makes a sort an external one, if it can be.
func (p *planner) asBatchSort(n *Node, spec exec.SortSpec) *Node {
	if p.takesBatchOperator(n) {
		n.runAsBatch(func() operators.Operator { return exec.NewBatchSort(spec) })
	}
	return n
}

// batchEdge broadcasts the build side of a hash join that asks for it.
func (n *Node) batchEdge(e *jobgraph.Edge) *jobgraph.Edge {
	if spec := n.hashJoin; spec != nil && spec.Broadcast && e.Input == spec.BuildInput() {
		e.Auto, e.Tied, e.Strategy = false, false, operators.Broadcast
	}
	return e
}
