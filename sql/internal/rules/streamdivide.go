package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
)

// This file moves a division of PostgreSQL's dialect downstream of the filters and inner joins that do not read its result. In
//
//	SELECT ratio FROM (SELECT id, a / b AS ratio FROM t) u JOIN chosen USING (id)
//
// PostgreSQL merges the subquery into the outer query, and so never divides for a row without a match. A streaming job must not fail for
// such a row either.

// undivided is a replacement of a node that leaves some divisions to its reader.
type undivided struct {
	// node has the original's columns in their places, with NULL for each postponed one. The operands of those follow.
	node *logical.Node
	// columns compute the original's columns from those of node.
	columns []expr.Expr
}

func (o *optimizer) postponeDivisions() {
	nodes := logical.InputsFirst(o.sinks...)
	divides := func(n *logical.Node) bool { return slices.ContainsFunc(n.Expressions, logical.MayDivideByZero) }
	if o.Settings.StreamingVersion < contract.StreamingV4 || o.disabled(contract.PredicatePushdown) ||
		!slices.ContainsFunc(nodes, divides) || physical.WhyJoinsStayAsWritten(&o.Settings, nodes) != "" {
		return
	}
	volatile, pinned := logical.VolatileColumns(nodes), physical.PinnedNodes(nodes)
	for _, n := range nodes {
		isSpecial := func(in *logical.Node) bool { return isSpecialInput(in, volatile) }
		if pinned[n] || slices.ContainsFunc(n.Inputs, isSpecial) || slices.ContainsFunc(n.Conditions(), logical.Unpushable) {
			continue
		}
		now := undivided{node: n}
		if n.IsFilter() && isPlainCalc(n) {
			now = o.filterUndivided(n)
		} else if n.Kind == logical.KindJoin && n.Join().Kind == logical.Inner {
			now = o.joinUndivided(n)
		}
		if now.node != n {
			now.node.Updating = n.Updating
			top := o.Reproject(now.node, now.columns, n.Columns)
			top.UniqueKeys = n.UniqueKeys
			*n, o.NeedsVersion4 = *top, true
		}
	}
}

func (o *optimizer) filterUndivided(n *logical.Node) undivided {
	in := o.withoutDivisions(n.Inputs[0], columnsIn(n.Conditions()))
	if in.node == n.Inputs[0] {
		return undivided{node: n}
	}
	return undivided{o.Where(in.node, n.Conditions()...), in.columns}
}

func (o *optimizer) joinUndivided(n *logical.Node) undivided {
	l := o.withoutDivisions(n.Inputs[logical.LeftSide], readByJoin(n, logical.LeftSide, nil))
	r := o.withoutDivisions(n.Inputs[logical.RightSide], readByJoin(n, logical.RightSide, nil))
	if l.node == n.Inputs[logical.LeftSide] && r.node == n.Inputs[logical.RightSide] {
		return undivided{node: n}
	}
	op, before, width := *n.Join(), len(l.columns), len(l.node.Columns)
	op.Conditions = logical.MovedAll(op.Conditions, func(c int) int {
		if c >= before {
			return c - before + width
		}
		return c
	})
	join := o.Join(l.node, r.node, op, n.State.TTLs)
	join.State = n.State
	return undivided{join, slices.Concat(l.columns, logical.MovedAll(r.columns, func(c int) int { return c + width }))}
}

// withoutDivisions postpones the divisions in a chain of projections, except those of the needed columns and of unique keys. If there
// are none, the result has n itself.
func (o *optimizer) withoutDivisions(n *logical.Node, needed []int) undivided {
	own := undivided{n, logical.ColumnsAt(n.Columns, 0)}
	if !n.IsProjection() || !isPlainCalc(n) || n.Updating != n.Inputs[0].Updating || slices.ContainsFunc(n.Expressions, logical.Unpushable) {
		return own
	}
	needed = slices.Concat(needed, slices.Concat(n.UniqueKeys...))
	var read []int // only a copy of a quotient is postponed with it, so that no expression is repeated
	for c, x := range n.Projection() {
		if n.Mapping[c] < 0 || slices.Contains(needed, c) {
			read = append(read, expr.Columns(x)...)
		}
	}
	in := o.withoutDivisions(n.Inputs[0], read)
	columns, fields := logical.Substituted(n.Projection(), in.columns), slices.Clone(n.Columns)
	var operands []int
	postponed := false
	for c, x := range columns {
		if slices.Contains(needed, c) || !logical.MayDivideByZero(x) {
			continue
		}
		own.columns[c] = expr.Move(x, func(operand int) int {
			if !slices.Contains(operands, operand) {
				operands = append(operands, operand)
			}
			return len(n.Columns) + slices.Index(operands, operand)
		})
		fields[c].Type = fields[c].Type.Nullable()
		columns[c], postponed = &expr.Literal{T: fields[c].Type}, true
	}
	if !postponed && in.node == n.Inputs[0] {
		return own
	}
	columns = append(columns, logical.Picked(logical.ColumnsAt(in.node.Columns, 0), operands)...)
	own.node = o.Reproject(in.node, columns, append(fields, logical.Picked(in.node.Columns, operands)...))
	own.node.UniqueKeys = n.UniqueKeys
	return own
}
