package bind

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// In PostgreSQL's dialect, a query that groups by a table's primary key may also select that table's other columns:
//
//	SELECT u.id, u.name, count(*) FROM users u JOIN orders o ON o.user_id = u.id GROUP BY u.id
//
// This file finds such columns, here u.name. They become further grouping keys, which split no group because the primary key determines
// them. Expressions are compared by their digests (scope.digest).

// keyNames returns the primary key of a table, or nil. scanned are its columns, and aliased the same under the names of its alias.
func keyNames(t *contract.Relation, scan *logical.Node, scanned, aliased []logical.Field) (key []string) {
	if t.Table == nil {
		return nil
	}
	columns := names(logical.Picked(t.Table.Columns, t.Key))
	if t.Table.PrimaryKey != nil {
		columns = withKeyMetadata(t).Table.PrimaryKey.Columns
	} else if len(columns) == 0 && len(scan.UniqueKeys) > 0 { // a materialized table of the same job
		for _, k := range scan.UniqueKeys[0] {
			columns = append(columns, scan.Columns[k].Name)
		}
	}
	for _, name := range columns {
		i := slices.IndexFunc(scanned, func(f logical.Field) bool { return f.Name == name })
		if i < 0 {
			return nil
		}
		key = append(key, aliased[i].Name)
	}
	return key
}

// determines reports whether each grouping set includes the whole primary key of the table l. digests are the digests of g.keys.
func (g *grouping) determines(l leaf, sc *scope, digests []string) bool {
	for _, name := range l.key {
		places := l.named(name)
		if len(places) != 1 {
			return false
		}
		k := slices.Index(digests, sc.digest(numbered(ast.At{}, l.first+places[0])))
		if k < 0 || slices.ContainsFunc(g.sets, func(set []int) bool { return !slices.Contains(set, k) }) {
			return false
		}
	}
	return l.key != nil
}

// dependentColumns returns the columns that exprs read outside aggregates and keys, and that the keys determine. It also sets
// g.determined.
func (p *pass) dependentColumns(g *grouping, sc *scope, exprs any) (columns []ast.Expr) {
	if !p.dialect.postgres {
		return nil
	}
	var digests []string
	for _, k := range g.keys {
		digests = append(digests, sc.digest(k))
	}
	tables := slices.DeleteFunc(slices.Clone(sc.leaves), func(l leaf) bool { return !g.determines(l, sc, digests) })
	determined := func(e ast.Node) bool {
		r, ok := e.(*ast.Ref)
		if !ok {
			return false
		}
		f, ok, _ := sc.lookup(r.Name) // binding the name reports the error
		has := func(l leaf) bool { return f.column >= l.first && f.column < l.first+len(l.columns) }
		return ok && !f.outer && slices.ContainsFunc(tables, has)
	}
	for _, k := range g.keys {
		g.determined = append(g.determined, determined(k))
	}
	var visit func(n ast.Node) bool
	visit = func(n ast.Node) bool {
		if q, ok := n.(*ast.Query); ok {
			syntax.Walk(qualifiedOuterRefs(q), visit)
			return false
		}
		if c, ok := n.(*ast.Call); ok && c.Over == nil && p.isAggregate(c) || slices.Contains(digests, sc.digest(n)) {
			return false
		}
		if determined(n) {
			columns, digests = append(columns, n.(ast.Expr)), append(digests, sc.digest(n))
		}
		return true
	}
	if len(tables) > 0 {
		syntax.Walk(exprs, visit)
	}
	return columns
}

// qualifiedOuterRefs returns the references in q whose qualifier is no table of q.
func qualifiedOuterRefs(q *ast.Query) (refs []*ast.Ref) {
	own := map[string]bool{}
	syntax.Walk(q, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.TableRef:
			own[cmp.Or(n.Alias.Name, n.Name.Last())] = true
		case *ast.Derived:
			own[n.Alias.Name] = true
		case *ast.Ref:
			refs = append(refs, n)
		}
		return true
	})
	return slices.DeleteFunc(refs, func(r *ast.Ref) bool { return len(r.Name.Parts) != 2 || own[r.Name.Parts[0]] })
}
