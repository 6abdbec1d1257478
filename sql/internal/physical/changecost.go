package physical

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/joinindex"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file finds the streaming operators in which one changed row can cost as much as all rows of its key, however few results change.

// changeCost says what a change makes such an operator read, and why. It is zero for other operators.
type changeCost struct{ reads, reason string }

const (
	rowsOfKey       = "all rows of its join key"
	rowsOfPartition = "all rows of its partition"
	valuesOfGroup   = "all values of its group"
)

// CostWarnings has a sentence for each operator of a materialized table whose cost for one change grows with its state.
func (p *Plan) CostWarnings() (all []string) {
	nodes := slices.DeleteFunc(slices.Clone(p.sinks), func(n *logical.Node) bool {
		sink := logical.OpOf[logical.SinkOp](n)
		return sink == nil || !sink.Stored
	})
	seen := map[*logical.Node]bool{}
	for i := 0; i < len(nodes); i++ {
		n := p.replaced(nodes[i])
		if seen[n] {
			continue
		}
		seen[n], nodes = true, append(nodes, n.Inputs...)
		if c := p.changeCost(n); c.reads != "" {
			all = append(all, fmt.Sprintf("costly changes: for one changed row, the operator %q may read %s, because %s",
				about(n).Title, c.reads, c.reason))
		}
	}
	return all
}

func (p *Plan) changeCost(n *logical.Node) (c changeCost) {
	switch {
	case p.planner.Settings.Batch:
	case n.Kind == logical.KindJoin:
		c = costOfJoin(n)
	case n.Kind == logical.KindMultiJoin:
		c = costOfChain(p.of(n).chain)
	case n.IsFilter():
		c = p.costOfFilter(n)
	case n.Kind == logical.KindGroupAggregate:
		c = costOfGroup(n)
	case n.Kind == logical.KindOverAggregate:
		c = costOfOver(n)
	}
	if c.reads == "" || p.bounded(n) {
		return changeCost{}
	}
	return c
}

// isSelective reports whether a condition may reject most pairs of a join. Most pass <>, and then are results.
func isSelective(x expr.Expr) bool {
	c, isCall := x.(*expr.Call)
	return len(expr.Columns(x)) > 0 && (!isCall || c.Name != "<>")
}

func isOneToOne(join *logical.Node) bool {
	return IsKeyOf(join.Inputs[0], join.Join().Keys[0]) && IsKeyOf(join.Inputs[1], join.Join().Keys[1])
}

// hasRange reports whether a join can index its rows by some of the conditions.
func hasRange(op *logical.JoinOp, conditions []expr.Expr) bool {
	found, _ := joinindex.Find(conditions, slices.Concat(op.Fields[:]...), len(op.Fields[logical.LeftSide]))
	return len(found) > 0
}

func costOfJoin(n *logical.Node) changeCost {
	op := n.Join()
	if !slices.ContainsFunc(n.Conditions(), isSelective) || op.Band != nil || joinSpec(n).AnyOf != nil || hasRange(op, op.Conditions) ||
		isOneToOne(n) {
		return changeCost{}
	}
	return changeCost{rowsOfKey, "its condition has no index: compare an expression of one input with an expression of the other"}
}

func costOfChain(c *joinChain) changeCost {
	if !slices.ContainsFunc(c.conditions, isSelective) || !slices.ContainsFunc(c.joins, func(n *logical.Node) bool { return !isOneToOne(n) }) {
		return changeCost{}
	}
	return changeCost{rowsOfKey, "a multi-way join has indexes only for its keys: try the hint NO_MULTI_JOIN"}
}

// costOfFilter is for a filter that compares the two sides of a join, as one on a scalar subquery does.
func (p *Plan) costOfFilter(n *logical.Node) changeCost {
	conditions, join := n.Conditions(), n.Inputs[0]
	for ; join.Mapping != nil && !slices.ContainsFunc(conditions, logical.Unpushable); join = join.Inputs[0] {
		conditions = logical.Substituted(conditions, join.Projection())
	}
	if join.Kind != logical.KindJoin || isOneToOne(join) {
		return changeCost{}
	}
	comparesSides := func(x expr.Expr) bool { return isSelective(x) && logical.SideOf(x, len(join.Inputs[0].Columns)) < 0 }
	hasIndex := p.of(join).consolidates && p.replaced(join) == join && len(join.Conditions()) == 0 && hasRange(join.Join(), conditions)
	if hasIndex || !slices.ContainsFunc(conditions, comparesSides) {
		return changeCost{}
	}
	return changeCost{rowsOfKey, "the join before it has no index for its condition"}
}

func costOfGroup(n *logical.Node) changeCost {
	keys := logical.OpOf[logical.GroupOp](n).Keys
	if IsKeyOf(n.Inputs[0], keys) {
		return changeCost{}
	}
	for _, c := range n.Calls {
		switch name := c.Signature.Name; {
		case slices.Contains([]string{"LISTAGG", "ARRAY_AGG", "COLLECT", "JSON_ARRAYAGG", "JSON_OBJECTAGG"}, name):
			return changeCost{valuesOfGroup, "the result of " + name + " contains them"}
		case name == "PERCENTILE" && c.Signature.Distinct:
			return changeCost{valuesOfGroup, "PERCENTILE with DISTINCT has no index"}
		}
	}
	if changing := repeatedInput(n.Inputs[0], map[*logical.Node]bool{}); changing != nil {
		tables := strings.ReplaceAll(tablesRead(changing), "default_catalog.default_database.", "")
		return changeCost{rowsOfKey, "the partners of a row of " + tables + " are not aggregated before their join"}
	}
	return changeCost{}
}

// repeatedInput returns an input of the joins directly upstream of n whose updates are repeated for many partners, or nil.
func repeatedInput(n *logical.Node, seen map[*logical.Node]bool) *logical.Node {
	join, _ := previousJoin(n)
	if join == nil || seen[join] || join.Join().Kind.IsSemiOrAnti() {
		return nil
	}
	seen[join] = true
	keys, isGroup := join.Join().Keys, func(n *logical.Node) bool { return n.Kind == logical.KindGroupAggregate }
	for side, in := range join.Inputs {
		partners := join.Inputs[1-side]
		hasGroups := slices.ContainsFunc(logical.InputsFirst(partners), isGroup)
		if in.Updating && len(in.Columns) > len(keys[side]) && !hasGroups && !IsKeyOf(partners, keys[1-side]) && len(keys[side]) > 0 {
			return in
		}
		if found := repeatedInput(in, seen); found != nil {
			return found
		}
	}
	return nil
}

func costOfOver(n *logical.Node) changeCost {
	grows := func(c logical.Call) bool { return c.Spec.Func != nil && (c.Spec.Func.Collects || c.Signature.Distinct) }
	switch op := logical.OpOf[logical.OverOp](n); {
	case op == nil || op.Time != opspec.OnEveryChange:
	case len(op.By) == 0:
		return changeCost{rowsOfPartition, "it has no ORDER BY: join with a GROUP BY instead"}
	case op.Span != nil && (op.Span.From.Unbounded || op.Span.To.Unbounded):
		return changeCost{rowsOfPartition, "its frame is unbounded, and does not end at the current row"}
	case op.Span == nil && op.Preceding < 0 && slices.ContainsFunc(n.Calls, grows):
		return changeCost{rowsOfPartition, "one of its aggregates needs all earlier values"}
	}
	return changeCost{}
}
