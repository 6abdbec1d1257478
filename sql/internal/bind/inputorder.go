package bind

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// This file keeps the ORDER BY of a subquery, a view or a query of WITH for its reader, as PostgreSQL does in practice. Rows have no order
// between operators, so the subquery is not sorted. It passes its sort keys as hidden columns instead. The reader uses them wherever it
// depends on the order of its input: for its result, its LIMIT, an aggregate that lists values, or a window function that counts rows.

// orderUse says what the reader of a query does with the order of its rows.
type orderUse uint8

const (
	orderUnused  orderUse = iota
	orderOfFinal          // the rows are the statement's result
	orderAsKeys           // the reader sorts by result.order
)

// sortKey is an item of ORDER BY, and the column that has its value.
type sortKey struct {
	item   ast.OrderItem
	column int
}

// sortKeyPrefix begins the names of the hidden columns.
const sortKeyPrefix = "$sort key "

func isSortKey(c logical.Field) bool { return strings.HasPrefix(c.Name, sortKeyPrefix) }

// needsOrder reports whether a query without an ORDER BY must keep the order of its input.
func (p *pass) needsOrder(use orderUse, limited bool) bool {
	toClient := use == orderOfFinal && p.Settings.Batch && p.dialect.repeatsNames
	return p.dialect.postgres && (limited || toClient || use == orderAsKeys)
}

// passesOrder reports whether the rows of s come in the order of its FROM.
func (p *pass) passesOrder(s *ast.Select) bool {
	return !s.Distinct && s.Qualify == nil && !p.groups(s)
}

// groups reports whether s computes its rows from groups.
func (p *pass) groups(s *ast.Select) bool {
	return len(s.GroupBy) > 0 || s.Having != nil || p.aggregating(s)
}

// readsOrder reports whether the result of a call depends on the order in which its rows arrive.
func readsOrder(c *ast.Call) bool {
	switch strings.ToUpper(c.Name.Last()) {
	case "ARRAY_AGG", "LISTAGG":
		return c.Over == nil && (len(c.OrderBy) == 0 || c.OrderBy[0].Implied)
	case "ROW_NUMBER", "LAG", "LEAD", "NTILE":
		return c.Over != nil
	}
	return false
}

// askForOrder makes the FROM of s return its sort keys, if it is one table and s needs them. forResult says that the rows of s must have
// that order.
func (p *pass) askForOrder(s *ast.Select, order []ast.OrderItem, forResult bool) {
	switch s.From.(type) {
	case *ast.Derived, *ast.TableRef:
	default:
		return
	}
	if !p.dialect.postgres {
		return
	}
	needed := forResult
	syntax.Walk([]any{s.Items, s.Having, s.Qualify, order}, func(n ast.Node) bool {
		c, ok := n.(*ast.Call)
		needed = needed || ok && readsOrder(c)
		_, subquery := n.(*ast.Query)
		return !needed && !subquery
	})
	p.orderAsked[s.From] = needed
}

// useOfOrder returns what the SELECT that reads t does with its order.
func (p *pass) useOfOrder(t ast.TableExpr) orderUse {
	if p.orderAsked[t] {
		return orderAsKeys
	}
	return orderUnused
}

// sharedPlan has the plans of a view or a query of WITH. Each is nil until a reader needs it.
type sharedPlan struct{ plain, withKeys *result }

// plannedOnce plans a view or a query of WITH. All its readers share one plan, apart from those that get its sort keys.
func (s *sharedPlan) plannedOnce(use orderUse, plan func(orderUse) (*result, error)) (_ *result, err error) {
	if use == orderAsKeys && s.withKeys == nil {
		if s.withKeys, err = plan(use); err != nil {
			return nil, err
		}
	}
	switch {
	case use == orderAsKeys && s.withKeys.order != nil:
		return s.withKeys, nil
	case s.plain != nil:
	case s.withKeys != nil && s.withKeys.order == nil:
		s.plain = s.withKeys
	default:
		s.plain, err = plan(orderUnused)
	}
	return s.plain, err
}

// withSortKeys adds the sort keys of q to r, which is q as a table.
func (p *pass) withSortKeys(r rel, q *result) rel {
	columns, l := logical.UpTo(q.fields), &r.scope.leaves[0]
	for i, key := range q.order {
		f, item := q.node.Columns[key.column], key.item
		f.Name = sortKeyPrefix + strconv.Itoa(i)
		at := ast.At{Start: item.X.Pos(), End: item.X.Pos()}
		item.X = &ast.Ref{At: at, Name: ast.Name{At: at, Parts: []string{f.Name}}}
		columns, l.columns, l.order = append(columns, key.column), append(l.columns, f), append(l.order, item)
	}
	l.places = placesOf(l.columns)
	r.node = p.Pick(q.node, append(columns, p.liftedColumns(q)...))
	return r
}

// inheritOrder adds the order of the table in sc to the calls of s that depend on it, and returns the ORDER BY of s. s must be a copy.
func (p *pass) inheritOrder(s *ast.Select, order []ast.OrderItem, forResult bool, sc *scope) []ast.OrderItem {
	i := slices.IndexFunc(sc.leaves, func(l leaf) bool { return l.order != nil })
	if i < 0 {
		return order
	}
	add := p.inOrder(s, sc.leaves[i].order)
	for _, part := range []any{&s.Items, &s.Having, &s.Qualify, &order} {
		syntax.ReplaceIn(part, add)
	}
	if forResult {
		return sc.leaves[i].order
	}
	return order
}

// inOrder returns a function for syntax.Replace, which adds the order of the input to the calls of s that depend on it.
func (p *pass) inOrder(s *ast.Select, input []ast.OrderItem) func(ast.Expr) ast.Expr {
	grouped := p.groups(s)
	var add func(e ast.Expr) ast.Expr
	add = func(e ast.Expr) ast.Expr {
		c, ok := e.(*ast.Call)
		if !ok || !readsOrder(c) {
			return nil
		}
		sorted := *c
		if c.Over == nil {
			sorted.OrderBy = slices.Concat(input, c.OrderBy)
			return &sorted
		}
		syntax.ReplaceIn(&sorted.Args, add)
		over, err := resolved(s, *c.Over)
		if err != nil || grouped { // binding the call reports the error, and groups have no order
			return &sorted
		}
		over.Window, over.Frame, over.OrderBy = "", nil, slices.Concat(over.OrderBy, input) // these functions ignore the frame
		sorted.Over = &over
		return &sorted
	}
	return add
}
