package plan

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/expr"
)

// logical describes a relational operator as data, so that rules can inspect it and build a variant. Filters and
// projections are described by Node.expressions. At most one field is set. A node without any is opaque: rules may
// replace its inputs by others with the same rows and columns, but they do not change the node.
type logical struct {
	table  *tableOp
	join   *joinOp
	group  *groupOp
	sort   *exec.SortSpec
	expand *exec.ExpandSpec
	// partial are the keys of the first phase of an aggregation.
	partial []int
	// values is the number of rows of VALUES.
	values int
}

// tableOp is the scan of a table.
type tableOp struct {
	relation *Relation
	ref      *ast.TableRef
	scan     *Scan
}

// groupOp is an aggregation that emits at the end of its input. Its aggregates are Node.calls.
type groupOp struct {
	keys []int
	// global says that an empty input gives one row.
	global bool
}

// The inputs of a join.
const (
	leftSide  = 0
	rightSide = 1
)

// joinOp is a join. Its conditions read the columns of the left input, followed by those of the right.
type joinOp struct {
	kind       exec.JoinKind
	keys       [2][]int
	nullSafe   []bool
	conditions []expr.Expr
	band       *exec.Band
	hint       joinHint
	// buildLeft and broadcast are the choices for a hash join.
	buildLeft, broadcast bool
}

// keeps reports whether the join emits rows of a side that have no match.
func (j *joinOp) keeps(side int) bool {
	if side == leftSide {
		return j.kind == exec.LeftOuter || j.kind == exec.FullOuter || j.kind == exec.Anti
	}
	return j.kind == exec.RightOuter || j.kind == exec.FullOuter
}

// pads reports whether the join may fill the columns of a side with nulls.
func (j *joinOp) pads(side int) bool { return j.kind < exec.Semi && j.keeps(1-side) }

// isProjection includes nodes that only rename columns.
func (n *Node) isProjection() bool { return n.through != nil && !n.drops }

// projection returns the expressions of a projection. For any other node it returns the node's own columns.
func (n *Node) projection() []expr.Expr {
	if n.isProjection() && n.expressions != nil {
		return n.expressions
	}
	return columnsAt(n.Columns, 0)
}

// conditions returns those of a filter, or those of a join beside its keys.
func (n *Node) conditions() []expr.Expr {
	switch {
	case n.drops:
		return allConjuncts(n.expressions)
	case n.join != nil:
		return allConjuncts(n.join.conditions)
	}
	return nil
}

// columnsAt returns references to fields, of which the first is at a position.
func columnsAt(fields []Field, first int) []expr.Expr {
	all := make([]expr.Expr, len(fields))
	for i, f := range fields {
		all[i] = &expr.Column{Index: first + i, Name: f.Name, T: f.Type}
	}
	return all
}

// column returns a reference to a column of n.
func (n *Node) column(i int) expr.Expr {
	return &expr.Column{Index: i, Name: n.Columns[i].Name, T: n.Columns[i].Type}
}

// boundOver prepares expressions over some fields for an operator.
func (p *planner) boundOver(fields []Field, all ...expr.Expr) []bound {
	bounds, sc := make([]bound, len(all)), &scope{fields: fields}
	for i, x := range all {
		bounds[i] = p.ofExpr(x, nil, sc)
	}
	return bounds
}

// where filters in. Repeated conditions are checked once.
func (p *planner) where(in *Node, conditions ...expr.Expr) *Node {
	return p.filter(in, p.boundOver(in.Columns, withoutRepeats(conditions)...)...)
}

// projecting projects in. It bypasses projections below that compute nothing.
func (p *planner) projecting(in *Node, columns []expr.Expr, fields []Field) *Node {
	for in.isProjection() && !slices.Contains(in.through, -1) && !in.changes {
		columns, in = substituted(columns, in.projection()), in.Inputs[0]
	}
	if len(columns) == len(in.Columns) && len(columns) == 0 {
		return in
	}
	return p.project(in, p.boundOver(in.Columns, columns...), fields)
}

// withInputs returns a node that does to other inputs what n does to its own. They must have the same columns. Nodes
// whose properties derive from their inputs are built again; opaque ones are changed in place.
func (p *planner) withInputs(n *Node, ins ...*Node) *Node {
	switch {
	case slices.Equal(ins, n.Inputs):
		return n
	case n.changes:
	case n.drops:
		return p.where(ins[0], n.conditions()...)
	case n.isProjection():
		return p.projecting(ins[0], n.projection(), n.Columns)
	case n.join != nil:
		return p.newJoin(ins[0], ins[1], *n.join)
	case n.group != nil:
		return p.aggregated(ins[0], n.group.keys, n.calls, n.group.global, 0)
	}
	n.Inputs = ins
	return n
}

// joinOn joins two nodes. Equalities of a left and a right expression become keys.
func (p *planner) joinOn(l, r *Node, op joinOp, conditions []expr.Expr) *Node {
	width, ins := len(l.Columns), [2]*Node{l, r}
	op.keys = [2][]int{slices.Clone(op.keys[0]), slices.Clone(op.keys[1])}
	op.nullSafe, op.conditions = slices.Clone(op.nullSafe), nil
	for _, c := range withoutRepeats(conditions) {
		sides, nullSafe, ok := asKey(c, width)
		if !ok {
			op.conditions = append(op.conditions, c)
			continue
		}
		var pair [2]int
		for s, x := range sides {
			ins[s], pair[s] = p.with1(ins[s], p.boundOver(ins[s].Columns, x)[0])
		}
		if !op.hasKey(pair, nullSafe) {
			op.keys[0], op.keys[1], op.nullSafe = append(op.keys[0], pair[0]), append(op.keys[1], pair[1]), append(op.nullSafe, nullSafe)
		}
	}
	added := len(ins[0].Columns) - width
	shift := func(c int) int {
		if c >= width {
			return c + added
		}
		return c
	}
	op.conditions = movedAll(op.conditions, shift)
	n := p.newJoin(ins[0], ins[1], op)
	if op.kind < exec.Semi {
		width += len(r.Columns)
	}
	if len(n.Columns) == width {
		return n
	}
	own := upTo(width)
	for i := len(l.Columns); i < width; i++ {
		own[i] += added
	}
	return p.some(n, own)
}

func (j *joinOp) hasKey(pair [2]int, nullSafe bool) bool {
	for k := range j.nullSafe {
		if j.keys[0][k] == pair[0] && j.keys[1][k] == pair[1] && j.nullSafe[k] == nullSafe {
			return true
		}
	}
	return false
}

// asKey splits a condition of a join into a key of each side. The left side has width columns.
func asKey(c expr.Expr, width int) (sides [2]expr.Expr, nullSafe, ok bool) {
	l, r, nullSafe, ok := equality(c)
	if !ok {
		return sides, false, false
	}
	if sideOf(l, width) == rightSide {
		l, r = r, l
	}
	if sideOf(l, width) != leftSide || sideOf(r, width) != rightSide {
		return sides, false, false
	}
	return [2]expr.Expr{l, shifted(r, -width)}, nullSafe, true
}

// sideOf returns the side of a join whose columns x reads, or -1 if it reads both or none.
func sideOf(x expr.Expr, width int) int {
	switch columns := expr.Columns(x); {
	case len(columns) == 0:
		return -1
	case columns[len(columns)-1] < width:
		return leftSide
	case columns[0] >= width:
		return rightSide
	}
	return -1
}
