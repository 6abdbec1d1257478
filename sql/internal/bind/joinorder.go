package bind

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// Join reordering, for batch mode: inner joins run in the order in which they are written, except that a table without an
// equality to the tables before it waits until it has one. That avoids cross products. Package rules reorders streaming joins.

// innerJoins is a tree of inner joins, flattened.
type innerJoins struct {
	operands []ast.TableExpr
	scopes   []*scope // of the operands
	on       []onCondition
}

// onCondition is a conjunct of an ON, which sees the operands from ≤ i < to.
type onCondition struct {
	ast.Expr
	from, to int
}

// commutes reports whether the two sides of a join can be joined in any order.
func commutes(t *ast.Join) bool {
	if t.Kind != "COMMA" && t.Kind != "CROSS" && t.Kind != "INNER" || t.Natural || len(t.Using) > 0 {
		return false
	}
	switch r := t.R.(type) {
	case *ast.TableRef:
		return r.AsOf == nil
	case *ast.Derived:
		return !r.Lateral
	case *ast.Join, *ast.ValuesTable:
		return true
	}
	return false
}

func (j *innerJoins) flatten(t ast.TableExpr) {
	join, ok := t.(*ast.Join)
	if !ok || !commutes(join) {
		j.operands = append(j.operands, t)
		return
	}
	from := len(j.operands)
	j.flatten(join.L)
	j.flatten(join.R)
	for _, c := range syntax.Conjuncts(join.On) {
		j.on = append(j.on, onCondition{c, from, len(j.operands)})
	}
}

// joinTree plans a join, and the inner joins below it in an order without needless cross products.
func (p *pass) joinTree(t *ast.Join, pool *[]ast.Expr, outer *scope) (rel, error) {
	var j innerJoins
	if p.Mode.AvoidsCrossProducts && !outer.general() {
		j.flatten(t)
	}
	for _, operand := range append([]ast.TableExpr{t.L, t.R}, j.operands...) {
		if ref, ok := operand.(*ast.TableRef); ok {
			p.joinOperands[ref] = true
		}
	}
	if len(j.operands) < 3 || p.operands[j.operands[0]].node != nil { // or this is a part of the tree that is being joined
		return p.join(t, pool, outer)
	}
	if p.operands == nil {
		p.operands = map[ast.TableExpr]rel{}
	}
	defer func() {
		for _, operand := range j.operands {
			delete(p.operands, operand)
		}
	}()
	for i, operand := range j.operands {
		filters := pool
		if _, nested := operand.(*ast.Join); i > 0 && !nested {
			filters = nil // they are applied when it is joined
		}
		r, err := p.table(operand, filters, outer)
		if err != nil {
			return r, err
		}
		p.operands[operand], j.scopes = r, append(j.scopes, r.scope)
	}
	var where []ast.Expr
	if pool != nil {
		where = *pool
	}
	order := j.order(p, where)
	if slices.IsSorted(order) {
		return p.join(t, pool, outer)
	}
	r, err := p.join(j.tree(t.At, order), pool, outer)
	if err == nil {
		j.restoreLeaves(r.scope, order)
	}
	return r, err
}

// owners returns the operands whose columns an expression names. all says that each name has one, and unique that none has
// several.
func (j *innerJoins) owners(e ast.Expr) (owners []int, all, unique bool) {
	all, unique = true, true
	syntax.Walk(e, func(n ast.Node) bool {
		if ref, ok := n.(*ast.Ref); ok {
			before := len(owners)
			for i, s := range j.scopes {
				if s.has(ref) {
					owners = append(owners, i)
				}
			}
			all, unique = all && len(owners) > before, unique && len(owners) <= before+1
		}
		return true
	})
	slices.Sort(owners)
	return slices.Compact(owners), all, unique
}

// order returns the operands in the order in which to join them; nil where names might mean other columns in another order.
func (j *innerJoins) order(p *pass, where []ast.Expr) (order []int) {
	conditions := slices.DeleteFunc(slices.Clone(where), func(c ast.Expr) bool { return c == nil || syntax.HasQuery(c) })
	for _, c := range j.on {
		owners, all, _ := j.owners(c.Expr)
		if !all || syntax.HasQuery(c.Expr) || len(owners) > 0 && (owners[0] < c.from || owners[len(owners)-1] >= c.to) {
			return nil
		}
		conditions = append(conditions, p.withImpliedKeys([]ast.Expr{c.Expr})...)
	}
	if slices.ContainsFunc(j.scopes, func(s *scope) bool { return s.star != nil }) {
		return nil
	}
	needs := make([][][]int, len(j.operands)) // of each operand: sets of others, each of which gives it a join key
	for _, c := range conditions {
		_, all, unique := j.owners(c)
		if !unique {
			return nil
		}
		if eq, ok := c.(*ast.Binary); ok && all && (eq.Op == "=" || eq.Op == "IS NOT DISTINCT FROM") {
			l, _, _ := j.owners(eq.L)
			r, _, _ := j.owners(eq.R)
			for _, sides := range [][2][]int{{l, r}, {r, l}} {
				if one, others := sides[0], sides[1]; len(one) == 1 && len(others) > 0 {
					needs[one[0]] = append(needs[one[0]], others)
				}
			}
		}
	}
	joined, rest := make([]bool, len(j.operands)), logical.UpTo(len(j.operands))
	ready := func(others []int) bool { return !slices.ContainsFunc(others, func(i int) bool { return !joined[i] }) }
	for len(rest) > 0 {
		next := max(0, slices.IndexFunc(rest, func(i int) bool { return slices.ContainsFunc(needs[i], ready) }))
		order, joined[rest[next]] = append(order, rest[next]), true
		rest = slices.Delete(rest, next, next+1)
	}
	return order
}

// tree joins the operands in an order. Each condition of ON goes to the first join that has all its columns.
func (j *innerJoins) tree(at ast.At, order []int) *ast.Join {
	joins, left := make([]*ast.Join, len(order)), j.operands[order[0]]
	for n := 1; n < len(order); n++ {
		joins[n] = &ast.Join{At: at, Kind: "INNER", L: left, R: j.operands[order[n]]}
		left = joins[n]
	}
	for _, c := range j.on {
		owners, _, _ := j.owners(c.Expr)
		n := 1
		for _, i := range owners {
			n = max(n, slices.Index(order, i))
		}
		if joins[n].On == nil {
			joins[n].On = c.Expr
		} else {
			joins[n].On = &ast.Binary{At: at, Op: "AND", L: joins[n].On, R: c.Expr}
		}
	}
	return joins[len(order)-1]
}

// restoreLeaves puts the tables of the joined scope back into the written order, which is that of SELECT *.
func (j *innerJoins) restoreLeaves(s *scope, order []int) {
	parts, rest := make([][]leaf, len(order)), s.leaves
	for _, i := range order {
		n := len(j.scopes[i].leaves)
		parts[i], rest = rest[:n], rest[n:]
	}
	s.leaves = append(slices.Concat(parts...), rest...)
}
