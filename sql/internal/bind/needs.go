package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// needs is the names that a statement has: tables are asked for no other columns.
type needs struct {
	// all says that every column may be needed.
	all   bool
	names map[string]bool
	// history says that the changes of a table matter, also in batch mode.
	history bool
	// onlyVitalOrders says that the order of a subquery is kept only where it chooses rows or values. See inputorder.go.
	onlyVitalOrders bool
}

// of adds what a query names. whole says that all of its columns are seen, so that SELECT * means every one.
func (n *needs) of(q *ast.Query, whole bool) {
	if n.names == nil {
		n.names = map[string]bool{}
	}
	if whole && anyStar(q.Body) {
		n.all = true
	}
	stars, placed := false, false
	syntax.Walk(q, func(x ast.Node) bool {
		switch x := x.(type) {
		case *ast.Ref:
			for _, p := range x.Name.Parts {
				n.names[p] = true
			}
		case *ast.Operation:
			placed = placed || x.Name == "POSITION"
		case *ast.Descriptor:
			for _, c := range x.Columns {
				n.names[c.Last()] = true
			}
		case *ast.Unnest:
			if column := x.ScalarColumn(); column != "" {
				n.names[column] = true
			}
		case *ast.ModelArg: // the names of a model's outputs depend on those of all columns
			n.all = true
		case *ast.Star:
			stars = true
			if x.Table != nil { // it may be a ROW
				for _, p := range x.Table.Parts {
					n.names[p] = true
				}
			}
		case *ast.Join:
			n.all = n.all || x.Natural
			for _, c := range x.Using {
				n.names[c] = true
			}
		case *ast.SetOp: // rows are compared as they are
			n.all = n.all || !(x.Op == "UNION" && x.All) && anyStar(x)
			placed = placed || anyStar(x)
		case *ast.Select:
			n.all = n.all || x.Distinct && anyStar(x)
		case *ast.In:
			n.all = n.all || x.Query != nil && anyStar(x.Query.Body)
		case *ast.Subquery:
			n.all = n.all || anyStar(x.Query.Body)
		case *ast.Query:
			placed = placed || slices.ContainsFunc(x.With, func(c ast.CTE) bool { return len(c.Columns) > 0 })
		case *ast.TableRef:
			placed = placed || len(x.Alias.Columns) > 0
		case *ast.Derived:
			placed = placed || len(x.Alias.Columns) > 0
		case *ast.TableFunc:
			if strings.EqualFold(x.Call.Name.Last(), "FROM_CHANGELOG") {
				n.names["op"] = true
			}
			placed = placed || len(x.Alias.Columns) > 0
		}
		return true
	})
	n.all = n.all || stars && placed // columns are told by their places
}

// some is a view's query without the columns that nobody names, and a name for it.
func (n *needs) some(q *ast.Query, name string) (*ast.Query, string) {
	s, ok := q.Body.(*ast.Select)
	if !ok || n.all || s.Distinct || s.Qualify != nil || len(q.OrderBy) > 0 || q.Postgres && setReturning(s.Items, &scope{}) != nil {
		return q, name
	}
	if q.Postgres && groupsByPosition(s) {
		return q, name
	}
	less := *s
	less.Items = nil
	for i, item := range s.Items {
		if _, star := item.X.(*ast.Star); star || n.has(nameOfItem(item, i)) {
			item.Alias = nameOfItem(item, i) // which may be made of its place
			less.Items = append(less.Items, item)
			name += "," + nameOfItem(item, i)
		}
	}
	if len(less.Items) == 0 {
		less.Items = s.Items[:1]
	}
	fewer := *q
	fewer.Body = &less
	return &fewer, name
}

func groupsByPosition(s *ast.Select) (yes bool) {
	syntax.Walk(s.GroupBy, func(n ast.Node) bool {
		o, ok := n.(*ast.Operation)
		yes = yes || ok && o.Name == "POSITION"
		return !yes
	})
	return yes
}

// anyStar says whether a SELECT * gives the columns of a body.
func anyStar(b ast.Body) bool {
	switch b := b.(type) {
	case *ast.Select:
		return slices.ContainsFunc(b.Items, func(i ast.SelectItem) bool { _, ok := i.X.(*ast.Star); return ok })
	case *ast.SetOp:
		return anyStar(b.L) || anyStar(b.R)
	case *ast.Query:
		return anyStar(b.Body)
	}
	return false
}

// has says whether a column may be needed.
func (n *needs) has(column string) bool { return n.all || n.names[column] }

// columns are the definitions that a scan needs: of the table, those that are named, the key and event time; and the physical ones
// among all that these are made of.
func (n *needs) columns(t *ast.CreateTable) (shown, read []ast.ColumnDef) {
	own := needs{all: n.all, names: map[string]bool{}}
	used := func(e ast.Expr) {
		syntax.Walk(e, func(x ast.Node) bool {
			if r, ok := x.(*ast.Ref); ok {
				for _, p := range r.Name.Parts {
					own.names[p] = true
				}
			}
			return true
		})
	}
	if t.Watermark != nil {
		own.names[t.Watermark.Column.Parts[0]] = true
		used(t.Watermark.As)
	}
	if t.PrimaryKey != nil {
		for _, k := range t.PrimaryKey.Columns {
			own.names[k] = true
		}
	}
	for _, c := range t.Columns {
		if n.has(c.Name) || own.names[c.Name] {
			shown = append(shown, c)
		}
	}
	for _, c := range shown {
		own.names[c.Name] = true
		if c.As != nil {
			used(c.As)
		}
	}
	for _, c := range t.Columns {
		if c.As == nil && own.has(c.Name) {
			read = append(read, c)
		}
	}
	return shown, read
}
