package bind

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
)

// named is the queries of WITH that can be seen, the innermost first.
type named struct {
	cte  *ast.CTE
	with *named // what the query itself sees
	next *named
	plan sharedPlan
}

// result is a planned query.
type result struct {
	node *logical.Node
	// fields is how many columns are its own; those behind are for the query around and for ORDER BY.
	fields int
	// lifted are conditions of a join with the query around, which is the left. hidden is how many columns stand behind the query's own
	// for them.
	lifted []ast.Expr
	hidden int
	// ofNoRows is the first column for an outer row that the lifted conditions find no row for; nil for null.
	ofNoRows ast.Expr
	// oneRow says that the query stands for one row for each outer row, whether or not the lifted conditions find it.
	oneRow bool
	// knowsNoRows says that ofNoRows is right: it is nil only if the value is null.
	knowsNoRows bool
	// nullsOfNoRows says that all columns are null for an outer row without partners.
	nullsOfNoRows bool
	// revised says that older releases had another value for ofNoRows.
	revised bool
	// order has the sort keys of a query whose reader has asked for them. The rows are not sorted.
	order []sortKey
}

// columns are the query's own.
func (r *result) columns() []logical.Field { return r.node.Columns[:r.fields] }

// maxDepth bounds how deep queries stand within each other.
const maxDepth = 200

// maxFailures bounds the attempts at one query. Each query around it may try in several ways, which would multiply.
const maxFailures = 32

// query plans a query. outer is what it may name of the query around.
func (p *pass) query(q *ast.Query, outer *scope, use orderUse) (*result, error) {
	if p.givenUp != nil {
		return nil, p.givenUp
	}
	if err := p.Settings.Pool.Check(); err != nil {
		return nil, err
	}
	r, err := p.attempt(q, outer, use)
	if err != nil {
		p.failures[q]++
		if p.failures[q] == maxFailures {
			err = withDistance(err)
			p.givenUp = err
		}
	}
	return r, err
}

// withDistance adds the limit that maxFailures implies. Each query between a column and its use costs one attempt, so the
// last error may be about a column that does exist.
func withDistance(err error) error {
	located, ok := errors.AsType[*ast.Error](err)
	if !ok {
		return err
	}
	noted := *located
	noted.Message += " (a subquery can use the columns of only about 30 queries around it)"
	return &noted
}

// attempt is query without regard to earlier failures.
func (p *pass) attempt(q *ast.Query, outer *scope, use orderUse) (*result, error) {
	if p.depth >= maxDepth {
		return nil, at(q, "queries are nested more than %d deep: turn some into views", maxDepth)
	}
	defer p.inDialect(dialect{q.Postgres, q.RepeatsNames, q.RepeatsNames || q.PaddedChars})()
	p.depth++
	saved := p.with
	defer func() { p.with = saved; p.depth-- }()
	for i := range q.With {
		p.with = &named{cte: &q.With[i], with: p.with, next: p.with}
	}
	skip, limit, err := p.bounds(q)
	if err != nil {
		return nil, err
	}
	if err := p.checkCalls(q); err != nil {
		return nil, err
	}
	limited := limit >= 0 || skip > 0
	matters := limited || use == orderOfFinal && (p.Settings.Batch || p.insertNeeds == nil)
	if inner, ok := q.Body.(*ast.Query); ok && q.OrderBy == nil && matters && onlyOrders(inner) && p.Corrects("ORDER BY in parentheses") {
		whole := *inner
		whole.Offset, whole.Limit = q.Offset, q.Limit
		return p.attempt(&whole, outer, use)
	}
	if use == orderAsKeys && q.OrderBy != nil {
		p.keepsOrders = true
		if !p.standardizesForReader("ORDER BY in a subquery") {
			use = orderUnused
		}
	}
	r, keys, err := p.unsorted(q, outer, use, limited)
	if err != nil {
		return nil, err
	}
	r.order = nil
	if use == orderAsKeys {
		r.order = keys
	}
	if !limited && (keys == nil || use != orderOfFinal) {
		return r, nil
	}
	by := make([]logical.Order, len(keys))
	for i, key := range keys {
		if r.node, by[i], err = p.sortColumn(r.node, key.item, key.column, i > 0); err != nil {
			return nil, err
		}
	}
	if skip > 0 || limit == 0 {
		r.ofNoRows, r.oneRow = nil, false
	}
	r.node, err = p.ordered(q, r, by, skip, limit)
	return r, err
}

// unsorted plans q without its LIMIT, and returns the keys by which its rows are to be sorted.
func (p *pass) unsorted(q *ast.Query, outer *scope, use orderUse, limited bool) (r *result, keys []sortKey, err error) {
	order := q.OrderBy
	if order != nil && use == orderUnused && !limited && !p.groupsByOrder(q) {
		p.ignoreOrder(q, "the rows of a subquery or a view have no order: write it in the outermost query or in the aggregate")
		order = nil
	}
	inherits := q.OrderBy == nil && p.needsOrder(use, limited)
	switch b := q.Body.(type) {
	case *ast.Select:
		return p.selects(b, order, inherits && p.passesOrder(b), outer)
	case *ast.Query:
		if !inherits {
			r, err = p.query(b, outer, orderUnused)
		} else if r, err = p.query(b, outer, orderAsKeys); err == nil {
			keys = r.order
		}
	default:
		r, err = p.body(q.Body, outer)
	}
	if err != nil || order == nil {
		return r, keys, err
	}
	return p.orderOf(r, order)
}

// groupsByOrder reports whether only the ORDER BY of q has an aggregate, which makes one group of all its rows.
func (p *pass) groupsByOrder(q *ast.Query) bool {
	s, ok := q.Body.(*ast.Select)
	if !ok || p.groups(s) {
		return false
	}
	calls, _ := p.aggregates([]any{q.OrderBy}, &scope{}) // binding the SELECT refuses nested aggregates
	return calls != nil && p.standardizes("an aggregate in the ORDER BY of a subquery")
}

// ignoreOrder warns that the ORDER BY of q has no effect, unless it chooses the rows of DISTINCT ON or WITH TIES.
func (p *pass) ignoreOrder(q *ast.Query, why string) {
	if s, ok := q.Body.(*ast.Select); !ok || !q.Postgres || s.Qualify == nil {
		p.IgnoreClause("ORDER BY", why)
	}
}

// onlyOrders reports whether a query in parentheses has an ORDER BY, to which a LIMIT after the parentheses can apply.
func onlyOrders(q *ast.Query) bool {
	if q.Limit != nil || q.Offset != nil {
		return false
	}
	inner, nested := q.Body.(*ast.Query)
	return q.OrderBy != nil || nested && onlyOrders(inner)
}

// body plans what stands between the parts of a set operation.
func (p *pass) body(b ast.Body, outer *scope) (*result, error) {
	switch b := b.(type) {
	case *ast.Select:
		r, _, err := p.selects(b, nil, false, outer)
		return r, err
	case *ast.Query:
		return p.query(b, outer, orderUnused)
	case *ast.SetOp:
		return p.setOp(b, outer)
	case *ast.Values:
		return p.values(b)
	}
	return nil, fmt.Errorf("a query of type %T is not known", b)
}

// bounds are OFFSET and LIMIT; -1 is for no limit.
func (p *pass) bounds(q *ast.Query) (skip, limit int, err error) {
	limit = -1
	for _, x := range []struct {
		e  ast.Expr
		to *int
	}{{q.Offset, &skip}, {q.Limit, &limit}} {
		if x.e == nil {
			continue
		}
		l, ok := x.e.(*ast.Literal)
		if ok && l.Kind == ast.Number {
			*x.to, err = strconv.Atoi(l.Text)
		}
		if !ok || l.Kind != ast.Number || err != nil {
			return 0, 0, at(x.e, "LIMIT and OFFSET take an integer")
		}
	}
	return skip, limit, nil
}

// orderOf finds the columns of ORDER BY among those of a result.
func (p *pass) orderOf(r *result, items []ast.OrderItem) (*result, []sortKey, error) {
	sc := &scope{leaves: []leaf{{columns: r.columns()}}}
	var by []sortKey
	for _, item := range items {
		column, err := ordinal(item.X, r.fields)
		if err != nil {
			return nil, nil, err
		}
		if column < 0 {
			if r.node, column, err = p.extend(r.node, sc, item.X); err != nil {
				return nil, nil, err
			}
		}
		by = append(by, sortKey{item, column})
	}
	return r, by, nil
}

// ordinal is the column that ORDER BY 2 means; -1 for what is no number.
func ordinal(e ast.Expr, columns int) (int, error) {
	l, ok := e.(*ast.Literal)
	if !ok || l.Kind != ast.Number {
		return -1, nil
	}
	n, err := strconv.Atoi(l.Text)
	if err != nil || n < 1 || n > columns {
		return 0, at(e, "ORDER BY %s: there are %d columns", l.Text, columns)
	}
	return n - 1, nil
}

// ordered is a result with an order, of which some rows are left out.
func (p *pass) ordered(q *ast.Query, r *result, by []logical.Order, skip, limit int) (*logical.Node, error) {
	in := r.node
	rowtime := -1
	if len(by) > 0 && !by[0].Desc && in.Columns[by[0].Column].Time == logical.Rowtime {
		rowtime = by[0].Column
	}
	switch {
	case p.Settings.Batch && len(r.lifted) == 0:
		op := &logical.SortOp{Types: in.Types(), By: by, Rowtime: -1, Skip: skip, Limit: limit, AppendOnly: !in.Updating}
		return p.Sort(logical.KindSort, in, by, op), nil
	case limit >= 0 || skip > 0:
		end := math.MaxInt
		if limit >= 0 && limit < math.MaxInt-skip {
			end = skip + limit
		}
		return p.Rank(in, p.liftedColumns(r), by, skip, end, false), nil
	case !by[0].Desc && in.Columns[by[0].Column].Time == logical.Proctime: // the order in which rows come
		return in, nil
	case rowtime >= 0:
		return p.Sort(logical.KindTemporalSort, in, by, &logical.StreamSortOp{Types: in.Types(), By: by, Rowtime: rowtime, Limit: -1}), nil
	case p.dialect.postgres && !p.dialect.repeatsNames: // the query of a table
		p.ignoreOrder(q, "the rows of a table have no order: write it in the queries that read the table")
		return in, nil
	}
	return nil, at(q.OrderBy[0].X, "ORDER BY a column other than the event time needs all rows, and a stream has no end: add LIMIT n, "+
		"order by the rowtime column, or SET 'execution.runtime-mode' = 'batch'")
}

// liftedColumns are those by which rows belong to one row of the query around.
func (p *pass) liftedColumns(r *result) []int {
	return logical.UpTo(r.fields + r.hidden)[r.fields:]
}

// find is the query of WITH by a name; nil for none.
func (p *pass) find(name ast.Name) *named {
	if len(name.Parts) != 1 {
		return nil
	}
	for n := p.with; n != nil; n = n.next {
		if n.cte.Name == name.Parts[0] {
			return n
		}
	}
	return nil
}

// own is a result without the columns that were for ORDER BY only.
func (p *pass) own(r *result) *logical.Node {
	n := r.fields + r.hidden
	if len(r.node.Columns) == n {
		return r.node
	}
	return p.Project(r.node, p.Columns(r.node)[:n], r.node.Columns[:n])
}

// whole is the result of a query: of one that ends and is run as such, the rows that are left in the end.
func (p *pass) whole(r *result) *logical.Node {
	in := p.own(r)
	if !p.Settings.Batch || !in.Updating {
		return in
	}
	return &logical.Node{
		Kind: logical.KindFinal, Inputs: []*logical.Node{in}, Columns: in.Columns, Singleton: true,
		Op:    &logical.StreamSortOp{Types: in.Types(), Rowtime: -1, Limit: -1},
		State: logical.State{Description: fmt.Sprintf(logical.FinalState, in.TableList())},
	}
}
