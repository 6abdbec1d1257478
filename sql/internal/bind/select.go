package bind

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// rel is a step and the tables whose columns it has.
type rel struct {
	node  *logical.Node
	scope *scope
}

// selects plans one SELECT, with the ORDER BY behind it, which may name what SELECT does not return. inherits says that its
// rows keep the order of a sorted subquery in FROM.
func (p *pass) selects(s *ast.Select, order []ast.OrderItem, inherits bool, outer *scope) (*result, []sortKey, error) {
	if s.From == nil && s.Where != nil {
		return nil, nil, at(s.Where, "WHERE needs a FROM clause")
	}
	pool := p.withImpliedKeys(syntax.Conjuncts(s.Where))
	done := p.asks(s, order, &pool)
	around, selecting := p.alive, p.selecting
	defer func() { p.alive, p.selecting = around, selecting }()
	p.selecting = &ast.Query{Body: s, OrderBy: order}
	var err error
	if p.alive, err = p.lifetimes(s); err != nil {
		return nil, nil, err
	}
	p.askForOrder(s, order, inherits)
	r, err := p.from(s.From, &pool, outer)
	done()
	if err != nil {
		return nil, nil, err
	}
	if err := unambiguous(s.Where, r.scope); err != nil {
		return nil, nil, err
	}
	tables, own := r.scope, *s
	s = &own
	if err := p.withWholeRows(s, &order, r.scope); err != nil {
		return nil, nil, err
	}
	order = p.inheritOrder(s, order, inherits, r.scope)
	p.unifySubqueries(r, slices.Concat(pool, syntax.Conjuncts(s.Having)), &pool, &s.Items, &s.GroupBy, &s.Having, &s.Qualify, &order)
	var lifted []ast.Expr
	for _, c := range pool {
		if err := p.noAggregate(c, "WHERE"); err != nil {
			return nil, nil, err
		}
		if outer != nil && !outer.general() && !syntax.HasQuery(c) && r.scope.correlated(c) {
			lifted = append(lifted, c)
			continue
		}
		if r, err = p.restrict(r, c); err != nil {
			return nil, nil, err
		}
	}
	items, err := p.items(s.Items, r.scope)
	if err != nil {
		return nil, nil, err
	}
	if p.dialect.postgres {
		if s.GroupBy, err = groupedByAliases(s.GroupBy, items, r.scope); err != nil {
			return nil, nil, err
		}
	}
	order = slices.Clone(order)
	for i := range order { // an alias or a place stands for what it names
		if order[i].X, err = aliased(order[i].X, items, r.scope); err != nil {
			return nil, nil, err
		}
	}
	r, lifted, refs, err := p.lift(lifted, r, items)
	if err != nil {
		return nil, nil, err
	}
	qualify := withAliases(s.Qualify, items, r.scope)
	exprs := []any{s.Having, qualify}
	for _, i := range items {
		exprs = append(exprs, i.X)
	}
	for _, o := range order {
		exprs = append(exprs, o.X)
	}
	if r, err = p.group(s, r, exprs, refs); err != nil {
		return nil, nil, err
	}
	for _, c := range syntax.Conjuncts(s.Having) {
		if r, err = p.restrict(r, c); err != nil {
			return nil, nil, err
		}
	}
	if r, err = p.overs(s, r, exprs, refs); err != nil {
		return nil, nil, err
	}
	for _, c := range syntax.Conjuncts(qualify) {
		if r, err = p.restrict(r, c); err != nil {
			return nil, nil, err
		}
	}
	out, by, err := p.projected(s, r, items, order, lifted, refs, p.spells(selecting))
	if err != nil {
		return nil, nil, err
	}
	if len(lifted) > 0 && !outer.general() && r.scope.grouped && !slices.ContainsFunc(s.GroupBy, hasKeys) && s.Having == nil {
		if sets := setReturning(items, r.scope); sets != nil {
			return nil, nil, at(sets[0], "a set-returning function is not supported in a correlated aggregation: move it to FROM")
		}
		p.singleGroup(out, s, items, r.scope)
	}
	p.noteUnusedHints()
	p.noteUnusedMultiJoinHints()
	p.noteUnusedTTLs()
	return out, by, p.alive.check(tables)
}

// projected is the end of a SELECT: its items, DISTINCT, and the columns that others need behind them. spells is as in spelled.go.
func (p *pass) projected(
	s *ast.Select, r rel, items []ast.SelectItem, order []ast.OrderItem, lifted, refs []ast.Expr, spells bool,
) (*result, []sortKey, error) {
	r, err := p.expandSets(s, r, items)
	if err != nil {
		return nil, nil, err
	}
	exprs := make([]ast.Expr, 0, len(items)+len(refs)+len(order))
	for _, i := range items {
		exprs = append(exprs, i.X)
	}
	exprs = append(exprs, refs...)
	var by []sortKey
	for _, o := range order {
		d := r.scope.digest(o.X)
		place := slices.IndexFunc(exprs, func(e ast.Expr) bool { return r.scope.digest(e) == d })
		if place < 0 {
			if s.Distinct {
				return nil, nil, at(o.X, "ORDER BY an expression that SELECT DISTINCT does not return: add it to the columns")
			}
			place, exprs = len(exprs), append(exprs, o.X)
		}
		by = append(by, sortKey{o, place})
	}
	if r, err = p.queries(r, exprs); err != nil {
		return nil, nil, err
	}
	r.scope.fields = r.node.Columns
	fields := make([]logical.Field, len(exprs))
	bounds := make([]logical.Bound, len(exprs))
	for i, e := range exprs {
		if bounds[i], err = p.bind(e, r.scope); err != nil {
			return nil, nil, err
		}
		if spells && i < len(items) && postgres.IsVague(bounds[i].Field.Type) {
			if spelled, ok := p.spelled(e, r.scope); ok {
				bounds[i] = spelled
			}
		}
		fields[i] = bounds[i].Field
		if i < len(items) {
			fields[i].Name = nameOfItem(items[i], i)
		}
	}
	if !p.dialect.repeatsNames {
		copy(fields, logical.UniqueNames(fields[:len(items)]))
	}
	n := p.withFloatKeys(p.Project(r.node, bounds, fields), logical.UpTo(len(items) + len(refs))[len(items):])
	if s.Distinct {
		if err := p.checkKeys(s, "DISTINCT", slices.DeleteFunc(n.Types()[:len(items)], postgres.NeedsKey)...); err != nil {
			return nil, nil, err
		}
		if n, err = p.distinct(n, len(items), p.ttl(r)); err != nil {
			return nil, nil, err
		}
	}
	return &result{node: n, fields: len(items), lifted: lifted, hidden: len(refs)}, by, nil
}

// nameOfItem is that of a column of SELECT: its alias, the column's own, or EXPR$ and its place.
func nameOfItem(item ast.SelectItem, place int) string {
	if item.Alias != "" {
		return item.Alias
	}
	if x, ok := item.X.(*ast.Ref); ok {
		return x.Name.Last()
	}
	return fmt.Sprintf("EXPR$%d", place)
}

// items are the expressions of SELECT, with * resolved.
func (p *pass) items(items []ast.SelectItem, sc *scope) ([]ast.SelectItem, error) {
	var all []ast.SelectItem
	for _, item := range items {
		star, ok := item.X.(*ast.Star)
		if !ok {
			all = append(all, item)
			continue
		}
		if star.Table == nil && sc.star != nil {
			for _, c := range sc.star {
				f, _ := (&scope{leaves: sc.leaves}).placed(strconv.Itoa(c)) // which have the names that the query gives
				all = append(all, ast.SelectItem{X: numbered(star.At, c), Alias: f.field.Name})
			}
			continue
		}
		found := false
		for _, l := range sc.leaves {
			if star.Table != nil && len(l.behind(append(slices.Clone(star.Table.Parts), "*"))) != 1 {
				continue
			}
			found = true
			for k, c := range l.columns {
				if star.Table == nil && slices.Contains(l.merged, c.Name) || l.hides(c) {
					continue
				}
				// Elsewhere the name is part of the names of state, and no user sees it.
				if l.element && (p.depth == 1 && p.insertNeeds == nil || p.complete) {
					c.Name = l.alias
				}
				all = append(all, ast.SelectItem{X: numbered(star.At, l.first+k), Alias: c.Name})
			}
		}
		if fields := p.fieldsOf(star, sc); !found && len(fields) > 0 {
			all = append(all, fields...)
			continue
		}
		if !found {
			if star.Table != nil {
				return nil, at(star, "there is no table %s here", strings.Join(star.Table.Parts, "."))
			}
			return nil, at(star, "SELECT * needs a FROM")
		}
	}
	return all, nil
}

// fieldsOf are those of a ROW, for SELECT r.*; none if it is no such column.
func (p *pass) fieldsOf(star *ast.Star, sc *scope) (items []ast.SelectItem) {
	if star.Table == nil {
		return nil
	}
	row, err := p.bind(&ast.Ref{At: star.At, Name: *star.Table}, sc)
	if err != nil { // the caller refuses a name that is neither a table nor a ROW
		return nil
	}
	for _, f := range row.Field.Type.Fields {
		name := *star.Table
		name.Parts = append(slices.Clone(name.Parts), f.Name)
		items = append(items, ast.SelectItem{X: &ast.Ref{At: star.At, Name: name}, Alias: f.Name})
	}
	return items
}

// numbered names a column by its number.
func numbered(at ast.At, column int) ast.Expr {
	return &ast.Ref{At: at, Name: ast.Name{At: at, Parts: []string{"\x00" + strconv.Itoa(column)}}}
}

// aliased is what an expression of ORDER BY stands for: an alias or a place of SELECT, or itself.
func aliased(e ast.Expr, items []ast.SelectItem, sc *scope) (ast.Expr, error) {
	n, err := ordinal(e, len(items))
	if err != nil {
		return nil, err
	}
	if n >= 0 {
		return items[n].X, nil
	}
	if _, alone := e.(*ast.Ref); alone { // the alias comes before a column of that name
		sc = &scope{}
	}
	return withAliases(e, items, sc), nil
}

// withAliases is e with the items of SELECT in place of those of their aliases that are no columns of sc.
func withAliases(e ast.Expr, items []ast.SelectItem, sc *scope) ast.Expr {
	return syntax.ReplaceRefs(e, func(r *ast.Ref) ast.Expr {
		for k, item := range items {
			if len(r.Name.Parts) == 1 && nameOfItem(item, k) == r.Name.Parts[0] && !sc.has(r) {
				return item.X
			}
		}
		return r
	})
}

// restrict keeps the rows for which a condition is true.
func (p *pass) restrict(r rel, c ast.Expr) (rel, error) {
	if n, ok := p.top(r, c); ok {
		return n, nil
	}
	if next, ok, err := p.semi(r, p.inSubquery(c)); ok || err != nil {
		return next, err
	}
	r, err := p.queries(r, []ast.Expr{c})
	if err != nil {
		return r, err
	}
	r.scope.fields = r.node.Columns
	b, err := p.condition(c, r.scope)
	if err != nil {
		return r, err
	}
	r.node = p.Filter(r.node, b)
	return r, nil
}

// extend has an expression as a column: that of n if it is one, else a new one behind the others.
func (p *pass) extend(n *logical.Node, sc *scope, e ast.Expr) (*logical.Node, int, error) {
	sc.fields = n.Columns
	b, err := p.bind(e, sc)
	if err != nil {
		return nil, 0, err
	}
	n, column := p.WithColumn(n, b)
	return n, column, nil
}
