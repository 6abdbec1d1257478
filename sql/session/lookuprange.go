package session

import (
	"context"
	"slices"
	"strconv"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/session/internal/materialized"
	"github.com/weirstream/weir/sql/types"
)

// indexRange is the part of a Lookup that reads an index. The query compares columns with constants, and may sort by columns.
type indexRange struct {
	conditions []comparison
	by         []rowdata.Order
	limit      int // 0 for none
}

// comparison is "column op value", where value is a literal or a parameter.
type comparison struct {
	column int
	op     string
	value  ast.Expr
}

// planRange returns nil unless the query is such a range, and has the first column of an index.
func (l *Lookup) planRange(q *ast.Query, body *ast.Select) *indexRange {
	r := &indexRange{}
	if body.Distinct || body.Where != nil && !r.restrict(l, body.Where) {
		return nil
	}
	if limit, ok := q.Limit.(*ast.Literal); ok {
		r.limit, _ = strconv.Atoi(limit.Text) // the planner reports what is no number
	}
	if q.Limit != nil && (r.limit <= 0 || r.limit > contract.MaxKeys) {
		return nil
	}
	for _, item := range q.OrderBy {
		c := l.column(item.X)
		if c < 0 || !l.isSortable(c) {
			return nil
		}
		r.by = append(r.by, rowdata.Order{Column: c, Desc: item.Desc, NullsLast: nullsLast(item)})
	}
	if !slices.ContainsFunc(l.table.Indexes, r.mayUse) {
		return nil
	}
	return r
}

// nullsLast applies the default, by which nulls are lowest.
func nullsLast(item ast.OrderItem) bool { return item.NullsLast || item.Desc && !item.NullsFirst }

// isSortable reports whether a column is ordered as it is stored, and no alias hides its name in ORDER BY.
func (l *Lookup) isSortable(c int) bool {
	t := l.table.Types[c]
	i := slices.IndexFunc(l.fields, func(f types.Field) bool { return f.Name == l.table.Names[c] })
	return (t.IsExact() || storedAlike(t, t) && t.Mark() == "") && (i < 0 || l.columns[i] == c) && l.sourceType(c).Sorts()
}

func (r *indexRange) mayUse(x materialized.Index) bool {
	first := x.By[0].Column
	return r.limit > 0 && r.by != nil && r.by[0].Column == first ||
		slices.ContainsFunc(r.conditions, func(c comparison) bool { return c.column == first })
}

// restrict adds a condition, and reports whether that consists of comparisons.
func (r *indexRange) restrict(l *Lookup, x ast.Expr) bool {
	compare := func(column ast.Expr, op string, value ast.Expr) bool {
		c := l.column(column)
		if c < 0 || contract.Mirrored[op] == "" || !storedAlike(l.table.Types[c], l.table.Types[c]) || op != "=" && !l.sourceType(c).Sorts() {
			return false
		}
		value = constantFor(l.table.Types[c], value)
		r.conditions = append(r.conditions, comparison{c, op, value})
		return value != nil
	}
	switch x := x.(type) {
	case *ast.Between:
		return !x.Not && !x.Symmetric && compare(x.X, ">=", x.Low) && compare(x.X, "<=", x.High)
	case *ast.Binary:
		if x.Op == "AND" {
			return r.restrict(l, x.L) && r.restrict(l, x.R)
		}
		return compare(x.L, x.Op, x.R)
	}
	return false
}

// fetch returns the stored rows of the result. ok is false if the query needs the planner.
func (r *indexRange) fetch(ctx context.Context, l *Lookup, argument argumentFunc) (rows []byte, ok bool, _ error) {
	var all []contract.Comparison
	for _, c := range r.conditions {
		v, err := l.keyValue(c.value, c.column, argument)
		if v == nil {
			return nil, false, err
		}
		all = append(all, contract.Comparison{Column: c.column, Op: c.op, Value: v})
	}
	return l.table.SelectRange(ctx, all, r.by, r.limit)
}
