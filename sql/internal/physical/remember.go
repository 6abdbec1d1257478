package physical

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/changelog"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file finds the filters and projections that must remember their results. If a projection computes RAND() again for a retraction,
// the retraction no longer matches the row that was emitted. Such a node is replaced by an operator that stores its results
// (changelog.NewRememberingCalc).
//
// That costs state, so it is done only for a non-deterministic condition, or for a column that an operator downstream compares. A value
// needs no such state if it only reaches a sink outside the sink's key, or if a join or a Top-N merely stores it.

// planRememberedResults chooses the nodes to replace. It walks from the sinks to the sources, and collects in compared the output columns
// of each node that a retraction must repeat exactly.
func (p *Plan) planRememberedResults() {
	nodes := logical.InputsFirst(p.sinks...)
	if s := &p.planner.Settings; s.Batch || s.RecomputesRetractions || !slices.ContainsFunc(nodes, recomputesValues) {
		return
	}
	runs, compared := p.runningNodes(), map[*logical.Node][]int{}
	ordered := map[*logical.Node]bool{}                      // an upsert sink relies on the order of the node's changes
	if group, _ := p.storedGroup(p.sinks[0]); group != nil { // it replaces the rows that it has stored
		nodes = logical.InputsFirst(group)
	}
	for _, n := range slices.Backward(nodes) {
		if !runs[n] {
			continue
		}
		c, sink := p.of(n), logical.OpOf[logical.SinkOp](n)
		switch {
		case !recomputesValues(n) || !needsSameValues(n, compared[n]) || c.upserts || c.versions || c.rising:
		case n.IsCalc() && n.Async == nil:
			c.replacement, p.planner.RemembersResults = p.remembering(n, ordered[n]), true
		default:
			p.unremembered = append(p.unremembered, about(n).Title)
		}
		restoresOrder := n.Kind == logical.KindGroupAggregate || c.last != nil && !c.retired
		for i, in := range n.Inputs {
			ordered[in] = ordered[in] || sink != nil && (sink.Upserts != nil || len(sink.Key) > 0) || ordered[n] && !restoresOrder
			if c.replacement == nil {
				compared[in] = union(compared[in], p.comparedColumns(n, i, compared[n]))
			}
		}
	}
}

// Unremembered returns the titles of the operators that should remember their results, and cannot.
func (p *Plan) Unremembered() []string { return p.unremembered }

// recomputesValues reports whether n evaluates a non-deterministic expression for retractions.
func recomputesValues(n *logical.Node) bool {
	if n.Kind == logical.KindJoin {
		return hasVolatileCondition(n) && (n.Inputs[logical.LeftSide].Updating || n.Inputs[logical.RightSide].Updating)
	}
	return n.Updating && (n.IsCalc() || n.Scan() != nil) && slices.ContainsFunc(n.Expressions, isNondeterministic)
}

// needsSameValues reports whether n has a non-deterministic condition, or computes one of the given columns non-deterministically.
func needsSameValues(n *logical.Node, columns []int) bool {
	return hasVolatileCondition(n) || slices.ContainsFunc(columns, func(c int) bool {
		return n.Columns[c].Time != logical.Proctime && isNondeterministic(n.Expressions[c])
	})
}

// comparedColumns returns the columns of an input of n that a retraction must repeat. own are those of the output of n.
func (p *Plan) comparedColumns(n *logical.Node, input int, own []int) []int {
	in := n.Inputs[input]
	sink, group := logical.OpOf[logical.SinkOp](n), logical.OpOf[logical.GroupOp](n)
	switch {
	case n.Kind == logical.KindAlias || n.Kind == logical.KindUnion || p.of(n).retired:
		return own
	case n.IsFilter():
		return union(own, expr.Columns(expr.And(n.Expressions...)))
	case n.IsCalc():
		return inputColumns(n, own)
	case sink != nil && sink.Upserts != nil:
		return sink.Upserts
	case sink != nil && !sink.Stored && len(sink.Key) > 0:
		return sink.Key
	case group != nil:
		return aggregatedColumns(n, group)
	case p.of(n).last != nil:
		return p.of(n).last.Key
	case p.of(n).feeds[input] != nil: // from stabilize
		return nil
	}
	return logical.UpTo(len(in.Columns))
}

func aggregatedColumns(n *logical.Node, group *logical.GroupOp) []int {
	columns := group.Keys
	for _, call := range n.Calls {
		if !logical.NotesLastChange(call, n.Inputs[0]) {
			columns = union(columns, call.Spec.Args)
		}
		if call.Spec.Filter >= 0 {
			columns = union(columns, []int{call.Spec.Filter})
		}
	}
	return columns
}

// remembering returns the node that runs in place of n. It is partitioned by the unique key of its input, so that the changes of each key
// stay in order. ordered says that an upsert sink needs that order. If the sink may have another key, the node has a single subtask.
func (p *Plan) remembering(n *logical.Node, ordered bool) *logical.Node {
	in, volatile := n.Inputs[0], p.of(n).volatile
	spec := opspec.RememberSpec{Calc: *p.calcSpec(n), Input: in.Types(), TTL: flow.Duration(p.planner.Settings.TTL)}
	used := p.of(in).used.columns // the others become NULL when an operator upstream switches to its fallback
	spec.Stable = slices.DeleteFunc(logical.UpTo(len(in.Columns)), func(c int) bool {
		return volatile != nil && volatile[c] || used != nil && !used[c]
	})
	spec.Key = spec.Stable
	byKey := len(in.UniqueKeys) > 0 && logical.ContainsAll(spec.Stable, in.UniqueKeys[0])
	if byKey {
		spec.Key = in.UniqueKeys[0]
	}
	r := &logical.Node{
		Kind: logical.KindStabilize, Text: n.Text, Inputs: n.Inputs, Columns: n.Columns, Updating: true,
		Op: creating(changelog.NewRememberingCalc, spec),
		State: logical.State{
			Parameters: fmt.Sprintln(n.Text, n.Types(), spec.Key), TTLs: []flow.Time{spec.TTL},
			Description: fmt.Sprintf(logical.StabilizeState, in.TableList(), logical.KeyNames(in, spec.Key)),
		},
	}
	p.of(r).retractsErrors = p.of(n).retractsErrors
	isRank := func(up *logical.Node) bool { return up.Kind == logical.KindRank } // its rank is a further key
	r.Singleton = ordered && (!byKey || len(in.UniqueKeys) > 1 || slices.ContainsFunc(logical.InputsFirst(in), isRank))
	if !r.Singleton {
		r.KeyBy(spec.Key)
	}
	return r
}

// isRepartitioned reports whether a remembering node has moved the rows of n to other subtasks than the logical plan says.
func (p *Plan) isRepartitioned(n *logical.Node) bool {
	return n.IsCalc() && p.of(n).replacement != nil || n.PartitionKeys == nil && slices.ContainsFunc(n.Inputs, p.isRepartitioned)
}
