package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// pruneColumns is the rule ColumnPruning. The binder prunes by the names in a statement, which is coarse. This rule works
// out the columns that are read of each node, and drops the others from scans, projections and the inputs of exchanges.
func (o *optimizer) pruneColumns() {
	order := logical.InputsFirst(o.sinks...)
	p := pruner{o, map[*logical.Node][]int{}, map[*logical.Node]pruned{}}
	for _, n := range slices.Backward(order) {
		slices.Sort(p.used[n])
		p.used[n] = slices.Compact(p.used[n])
		for i, in := range n.Inputs {
			p.used[in] = append(p.used[in], p.reads(n, i)...)
		}
	}
	for _, n := range order {
		now := p.rebuild(n)
		p.now[n], o.readers[now.node] = now, max(o.readers[now.node], o.readers[n])
	}
}

type pruner struct {
	*optimizer
	used map[*logical.Node][]int // the columns that any reader needs, in order
	now  map[*logical.Node]pruned
}

// pruned is the replacement of a node. columns has the old position of each of its columns.
type pruned struct {
	node    *logical.Node
	columns []int
}

func (r pruned) position(old int) int { return logical.MapColumn(r.columns, old) }

func (r pruned) positions(old []int) []int { return logical.MapColumnSets(r.columns, [][]int{old})[0] }

func columnsIn(all []expr.Expr) (columns []int) {
	for _, x := range all {
		columns = append(columns, expr.Columns(x)...)
	}
	return columns
}

// within returns those of columns that lie in a range, counted from its start.
func within(columns []int, from, to int) (some []int) {
	for _, c := range columns {
		if c >= from && c < to {
			some = append(some, c-from)
		}
	}
	return some
}

// usedCalls returns the positions of the aggregates of n that are read. An aggregation needs at least one column.
func (p pruner) usedCalls(n *logical.Node) []int {
	calls := within(p.used[n], len(n.Group().Keys), len(n.Columns))
	if len(calls) == 0 && len(n.Calls) > 0 {
		return []int{0}
	}
	return calls
}

// reads returns the columns that n needs of an input, in order.
func (p pruner) reads(n *logical.Node, input int) []int {
	used, width := p.used[n], len(n.Inputs[input].Columns)
	var all []int
	switch {
	case n.Updating:
		return logical.UpTo(width)
	case n.IsFilter():
		all = slices.Concat(used, columnsIn(n.Expressions))
	case n.IsProjection():
		all = columnsIn(logical.Picked(n.Projection(), used))
	case n.Join() != nil:
		all = readByJoin(n, input, used)
	case n.Group() != nil:
		all = slices.Clone(n.Group().Keys)
		for _, c := range logical.Picked(n.Calls, p.usedCalls(n)) {
			all = append(all, within(append(slices.Clone(c.Spec.Args), c.Spec.Filter), 0, width)...)
		}
	case n.Expand() != nil:
		all = append(within(used, 0, width), n.Expand().Keys...)
	case n.Kind == logical.KindUnion:
		all = slices.Clone(used)
	default:
		return logical.UpTo(width)
	}
	if len(all) == 0 && width > 0 && (n.Join() != nil || n.Kind == logical.KindUnion) { // stored rows have at least one column
		return []int{0}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// readByJoin returns the columns that a join needs of an input, given those that are used of its result. They may repeat.
func readByJoin(n *logical.Node, input int, used []int) []int {
	op, first := n.Join(), input*len(n.Inputs[0].Columns)
	all := append(within(slices.Concat(used, columnsIn(op.Conditions)), first, first+len(n.Inputs[input].Columns)), op.Keys[input]...)
	if op.Band != nil {
		all = append(all, op.Band.Columns[input])
	}
	return all
}

// exactly returns an input of n with only the columns that n reads.
func (p pruner) exactly(n *logical.Node, input int) pruned {
	in, wanted := p.now[n.Inputs[input]], p.reads(n, input)
	if slices.Equal(in.columns, wanted) {
		return in
	}
	at := in.positions(wanted)
	return pruned{p.merging(in.node, logical.Picked(logical.ColumnsAt(in.node.Columns, 0), at), logical.Picked(in.node.Columns, at)), wanted}
}

// merging projects in. If that only picks columns of a projection with one reader, the two become one.
func (p pruner) merging(in *logical.Node, columns []expr.Expr, fields []logical.Field) *logical.Node {
	picks := make([]int, len(columns))
	for i, x := range columns {
		if c, ok := x.(*expr.Column); ok && !slices.Contains(picks[:i], c.Index) {
			picks[i] = c.Index
		} else {
			return p.Select(in, columns, fields)
		}
	}
	if in.Kind == logical.KindCalc && in.IsProjection() && !in.Updating && !p.shared(in) {
		in, columns = in.Inputs[0], logical.Picked(in.Expressions, picks)
	}
	return p.Select(in, columns, fields)
}

func (p pruner) rebuild(n *logical.Node) pruned {
	used, whole := p.used[n], logical.UpTo(len(n.Columns))
	switch {
	case n.Updating:
	case n.Scan() != nil:
		return p.rescan(n, used)
	case n.IsFilter():
		in := p.now[n.Inputs[0]]
		return pruned{p.Where(in.node, logical.MovedAll(n.Conditions(), in.position)...), in.columns}
	case n.IsProjection():
		in := p.now[n.Inputs[0]]
		columns := logical.MovedAll(logical.Picked(n.Projection(), used), in.position)
		return pruned{p.merging(in.node, columns, logical.Picked(n.Columns, used)), used}
	case n.Join() != nil:
		return p.rejoin(n)
	case n.Group() != nil:
		in, kept := p.exactly(n, 0), p.usedCalls(n)
		calls, columns := logical.Picked(n.Calls, kept), logical.UpTo(len(n.Group().Keys))
		for i := range calls {
			s := &calls[i].Spec
			s.Args, s.Filter, columns = in.positions(s.Args), in.position(s.Filter), append(columns, len(n.Group().Keys)+kept[i])
		}
		return pruned{p.Aggregate(in.node, in.positions(n.Group().Keys), calls, n.Group().EmitIfEmpty, 0), columns}
	case n.Expand() != nil:
		in, spec := p.exactly(n, 0), *n.Expand()
		spec.Types, spec.Keys = in.node.Types(), in.positions(spec.Keys)
		columns := slices.Concat(in.columns, whole[len(n.Inputs[0].Columns):])
		return pruned{logical.NewExpand(in.node, spec, logical.Picked(n.Columns, columns)), columns}
	case n.Kind == logical.KindUnion:
		a, b := p.exactly(n, 0), p.exactly(n, 1)
		union := &logical.Node{Kind: n.Kind, Inputs: []*logical.Node{a.node, b.node}, Columns: logical.Picked(n.Columns, a.columns)}
		return pruned{union, a.columns}
	}
	ins := make([]*logical.Node, len(n.Inputs))
	for i := range ins {
		ins[i] = p.exactly(n, i).node
	}
	return pruned{p.WithInputs(n, ins...), whole}
}

func (p pruner) rejoin(n *logical.Node) pruned {
	l, r := p.exactly(n, logical.LeftSide), p.exactly(n, logical.RightSide)
	op, columns := prunedJoin(n, l, r)
	return pruned{p.BatchJoin(l.node, r.node, op), columns}
}

// prunedJoin returns the arguments of a join over its pruned inputs, and the old position of each column of its result.
func prunedJoin(n *logical.Node, l, r pruned) (op logical.JoinOp, columns []int) {
	op = *n.Join()
	both := pruned{columns: slices.Clone(l.columns)}
	for _, c := range r.columns {
		both.columns = append(both.columns, len(n.Inputs[0].Columns)+c)
	}
	op.Keys, op.Conditions = [2][]int{l.positions(op.Keys[0]), r.positions(op.Keys[1])}, logical.MovedAll(op.Conditions, both.position)
	if b := op.Band; b != nil {
		op.Band = &logical.Band{Columns: [2]int{l.position(b.Columns[0]), r.position(b.Columns[1])}, Low: b.Low, High: b.High}
	}
	if op.Kind >= logical.Semi {
		return op, l.columns
	}
	return op, both.columns
}

// rescan reads the table of a scan again with fewer columns. Its key and its event time stay.
func (p pruner) rescan(n *logical.Node, used []int) pruned {
	wanted := map[string]bool{}
	for _, c := range used {
		wanted[n.Columns[c].Name] = true
	}
	scan := p.rewriter.binder.Rescan(n, wanted)
	if scan == nil {
		return pruned{n, logical.UpTo(len(n.Columns))}
	}
	now := pruned{node: scan}
	for _, c := range scan.Columns {
		now.columns = append(now.columns, slices.IndexFunc(n.Columns, func(f logical.Field) bool { return f.Name == c.Name }))
	}
	return now
}
