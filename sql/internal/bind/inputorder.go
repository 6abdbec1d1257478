package bind

import (
	"fmt"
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

// sortKeyPrefix begins the names of the hidden columns. Its zero byte keeps them apart from the names of users.
const sortKeyPrefix = "$sort key\x00"

func isSortKey(c logical.Field) bool { return strings.HasPrefix(c.Name, sortKeyPrefix) }

// needsOrder reports whether a query without an ORDER BY must keep the order of its input.
func (p *pass) needsOrder(use orderUse, limited bool) bool {
	toClient := use == orderOfFinal && p.Settings.Batch && p.dialect.repeatsNames && !p.needs.onlyVitalOrders
	return p.dialect.postgres && (limited || toClient || use == orderAsKeys)
}

// passesOrder reports whether the rows of s come in the order of its FROM.
func (p *pass) passesOrder(s *ast.Select) bool {
	sorts := func(c *ast.Call) bool {
		over, _ := resolved(s, *c.Over) // binding the call reports the error
		return over.PartitionBy != nil || over.OrderBy != nil
	}
	return !s.Distinct && !p.groups(s) && !slices.ContainsFunc(overCalls([]any{s.Items, s.Qualify}, &scope{}), sorts)
}

// groups reports whether s computes its rows from groups.
func (p *pass) groups(s *ast.Select) bool {
	return len(s.GroupBy) > 0 || s.Having != nil || p.aggregating(s)
}

// inInputOrder returns a copy of c, which is a call of s, that also sorts its rows by input. It returns nil unless the result of c depends
// on the order in which its rows arrive.
func (p *pass) inInputOrder(s *ast.Select, c *ast.Call, input []ast.OrderItem) *ast.Call {
	name, sorted := strings.ToUpper(c.Name.Last()), *c
	lists := (name == "ARRAY_AGG" || name == "LISTAGG") && (len(c.OrderBy) == 0 || c.OrderBy[0].Implied)
	if c.Over == nil {
		if lists {
			sorted.OrderBy = slices.Concat(input, c.OrderBy)
			return &sorted
		}
		return nil
	}
	over, err := resolved(s, *c.Over)
	switch {
	case err != nil, p.groups(s), over.OrderBy != nil && p.needs.onlyVitalOrders: // binding the call reports the error
		return nil
	case slices.Contains([]string{"ROW_NUMBER", "LAG", "LEAD", "NTILE"}, name):
		over.Frame = nil // they ignore it
	case name == "RANK", name == "DENSE_RANK", name == "PERCENT_RANK", name == "CUME_DIST":
		return nil
	case over.Frame != nil && over.Frame.Rows:
	case over.OrderBy == nil && over.Frame == nil && (lists || name == "FIRST_VALUE" || name == "LAST_VALUE"):
		over.Frame = &ast.Frame{Rows: true, Start: ast.Bound{Unbounded: true}, End: ast.Bound{Unbounded: true, Following: true}}
	default:
		return nil
	}
	over.Window, over.OrderBy = "", slices.Concat(over.OrderBy, input)
	sorted.Over = &over
	return &sorted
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
		needed = needed || ok && p.inInputOrder(s, c, nil) != nil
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

// cte plans a query of WITH. All its readers must see the same rows, also if a LIMIT chooses among equal ones. So if any of them needs its
// sort keys, all get that plan. A name in p.needs records that, which repeats the pass if another reader came first.
func (p *pass) cte(n *named, use orderUse) (*result, error) {
	sorted, planned := fmt.Sprint("\x00order of ", n.cte.Name, n.cte.Pos()), use
	if p.needs.names[sorted] {
		planned = orderAsKeys
	}
	q, err := n.plan.plannedOnce(planned, func(use orderUse) (*result, error) {
		defer func(saved *named) { p.with = saved }(p.with)
		p.with = n.with
		return p.query(n.cte.Query, nil, use)
	})
	switch {
	case err != nil || q.order == nil:
	case use != orderAsKeys:
		q = new(*q)
		q.order = nil
	case p.needs.names != nil:
		p.needs.names[sorted] = true
	}
	return q, err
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
	var add func(e ast.Expr) ast.Expr
	add = func(e ast.Expr) ast.Expr {
		c, _ := e.(*ast.Call)
		if c != nil {
			c = p.inInputOrder(s, c, sc.leaves[i].order)
		}
		if c == nil {
			return nil
		}
		syntax.ReplaceIn(&c.Args, add)
		return c
	}
	for _, part := range []any{&s.Items, &s.Having, &s.Qualify, &order} {
		syntax.ReplaceIn(part, add)
	}
	if forResult {
		return sc.leaves[i].order
	}
	return order
}
