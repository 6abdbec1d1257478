package bind

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// aggregates are the calls of aggregate functions in expressions, each once. Those with OVER are none, but what is in them counts.
func (p *pass) aggregates(exprs []any, sc *scope) (calls []*ast.Call, err error) {
	seen := map[string]bool{}
	var visit func(inside *ast.Call) func(n ast.Node) bool
	visit = func(inside *ast.Call) func(n ast.Node) bool {
		return func(n ast.Node) bool {
			switch c := n.(type) {
			case *ast.Query:
				return false
			case *ast.Call:
				if c.Over != nil || !p.isAggregate(c) || c == inside {
					return true
				}
				if inside != nil {
					err = at(c, "%s is nested in %s: an aggregate of aggregates needs a "+
						"subquery in FROM", c.Name.Last(), inside.Name.Last())
					return false
				}
				if d := sc.digest(c); !seen[d] {
					seen[d], calls = true, append(calls, c)
				}
				syntax.Walk(c, visit(c))
				return false
			}
			return true
		}
	}
	for _, e := range exprs {
		syntax.Walk(e, visit(nil))
	}
	return calls, err
}

// noAggregate refuses aggregates in a clause that comes before them.
func (p *pass) noAggregate(e ast.Expr, clause string) error {
	calls, _ := p.aggregates([]any{e}, &scope{}) // a nested aggregate is refused below like any other
	if len(calls) > 0 {
		return at(calls[0], "%s is not allowed in %s, which applies to single rows: use HAVING, or a "+
			"subquery in FROM", calls[0].Name.Last(), clause)
	}
	return nil
}

// grouping is a GROUP BY on its way.
type grouping struct {
	keys    []ast.Expr
	sets    [][]int // of GROUPING SETS: which keys each has; nil for a plain GROUP BY
	columns []int   // of the keys in the input
	// determined says of each written key whether a primary key among the others determines it. It is nil in Flink's dialect.
	determined []bool
	// identified says that the query calls GROUPING or its like.
	identified bool
	// deduplicated says that GROUP BY DISTINCT has removed sets. Older releases kept them, and numbered the others
	// differently.
	deduplicated bool
}

// group plans GROUP BY and aggregates. refs are columns that the query around compares, which are keys as well then.
func (p *pass) group(s *ast.Select, r rel, exprs []any, refs []ast.Expr) (rel, error) {
	calls, err := p.aggregates(exprs, r.scope)
	if err != nil {
		return r, err
	}
	if len(calls) == 0 && len(s.GroupBy) == 0 && s.Having == nil {
		return r, nil
	}
	if err := p.refuseOuterAggregates(calls, r.scope); err != nil {
		return r, err
	}
	if r, err = p.expandSets(s, r, s.GroupBy); err != nil {
		return r, err
	}
	if r, err = p.oldWindow(s, r); err != nil {
		return r, err
	}
	r.scope.fields = r.node.Columns
	g, err := p.groupings(s, r)
	if err != nil {
		return r, err
	}
	dependent := p.dependentColumns(g, r.scope, []any{exprs, s.Windows})
	determined := slices.Concat(g.determined, slices.Repeat([]bool{true}, len(dependent)))
	for _, e := range append(dependent, refs...) {
		for i := range g.sets {
			g.sets[i] = append(g.sets[i], len(g.keys))
		}
		g.keys = append(g.keys, e)
	}
	if len(g.keys) == 0 && len(g.sets) == 1 && !g.identified && (p.Settings.Batch || r.node.NeverHasRows()) && p.Corrects("GROUP BY ()") {
		g.sets = nil // GROUP BY () has a row even without input. Other streaming plans stay as they were released.
	}
	totals := p.emptyTotals(g, len(refs), r.scope.outer)
	r.node = p.computeInputs(r, g.keys, calls)
	if r, err = p.withKeys(r, g, determined); err != nil {
		return r, err
	}
	for _, c := range calls {
		if r, err = p.queries(r, p.inputsOf(c)); err != nil {
			return r, err
		}
	}
	specs, changes := make([]logical.Call, len(calls)), r.node.Updating
	unkey := make([]unkeying, len(calls))
	for i, c := range calls {
		rows := rowsOf{retract: changes, some: len(g.columns) > 0 && (g.sets == nil || !p.Settings.Batch) && totals == nil}
		if r.node, specs[i], unkey[i], err = p.keyedAggregate(r, c, rows); err != nil {
			return r, err
		}
	}
	var ids []ast.Expr
	if g.sets != nil {
		r.node, ids = p.expand(r, g, exprs)
	}
	shown := logical.UpTo(len(g.columns))
	if g.takesKeys(r) {
		exact := slices.Concat(determined, slices.Repeat([]bool{true}, len(refs)))
		if r.node, specs, shown, err = p.groupByKeys(r.node, g.columns, exact, specs); err != nil {
			return r, err
		}
	}
	n := p.aggregation(r, g.columns, specs)
	p.typeCheck.noteDetermined(n, determined)
	n.State.Revised = n.State.Revised || g.deduplicated
	if r.scope.outer.general() && g.sets == nil && len(g.keys) == len(refs) {
		if n, err = p.withEmptyGroups(n, calls, r.scope.outer.domain, s); err != nil {
			return r, err
		}
	}
	if n, err = p.withEmptyTotals(n, r, totals, s); err != nil {
		return r, err
	}
	known := &scope{leaves: r.scope.leaves, fields: r.scope.fields, outer: r.scope.outer, grouped: true}
	for i, k := range append(slices.Clone(g.keys), ids...) {
		known.learn(k, shown[i], n.Columns[shown[i]])
	}
	out := n
	for i, c := range calls {
		var column int
		out, column = unkey[i](out, len(g.columns)+i)
		known.learn(c, column, out.Columns[column])
	}
	return rel{out, known}, p.windowCalls(s, exprs, r.scope, known, n)
}

// takesKeys reports whether g can group the rows of r by comparison keys. If not, the types that need those are refused.
func (g *grouping) takesKeys(r rel) bool { return g.sets == nil && !r.scope.outer.general() }

// withKeys gives r a column for each key of g, and notes those in g.columns. determined has the keys that follow from a primary key.
func (p *pass) withKeys(r rel, g *grouping, determined []bool) (_ rel, err error) {
	for i, k := range g.keys {
		if err := p.noAggregate(k, "GROUP BY"); err != nil {
			return r, err
		}
		if r, err = p.queries(r, []ast.Expr{k}); err != nil {
			return r, err
		}
		var column int
		if r.node, column, err = p.extend(r.node, r.scope, k); err != nil {
			return r, err
		}
		if i < len(g.determined) && !g.determined[i] && (!g.takesKeys(r) || !p.groupsByKey(r.node.Columns[column])) {
			if err := p.checkKeys(k, "GROUP BY", r.node.Columns[column].Type); err != nil {
				return r, err
			}
		}
		if i >= len(determined) || !determined[i] {
			r.node, column = p.floatKey(r.node, column)
		}
		g.columns = append(g.columns, column)
	}
	return r, nil
}

// inputsOf are the expressions that a call of an aggregate computes of each row.
func (p *pass) inputsOf(c *ast.Call) []ast.Expr {
	inputs := slices.Clone(c.Args)
	if c.Filter != nil {
		inputs = append(inputs, c.Filter)
	}
	if p.obeysOrder(c) {
		for _, o := range c.OrderBy {
			inputs = append(inputs, o.X)
		}
	}
	return inputs
}

// aggregation returns the node that computes calls for each group of in.
func (p *pass) aggregation(in rel, keys []int, calls []logical.Call) *logical.Node {
	if n, ok := p.AggregatePanes(in.node, keys, calls); ok {
		return n
	}
	if len(keys) == 0 && !p.Settings.Batch {
		if n := logical.AggregateOfNothing(in.node, calls); n != nil && p.Corrects("an aggregate of no rows") {
			return n
		}
	}
	return p.Aggregate(in.node, keys, calls, len(keys) == 0, p.ttl(in))
}

// computeInputs adds what keys and calls compute of a row in one step, where extend would make a step of each. It leaves out what cannot be
// bound yet: extend deals with that.
func (p *pass) computeInputs(r rel, keys []ast.Expr, calls []*ast.Call) *logical.Node {
	exprs := slices.Clone(keys)
	for _, c := range calls {
		exprs = append(exprs, p.inputsOf(c)...)
	}
	var more []logical.Bound
	for _, e := range exprs {
		// Extend binds it again, and reports the error.
		if b, err := p.bind(e, r.scope); err == nil && b.Column < 0 && expr.IsDeterministic(b.X) {
			more = append(more, b)
		}
	}
	return p.Compute(r.node, more...)
}

// groupings are the keys of GROUP BY, and the sets of them that ROLLUP, CUBE and GROUPING SETS stand for.
func (p *pass) groupings(s *ast.Select, r rel) (*grouping, error) {
	g, sc := &grouping{}, r.scope
	index := map[string]int{}
	key := func(e ast.Expr) int {
		d := sc.digest(e)
		i, ok := index[d]
		if !ok {
			i = len(g.keys)
			index[d], g.keys = i, append(g.keys, e)
		}
		return i
	}
	keys := func(exprs []ast.Expr) (set []int) {
		for _, e := range exprs {
			set = append(set, key(e))
		}
		return set
	}
	sets, several := [][]int{nil}, false
	for i := range s.GroupBy {
		item := &s.GroupBy[i]
		if item.Kind == ast.Plain {
			if _, old := oldWindowKind(item.X); old {
				w := r.node.Windows
				for _, c := range []int{w.Start, w.End, w.Time} {
					sets = cross(sets, [][]int{{key(numbered(item.At, c))}})
				}
				continue
			}
			parts := []ast.Expr{item.X}
			if row, ok := item.X.(*ast.RowExpr); ok { // GROUP BY (a, b)
				parts = row.Items
			}
			sets = cross(sets, [][]int{keys(parts)})
			continue
		}
		several = true
		more := setsOf(item, keys)
		if len(sets)*len(more) > maxGroupings {
			return nil, at(s, "GROUP BY expands to more than %d groupings, which is the limit: list those that you need "+
				"in GROUPING SETS", maxGroupings)
		}
		sets = cross(sets, more)
	}
	var err error
	syntax.Walk([]any{s.Items, s.Having}, func(n ast.Node) bool {
		if c, ok := n.(*ast.Call); ok && isGrouping(c) {
			several, g.identified = true, true
			for _, a := range c.Args {
				if _, grouped := index[sc.digest(a)]; !grouped {
					err = at(a, "the arguments of %s must be GROUP BY expressions: add this one there", c.Name.Last())
				}
			}
		}
		_, query := n.(*ast.Query)
		return !query
	})
	if s.GroupByDistinct {
		if distinct := distinctSets(slices.Clone(sets)); len(distinct) < len(sets) && p.Corrects("GROUP BY DISTINCT") {
			sets, g.deduplicated = distinct, true
		}
	}
	if several {
		g.sets = sets
	}
	return g, err
}

// distinctSets keeps the first of the groupings that have the same keys.
func distinctSets(sets [][]int) [][]int {
	seen := map[string]bool{}
	return slices.DeleteFunc(sets, func(set []int) bool {
		keys := fmt.Sprint(slices.Compact(slices.Sorted(slices.Values(set))))
		repeated := seen[keys]
		seen[keys] = true
		return repeated
	})
}

// hasKeys is false for the () of GROUP BY ().
func hasKeys(item ast.GroupItem) bool {
	if row, ok := item.X.(*ast.RowExpr); ok {
		return len(row.Items) > 0
	}
	return item.X != nil || len(item.Nested) > 0 || len(item.Sets) > 1 || len(slices.Concat(item.Sets...)) > 0
}

// isGrouping says whether a call asks which of the groupings a row is of.
func isGrouping(c *ast.Call) bool {
	name := strings.ToUpper(c.Name.Last())
	return name == "GROUPING" || name == "GROUPING_ID" || name == "GROUP_ID"
}

// maxGroupings bounds how often GROUPING SETS, ROLLUP and CUBE have each row.
const maxGroupings = 4096

// setsOf are the groupings that one element stands for. It may stop when there are more than maxGroupings.
func setsOf(item *ast.GroupItem, keys func(exprs []ast.Expr) []int) (sets [][]int) {
	parts := make([][]int, len(item.Sets))
	for i, s := range item.Sets {
		parts[i] = keys(s)
	}
	switch item.Kind {
	case ast.Rollup:
		for n := len(parts); n >= 0 && len(sets) <= maxGroupings; n-- {
			sets = append(sets, slices.Concat(parts[:n]...))
		}
	case ast.Cube:
		for mask := 1<<min(len(parts), 32) - 1; mask >= 0 && len(sets) <= maxGroupings; mask-- {
			var set []int
			for i, part := range parts {
				if mask>>(len(parts)-1-i)&1 != 0 {
					set = append(set, part...)
				}
			}
			sets = append(sets, set)
		}
	case ast.GroupingSets:
		sets = parts
		for i := range item.Nested {
			sets = append(sets, setsOf(&item.Nested[i], keys)...)
		}
	default:
		sets = [][]int{keys([]ast.Expr{item.X})}
	}
	return sets
}

// cross joins each of a with each of b. It uses the memory of a.
func cross(a, b [][]int) (all [][]int) {
	for _, x := range a {
		if len(b) == 1 {
			all = append(all, append(x, b[0]...))
			continue
		}
		for _, y := range b {
			all = append(all, append(slices.Clone(x), y...))
		}
	}
	return all
}

// expand has each row once for every grouping, with null for the keys that it leaves out. The keys are columns of their own then; behind
// them comes the number of the grouping, and what GROUPING and GROUPING_ID give there.
func (p *pass) expand(r rel, g *grouping, exprs []any) (*logical.Node, []ast.Expr) {
	var ids []ast.Expr
	var idOf []func(set []int) int64
	ids = append(ids, &ast.Symbol{Word: "$grouping"})
	idOf = append(idOf, nil)
	seen := map[string]bool{}
	for _, e := range exprs {
		syntax.Walk(e, func(n ast.Node) bool {
			c, ok := n.(*ast.Call)
			if !ok {
				return true
			}
			if !isGrouping(c) || seen[r.scope.digest(c)] {
				return true
			}
			seen[r.scope.digest(c)] = true
			var of []int
			for _, a := range c.Args {
				d := r.scope.digest(a)
				of = append(of, slices.IndexFunc(g.keys, func(k ast.Expr) bool { return r.scope.digest(k) == d }))
			}
			ids = append(ids, c)
			idOf = append(idOf, func(set []int) (id int64) {
				for _, k := range of {
					id <<= 1
					if !slices.Contains(set, k) {
						id |= 1
					}
				}
				return id
			})
			return true
		})
	}
	in := r.node
	spec := logical.ExpandOp{Types: in.Types(), Keys: slices.Clone(g.columns)}
	for i, set := range g.sets {
		x := logical.Expansion{Keep: make([]bool, len(g.keys))}
		for _, k := range set {
			x.Keep[k] = true
		}
		x.IDs = append(x.IDs, int64(i))
		for _, id := range idOf[1:] {
			x.IDs = append(x.IDs, id(set))
		}
		spec.Sets = append(spec.Sets, x)
	}
	n := logical.NewExpand(in, spec, slices.Clone(in.Columns))
	for i, c := range g.columns {
		f := in.Columns[c]
		everywhere := !slices.ContainsFunc(g.sets, func(set []int) bool { return !slices.Contains(set, i) })
		if !everywhere {
			f.Type = f.Type.Nullable()
		}
		if w := in.Windows; w != nil && everywhere {
			moved := *w
			if n.Windows != nil {
				moved = *n.Windows
			}
			for _, m := range []struct {
				was int
				is  *int
			}{{w.Start, &moved.Start}, {w.End, &moved.End}, {w.Time, &moved.Time}} {
				if c == m.was {
					*m.is = len(n.Columns)
				}
			}
			n.Windows = &moved
		}
		g.columns[i] = len(n.Columns)
		n.Columns = append(n.Columns, f)
	}
	for range ids {
		g.columns = append(g.columns, len(n.Columns))
		n.Columns = append(n.Columns, logical.Field{Name: "$id", Type: types.Type{Kind: types.BigInt, NotNull: true}})
	}
	return n, ids
}
