package logical

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/expr"
)

// IsProjection includes nodes that only rename columns.
func (n *Node) IsProjection() bool { return n.Mapping != nil && !n.IsFilter() }

// Projection returns the expressions of a projection. For any other node it returns the node's own columns.
func (n *Node) Projection() []expr.Expr {
	if n.IsProjection() && n.Expressions != nil {
		return n.Expressions
	}
	return ColumnsAt(n.Columns, 0)
}

// Conditions returns those of a filter, or those of a join beside its keys.
func (n *Node) Conditions() []expr.Expr {
	switch {
	case n.IsFilter():
		return AllConjuncts(n.Expressions)
	case n.Join() != nil:
		return AllConjuncts(n.Join().Conditions)
	}
	return nil
}

// Filter keeps the rows for which all conditions are true.
func (p *Planner) Filter(in *Node, conditions ...Bound) *Node {
	if p.maintainsClock(in, conditions) {
		return p.filterByClock(in, conditions)
	}
	return p.calcFilter(in, conditions)
}

// calcFilter tests each row when it arrives, and again only if it is joined with the clock.
func (p *Planner) calcFilter(in *Node, conditions []Bound) *Node {
	if len(conditions) == 0 {
		return in
	}
	if joined, timed := p.joinClock(in, conditions, false); joined != in {
		return p.Pick(p.calcFilter(joined, timed), UpTo(len(in.Columns)))
	}
	var text []string
	for _, c := range conditions {
		text = append(text, c.Text)
	}
	n := &Node{
		Kind: KindCalc, Text: filterText(text), Inputs: []*Node{in}, Columns: in.Columns,
		Op: &FilterOp{conditions}, Updating: in.Updating, Expressions: expressionsOf(conditions),
	}
	n.Digest, n.reads = calcDigest(conditions, true)
	n.project(in, UpTo(len(in.Columns)))
	n.Offload(n)
	return n
}

// Where filters in. Repeated conditions are checked once.
func (p *Planner) Where(in *Node, conditions ...expr.Expr) *Node {
	return p.Filter(in, boundOver(in.Columns, withoutRepeats(conditions)...)...)
}

// Project computes new columns.
func (p *Planner) Project(in *Node, columns []Bound, fields []Field) *Node {
	in, columns = p.joinClock(in, columns, true)
	n := &Node{Kind: KindCalc, Inputs: []*Node{in}, Columns: fields, Updating: in.Updating}
	through := make([]int, len(columns))
	same := len(columns) == len(in.Columns)
	var text []string
	for i, c := range columns {
		through[i] = c.Column
		same = same && c.Column == i
		text = append(text, c.Text)
	}
	n.project(in, through)
	if same { // only names are new
		return p.Alias(in, fields)
	}
	n.Digest, n.reads = calcDigest(columns, false)
	n.Op, n.Expressions = &ProjectOp{columns}, expressionsOf(columns)
	n.Text = projectionText(text)
	n.Offload(n)
	return n
}

// Select projects in. It bypasses projections below that compute nothing.
func (p *Planner) Select(in *Node, columns []expr.Expr, fields []Field) *Node {
	for in.IsProjection() && !slices.Contains(in.Mapping, -1) && !in.Updating {
		columns, in = Substituted(columns, in.Projection()), in.Inputs[0]
	}
	if len(columns) == len(in.Columns) && len(columns) == 0 {
		return in
	}
	return p.Reproject(in, columns, fields)
}

// Reproject is Project for the expressions of a node that a rule builds again.
func (p *Planner) Reproject(in *Node, columns []expr.Expr, fields []Field) *Node {
	return p.Project(in, boundOver(in.Columns, columns...), fields)
}

// Alias renames columns. It has no operator.
func (p *Planner) Alias(in *Node, fields []Field) *Node {
	n := &Node{Kind: KindAlias, Inputs: []*Node{in}, Columns: fields, Updating: in.Updating}
	n.project(in, UpTo(len(fields)))
	return n
}

// Pick keeps some columns of n.
func (p *Planner) Pick(n *Node, columns []int) *Node {
	all := p.Columns(n)
	bounds, fields := make([]Bound, len(columns)), make([]Field, len(columns))
	for i, c := range columns {
		bounds[i], fields[i] = all[c], n.Columns[c]
	}
	return p.Project(n, bounds, fields)
}

// Columns refers to each column of n.
func (p *Planner) Columns(n *Node) []Bound {
	columns := make([]Bound, len(n.Columns))
	for i, c := range n.Columns {
		columns[i] = Plain(i, c)
	}
	return columns
}

// Append adds columns after those of n.
func (p *Planner) Append(n *Node, more ...Bound) *Node {
	columns, fields := p.Columns(n), slices.Clone(n.Columns)
	for _, b := range more {
		columns, fields = append(columns, b), append(fields, b.Field)
	}
	return p.Project(n, columns, fields)
}

// Compute is Append for those expressions that are not columns yet.
func (p *Planner) Compute(n *Node, all ...Bound) *Node {
	computed := map[string]int{}
	maps.Copy(computed, n.computed)
	var more []Bound
	for _, b := range all {
		if _, known := computed[b.identity()]; known {
			continue
		}
		if expr.IsDeterministic(b.X) {
			computed[b.identity()] = len(n.Columns) + len(more)
		}
		more = append(more, b)
	}
	if len(more) > 0 {
		n = p.Append(n, more...)
		n.computed = computed
	}
	return n
}

// WithColumn returns a node that has b as a column, and the position of that column.
func (p *Planner) WithColumn(n *Node, b Bound) (*Node, int) {
	if b.Column >= 0 {
		return n, b.Column
	}
	if k, ok := n.computed[b.identity()]; ok {
		return n, k
	}
	n = p.Compute(n, b)
	return n, len(n.Columns) - 1
}

// calcDigest returns Node.Digest and Node.reads of a filter or a projection.
func calcDigest(all []Bound, filter bool) (digest string, reads []int) {
	texts, repeatable := []string{"select"}, true
	if filter {
		texts[0] = "where"
	}
	for _, b := range all {
		if b.Column < 0 || filter {
			reads = append(reads, expr.Columns(b.X)...)
		}
		texts, repeatable = append(texts, b.X.String()), repeatable && expr.IsDeterministic(b.X)
	}
	if !repeatable {
		return "", reads
	}
	return strings.Join(texts, "\n"), reads
}

// Rebase builds the filters and projections from old up to n again, on top of base.
func (p *Planner) Rebase(n, old, base *Node) *Node {
	if n == old {
		return base
	}
	in := p.Rebase(n.Inputs[0], old, base)
	switch op := n.Op.(type) {
	case *FilterOp:
		return p.Filter(in, op.Conditions...)
	case *ProjectOp:
		return p.Project(in, op.Columns, n.Columns)
	}
	return p.Alias(in, n.Columns)
}

// WithInputs returns a node that does to other inputs what n does to its own. They must have the same columns. Nodes
// whose properties derive from their inputs are built again; opaque ones are changed in place.
func (p *Planner) WithInputs(n *Node, ins ...*Node) *Node {
	switch {
	case slices.Equal(ins, n.Inputs):
		return n
	case n.Updating:
	case n.IsFilter():
		return p.Where(ins[0], n.Conditions()...)
	case n.IsProjection():
		return p.Select(ins[0], n.Projection(), n.Columns)
	case n.Join() != nil:
		return p.BatchJoin(ins[0], ins[1], *n.Join())
	case n.Group() != nil:
		return p.Aggregate(ins[0], n.Group().Keys, n.Calls, n.Group().EmitIfEmpty, 0)
	}
	n.Inputs = ins
	return n
}

// NewValues is a source of constant rows. Each cell is a column with one value.
func NewValues(fields []Field, rows [][]*column.Column) *Node {
	op := &ValuesOp{Rows: len(rows), Batch: &column.Batch{N: len(rows)}}
	n := &Node{Kind: KindValues, Columns: fields, Text: fmt.Sprintf(valuesText, len(rows)), Op: op}
	if len(fields) > 0 {
		b := rowdata.NewRows(n.Types())
		for _, row := range rows {
			for i, cell := range row {
				b.Set(i, cell)
			}
			b.Next()
		}
		op.Batch = b.Batch()
	}
	return n
}
