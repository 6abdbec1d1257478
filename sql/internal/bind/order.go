package bind

import (
	"strings"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/types"
)

func orderBy(item ast.OrderItem, column int) logical.Order {
	last := item.Desc // nulls are lowest
	switch {
	case item.NullsFirst:
		last = false
	case item.NullsLast:
		last = true
	}
	return logical.Order{Column: column, Desc: item.Desc, NullsLast: last}
}

// sortColumn returns how operators sort n by a column that has the value of item. They compare the bytes of packed
// values, so for an ARRAY or a ROW it appends an order key. That also changes their UIDs: older releases kept the
// wrong rows. breaksTies says that item is not the first of its ORDER BY.
func (p *pass) sortColumn(n *logical.Node, item ast.OrderItem, column int, breaksTies bool) (*logical.Node, logical.Order, error) {
	if p.isKeyed(n.Columns[column], true) {
		n, column = p.mappedColumn(n, column, p.sortingKey(n.Columns[column].Source))
	}
	if postgres.IsSpelled(n.Columns[column].Type) {
		n, column = p.groupingColumn(n, column)
	}
	f := n.Columns[column]
	p.typeCheck.checkSorted(item, f)
	o, err := p.ordering(item, logical.Plain(column, f).X)
	if err != nil && breaksTies && !p.dialect.postgres {
		p.IgnoreClause("ORDER BY "+f.Type.Nullable().String(), "the type has no order, so it breaks ties arbitrarily")
		return n, orderBy(item, column), nil
	}
	packed := f.Type.Kind == types.Array || f.Type.Kind == types.Row || p.dialect.postgres && f.Type.Mark() != ""
	if err == nil && !packed || !p.Corrects("ORDER BY "+f.Type.Nullable().String()) {
		return n, orderBy(item, column), nil
	}
	if err != nil {
		return nil, logical.Order{}, err
	}
	n, column = p.WithColumn(n, p.ofExpr(expr.OrderKey(o), item.X, &scope{fields: n.Columns}))
	return n, logical.Order{Column: column}, nil
}

// sortBy is sortColumn for an item that may not be a column yet.
func (p *pass) sortBy(n *logical.Node, sc *scope, item ast.OrderItem, breaksTies bool) (*logical.Node, logical.Order, error) {
	n, column, err := p.extend(n, sc, item.X)
	if err != nil {
		return nil, logical.Order{}, err
	}
	return p.sortColumn(n, item, column, breaksTies)
}

// obeysOrder reports whether a call of an aggregate has an ORDER BY that its plan depends on.
func (p *pass) obeysOrder(c *ast.Call) bool {
	name := strings.ToUpper(c.Name.Last())
	if c.OrderBy == nil || !aggregate.Orderable(name) || p.isRemoteAggregate(c) {
		return false
	}
	constants := 0
	for _, item := range c.OrderBy {
		if _, constant := item.X.(*ast.Literal); constant {
			constants++
			p.IgnoreClause("ORDER BY a constant in "+name, "a number is no position there: name the column")
		}
	}
	return constants < len(c.OrderBy) && p.Corrects("ORDER BY in "+name)
}

// orderKey binds the ORDER BY of an aggregate as one value.
func (p *pass) orderKey(c *ast.Call, sc *scope) (logical.Bound, error) {
	by := make([]expr.Ordering, len(c.OrderBy))
	for i, item := range c.OrderBy {
		b, err := p.bind(item.X, sc)
		if err == nil && p.isKeyed(b.Field, true) {
			b, err = p.bind(p.typeCheck.mapped(p.sortingKey(b.Field.Source), item.X), sc)
		}
		if err != nil {
			return b, err
		}
		p.typeCheck.checkSorted(item, b.Field)
		if by[i], err = p.ordering(item, b.X); err != nil {
			return b, err
		}
	}
	return p.ofExpr(expr.OrderKey(by...), c.OrderBy[0].X, sc), nil
}

// ordering refuses the types that have no order. x is the value of item.
func (p *pass) ordering(item ast.OrderItem, x expr.Expr) (expr.Ordering, error) {
	if k := x.Type().Kind; p.dialect.postgres && (k == types.Array || k == types.Row) { // null elements would sort first
		return expr.Ordering{}, at(item.X, "ORDER BY an array or a row is not supported in PostgreSQL's dialect: order by its elements")
	}
	if p.dialect.postgres && x.Type().Mark() != "" {
		var err error
		if x, err = postgres.SortKey(x); err != nil {
			return expr.Ordering{}, at(item.X, "%s", err)
		}
	}
	if !expr.Sortable(x.Type()) {
		return expr.Ordering{}, at(item.X, "%v cannot be ordered: ORDER BY one of its elements, or CAST it to STRING", x.Type().Nullable())
	}
	return expr.Ordering{X: x, Desc: item.Desc, NullsLast: orderBy(item, 0).NullsLast}, nil
}
