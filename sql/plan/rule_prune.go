package plan

import (
	"slices"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/expr"
)

// pruneColumns is the rule ColumnPruning. The binder prunes by the names in a statement, which is coarse. This rule works
// out the columns that are read of each node, and drops the others from scans, projections and the inputs of exchanges.
func (o *optimizer) pruneColumns() {
	order := inputsFirst(o.sinks...)
	p := pruner{o, map[*Node][]int{}, map[*Node]pruned{}}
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
	used map[*Node][]int // the columns that any reader needs, in order
	now  map[*Node]pruned
}

// pruned is the replacement of a node. columns has the old position of each of its columns.
type pruned struct {
	node    *Node
	columns []int
}

func (r pruned) position(old int) int { return moved(r.columns, old) }

func (r pruned) positions(old []int) []int { return movedSets(r.columns, [][]int{old})[0] }

func columnsIn(all []expr.Expr) (columns []int) {
	for _, x := range all {
		columns = append(columns, expr.Columns(x)...)
	}
	return columns
}

func picked[T any](all []T, positions []int) []T {
	out := make([]T, len(positions))
	for i, k := range positions {
		out[i] = all[k]
	}
	return out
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
func (p pruner) usedCalls(n *Node) []int {
	calls := within(p.used[n], len(n.group.keys), len(n.Columns))
	if len(calls) == 0 && len(n.calls) > 0 {
		return []int{0}
	}
	return calls
}

// reads returns the columns that n needs of an input, in order.
func (p pruner) reads(n *Node, input int) []int {
	used, width := p.used[n], len(n.Inputs[input].Columns)
	var all []int
	switch {
	case n.changes:
		return upTo(width)
	case n.drops:
		all = slices.Concat(used, columnsIn(n.expressions))
	case n.isProjection():
		all = columnsIn(picked(n.projection(), used))
	case n.join != nil:
		first := input * len(n.Inputs[0].Columns)
		all = append(within(slices.Concat(used, columnsIn(n.join.conditions)), first, first+width), n.join.keys[input]...)
		if n.join.band != nil {
			all = append(all, n.join.band.Columns[input])
		}
	case n.group != nil:
		all = slices.Clone(n.group.keys)
		for _, c := range picked(n.calls, p.usedCalls(n)) {
			all = append(all, within(append(slices.Clone(c.spec.Args), c.spec.Filter), 0, width)...)
		}
	case n.expand != nil:
		all = append(within(used, 0, width), n.expand.Keys...)
	case n.Kind == "Union":
		all = slices.Clone(used)
	default:
		return upTo(width)
	}
	if len(all) == 0 && width > 0 && (n.join != nil || n.Kind == "Union") { // stored rows have at least one column
		return []int{0}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// exactly returns an input of n with only the columns that n reads.
func (p pruner) exactly(n *Node, input int) pruned {
	in, wanted := p.now[n.Inputs[input]], p.reads(n, input)
	if slices.Equal(in.columns, wanted) {
		return in
	}
	at := in.positions(wanted)
	return pruned{p.merging(in.node, picked(columnsAt(in.node.Columns, 0), at), picked(in.node.Columns, at)), wanted}
}

// merging projects in. If that only picks columns of a projection with one reader, the two become one.
func (p pruner) merging(in *Node, columns []expr.Expr, fields []Field) *Node {
	picks := make([]int, len(columns))
	for i, x := range columns {
		if c, ok := x.(*expr.Column); ok && !slices.Contains(picks[:i], c.Index) {
			picks[i] = c.Index
		} else {
			return p.projecting(in, columns, fields)
		}
	}
	if in.Kind == "Calc" && in.isProjection() && !in.changes && !p.shared(in) {
		in, columns = in.Inputs[0], picked(in.expressions, picks)
	}
	return p.projecting(in, columns, fields)
}

func (p pruner) rebuild(n *Node) pruned {
	used, whole := p.used[n], upTo(len(n.Columns))
	switch {
	case n.changes:
	case n.table != nil:
		return p.rescan(n, used)
	case n.drops:
		in := p.now[n.Inputs[0]]
		return pruned{p.where(in.node, movedAll(n.conditions(), in.position)...), in.columns}
	case n.isProjection():
		in := p.now[n.Inputs[0]]
		return pruned{p.merging(in.node, movedAll(picked(n.projection(), used), in.position), picked(n.Columns, used)), used}
	case n.join != nil:
		return p.rejoin(n)
	case n.group != nil:
		in, kept := p.exactly(n, 0), p.usedCalls(n)
		calls, columns := picked(n.calls, kept), upTo(len(n.group.keys))
		for i := range calls {
			s := &calls[i].spec
			s.Args, s.Filter, columns = in.positions(s.Args), in.position(s.Filter), append(columns, len(n.group.keys)+kept[i])
		}
		return pruned{p.aggregated(in.node, in.positions(n.group.keys), calls, n.group.global, 0), columns}
	case n.expand != nil:
		in, spec := p.exactly(n, 0), *n.expand
		spec.Types, spec.Keys = in.node.types(), in.positions(spec.Keys)
		columns := slices.Concat(in.columns, whole[len(n.Inputs[0].Columns):])
		return pruned{newExpand(in.node, spec, picked(n.Columns, columns)), columns}
	case n.Kind == "Union":
		a, b := p.exactly(n, 0), p.exactly(n, 1)
		return pruned{&Node{Kind: n.Kind, Inputs: []*Node{a.node, b.node}, Columns: picked(n.Columns, a.columns)}, a.columns}
	}
	ins := make([]*Node, len(n.Inputs))
	for i := range ins {
		ins[i] = p.exactly(n, i).node
	}
	return pruned{p.withInputs(n, ins...), whole}
}

func (p pruner) rejoin(n *Node) pruned {
	l, r, op := p.exactly(n, leftSide), p.exactly(n, rightSide), *n.join
	both := pruned{columns: slices.Clone(l.columns)}
	for _, c := range r.columns {
		both.columns = append(both.columns, len(n.Inputs[0].Columns)+c)
	}
	op.keys, op.conditions = [2][]int{l.positions(op.keys[0]), r.positions(op.keys[1])}, movedAll(op.conditions, both.position)
	if b := op.band; b != nil {
		op.band = &exec.Band{Columns: [2]int{l.position(b.Columns[0]), r.position(b.Columns[1])}, Low: b.Low, High: b.High}
	}
	if both.node = p.newJoin(l.node, r.node, op); op.kind >= exec.Semi {
		both.columns = l.columns
	}
	return both
}

// rescan reads the table of a scan again with fewer columns. Its key and its event time stay.
func (p pruner) rescan(n *Node, used []int) pruned {
	wanted := needs{names: map[string]bool{}}
	for _, c := range used {
		wanted.names[n.Columns[c].Name] = true
	}
	if shown, _ := wanted.columns(n.table.relation.Table); len(shown) < len(n.Columns) {
		// A source that cannot do with fewer columns is read as it was.
		if scan, err := p.newScan(*n.table, &wanted); err == nil {
			now := pruned{node: scan}
			for _, c := range scan.Columns {
				now.columns = append(now.columns, slices.IndexFunc(n.Columns, func(f Field) bool { return f.Name == c.Name }))
			}
			return now
		}
	}
	return pruned{n, upTo(len(n.Columns))}
}
