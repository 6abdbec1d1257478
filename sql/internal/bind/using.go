package bind

import (
	"slices"
	"strconv"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// This file has the columns of a join with USING or NATURAL. Each pair of equal names becomes one column, which * shows first.

// joinedUsing is joined, with the columns of USING once.
func (p *pass) joinedUsing(l, r rel, kind logical.JoinKind, on []ast.Expr, using []string, t *ast.Join) (rel, error) {
	j, err := p.joined(l, r, kind, on, t)
	if err != nil {
		return rel{}, err
	}
	using = p.mergedNames(l.scope, using, t)
	for i := range j.scope.leaves {
		if i >= len(l.scope.leaves) {
			j.scope.leaves[i].merged = append(slices.Clone(j.scope.leaves[i].merged), using...)
		}
	}
	merges := len(using) > 0 && (kind == logical.RightOuter || kind == logical.FullOuter || p.widensKeys(l.scope, r.scope, using))
	right := r.scope.moved(len(l.node.Columns))
	if len(j.scope.leaves) > len(l.scope.leaves) { // the keys that the join has computed come between the two sides
		first := j.scope.leaves[len(l.scope.leaves)].first
		hasStar := (len(using) > 0 || l.scope.star != nil || right.star != nil) && p.selectsStar()
		if first != right.leaves[0].first && (!merges && !hasStar || p.correctsUsing()) {
			right = right.moved(first - right.leaves[0].first)
		}
	}
	if merges {
		return p.eitherSide(j, l.scope, right, kind, using, t)
	}
	j.scope.usingFirst(l.scope, right, using)
	return j, nil
}

// eitherSide has the columns of USING be those of the side that has the row, in joins where the left may lack it, or where the
// left's type is not the common one.
func (p *pass) eitherSide(j rel, left, right *scope, kind logical.JoinKind, using []string, t *ast.Join) (rel, error) {
	both := leaf{first: len(j.node.Columns)}
	for _, name := range using {
		a, _, _ := left.inLeaves([]string{name}, ast.Name{})  // equalColumns has checked the name
		b, _, _ := right.inLeaves([]string{name}, ast.Name{}) // equalColumns has checked the name
		if kind == logical.Inner || kind == logical.LeftOuter {
			value, err := p.bind(widenedKey(a, b, kind, t), &scope{fields: j.node.Columns})
			if err != nil {
				return rel{}, err
			}
			value.Field.Name = name
			j.node, both.columns = p.Append(j.node, value), append(both.columns, value.Field)
			continue
		}
		n, _, err := p.extend(j.node, j.scope, &ast.Call{At: t.At, Name: ast.Name{At: t.At, Parts: []string{"COALESCE"}},
			Args: []ast.Expr{p.mergedValue(j, a, b, t), p.mergedValue(j, b, a, t)}})
		if err != nil {
			return rel{}, err
		}
		f := n.Columns[len(n.Columns)-1]
		f.Name, f.Type = name, withCommonMark(f.Type, j.node.Columns[a.column].Type, j.node.Columns[b.column].Type)
		n.Columns[len(n.Columns)-1].Type = f.Type
		j.node, both.columns = n, append(both.columns, f)
	}
	for i := range j.scope.leaves {
		j.scope.leaves[i].merged = append(slices.Clone(j.scope.leaves[i].merged), using...)
	}
	j.scope.leaves = append(j.scope.leaves, both)
	for k := range using {
		j.scope.star = append(j.scope.star, both.first+k)
	}
	for _, c := range append(slices.Clone(left.all()), right.all()...) {
		if !slices.Contains(using, j.scope.nameAt(c)) {
			j.scope.star = append(j.scope.star, c)
		}
	}
	return j, nil
}

// widensKeys reports whether PostgreSQL gives a column of USING the type of the right side.
func (p *pass) widensKeys(left, right *scope, using []string) bool {
	return p.dialect.postgres && slices.ContainsFunc(using, func(name string) bool {
		a, _, _ := left.inLeaves([]string{name}, ast.Name{})  // equalColumns has checked the name
		b, _, _ := right.inLeaves([]string{name}, ast.Name{}) // likewise
		return postgres.Widens(a.field.Type, b.field.Type)
	}) && p.standardizes("USING of different types")
}

// widenedKey returns the value of a column of USING in an inner or a left join. As in PostgreSQL, an inner join takes it from the
// right if that is a numeric without a precision, and so needs no conversion.
func widenedKey(left, right found, kind logical.JoinKind, t *ast.Join) ast.Expr {
	switch {
	case !postgres.Widens(left.field.Type, right.field.Type):
		return numbered(t.At, left.column)
	case kind == logical.Inner && right.field.Type.Kind == types.Decimal && right.field.Type.Interval != "":
		return numbered(t.At, right.column)
	}
	to := types.Of(right.field.Type.Kind)
	if to.Kind == types.Decimal {
		to.Precision = 0 // a numeric without a precision
	}
	return postgres.Cast(t.At, numbered(t.At, left.column), to)
}

// common are the columns of NATURAL JOIN. One that is ambiguous is among them, so that the join refuses it. One that an
// earlier join has merged is repeated, as in the released plans.
func common(l, r *scope) (names []string) {
	for _, a := range l.leaves {
		for _, c := range a.columns {
			if _, ok, err := r.inLeaves([]string{c.Name}, ast.Name{}); (ok || err != nil) && !a.hides(c) {
				names = append(names, c.Name)
			}
		}
	}
	return names
}

// equalColumns is l.name = r.name.
func equalColumns(l, r *scope, name string, t *ast.Join) (ast.Expr, error) {
	a, ok, err := l.inLeaves([]string{name}, ast.Name{At: t.At})
	if err != nil || !ok {
		return nil, at(t, "USING (%s): the column is missing or ambiguous on the left", name)
	}
	b, ok, err := r.inLeaves([]string{name}, ast.Name{At: t.At})
	if err != nil || !ok {
		return nil, at(t, "USING (%s): the column is missing or ambiguous on the right", name)
	}
	return &ast.Binary{At: t.At, Op: "=", L: place(t.At, 0, a.column), R: place(t.At, 1, b.column)}, nil
}

// usingFirst has * show the columns of USING first, then those of the left, then those of the right.
func (s *scope) usingFirst(left, right *scope, using []string) {
	if len(using) == 0 && left.star == nil && right.star == nil {
		return
	}
	var first, others []int
	for _, name := range using {
		if f, ok, _ := left.inLeaves([]string{name}, ast.Name{}); ok { // equalColumns has checked the name
			first = append(first, f.column)
		}
	}
	for _, c := range append(slices.Clone(left.all()), right.all()...) {
		if !slices.Contains(using, s.nameAt(c)) {
			others = append(others, c)
		}
	}
	s.star = append(first, others...)
}

// nameAt returns the name by which the query knows a column.
func (s *scope) nameAt(column int) string {
	f, _ := (&scope{leaves: s.leaves}).placed(strconv.Itoa(column)) // an unknown column has no name
	return f.field.Name
}

// keepStar lets * show the columns of joined in the order of its left side, where USING has changed that.
func (p *pass) keepStar(left *scope, joined rel) {
	natural := (&scope{leaves: left.leaves}).all()
	if joined.scope.star == nil && !slices.Equal(left.all(), natural) && p.selectsStar() && p.correctsUsing() {
		joined.scope.usingFirst(left, &scope{leaves: joined.scope.leaves[len(left.leaves):]}, nil)
	}
}

func (p *pass) selectsStar() bool { return p.selecting != nil && anyStar(p.selecting.Body) }

// correctsUsing reports whether to plan the columns of USING correctly, where release 0.5 took wrong ones. Ask only if that changes the
// plan. The materialized tables of that release name plan version 3, and have stored the wrong columns, so they keep them.
func (p *pass) correctsUsing() bool {
	if p.Settings.Batch {
		return true
	}
	p.HasStandardClause = true
	if p.Settings.StreamingVersion == contract.StreamingV3 {
		p.IgnoreClause("USING", keptPlanReason)
		return false
	}
	p.NeedsVersion4 = p.NeedsVersion4 || p.Settings.StreamingVersion >= contract.StreamingV4
	return true
}

// refuseDividedKeys refuses a division of a column of USING that is an integer on only one side. PostgreSQL gives the column the common
// type. Here it has the type of either side in the conditions that are pushed down into an inner or a left join.
func (p *pass) refuseDividedKeys(left, right *scope, using []string, kind logical.JoinKind) error {
	if !p.dialect.postgres || p.selecting == nil || kind > logical.LeftOuter {
		return nil
	}
	for _, name := range using {
		a, _, _ := left.inLeaves([]string{name}, ast.Name{})  // equalColumns refuses a wrong name
		b, _, _ := right.inLeaves([]string{name}, ast.Name{}) // likewise
		var division ast.Node
		switch x, y := a.field.Type, b.field.Type; {
		case x.IsWhole() && y.IsNumber() && !y.IsWhole():
			division = divisionOf(name, []any{p.selecting.Body.(*ast.Select).From, p.selecting.Body.(*ast.Select).Where})
		case y.IsWhole() && x.IsNumber() && !x.IsWhole() && kind == logical.Inner:
			division = divisionOf(name, p.selecting.Body.(*ast.Select).Where)
		}
		if division != nil && p.standardizes("USING of different types") {
			return at(division, "the column %s of USING is an integer on only one side, so its division is ambiguous: write it with the "+
				"name of its table", name)
		}
	}
	return nil
}

// divisionOf returns a division in a part of the query that has an unqualified name among its operands, or nil.
func divisionOf(name string, part any) (found ast.Node) {
	syntax.Walk(part, func(n ast.Node) bool {
		if b, ok := n.(*ast.Operation); ok && b.Name == "/" {
			syntax.Walk(b, func(operand ast.Node) bool {
				if ref, ok := operand.(*ast.Ref); ok && slices.Equal(ref.Name.Parts, []string{name}) {
					found = b
				}
				return true
			})
		}
		return found == nil
	})
	return found
}

// mergedNames returns the columns of NATURAL or USING, each once. * shows those of NATURAL in the order of the left side.
func (p *pass) mergedNames(left *scope, using []string, t *ast.Join) (names []string) {
	if t.Natural && p.selectsStar() {
		for _, c := range left.all() {
			names = append(names, left.nameAt(c))
		}
	}
	all := slices.Concat(names, using)
	names = nil
	for _, name := range all {
		if slices.Contains(using, name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// mergedValue names a column of USING. A char(n) loses its padding if the other side is text, as in PostgreSQL's common type.
func (p *pass) mergedValue(j rel, own, other found, t *ast.Join) ast.Expr {
	x, y := j.node.Columns[own.column].Type, j.node.Columns[other.column].Type
	isText := y.IsText() && y.Mark() == "" && y.Length == types.MaxLength
	if x.Mark() == types.PostgresChar && isText && p.standardizes("USING of different types") {
		return &ast.Operation{At: t.At, Name: "CAST", Args: []ast.Expr{numbered(t.At, own.column)}, To: types.Of(types.Varchar)}
	}
	return numbered(t.At, own.column)
}
