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

// This file finds the streaming operators in which one changed row can cost as much as all rows of its key, however few
// results change. An example is a join whose condition no index serves: each change tests all rows of the other input
// with the same join key. The findings become warnings and notes in EXPLAIN. They do not change the plan.
//
// Plan.changeCost calls one costOf function for each kind of operator. These predict what the operators in sql/exec do,
// so they must follow changes of those operators' indexes. A condition is called selective if it may reject most of the
// rows that it tests. Other conditions rarely need an index, because most rows that they test become results.

// changeCost has two phrases for the user: which rows one change makes an operator read, and why. It is zero for an
// operator that has no such cost.
type changeCost struct{ reads, reason string }

const (
	rowsOfKey       = "all rows of its join key"
	rowsOfPartition = "all rows of its partition"
	rowsInRange     = "all rows of its join key that pass one of its comparisons"
	rowsInTime      = "all rows of its join key within the time bounds"
	matchingRows    = "all rows that it matches"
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
		c = p.costOfJoin(n)
	case n.Kind == logical.KindIntervalJoin || n.Kind == logical.KindWindowJoin:
		c = costOfTimedJoin(logical.OpOf[logical.JoinOp](n))
	case n.Kind == logical.KindMultiJoin:
		c = costOfChain(p.of(n).chain)
	case n.IsFilter():
		c = p.costOfFilter(n)
	case n.Kind == logical.KindGroupAggregate:
		c = p.costOfGroup(n)
	case n.Kind == logical.KindOverAggregate:
		c = costOfOver(n)
	}
	if c.reads == "" || p.bounded(n) {
		return changeCost{}
	}
	return c
}

// isSelective reports whether a condition may reject most pairs of a join. It assumes that of each condition that reads
// a column, except for <>, which most pairs pass.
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

// costOfJoin is for a regular join with a condition besides its keys. It looks for these causes, in this order:
//
//   - No index serves the condition.
//   - A semi or anti join over a changing subquery must count all matches of a row.
//   - An index serves one inequality, and another selective condition is tested for all rows that pass it.
//   - One input is a changing aggregate, and each of its updates retracts and inserts all its matches.
func (p *Plan) costOfJoin(n *logical.Node) changeCost {
	op := n.Join()
	if len(op.Conditions) == 0 || isOneToOne(n) {
		return changeCost{}
	}
	spec := p.streamingJoin(n)
	countsMatches := op.Kind.IsSemiOrAnti() && !spec.Right.AppendOnly
	switch hasIndex := spec.Band != nil || spec.AnyOf != nil || spec.Range != nil && !spec.Range.Downstream; {
	case !hasIndex && (countsMatches || slices.ContainsFunc(n.Conditions(), isSelective)):
		return changeCost{rowsOfKey, "its condition has no index: compare an expression of one input with an expression of the other"}
	case countsMatches && (!spec.IndexDecides || spec.Right.TTL > 0):
		return changeCost{matchingRows, "it counts the matches in its subquery: use a single inequality, and no time to live"}
	case spec.Range == nil || spec.Range.Downstream || len(spec.Range.Bounds) == 1 && spec.Range.Bounds[0].Op == "=":
		return changeCost{}
	}
	_, rest := p.rangeOf(op, op.Conditions)
	if len(spec.Range.Bounds) == 1 && slices.ContainsFunc(rest, isSelective) {
		return changeCost{rowsInRange, "only one of its conditions has an index"}
	}
	for side := range n.Inputs {
		if isChangingScalar(n, side) && (spec.Updates == nil || op.Kind.Keeps(side)) {
			return changeCost{matchingRows, "a changed aggregate retracts and inserts them: use mini-batches, and no time to live"}
		}
	}
	return changeCost{}
}

// isChangingScalar reports whether an input of a join is an aggregation with one row for many rows of the other input.
func isChangingScalar(join *logical.Node, side int) bool {
	in := join.Inputs[side]
	if !in.Updating || !IsKeyOf(in, join.Join().Keys[side]) {
		return false
	}
	for in.Mapping != nil {
		in = in.Inputs[0]
	}
	return in.Kind == logical.KindGroupAggregate || in.Kind == logical.KindSingleValue
}

// costOfTimedJoin is for an interval join or a window join.
func costOfTimedJoin(op *logical.JoinOp) changeCost {
	width := len(op.Fields[logical.LeftSide])
	isNoTime := func(c int) bool {
		return c != op.Time.Rowtime[logical.LeftSide] && c != width+op.Time.Rowtime[logical.RightSide]
	}
	lacksIndex := func(x expr.Expr) bool {
		return comparesSides(x, width) && slices.ContainsFunc(expr.Columns(x), isNoTime)
	}
	if op.Time.Unique == [2]bool{true, true} || !slices.ContainsFunc(logical.AllConjuncts(op.Conditions), lacksIndex) ||
		anyOf(op.Conditions, slices.Concat(op.Fields[:]...), width, false) != nil {
		return changeCost{}
	}
	return changeCost{rowsInTime, "its further condition has no index"}
}

// comparesSides reports whether a selective condition reads both inputs of a join, of which the left has width columns.
func comparesSides(x expr.Expr, width int) bool {
	return isSelective(x) && logical.SideOf(x, width) < 0
}

func costOfChain(c *joinChain) changeCost {
	if !slices.ContainsFunc(c.conditions, isSelective) || !slices.ContainsFunc(c.joins, func(n *logical.Node) bool { return !isOneToOne(n) }) {
		return changeCost{}
	}
	return changeCost{rowsOfKey, "a multi-way join has indexes only for its keys: try the hint NO_MULTI_JOIN"}
}

// costOfFilter is for a filter that compares the two sides of a join, as one on a scalar subquery does. It rewrites the
// conditions in terms of the join's columns, through the filters and projections in between. Such a filter is cheap if
// the join has indexed its rows by the comparison (opspec.Range.Downstream).
func (p *Plan) costOfFilter(n *logical.Node) changeCost {
	conditions, join := n.Conditions(), n.Inputs[0]
	isOnlyReader := p.onlyReader(join) != nil
	for join.Mapping != nil && !slices.ContainsFunc(conditions, logical.Unpushable) {
		conditions, join = logical.Substituted(conditions, join.Projection()), join.Inputs[0]
		isOnlyReader = isOnlyReader && p.onlyReader(join) != nil
	}
	if join.Kind != logical.KindJoin {
		return changeCost{}
	}
	for _, x := range conditions {
		for side, columns := range bySide(join, expr.Columns(x)) {
			if isSelective(x) && spansJoin(join.Inputs[side], columns) {
				return changeCost{rowsOfKey, "another join is between it and the join whose inputs it compares"}
			}
		}
	}
	width := len(join.Inputs[logical.LeftSide].Columns)
	if isOneToOne(join) || !slices.ContainsFunc(conditions, func(x expr.Expr) bool { return comparesSides(x, width) }) {
		return changeCost{}
	}
	if isOnlyReader && p.replaced(join) == join && hasRange(join.Join(), conditions) {
		if r := p.streamingJoin(join).Range; r != nil && r.Downstream {
			return changeCost{}
		}
	}
	return changeCost{rowsOfKey, "the join before it has no index for its condition"}
}

// bySide returns some columns of a join as those of its inputs.
func bySide(join *logical.Node, columns []int) (of [2][]int) {
	width := len(join.Inputs[logical.LeftSide].Columns)
	for _, c := range columns {
		if c < width {
			of[logical.LeftSide] = append(of[logical.LeftSide], c)
		} else {
			of[logical.RightSide] = append(of[logical.RightSide], c-width)
		}
	}
	return of
}

// spansJoin reports whether some columns of n are computed from both inputs of a join that repeats rows, directly upstream of n.
func spansJoin(n *logical.Node, columns []int) bool {
	for ; n.Mapping != nil; n = n.Inputs[0] {
		var read []int
		for _, x := range logical.Picked(n.Projection(), columns) {
			read = union(read, expr.Columns(x))
		}
		columns = read
	}
	if n.Kind != logical.KindJoin || len(columns) < 2 {
		return false
	}
	of := bySide(n, columns)
	return of[0] != nil && of[1] != nil && !isOneToOne(n) || spansJoin(n.Inputs[0], of[0]) || spansJoin(n.Inputs[1], of[1])
}

// costOfCalls is for the aggregates of a group with many rows.
func costOfCalls(calls []logical.Call) changeCost {
	for _, c := range calls {
		switch name := c.Signature.Name; {
		case slices.Contains([]string{"LISTAGG", "ARRAY_AGG", "COLLECT", "JSON_ARRAYAGG", "JSON_OBJECTAGG"}, name):
			return changeCost{valuesOfGroup, "the result of " + name + " contains them"}
		case name == "PERCENTILE" && c.Signature.Distinct:
			return changeCost{valuesOfGroup, "PERCENTILE with DISTINCT has no index"}
		}
	}
	return changeCost{}
}

// costOfGroup is for a GROUP BY. It reports an aggregate that reads all values of its group, or else a join upstream
// that repeats one update for many rows, which the aggregation then has to retract and add again.
func (p *Plan) costOfGroup(n *logical.Node) changeCost {
	op := logical.OpOf[logical.GroupOp](n)
	if IsKeyOf(n.Inputs[0], op.Keys) {
		return changeCost{}
	}
	if c := costOfCalls(n.Calls); c.reads != "" {
		return c
	}
	if changing := p.repeatedInput(n.Inputs[0], map[*logical.Node]bool{}); changing != nil && !p.isJoinedWithItsInput(n) {
		tables := strings.ReplaceAll(tablesRead(changing), "default_catalog.default_database.", "")
		return changeCost{rowsOfKey, "the partners of a row of " + tables + " are not aggregated before their join"}
	}
	return changeCost{}
}

// isJoinedWithItsInput reports whether the groups of n are joined with the rows that they aggregate. That join needs those rows anyway.
func (p *Plan) isJoinedWithItsInput(n *logical.Node) bool {
	join := p.onlyReader(n)
	if join == nil || join.Kind != logical.KindJoin {
		return false
	}
	in := n.Inputs[0]
	return slices.Contains(join.Inputs, in) || in.IsProjection() && slices.Contains(join.Inputs, in.Inputs[0])
}

// ignoresUpdates reports whether a join emits nothing for the partners that a row of one side matches before and after its update.
func (p *Plan) ignoresUpdates(join *logical.Node, side int) bool {
	updates, op := p.streamingJoin(join).Updates, join.Join()
	return updates != nil && !op.Kind.Keeps(side) && logical.ContainsAll(op.Keys[side], updates.Read[side])
}

// repeatedInput returns an input of the joins directly upstream of n whose updates are repeated for many partners, or
// nil. Such an input changes, and has columns besides its join key. The other input of its join may have many rows for
// that key, and contains no aggregation.
func (p *Plan) repeatedInput(n *logical.Node, seen map[*logical.Node]bool) *logical.Node {
	join, _ := previousJoin(n)
	if join == nil || seen[join] || join.Join().Kind.IsSemiOrAnti() {
		return nil
	}
	seen[join] = true
	keys, isGroup := join.Join().Keys, func(n *logical.Node) bool { return n.Kind == logical.KindGroupAggregate }
	for side, in := range join.Inputs {
		partners := join.Inputs[1-side]
		hasGroups := slices.ContainsFunc(logical.InputsFirst(partners), isGroup)
		if in.Updating && len(in.Columns) > len(keys[side]) && !hasGroups && !IsKeyOf(partners, keys[1-side]) && len(keys[side]) > 0 &&
			!p.ignoresUpdates(join, side) {
			return in
		}
		if found := p.repeatedInput(in, seen); found != nil {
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
