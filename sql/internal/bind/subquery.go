package bind

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// membership is a condition that asks whether a query has a row: EXISTS, IN, = ANY, < ALL and their like.
type membership struct {
	query *ast.Query
	x     []ast.Expr // what is compared with the query's columns
	op    string
	kind  logical.JoinKind
}

// membershipOf reads a condition; nil for others.
func membershipOf(c ast.Expr) *membership {
	m := &membership{op: "=", kind: logical.Semi}
	turn := func() { m.kind = logical.Semi + logical.Anti - m.kind }
	for {
		n, is := c.(*ast.Unary)
		if !is || n.Op != "NOT" {
			break
		}
		c = n.X
		turn()
	}
	switch e := c.(type) {
	case *ast.Exists:
		m.query = e.Query
		return m
	case *ast.In:
		if e.Query == nil {
			return nil
		}
		m.query, m.x = e.Query, []ast.Expr{e.X}
		if e.Not {
			turn()
		}
	case *ast.Quantified:
		m.query, m.x, m.op = e.Query, []ast.Expr{e.X}, e.Op
		if e.All { // no row may have it otherwise
			m.op = map[string]string{"=": "<>", "<>": "=", "<": ">=", ">=": "<", ">": "<=", "<=": ">"}[e.Op]
			turn()
		}
	default:
		return nil
	}
	if row, is := m.x[0].(*ast.RowExpr); is {
		m.x = row.Items
	}
	return m
}

// semi plans a condition that asks whether a query has a row as a join. ok is false for others.
func (p *pass) semi(r rel, c ast.Expr) (out rel, ok bool, err error) {
	m := membershipOf(c)
	if m == nil {
		return r, false, nil
	}
	if r, err = p.queries(r, m.x); err != nil {
		return r, false, err
	}
	sub, err := p.correlated(m.query, r, true, func(sub *result) bool { return len(m.x) == 0 && sub.oneRow })
	if err != nil {
		return r, false, err
	}
	if len(m.x) == 0 && sub.oneRow {
		out, err = p.restrict(r, maker{}.truth(m.kind == logical.Semi))
		return out, err == nil, err
	}
	if len(m.x) > 0 && len(m.x) != sub.fields {
		return r, false, at(c, "%d columns are compared with %d of the query", len(m.x), sub.fields)
	}
	on := slices.Clone(sub.lifted)
	for i, left := range m.x {
		r.scope.fields = r.node.Columns
		a, err := p.bind(left, r.scope)
		if err != nil {
			return r, false, err
		}
		right := place(ast.At{Start: c.Pos(), End: c.Pos()}, 1, i)
		left = p.placeOf(&r, a, left, sub.node.Columns[i].Type)
		eq := ast.Expr(&ast.Binary{Op: m.op, L: left, R: right})
		if m.kind == logical.Anti { // the condition is not true if it is not known whether they are equal
			for _, side := range []struct {
				e       ast.Expr
				notNull bool
			}{{left, a.Field.Type.NotNull}, {right, sub.node.Columns[i].Type.NotNull}} {
				if !side.notNull {
					eq = &ast.Binary{Op: "OR", L: eq, R: &ast.Is{X: side.e, What: "NULL"}}
				}
			}
		}
		on = append(on, eq)
	}
	j, err := p.joined(rel{r.node, &scope{}}, rel{sub.node, &scope{}}, m.kind, on, c)
	if err != nil {
		return r, false, err
	}
	return rel{j.node, r.scope}, true, nil
}

// beside joins r with a query whose columns have no names for it. The columns of r stay where they are; column is the query's first.
func (p *pass) beside(r rel, sub *logical.Node, kind logical.JoinKind, on []ast.Expr, t ast.Node) (out rel, column int, err error) {
	sub = p.Alias(sub, logical.WithoutTimeAttributes(sub.Columns))
	j, err := p.joined(rel{r.node, &scope{}}, rel{sub, &scope{}}, kind, on, t)
	if err != nil {
		return r, 0, err
	}
	if p.revised[queryOf(t)] {
		j.node.State.Revised = true
	}
	column = len(j.node.Columns) - len(j.node.Inputs[1].Columns)
	sc := r.scope.clone()
	sc.fields = j.node.Columns
	for i := range sc.leaves { // the join may have ended event time
		if sc.grouped {
			break
		}
		l := &sc.leaves[i]
		l.columns = slices.Clone(l.columns)
		for k := range l.columns {
			l.columns[k].Time = j.node.Columns[l.first+k].Time
		}
	}
	return rel{j.node, sc}, column, nil
}

// placeOf has an expression of the left of a join as a column named by its place. It is to be compared with the type other.
func (p *pass) placeOf(r *rel, b logical.Bound, e ast.Expr, other types.Type) ast.Expr {
	column := len(r.node.Columns)
	retyped := b.Column >= 0 && b.Field.Source.IsVarchar() != r.node.Columns[b.Column].Source.IsVarchar() // by a cast that computes nothing
	if other.Mark() == types.PostgresChar && p.comparesAsChar(retyped) {
		r.node = p.Append(r.node, b)
	} else {
		r.node, column = p.WithColumn(r.node, b)
	}
	return place(ast.At{Start: e.Pos(), End: e.Pos()}, 0, column)
}

// queries joins r with the queries that stand for values in some expressions. The scope knows them as columns then.
func (p *pass) queries(r rel, exprs []ast.Expr) (rel, error) {
	var err error
	for _, e := range exprs {
		syntax.Walk(e, func(n ast.Node) bool {
			if err != nil {
				return false
			}
			x, is := n.(ast.Expr)
			if !is {
				return true
			}
			if _, _, ok := r.scope.knows(x); ok {
				return false
			}
			switch q := n.(type) {
			case *ast.Subquery:
				r, err = p.scalar(r, q)
			case *ast.Exists:
				r, err = p.marker(r, q, q.Query, nil)
			case *ast.In:
				if in := p.inSubquery(q); in != x {
					if r, err = p.queries(r, []ast.Expr{in}); err == nil {
						column, f, _ := r.scope.knows(in)
						r.scope.learn(q, column, f)
					}
					return false
				}
				if q.Query == nil {
					return true
				}
				if _, row := q.X.(*ast.RowExpr); row {
					r, err = p.quantified(r, q)
				} else if r, err = p.queries(r, []ast.Expr{q.X}); err == nil {
					r, err = p.marker(r, q, q.Query, q)
				}
			case *ast.Quantified:
				r, err = p.quantified(r, q)
			case *ast.Query:
			default:
				return true
			}
			return false
		})
		if err != nil {
			return r, err
		}
	}
	return r, nil
}

// quantified has a comparison with ANY or ALL, or IN of several columns, as a value: the best answer that a row of the query gives.
func (p *pass) quantified(r rel, e ast.Expr) (rel, error) {
	const no, unknown, yes = 0, 1, 2
	m, where := membershipOf(e), ast.At{Start: e.Pos(), End: e.Pos()}
	truth, number := maker{where}.truth, maker{where}.number
	rows, all := &ast.Derived{At: where, Query: m.query, Alias: ast.Alias{Name: "the comparison"}}, truth(true)
	for i, x := range m.x {
		name := "$compared" + strconv.Itoa(i)
		rows.Alias.Columns = append(rows.Alias.Columns, name)
		all = &ast.Binary{At: where, Op: "AND", L: all, R: &ast.Binary{At: where, Op: m.op, L: x, R: &ast.Ref{Name: ast.Name{Parts: []string{name}}}}}
	}
	answer := &ast.Case{Operand: all, Whens: []ast.When{{Cond: truth(true), Then: number(yes)}, {Cond: truth(false), Then: number(no)}}, Else: number(unknown)}
	items := []ast.SelectItem{{X: &ast.Call{At: where, Name: ast.Name{Parts: []string{"MAX"}}, Args: []ast.Expr{answer}}}}
	best := &ast.Subquery{At: where, Query: &ast.Query{At: where, Body: &ast.Select{At: where, Items: items, From: rows}}}
	best.Query.Postgres = p.dialect.postgres // it has the comparison
	p.needDomain[best.Query] = true
	r, err := p.scalar(r, best)
	if err != nil {
		return r, err
	}
	value := &ast.Case{Operand: best, Else: truth(m.kind == logical.Anti), Whens: []ast.When{
		{Cond: number(yes), Then: truth(m.kind == logical.Semi)}, {Cond: number(unknown), Then: &ast.Literal{Kind: ast.Null}},
	}}
	var column int
	if r.node, column, err = p.extend(r.node, r.scope, value); err == nil {
		r.scope.learn(e, column, r.node.Columns[column])
	}
	return r, err
}

// scalar joins r with a query that has one row at most.
func (p *pass) scalar(r rel, q *ast.Subquery) (rel, error) {
	sub, err := p.correlated(q.Query, r, false, func(sub *result) bool { return sub.oneRow && sub.knowsNoRows })
	if err != nil {
		return r, err
	}
	if sub.fields != 1 {
		return r, at(q, "a scalar subquery must have one column, and this has %d", sub.fields)
	}
	if !sub.oneRow && !logical.UniqueBy(sub.node, p.liftedColumns(sub)) {
		if sub, err = p.forAskedKeys(q.Query, r, sub); err != nil {
			return r, err
		}
	}
	n := sub.node
	key := p.liftedColumns(sub)
	spec := &logical.SingleOp{}
	collated := sub.oneRow && slices.ContainsFunc(key, func(k int) bool { return p.isKeyed(n.Columns[k], false) }) // see groupByKeys
	if !logical.UniqueBy(n, key) && !collated {
		for i, k := range key {
			if p.isKeyed(n.Columns[k], false) { // the join finds the rows of all spellings
				n, key[i] = p.groupingColumn(n, k)
			}
		}
		spec.Types, spec.Key, spec.Updating, spec.Batch = n.Types(), key, n.Updating, p.Settings.Batch
		n = p.one(n, spec)
	}
	single := n
	if sub.ofNoRows != nil {
		n, p.revised[q.Query] = p.Append(n, p.there()), p.revised[q.Query] || sub.revised
	}
	r, column, err := p.beside(r, n, logical.LeftOuter, sub.lifted, q)
	if err != nil {
		return r, err
	}
	spec.AskedKeys = askedKeys(r.node, single)
	if sub.ofNoRows != nil {
		found := ast.When{Cond: numbered(q.At, column+len(n.Columns)-1), Then: numbered(q.At, column)}
		var value ast.Expr = &ast.Case{At: q.At, Whens: []ast.When{found}, Else: sub.ofNoRows}
		if postgres.IsSpelled(r.node.Columns[column].Type) {
			value = spelledColumn(&ast.Operation{At: q.At, Name: "CASE", Args: []ast.Expr{found.Cond, found.Then, sub.ofNoRows}})
		}
		if r.node, column, err = p.extend(r.node, &scope{}, value); err != nil {
			return r, err
		}
	}
	r.scope.learn(q, column, r.node.Columns[column])
	return r, nil
}

// there is TRUE: as a column of the right of a LEFT JOIN it tells a row that was found from one of nulls.
func (p *pass) there() logical.Bound { return p.ofExpr(expr.And(), nil, &scope{}) }

// one fails the job if there are two rows of a key.
func (p *pass) one(in *logical.Node, spec *logical.SingleOp) *logical.Node {
	key := spec.Key
	n := &logical.Node{
		Kind: logical.KindSingleValue, Inputs: []*logical.Node{in}, Columns: in.Columns, Updating: in.Updating, UniqueKeys: [][]int{key},
		Op: spec, MayBlock: p.Mode.Blocking,
		State: logical.State{Description: fmt.Sprintf(logical.SingleValueState, in.TableList(), logical.KeyNames(in, key))},
	}
	n.KeyBy(key)
	if len(key) > 0 {
		spec.TTL = flow.Duration(p.Settings.TTL)
		n.State.TTLs = []flow.Time{spec.TTL}
	}
	return n
}

// marker joins r with a query of which only matters whether it has a row, or one that is equal.
func (p *pass) marker(r rel, e ast.Expr, q *ast.Query, in *ast.In) (rel, error) {
	sub, err := p.correlated(q, r, false, func(sub *result) bool { return in == nil && sub.oneRow })
	if err != nil {
		return r, err
	}
	if in != nil && sub.fields != 1 {
		return r, at(in, "IN compares a value with one column, and the query has %d", sub.fields)
	}
	r, column, err := p.mark(r, e, sub, in)
	if err == nil && in != nil {
		r, column, err = p.unknowns(r, sub, in, column)
	}
	if err != nil {
		return r, err
	}
	r.scope.learn(e, column, r.node.Columns[column])
	return r, nil
}

// unknowns has IN be NULL, where it is not TRUE and column says so, if a null may be what it looks for: one in the query, or the value itself if the
// query has a row.
func (p *pass) unknowns(r rel, sub *result, in *ast.In, column int) (rel, int, error) {
	is := func(e ast.Expr) ast.Expr { return &ast.Is{At: in.At, X: e, What: "NULL"} }
	r.scope.fields = r.node.Columns
	x, err := p.bind(in.X, r.scope)
	if err != nil {
		return r, 0, err
	}
	var either ast.Expr
	if !sub.node.Columns[0].Type.NotNull {
		nulls := *sub
		of, err := p.restrict(rel{sub.node, &scope{fields: sub.node.Columns}}, is(numbered(in.At, 0)))
		if err != nil {
			return r, 0, err
		}
		nulls.node = of.node
		var has int
		if r, has, err = p.mark(r, in, &nulls, nil); err != nil {
			return r, 0, err
		}
		either = numbered(in.At, has)
	}
	if !x.Field.Type.NotNull {
		var k, has int
		r.node, k = p.WithColumn(r.node, x)
		if r, has, err = p.mark(r, in, sub, nil); err != nil {
			return r, 0, err
		}
		unknown := &ast.Binary{At: in.At, Op: "AND", L: numbered(in.At, has), R: is(numbered(in.At, k))}
		if either == nil {
			either = unknown
		} else {
			either = &ast.Binary{At: in.At, Op: "OR", L: either, R: unknown}
		}
	}
	found := numbered(in.At, column)
	if either == nil {
		return r, column, nil
	}
	if in.Not {
		found = &ast.Unary{At: in.At, Op: "NOT", X: found}
	}
	value := &ast.Case{At: in.At, Whens: []ast.When{{Cond: found, Then: numbered(in.At, column)}, {Cond: either, Then: &ast.Literal{At: in.At, Kind: ast.Null}}},
		Else: numbered(in.At, column)}
	b, err := p.bind(value, &scope{fields: r.node.Columns})
	if err != nil {
		return r, 0, err
	}
	r.node = p.Append(r.node, b)
	return r, len(r.node.Columns) - 1, nil
}

// mark adds a column that says whether a query has a row, or one that is equal: TRUE or FALSE.
func (p *pass) mark(r rel, e ast.Expr, sub *result, in *ast.In) (rel, int, error) {
	if _, exists := e.(*ast.Exists); exists && sub.oneRow {
		r.node = p.Append(r.node, p.there())
		return r, len(r.node.Columns) - 1, nil
	}
	key, on := p.liftedColumns(sub), slices.Clone(sub.lifted)
	if in != nil {
		key = append([]int{0}, key...)
	}
	// The marker, then the key.
	there := p.there()
	columns, fields := []logical.Bound{there}, []logical.Field{{Name: "$there", Type: there.Field.Type}}
	for _, k := range key {
		columns, fields = append(columns, logical.Plain(k, sub.node.Columns[k])), append(fields, sub.node.Columns[k])
	}
	n := p.withFloatKeys(p.unspelled(p.Project(sub.node, columns, fields)), logical.UpTo(len(columns)))
	n = p.Distinct(n, flow.Duration(p.Settings.TTL))
	for i := range on { // the key has moved
		on[i] = syntax.ReplaceRefs(on[i], func(x *ast.Ref) ast.Expr {
			f, ok := (&scope{side: 2, fields: sub.node.Columns}).placed(strings.TrimPrefix(x.Name.Parts[0], "\x00"))
			if !ok || !strings.HasPrefix(x.Name.Parts[0], "\x001.") {
				return x
			}
			return place(x.At, 1, 1+slices.Index(key, f.column))
		})
	}
	if in != nil {
		b, err := p.bind(in.X, r.scope)
		if err != nil {
			return r, 0, err
		}
		on = append(on, &ast.Binary{At: in.At, Op: "=", L: p.placeOf(&r, b, in.X, sub.node.Columns[0].Type), R: place(in.At, 1, 1)})
	}
	r, column, err := p.beside(r, n, logical.LeftOuter, on, e)
	if err != nil {
		return r, 0, err
	}
	is, err := p.bind(&ast.Is{X: numbered(ast.At{}, column), Not: in == nil || !in.Not, What: "NULL"}, &scope{fields: r.node.Columns})
	if err != nil {
		return r, 0, err
	}
	r.node = p.Append(r.node, is)
	return r, len(r.node.Columns) - 1, nil
}

// askedKeys returns conditions that a row of a scalar subquery must meet to be joined with any outer row. They are the
// filters of the outer query on its join keys, rewritten for the columns of single, which is upstream of the join's right
// input. Several rows for a key are an error only if the key is asked for.
func askedKeys(join, single *logical.Node) (conditions []expr.Expr) {
	if join.Kind != logical.KindJoin || join.PartitionKeys == nil {
		return nil
	}
	left := join.Inputs[0]
	as := make([]expr.Expr, len(left.Columns)) // for each column of left, the column of single that it equals
	for i, l := range join.PartitionKeys[0] {
		c := columnIn(join.Inputs[1], single, join.PartitionKeys[1][i])
		if c >= 0 && single.Columns[c].Type.Nullable().String() == left.Columns[l].Type.Nullable().String() {
			as[l] = &expr.Column{Index: c, Name: single.Columns[c].Name, T: single.Columns[c].Type}
		}
	}
	for n := left; n.Mapping != nil; n = n.Inputs[0] {
		if n.IsFilter() {
			for _, c := range expr.Conjuncts(expr.And(n.Expressions...)) {
				if !logical.Unpushable(c) && !slices.ContainsFunc(expr.Columns(c), func(k int) bool { return as[k] == nil }) {
					conditions = append(conditions, expr.Over(c, as))
				}
			}
		}
		upstream := make([]expr.Expr, len(n.Inputs[0].Columns))
		for k, from := range n.Mapping {
			if from >= 0 && as[k] != nil {
				upstream[from] = as[k]
			}
		}
		as = upstream
	}
	return conditions
}

// columnIn follows a column of n upstream through projections, and returns its position in origin, or -1.
func columnIn(n *logical.Node, origin *logical.Node, column int) int {
	for ; n != origin && column >= 0; n = n.Inputs[0] {
		if n.Mapping == nil {
			return -1
		}
		column = n.Mapping[column]
	}
	return column
}
