package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
	"github.com/weirstream/weir/sql/types"
)

// This file is the rule TwoPhaseAggregation for a streaming GROUP BY over joins. In
//
//	SELECT s.name, SUM(o.cents) FROM shops s JOIN orders o ON o.shop = s.id GROUP BY s.name
//
// a changed shop retracts and inserts all its orders. The rule sums the orders by their shop first, so the join has one row for them.
// The input that is aggregated is called the facts, and the other input of its join the dimension. splitcalls.go splits the functions,
// and splitproducts.go the sums of products.
//
// A changed fact then costs a little more. So the rule applies only if the dimension changes, and a group depends on more than its key.
//
// The example becomes:
//
//	final GROUP BY s.name: SUM(partial)
//	  join on o.shop = s.id
//	    shops
//	    partial GROUP BY o.shop: SUM(o.cents) AS partial
//	      orders
//
// The rewrite is one recursion, rebuild, from the aggregation upstream through filters, projections and joins. On the
// way up it carries a groupDemand, which says what is needed of each node. At the last join that it can cross,
// summarize aggregates the facts. On the way back, each node is built again over that partial aggregation, and returned
// as a summarized. If no path succeeds, the plan stays as it is. The final aggregation is then split again, at each later join that
// allows it.

func (o *optimizer) aggregateBeforeJoins() {
	nodes := logical.InputsFirst(o.sinks...)
	if o.Settings.StreamingVersion < contract.StreamingV4 || o.disabled(contract.TwoPhaseAggregation) ||
		physical.WhyJoinsStayAsWritten(&o.Settings, nodes) != "" {
		return
	}
	isNet, volatile := physical.NeedsOnlyNetChanges(nodes, o.Settings.MiniBatch), logical.VolatileColumns(nodes)
	keepsChangelog := map[*logical.Node]bool{}
	for _, n := range nodes {
		for _, in := range n.Inputs {
			keepsChangelog[in] = keepsChangelog[in] || !isNet[n]
		}
	}
	for _, n := range nodes {
		if n.Kind == logical.KindGroupAggregate && isNet[n] && !keepsChangelog[n] && len(n.Calls) > 0 {
			g := &splitGroup{optimizer: o, isNet: isNet, volatile: volatile}
			for split := g.splitOrFactor(n); split; {
				split = g.splitAgain(n)
			}
		}
	}
}

// splitOrFactor replaces the aggregation in place, if that is possible with its calls as they are, or with either factor of its products.
func (g *splitGroup) splitOrFactor(n *logical.Node) bool {
	if g.split(n, unfactored(n)) {
		return true
	}
	for first := range 2 {
		if f, ok := g.factor(n, first); ok && g.split(n, f) {
			return true
		}
	}
	return false
}

// splitAgain splits a final aggregation once more, at a later join. If shops are joined with their regions, the sums of the shops are
// then added up by region, so that a changed region does not visit all its shops.
func (g *splitGroup) splitAgain(n *logical.Node) bool {
	g.earlier = g.joins
	isRebuilt := map[*logical.Node]bool{} // the joins, and the calculations between them and n
	for _, up := range logical.InputsFirst(n) {
		isRebuilt[up] = slices.Contains(g.joins, up) || len(up.Inputs) == 1 && isRebuilt[up.Inputs[0]]
		g.isNet[up] = g.isNet[up] || isRebuilt[up]
	}
	return g.split(n, unfactored(n))
}

// splitGroup splits one aggregation into a partial one upstream of a join, and a final one.
type splitGroup struct {
	*optimizer
	isNet    map[*logical.Node]bool
	volatile map[*logical.Node][]bool
	// calls are sorted by their names, so that the order in the query does not affect the state.
	calls []logical.Call
	// joins are those that have been built downstream of the partial aggregation.
	joins []*logical.Node
	// earlier are the joins that previous splits of the same aggregation have built.
	earlier []*logical.Node
}

// groupDemand is what the aggregation needs of a node on the path to the facts.
type groupDemand struct {
	// values are the columns of the aggregation's input as expressions over the node. They are nil where no call reads them.
	values []expr.Expr
	// used are the columns that anything but the calls reads. grouped are those of them that are equal within a group.
	used, grouped []int
	// hasAttributes says that a column is used which comes from a changing input, and is not its join key.
	hasAttributes bool
}

func (d groupDemand) arguments() []expr.Expr {
	return slices.DeleteFunc(slices.Clone(d.values), func(x expr.Expr) bool { return x == nil })
}

// mapValues returns the values after a rewrite of each.
func (d groupDemand) mapValues(rewrite func(expr.Expr) expr.Expr) []expr.Expr {
	all := slices.Clone(d.values)
	for i, x := range all {
		if x != nil {
			all[i] = rewrite(x)
		}
	}
	return all
}

// summarized replaces a node on the path. It has the used columns of that node, and then the result of each partial call.
type summarized struct {
	pruned
	// padded says that an outer join may have replaced those results by NULLs.
	padded bool
}

func (s summarized) partials() []int { return logical.UpTo(len(s.node.Columns))[len(s.columns):] }

func sortedSet(columns ...[]int) []int {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(columns...))))
}

// split replaces the aggregation in place, and reports whether that was possible. f has its input and its calls.
func (g *splitGroup) split(n *logical.Node, f factored) bool {
	in, keys := f.in, logical.OpOf[logical.GroupOp](n).Keys
	d := groupDemand{values: make([]expr.Expr, len(in.Columns)), used: sortedSet(keys, within(f.weights, 0, len(in.Columns))), grouped: keys}
	order := orderByName(n.Calls)
	g.calls, g.joins = logical.Picked(f.calls, order), slices.Clone(g.earlier)
	for _, c := range g.calls {
		for _, k := range columnsOfCall(c) {
			d.values[k] = in.Column(k)
		}
	}
	s, ok := g.rebuild(in, d)
	if !ok || len(keys) == 0 {
		return false
	}
	rows, finals := s.node, make([]logical.Call, len(n.Calls))
	for i, at := range order {
		partial := s.partials()[i]
		if weight := f.weights[at]; weight != noWeight {
			rows, partial, ok = g.weighted(rows, partial, s.position(weight), g.calls[i].Signature.Args[0])
		}
		if ok {
			rows, finals[at], ok = g.finalCall(n.Calls[at], rows, partial, s.padded)
		}
		if !ok {
			return false
		}
	}
	final := g.half(rows, s.positions(keys), finals)
	final.Columns = n.Columns
	*n, g.NeedsVersion4 = *final, true
	return true
}

// half creates one of the two aggregations. It emits one change of a group for each batch.
func (g *splitGroup) half(in *logical.Node, keys []int, calls []logical.Call) *logical.Node {
	n := g.Aggregate(in, keys, calls, false, 0)
	logical.OpOf[logical.GroupOp](n).MiniBatch = true
	n.MarkSplit(g.joins)
	n.Digest += " split"
	return n
}

// mayCross reports whether the aggregation may move upstream of n. No expression that can fail gets other rows than before.
func (g *splitGroup) mayCross(n *logical.Node) bool {
	isSpecial := func(in *logical.Node) bool { return isSpecialInput(in, g.volatile) }
	isJoin := n.Kind == logical.KindJoin && n.Join().Kind < logical.Semi && n.Join().MultiJoin != logical.MultiJoinByHint
	return (isJoin || isPlainCalc(n) && n.Updating == n.Inputs[0].Updating) && g.isNet[n] && !g.shared(n) &&
		!slices.ContainsFunc(n.Inputs, isSpecial) &&
		!slices.ContainsFunc(slices.Concat(n.Expressions, n.Conditions()), func(x expr.Expr) bool { return !logical.Movable(x) })
}

// rebuild returns the replacement of n. ok is false if there are no facts upstream of it.
func (g *splitGroup) rebuild(n *logical.Node, d groupDemand) (s summarized, ok bool) {
	switch {
	case !g.mayCross(n):
		return s, false
	case n.IsProjection():
		return g.projection(n, d)
	case n.IsFilter():
		d.used = sortedSet(d.used, columnsIn(n.Expressions))
		s, ok = g.rebuild(n.Inputs[0], d)
		if ok {
			s.node = g.Where(s.node, logical.MovedAll(n.Conditions(), s.position)...)
		}
		return s, ok
	}
	if left, ok := g.join(n, logical.LeftSide, d); ok {
		return left, true
	}
	return g.join(n, logical.RightSide, d)
}

// projection is rebuild for a projection. The new one computes only the used columns, and passes the partial results
// on.
func (g *splitGroup) projection(n *logical.Node, d groupDemand) (s summarized, ok bool) {
	columns, fields, below := logical.Picked(n.Projection(), d.used), logical.Picked(n.Columns, d.used), d
	below.values = d.mapValues(func(x expr.Expr) expr.Expr { return expr.Over(x, n.Projection()) })
	below.used, below.grouped = sortedSet(columnsIn(columns)), within(logical.Picked(n.Mapping, d.grouped), 0, len(n.Inputs[0].Columns))
	if slices.ContainsFunc(below.arguments(), logical.Unpushable) {
		return s, false
	}
	s, ok = g.rebuild(n.Inputs[0], below)
	if !ok {
		return s, false
	}
	columns = logical.MovedAll(columns, s.position)
	for _, c := range s.partials() {
		columns, fields = append(columns, s.node.Column(c)), append(fields, s.node.Columns[c])
	}
	s.pruned = pruned{g.Reproject(s.node, columns, fields), d.used}
	return s, true
}

// demandOfSide translates the demand on a join for one of its inputs. ok is false if the calls cannot be computed
// there: if they read the other input, or if an argument may have a value for the padding of this one.
func demandOfSide(n *logical.Node, side int, d groupDemand) (below groupDemand, ok bool) {
	op, first := n.Join(), [2]int{0, len(n.Inputs[0].Columns)}
	of := func(side int, columns []int) []int {
		return within(columns, first[side], first[side]+len(n.Inputs[side].Columns))
	}
	read, used := columnsIn(d.arguments()), slices.Concat(d.used, columnsIn(op.Conditions))
	if len(of(side, read)) < len(read) || op.Pads(side) && slices.ContainsFunc(d.arguments(), mayHaveValueForPadding) {
		return below, false
	}
	below = groupDemand{
		values: d.mapValues(func(x expr.Expr) expr.Expr { return logical.Shifted(x, -first[side]) }),
		used:   sortedSet(of(side, used), op.Keys[side]), grouped: of(side, d.grouped),
		hasAttributes: d.hasAttributes || n.Inputs[1-side].Updating && !logical.ContainsAll(op.Keys[1-side], of(1-side, used)),
	}
	for i, k := range op.Keys[1-side] {
		if !op.Keeps(side) && slices.Contains(of(1-side, d.grouped), k) {
			below.grouped = append(below.grouped, op.Keys[side][i])
		}
	}
	return below, true
}

// mayHaveValueForPadding reports whether x may be other than NULL if all its columns are NULL.
func mayHaveValueForPadding(x expr.Expr) bool {
	return len(expr.Columns(x)) == 0 || !expr.Walk(x, func(x expr.Expr) bool {
		c, isCall := x.(*expr.Call)
		return !isCall || slices.Contains([]string{"+", "-", "*", "/", "CAST", "=", "<>", "<", "<=", ">", ">="}, c.Name)
	})
}

// hasSemiJoin reports whether IN or EXISTS selects the rows of a dimension. Most facts would then be aggregated in vain.
func hasSemiJoin(dimension *logical.Node) bool {
	isSemi := func(n *logical.Node) bool { return n.Join() != nil && n.Join().Kind == logical.Semi }
	return slices.ContainsFunc(logical.InputsFirst(dimension), isSemi)
}

// join is rebuild for a join whose facts are on the given side, or upstream of it. The join must have a key, on which
// the other side is unique, so that it repeats no partial result.
func (g *splitGroup) join(n *logical.Node, side int, d groupDemand) (s summarized, ok bool) {
	op, other := n.Join(), n.Inputs[1-side]
	below, ok := demandOfSide(n, side, d)
	if !ok || len(op.NullSafe) == 0 || !physical.IsKeyOf(other, op.Keys[1-side]) || hasSemiJoin(other) {
		return s, false
	}
	s, ok = g.rebuild(n.Inputs[side], below)
	if !ok {
		s, ok = g.summarize(n.Inputs[side], op.Keys[side], below)
	}
	if !ok {
		return s, false
	}
	// The partial results get numbers that no column has, also after prunedJoin has shifted those of the right side.
	var ins [2]pruned
	ins[side] = pruned{s.node, slices.Concat(s.columns, slices.Repeat([]int{len(n.Columns)}, len(g.calls)))}
	ins[1-side] = pruned{other, logical.UpTo(len(other.Columns))}
	rewritten, columns := prunedJoin(n, ins[0], ins[1])
	join := pruned{g.Join(ins[0].node, ins[1].node, rewritten, n.State.TTLs), columns}
	g.joins = append(g.joins, join.node)
	picked := join.positions(d.used)
	for _, c := range s.partials() {
		picked = append(picked, side*len(ins[0].columns)+c)
	}
	return summarized{pruned{g.Pick(join.node, picked), d.used}, s.padded || op.Pads(side)}, true
}

// summarize creates the partial aggregation, which groups the facts by their used columns. keys are the facts' columns
// in the key of their join. ok is false if a call cannot be split, or in one of these cases:
//
//   - No changing dimension has a used column besides its join key, so no update is repeated for many facts.
//   - The used columns are unique, or one of them is neither in keys nor grouped, so the partial groups may be as many
//     as the facts.
//   - A used column has a floating-point type.
//   - The facts come from another join, unless they are partial results already.
func (g *splitGroup) summarize(facts *logical.Node, keys []int, d groupDemand) (s summarized, ok bool) {
	isJoin := func(n *logical.Node) bool { return n.Kind == logical.KindJoin } // it would still store each row
	if !d.hasAttributes || physical.IsKeyOf(facts, d.used) || !logical.ContainsAll(slices.Concat(keys, d.grouped), d.used) ||
		slices.ContainsFunc(logical.Picked(facts.Types(), d.used), types.Type.IsFloating) ||
		g.earlier == nil && slices.ContainsFunc(logical.InputsFirst(facts), isJoin) {
		return s, false
	}
	onePerGroup, partials := logical.ContainsAll(d.grouped, d.used), make([]logical.Call, len(g.calls))
	for i, c := range g.calls {
		facts, partials[i], ok = g.partialCall(c, facts, d.values)
		if !ok || !maySplit(c.Signature, onePerGroup) {
			return s, false
		}
	}
	return summarized{pruned: pruned{g.half(facts, d.used, partials), d.used}}, true
}
