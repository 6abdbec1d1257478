package bind

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// join plans l JOIN r. pool has the conditions of WHERE that are not applied yet, or is nil if none may be applied
// here. A condition that an input or the join applies is removed from it. An inner join takes those that refer to both
// inputs.
func (p *pass) join(t *ast.Join, pool *[]ast.Expr, outer *scope) (rel, error) {
	kind := logical.JoinKinds[t.Kind]
	// WHERE is pushed into the left input unless that is padded with NULLs, and into the right input only in an inner
	// join.
	whereForLeft, whereForRight := pool, pool
	if kind == logical.RightOuter || kind == logical.FullOuter {
		whereForLeft = nil
	}
	if kind != logical.Inner {
		whereForRight = nil
	}
	l, err := p.leftOf(t, whereForLeft, outer)
	if err != nil {
		return rel{}, err
	}
	if r, ok, err := p.dependent(l, t, kind); ok || err != nil {
		if err != nil {
			return rel{}, err
		}
		if err := unambiguous(t.On, r.scope); err != nil {
			return rel{}, err
		}
		p.keepStar(l.scope, r)
		return p.use(r, whereForRight)
	}
	on := p.withImpliedKeys(syntax.Conjuncts(t.On))
	// Conditions of ON may filter the right input, unless the join must keep its rows without a match.
	var onForRight *[]ast.Expr
	if kind == logical.Inner || kind == logical.LeftOuter {
		onForRight = &on
	}
	r, err := p.table(t.R, whereForRight, outer)
	if err != nil {
		return rel{}, err
	}
	if err := cmp.Or(p.apart(l, r, t), unambiguous(t.On, l.scope, r.scope)); err != nil {
		return rel{}, err
	}
	if kind == logical.LeftOuter && pool != nil &&
		slices.ContainsFunc(*pool, func(c ast.Expr) bool { return rejectsNulls(c, l.scope, r.scope) }) {
		kind = logical.Inner // WHERE drops the rows without a match
	}
	using := t.Using
	if t.Natural {
		using = common(l.scope, r.scope)
	}
	if err := cmp.Or(refuseSpelledKeys(t, using, l.scope, r.scope), p.refuseDividedKeys(l.scope, r.scope, using, kind)); err != nil {
		return rel{}, err
	}
	if len(using) > 0 {
		l, r = p.narrow(l), p.narrow(r)
	}
	for _, name := range using {
		eq, err := equalColumns(l.scope, r.scope, name, t)
		if err != nil {
			return rel{}, err
		}
		on = append(on, eq)
	}
	if len(using) == 0 {
		if r, err = p.use(r, onForRight); err != nil {
			return rel{}, err
		}
		if kind == logical.LeftOuter {
			r = p.useQueries(r, onForRight)
		}
		l, r = p.narrow(l), p.narrow(r)
	}
	if kind == logical.Inner && pool != nil {
		both := scope{leaves: append(slices.Clone(l.scope.leaves), r.scope.moved(len(l.node.Columns)).leaves...)}
		on = append(on, take(pool, func(c ast.Expr) bool { return both.has(c) && !syntax.HasQuery(c) })...)
	}
	for i, c := range on {
		if err := p.noAggregate(c, "ON"); err != nil {
			return rel{}, err
		}
		if syntax.HasQuery(c) && kind == logical.Inner && pool != nil { // as good in WHERE
			*pool, on[i] = append(*pool, c), nil
		}
	}
	on = slices.DeleteFunc(on, func(c ast.Expr) bool { return c == nil })
	left := l
	l = p.valuesOfLeft(l, on)
	readsBoth := slices.ContainsFunc(on, func(c ast.Expr) bool { return syntax.HasQuery(c) })
	if readsBoth && p.dialect.postgres && kind == logical.LeftOuter && len(r.scope.leaves) == 1 {
		if r, err = p.joinLaterally(left, t, r.scope.leaves[0].alias); err == nil {
			p.keepStar(left.scope, r)
		}
		return r, err
	}
	if outer != nil {
		if l, on, err = p.correlatedJoin(l, r, on, pool, outer, t); err != nil {
			return rel{}, err
		}
	}
	return p.joinedUsing(l, r, kind, on, using, t)
}

// useQueries filters the right of a LEFT JOIN by those conditions with a query that can be planned without the left. The join refuses others.
func (p *pass) useQueries(r rel, on *[]ast.Expr) rel {
	take(on, func(c ast.Expr) bool {
		if !syntax.HasQuery(c) {
			return false
		}
		next, err := p.restrict(r, c)
		if err == nil {
			r = next
		}
		return err == nil
	})
	return r
}

// valuesOfLeft makes columns of the left of a join of the queries in its conditions that can be planned without the right.
func (p *pass) valuesOfLeft(l rel, on []ast.Expr) rel {
	for i, c := range on {
		if !syntax.HasQuery(c) {
			continue
		}
		on[i] = syntax.Replace(c, func(e ast.Expr) ast.Expr {
			switch e.(type) {
			case *ast.Subquery, *ast.Exists, *ast.In:
				next, err := p.queries(l, []ast.Expr{e})
				if column, _, known := next.scope.knows(e); err == nil && known {
					l = next
					return place(ast.At{Start: e.Pos(), End: e.Pos()}, 0, column)
				}
			}
			return nil
		})
	}
	return l
}

// rejectsNulls says whether a condition is sure not to be true where all columns of the right of a join are null.
func rejectsNulls(c ast.Expr, left, right *scope) bool {
	column := func(e ast.Expr) bool {
		_, ok := e.(*ast.Ref)
		return ok && right.has(e) && !left.has(e)
	}
	switch c := c.(type) {
	case *ast.Binary:
		return strings.Trim(c.Op, "<=>") == "" && (column(c.L) || column(c.R))
	case *ast.Between:
		return column(c.X)
	case *ast.In:
		return c.Query == nil && column(c.X)
	case *ast.Is:
		return c.Not && c.What == "NULL" && column(c.X)
	}
	return false
}

// take removes those of pool that fit, and returns them.
func take(pool *[]ast.Expr, fits func(c ast.Expr) bool) (some []ast.Expr) {
	*pool = slices.DeleteFunc(*pool, func(c ast.Expr) bool {
		if fits(c) {
			some = append(some, c)
			return true
		}
		return false
	})
	return some
}

// apart refuses two tables of one name.
func (p *pass) apart(l, r rel, t *ast.Join) error {
	for _, a := range l.scope.leaves {
		for _, b := range r.scope.leaves {
			if a.alias != "" && a.alias == b.alias {
				return at(t.R, "two tables are called %s: give one of them another name with AS", a.alias)
			}
		}
	}
	return nil
}

// place names a column of a side of a join by its number.
func place(at ast.At, side, column int) ast.Expr {
	return &ast.Ref{At: at, Name: ast.Name{At: at, Parts: []string{fmt.Sprintf("\x00%d.%d", side, column)}}}
}

// equal is one pair of keys of a join.
type equal struct {
	l, r     ast.Expr
	nullSafe bool
}

// joined joins two tables under some conditions.
func (p *pass) joined(l, r rel, kind logical.JoinKind, on []ast.Expr, t ast.Node) (rel, error) {
	lefts, rights := scope{leaves: l.scope.leaves, fields: l.node.Columns, side: 1}, scope{leaves: r.scope.leaves, fields: r.node.Columns, side: 2}
	var equals []equal
	var rest []ast.Expr
	for _, c := range on {
		if b, ok := c.(*ast.Binary); ok && (b.Op == "=" || b.Op == "IS NOT DISTINCT FROM") {
			e := equal{b.L, b.R, b.Op != "="}
			if !lefts.has(b.L) || !rights.has(b.R) {
				e.l, e.r = b.R, b.L
			}
			if lefts.has(e.l) && rights.has(e.r) {
				equals, rest = append(equals, e), append(rest, p.nullChecks(e, &lefts, &rights)...)
				continue
			}
		}
		rest = append(rest, c)
	}
	op := logical.JoinOp{Kind: kind, Hint: p.hintFor(l, r), MultiJoin: p.multiJoinChoice(l, r)}
	ttls := []flow.Time{p.ttl(l), p.ttl(r)}
	for _, e := range equals {
		a, b, err := p.alike(e, &lefts, &rights, t)
		if err != nil {
			return rel{}, err
		}
		var i, k int
		l.node, i = p.floatKey(p.WithColumn(l.node, a))
		r.node, k = p.floatKey(p.WithColumn(r.node, b))
		op.Keys[0], op.Keys[1], op.NullSafe = append(op.Keys[0], i), append(op.Keys[1], k), append(op.NullSafe, e.nullSafe)
	}
	if kind != logical.Inner {
		rest = p.beforeJoin(&l, &r, p.clockAsColumns(&l, &r, kind, rest), logical.LeftSide, logical.RightSide)
	}
	n := len(l.node.Columns)
	right := r.scope.moved(n)
	both := &scope{leaves: append(slices.Clone(l.scope.leaves), right.leaves...), fields: append(slices.Clone(l.node.Columns), r.node.Columns...), offset: n}
	for _, c := range rest {
		b, err := p.condition(c, both)
		if err != nil {
			return rel{}, err
		}
		op.Conditions = append(op.Conditions, b.X)
	}
	var after []expr.Expr
	op.Conditions, after = p.afterJoin(kind == logical.Inner, op.Conditions)
	op.Band = p.band(rest, both, n)
	op.Time = p.WindowJoin(l.node, r.node, op.Keys[0], op.Keys[1])
	if op.Time == nil && kind < logical.Semi {
		op.Time = p.interval(l.node, r.node, on, both, n)
	}
	node := p.Join(l.node, r.node, op, ttls)
	if kind >= logical.Semi {
		return rel{node, l.scope}, nil
	}
	p.retype(both, node)
	return rel{p.Where(logical.DelayWatermarks(node, op.Time), after...), &scope{leaves: both.leaves}}, nil
}

// retype has the leaves of a scope know what has become of their columns.
func (p *pass) retype(s *scope, n *logical.Node) {
	for i := range s.leaves {
		l := &s.leaves[i]
		l.columns = slices.Clone(l.columns)
		for k := range l.columns {
			now := n.Columns[l.first+k]
			l.columns[k].Type, l.columns[k].Time = now.Type, now.Time
		}
	}
}

// alike binds the two sides of an equation as columns of one form, so that equal values have equal bytes.
func (p *pass) alike(e equal, l, r *scope, t ast.Node) (a, b logical.Bound, err error) {
	if a, err = p.bind(e.l, l); err != nil {
		return a, b, err
	}
	if b, err = p.bind(e.r, r); err != nil {
		return a, b, err
	}
	x, y := p.keyType(a.Field, b.Field.Type), p.keyType(b.Field, a.Field.Type)
	if keyed, ok := p.keyedEquation(e, a.Field, b.Field); ok {
		return p.alike(keyed, l, r, t)
	}
	if trimmed, ok := p.trimmedKeys(e, x, y); ok {
		return p.alike(trimmed, l, r, t)
	}
	if err := p.checkJoinKeys(e, x, y, t); err != nil {
		return a, b, err
	}
	if logical.SameForm(x, y) {
		return a, b, nil
	}
	to, ok := p.commonType(x, y, true)
	if !ok {
		return a, b, at(t, "%s = %s: %v and %v cannot be compared: CAST one of them", a.Text, b.Text, x, y)
	}
	if !logical.SameForm(x, to) {
		if a, err = p.bind(p.converted(ast.At{}, e.l, to), l); err != nil {
			return a, b, err
		}
	}
	if !logical.SameForm(y, to) {
		b, err = p.bind(p.converted(ast.At{}, e.r, to), r)
	}
	return a, b, err
}

// nullChecks returns the conditions that a join needs beside the key (a, b) = (c, d). That equation means a = c AND
// b = d, so it is not true if a field is NULL; but as keys the two rows have the same bytes. The key itself stays one
// column, since the state of the join depends on it. Columns of type ROW are equal with their NULLs, as in Flink.
func (p *pass) nullChecks(e equal, left, right *scope) (checks []ast.Expr) {
	list, ok := e.l.(*ast.RowExpr)
	other, sc := e.r, left
	if !ok {
		list, ok = e.r.(*ast.RowExpr)
		other, sc = e.l, right
	}
	if !ok || e.nullSafe || !isListOrLifted(other) {
		return nil
	}
	for _, item := range list.Items {
		if b, err := p.bind(item, sc); err == nil && !b.Field.Type.NotNull { // binding the condition reports the error
			checks = append(checks, &ast.Is{At: list.At, X: item, Not: true, What: "NULL"})
		}
	}
	return checks
}

// isListOrLifted reports whether e is written as a list, or is the column that a correlated subquery computes for its
// side of an equation.
func isListOrLifted(e ast.Expr) bool {
	if ref, ok := e.(*ast.Ref); ok {
		return strings.HasPrefix(ref.Name.Parts[0], "\x00")
	}
	_, ok := e.(*ast.RowExpr)
	return ok
}
