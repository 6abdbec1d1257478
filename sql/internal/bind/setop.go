package bind

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/types"
)

// maxBranches bounds the parts of a UNION, each of which is an edge of the job. Unions of unions may double them with each level.
const maxBranches = 1000

// setOp plans UNION, INTERSECT and EXCEPT.
func (p *pass) setOp(s *ast.SetOp, outer *scope) (*result, error) {
	l, err := p.body(s.L, outer)
	if err != nil {
		return nil, err
	}
	r, err := p.body(s.R, outer)
	if err != nil {
		return nil, err
	}
	if len(l.lifted)+len(r.lifted) > 0 && (!outer.general() || l.hidden != r.hidden) {
		return nil, at(s, "%s with VALUES cannot name columns of the outer query: write SELECT instead of VALUES", s.Op)
	}
	if l.fields != r.fields {
		return nil, at(s, "%s needs as many columns on both sides, and there are %d and %d", s.Op, l.fields, r.fields)
	}
	a, b := p.own(l), p.own(r)
	a, b = p.spelledAlike(a, b, s.Op == "UNION" && l.hidden == 0 && p.spells(p.selecting))
	to := make([]types.Type, len(a.Columns))
	for i := range to {
		x, y := postgres.BranchType(a.Columns[i].Type, s.L, i), b.Columns[i].Type
		t, ok := p.unitedType(x, y)
		if !ok {
			return nil, at(s, "column %d of %s is %v on one side and %v on the other: CAST one of them", i+1, s.Op, x, y)
		}
		t.NotNull = x.NotNull && y.NotNull
		if s.Op != "UNION" {
			t.NotNull = x.NotNull
		}
		to[i] = t
	}
	compared := slices.Clone(to[:l.fields])
	byKeys := p.dialect.postgres && s.Op == "UNION" && l.hidden == 0 && slices.ContainsFunc(compared, postgres.NeedsKey) ||
		slices.ContainsFunc(compared, postgres.IsSpelled)
	if s.Op == "UNION" {
		compared = slices.DeleteFunc(compared, func(t types.Type) bool { return s.All || byKeys && postgres.NeedsKey(t) })
	}
	if err := p.checkKeys(s, s.Op, compared...); err != nil {
		return nil, err
	}
	if a, err = p.cast(a, to, s); err != nil {
		return nil, err
	}
	if b, err = p.cast(b, to, s); err != nil {
		return nil, err
	}
	if s.Op != "UNION" || !s.All {
		a, b = p.withFloatKeys(a, logical.UpTo(len(to))), p.withFloatKeys(b, logical.UpTo(len(to)))
	}
	n := &logical.Node{Kind: logical.KindUnion, Inputs: []*logical.Node{a, b}, Updating: a.Updating || b.Updating}
	for i, c := range a.Columns {
		c.Type, c.Source = to[i], unitedSource(c.Source, b.Columns[i].Source, postgres.IsUntyped(c.Type, s.L, i))
		if c.Time != b.Columns[i].Time {
			c.Time = logical.NoTime
		}
		n.Columns = append(n.Columns, c)
	}
	if s.Op == "UNION" {
		n.Branches = max(1, a.SkipAliases().Branches) + max(1, b.SkipAliases().Branches)
		if n.Branches > maxBranches {
			return nil, at(s, "UNION has more than %d parts, which is the limit: write rows as VALUES, or make several jobs", maxBranches)
		}
		if a.Windows != nil && b.Windows != nil && *a.Windows == *b.Windows {
			n.Windows = a.Windows
		}
		switch ttl := flow.Duration(p.Settings.TTL); {
		case s.All:
		case byKeys:
			n, err = p.distinct(n, l.fields, ttl)
		default:
			n = p.Distinct(n, ttl)
		}
		return &result{node: n, fields: l.fields, lifted: l.lifted, hidden: l.hidden}, err
	}
	kind := logical.Intersect
	if s.Op == "EXCEPT" {
		kind = logical.Except
	}
	if s.All {
		kind++
	}
	spec := &logical.SetOp{Kind: kind, Types: to, TTL: flow.Duration(p.Settings.TTL)}
	n.Kind, n.Updating, n.State.TTLs = logical.KindSetOp, true, []flow.Time{spec.TTL, spec.TTL}
	n.Text = s.Op
	spec.AtEnd = p.Mode.Blocking
	if spec.AtEnd {
		n.EmitAtEnd()
	}
	n.State.Description = fmt.Sprintf(logical.SetOpState, s.Op, a.TableList(), b.TableList())
	for i := range n.Columns {
		n.Columns[i].Time = logical.NoTime
	}
	n.KeyBy(logical.UpTo(len(to)), logical.UpTo(len(to)))
	n.Op, n.MayBlock = spec, p.Mode.Blocking
	return &result{node: n, fields: l.fields, lifted: l.lifted, hidden: l.hidden}, nil
}

// cast has the columns of a step be of other types.
func (p *pass) cast(n *logical.Node, to []types.Type, s ast.Node) (*logical.Node, error) {
	columns, fields := p.Columns(n), make([]logical.Field, len(to))
	sc := &scope{fields: n.Columns}
	for i, t := range to {
		fields[i] = n.Columns[i]
		if logical.SameForm(fields[i].Type, t) {
			continue
		}
		b, err := p.bind(p.converted(ast.At{Start: s.Pos(), End: s.Pos()}, numbered(ast.At{}, i), t), sc)
		if err != nil {
			return nil, err
		}
		columns[i], fields[i].Type = b, t
	}
	return p.Project(n, columns, fields), nil
}

// values plans VALUES: its rows are worked out here.
func (p *pass) values(v *ast.Values) (*result, error) {
	width := len(v.Rows[0])
	bounds := make([][]logical.Bound, len(v.Rows))
	to, calls := make([]types.Type, width), false
	for r, row := range v.Rows {
		if len(row) != width {
			return nil, at(v, "row %d of VALUES has %d values, and the first has %d", r+1, len(row), width)
		}
		for i, e := range row {
			b, err := p.bind(e, &scope{})
			if err != nil {
				return nil, err
			}
			if l, ok := e.(*ast.Literal); ok && l.Kind == ast.Null && !p.dialect.postgres {
				return nil, at(e, "a bare NULL in VALUES has no type: write CAST(NULL AS INT), or the type that you mean")
			}
			bounds[r], calls = append(bounds[r], b), calls || expr.Remotes(b.X) != nil
			if r == 0 {
				to[i] = b.Field.Type
				continue
			}
			t, ok := p.commonType(to[i], b.Field.Type, false)
			if !ok {
				return nil, at(e, "column %d of VALUES is %v, and %v here: CAST one of them", i+1, to[i], b.Field.Type)
			}
			t.NotNull = to[i].NotNull && b.Field.Type.NotNull
			to[i] = t
		}
	}
	fields := make([]logical.Field, width)
	for i, t := range to {
		fields[i] = logical.Field{Name: fmt.Sprintf("EXPR$%d", i), Type: t}
		if p.dialect.postgres {
			fields[i].Name = fmt.Sprintf("column%d", i+1)
		}
	}
	if calls {
		return p.valuesWithCalls(v, bounds, fields)
	}
	rows := make([][]*column.Column, len(bounds))
	one, clocks := &column.Batch{N: 1}, make([]string, width)
	for r := range bounds {
		for i, b := range bounds[r] {
			if !logical.SameForm(b.Field.Type, to[i]) {
				var err error
				if b, err = p.bind(p.converted(ast.At{}, v.Rows[r][i], to[i]), &scope{}); err != nil {
					return nil, err
				}
			}
			value, err := p.evaluate(b, one, v.Rows[r][i])
			if err != nil {
				return nil, err
			}
			rows[r], clocks[i] = append(rows[r], value), cmp.Or(clocks[i], logical.ClockIn(b.X, nil))
		}
	}
	n := logical.NewValues(fields, rows)
	logical.OpOf[logical.ValuesOp](n).Clocks = clocks
	return &result{node: n, fields: width}, nil
}
