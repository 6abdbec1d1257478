package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// A query that names columns of the query around it is planned once, for all outer rows, and joined with them. Its conditions on outer
// columns are lifted to that join. What they compare stands behind the query's own columns, and is a key of its groups and limits.
// So an aggregate without GROUP BY has no row for an outer row without partners. That row is made up for exactly where Flink makes up for it.
// Queries that cannot be planned in this way have the general form of domain.go. In PostgreSQL's dialect, so have those
// that would lack a row.

// correlated plans a query that may name the columns of r. anyPairs says that the join above it can take any condition, as it does not
// count on one row of the query for each outer row. makesUp reports whether the caller adds the row of an aggregate without input.
func (p *pass) correlated(q *ast.Query, r rel, anyPairs bool, makesUp func(*result) bool) (*result, error) {
	outer := *r.scope
	outer.rows, outer.anyPairs = r.node, anyPairs && p.rowByRow(q)
	// For an aggregate of no rows, only lifting gives Flink's result.
	if lifts := p.Mode.Decorrelates || !p.rowByRow(q); lifts && !p.needDomain[q] {
		sub, err := p.query(q, &outer, orderUnused)
		lacksRows := err == nil && outer.lacksEmptyGroup && !makesUp(sub) && p.standardizes("a correlated aggregate of no rows")
		p.needDomain[q] = err != nil || lacksRows
		if lacksRows {
			p.shadowed[q] = shadowedNames(p.domainOf(q, r), sub.lifted)
		}
		if !p.needDomain[q] || p.givenUp != nil {
			return sub, err
		}
	}
	outer.domain = p.domainOf(q, r)
	return p.query(q, &outer, orderUnused)
}

// lateral joins l with a query that may name its columns.
func (p *pass) lateral(l rel, x *ast.Derived, kind logical.JoinKind, t *ast.Join) (rel, error) {
	q, err := p.correlated(x.Query, l, true, func(sub *result) bool {
		isValue := sub.fields == 1 && sub.knowsNoRows && (t.On == nil || isTrue(t.On))
		return kind == logical.LeftOuter && sub.oneRow && (sub.nullsOfNoRows || isValue)
	})
	if err != nil {
		return l, err
	}
	table, err := p.under(q, x.Alias, x)
	if err != nil {
		return l, err
	}
	// Flink takes this one form for a query in place of a value.
	scalar := kind == logical.LeftOuter && q.fields == 1 && !p.isNull(q.ofNoRows) && (t.On == nil || isTrue(t.On)) &&
		p.tellsFromNull(table.scope, q.ofNoRows)
	witness := 0 // a column that is null only where the join finds no row
	if scalar && !q.node.Columns[0].Type.NotNull {
		witness = len(table.node.Columns)
		table.node = p.Append(table.node, p.there())
	}
	r, err := p.joined(l, table, kind, append(slices.Clone(q.lifted), syntax.Conjuncts(t.On)...), t)
	if err != nil || !scalar {
		return r, err
	}
	r.node.State.Revised = true
	m, first, columns := maker{x.At}, r.scope.leaves[len(l.scope.leaves)].first, p.Columns(r.node)
	value := m.either(&ast.Is{X: numbered(x.At, first+witness), What: "NULL"}, q.ofNoRows, numbered(x.At, first))
	if columns[first], err = p.bind(value, &scope{fields: r.node.Columns}); err != nil {
		return r, err
	}
	return rel{p.Project(r.node, columns, r.node.Columns), r.scope}, nil
}

func isTrue(e ast.Expr) bool {
	l, ok := e.(*ast.Literal)
	return ok && strings.EqualFold(l.Text, "TRUE")
}

// rowByRow says whether each row of a query's result is made of one row of its FROM, whatever other rows there are.
func (p *pass) rowByRow(q *ast.Query) bool {
	s, ok := q.Body.(*ast.Select)
	return ok && q.Limit == nil && q.Offset == nil && !s.Distinct && !p.groups(s) &&
		len(overCalls([]any{s.Items, s.Qualify}, &scope{})) == 0
}

// aggregating says whether an aggregate is among the items of a SELECT.
func (p *pass) aggregating(s *ast.Select) bool {
	calls, _ := p.aggregates([]any{s.Items}, &scope{}) // binding the SELECT refuses nested aggregates
	return len(calls) > 0
}

// lifting is the conditions of a query on their way to the join with the query around, which is the left of that join.
type lifting struct {
	*pass
	scope  *scope
	fields int        // how many columns of its own the query has
	on     []ast.Expr // columns are named by their place in the join
	refs   []ast.Expr // what stands behind the query's own columns
	err    error
}

// lift turns conditions with the query around into ones of a join with it.
// Items that name outer columns are changed to name copies of them.
func (p *pass) lift(conditions []ast.Expr, r rel, items []ast.SelectItem) (out rel, lifted, refs []ast.Expr, err error) {
	l := &lifting{pass: p, scope: r.scope, fields: len(items)}
	outer := r.scope.outer
	if outer == nil {
		return r, nil, nil, nil
	}
	if outer.general() {
		lifted, refs = outer.domain.lifted(r.scope, len(items))
		return r, lifted, refs, nil
	}
	unequal := slices.ContainsFunc(conditions, func(c ast.Expr) bool { return l.equation(c) == nil })
	if outer.rows != nil && (unequal && !outer.anyPairs || slices.ContainsFunc(items, l.namesOuter)) {
		r, err = l.byValues(conditions, items, r)
		return r, l.on, l.refs, cmp.Or(l.err, err)
	}
	for _, c := range conditions {
		if e := l.equation(c); e != nil {
			l.on = append(l.on, &ast.Binary{At: e.At, Op: e.Op, L: syntax.ReplaceRefs(e.L, l.placed), R: l.hidden(e.At, e.R)})
		} else {
			l.on = append(l.on, syntax.ReplaceRefs(c, l.placed))
		}
	}
	return r, l.on, l.refs, l.err
}

// namesOuter says whether an item has columns of the query around, and neither a query nor an aggregate.
func (l *lifting) namesOuter(item ast.SelectItem) bool {
	return !syntax.HasQuery(item.X) && l.scope.correlated(item.X) && !l.aggregating(&ast.Select{Items: []ast.SelectItem{item}})
}

// equation is a condition as outer = inner; nil for one of another form.
func (l *lifting) equation(c ast.Expr) *ast.Binary {
	b, ok := c.(*ast.Binary)
	if !ok || b.Op != "=" && b.Op != "IS NOT DISTINCT FROM" {
		return nil
	}
	e := *b
	if l.scope.has(e.L) {
		e.L, e.R = e.R, e.L
	}
	ok = l.scope.has(e.R)
	syntax.Walk(e.L, func(n ast.Node) bool {
		if r, is := n.(*ast.Ref); is && l.scope.has(r) {
			ok = false
		}
		return ok
	})
	if !ok {
		return nil
	}
	return &e
}

// hidden puts an expression behind the query's own columns, and names it by its place.
func (l *lifting) hidden(at ast.At, e ast.Expr) ast.Expr {
	d := l.scope.digest(e)
	k := slices.IndexFunc(l.refs, func(x ast.Expr) bool { return l.scope.digest(x) == d })
	if k < 0 {
		k, l.refs = len(l.refs), append(l.refs, e)
	}
	return place(at, 1, l.fields+k)
}

// placed names a column by its place in the join.
func (l *lifting) placed(r *ast.Ref) ast.Expr {
	if f := l.resolve(r); f.outer {
		return withRest(place(r.At, 0, f.column), f.rest)
	}
	return l.hidden(r.At, r)
}

// resolve finds a column of the query or of the query around. It notes errors in l.
func (l *lifting) resolve(r *ast.Ref) found {
	f, ok, err := l.scope.lookup(r.Name)
	switch {
	case err != nil:
	case !ok:
		err = l.unknown(r, l.scope)
	case f.deep:
		err = at(r, "%s belongs to a query too far out: join the tables instead", r.Name.Last())
	case f.outer && l.scope.outer.grouped:
		f.rest = nil
		f.column, _, ok = l.scope.outer.knows(r)
		if !ok {
			err = at(r, "column %s is not in the GROUP BY of the outer query: add it there", r.Name.Last())
		}
	}
	l.err = cmp.Or(l.err, err)
	return f
}

// byValues is for conditions such as inner < outer, by which a row belongs to the groups of several outer rows. It joins r with the
// distinct values that the outer columns have. What is lifted is then that these values are equal.
func (l *lifting) byValues(conditions []ast.Expr, items []ast.SelectItem, r rel) (rel, error) {
	var columns []int // of the query around
	valueOf := func(f found) int {
		if !slices.Contains(columns, f.column) {
			columns = append(columns, f.column)
		}
		return slices.Index(columns, f.column)
	}
	sided := func(ref *ast.Ref) ast.Expr {
		f := l.resolve(ref)
		if !f.outer {
			return withRest(place(ref.At, 0, f.column), f.rest)
		}
		return withRest(place(ref.At, 1, valueOf(f)), f.rest)
	}
	var on []ast.Expr
	for _, c := range conditions {
		on = append(on, syntax.ReplaceRefs(c, sided))
	}
	var naming []int // of items
	for i, item := range items {
		if l.namesOuter(item) {
			naming = append(naming, i)
			syntax.ReplaceRefs(item.X, sided) // which notes its columns
		}
	}
	if l.err != nil {
		return r, l.err
	}
	values := l.distinctValues(r.scope.outer.rows, columns)
	r, first, err := l.beside(r, values, logical.Inner, on, append(on, items[0].X)[0])
	if err != nil {
		return r, err
	}
	for _, i := range naming {
		items[i].Alias = nameOfItem(items[i], i)
		items[i].X = syntax.ReplaceRefs(items[i].X, func(ref *ast.Ref) ast.Expr {
			if f := l.resolve(ref); f.outer {
				return withRest(numbered(ref.At, first+valueOf(f)), f.rest)
			}
			return ref
		})
	}
	l.scope = r.scope
	for k, c := range columns {
		l.on = append(l.on, &ast.Binary{Op: "IS NOT DISTINCT FROM", L: place(ast.At{}, 0, c), R: l.hidden(ast.At{}, numbered(ast.At{}, first+k))})
	}
	return r, nil
}

func withRest(e ast.Expr, rest []string) ast.Expr {
	r := e.(*ast.Ref)
	r.Name.Parts = append(r.Name.Parts, rest...)
	return r
}

// ofNoRows is what an expression over aggregates gives where there is no row: COUNT is 0 then, and all others are null. It is nil for an
// expression that is plainly null. sc knows the aggregates, and zero says which of them are 0.
func (p *pass) ofNoRows(e ast.Expr, sc *scope, zero func(*ast.Call) bool) ast.Expr {
	if c, ok := e.(*ast.Call); ok && p.isAggregate(c) && !zero(c) || syntax.HasQuery(e) {
		return nil
	}
	return syntax.Replace(e, func(e ast.Expr) ast.Expr {
		c, ok := e.(*ast.Call)
		if !ok || !p.isAggregate(c) {
			return nil
		}
		value := &ast.Literal{At: c.At, Kind: ast.Null}
		if zero(c) {
			value.Kind, value.Text = ast.Number, "0"
		}
		_, f, _ := sc.knows(c)
		return &ast.Cast{At: c.At, X: value, To: f.Type.Nullable()}
	})
}

func isCount(c *ast.Call) bool { return strings.EqualFold(c.Name.Last(), "COUNT") }

// counts says whether an aggregate of no rows is 0, and not null.
func counts(c *ast.Call) bool {
	return isCount(c) || strings.EqualFold(c.Name.Last(), "APPROX_COUNT_DISTINCT")
}
