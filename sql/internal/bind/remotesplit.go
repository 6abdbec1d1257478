package bind

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// This file moves calls of workers out of the operators that would block on them, into filters and projections, which do not
// (see logical.Async). Batch jobs have no barriers that could wait, and keep their calls in place.

// callsWorker reports whether an expression calls a scalar function that runs in a worker.
func (p *pass) callsWorker(e ast.Expr) (yes bool) {
	syntax.Walk(e, func(n ast.Node) bool {
		if c, ok := n.(*ast.Call); ok && !yes {
			f, _ := p.Function(c.Name.Last()) // binding the call reports the error
			yes = f.Call != nil
		}
		return !yes
	})
	return yes
}

// afterJoin splits the conditions of a join into its own, and those for a filter downstream. An inner join gives up the conditions
// that call a worker, and later ones that those may guard. With JoinsClock it also gives up those on the clock, which a filter follows.
func (p *pass) afterJoin(inner bool, conditions []expr.Expr) (own, after []expr.Expr) {
	if !inner || p.Settings.Batch {
		return conditions, nil
	}
	called := false
	return logical.Split(conditions, func(c expr.Expr) bool {
		called = called || expr.Remotes(c) != nil
		return (!called || logical.Movable(c)) && (!p.JoinsClock() || !expr.ReadsClock(c))
	})
}

// beforeJoin makes a column of each call in the conditions that reads only one side of a join, and returns the conditions over those
// columns. A call is made for the rows that pass the earlier conditions on its side. It stays in place where an expression that
// reads both sides decides whether it is made.
func (p *pass) beforeJoin(l, r *rel, conditions []ast.Expr, sides ...int) []ast.Expr {
	if p.Settings.Batch || !slices.ContainsFunc(conditions, p.callsWorker) {
		return conditions
	}
	for _, c := range conditions {
		if _, err := p.condition(c, p.sides(*l, *r)); err != nil { // one side alone would accept an ambiguous name
			return conditions // the caller reports it
		}
	}
	for _, side := range sides {
		conditions = p.callsOfSide([]*rel{logical.LeftSide: l, logical.RightSide: r}[side], side, conditions)
	}
	return conditions
}

func (p *pass) callsOfSide(r *rel, side int, conditions []ast.Expr) []ast.Expr {
	conditions = slices.Clone(conditions)
	var guard ast.Expr
	bind := func(e ast.Expr) (logical.Bound, bool) {
		b, err := p.bind(e, &scope{leaves: r.scope.leaves, fields: r.node.Columns, side: side + 1})
		return b, err == nil
	}
	for i, c := range conditions {
		where := ast.At{Start: c.Pos(), End: c.Pos()}
		conditions[i] = syntax.Replace(c, func(e ast.Expr) ast.Expr {
			if !p.callsWorker(e) {
				return e
			}
			guarded := e
			if guard != nil {
				guarded = &ast.Case{At: where, Whens: []ast.When{{Cond: guard, Then: e}}}
			}
			if b, ok := bind(guarded); ok {
				var column int
				r.node, column = p.WithColumn(r.node, b)
				return place(where, side, column)
			}
			if isLazy(e) {
				return e
			}
			return nil
		})
		if b, ok := bind(conditions[i]); !ok || !expr.IsDeterministic(b.X) {
			continue
		} else if guard == nil {
			guard = conditions[i]
		} else {
			guard = &ast.Binary{At: where, Op: "AND", L: guard, R: conditions[i]}
		}
	}
	return conditions
}

// isLazy reports whether an expression may leave some of its operands unevaluated.
func isLazy(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Case:
		return true
	case *ast.Binary:
		return e.Op == "AND" || e.Op == "OR"
	case *ast.Call:
		return slices.Contains([]string{"IF", "IFNULL", "NVL", "COALESCE"}, strings.ToUpper(e.Name.Last()))
	}
	return false
}

// withoutCalls returns a table without the computed columns that call a worker, and what is needed of it then. It keeps those that
// the source needs for its watermarks or its key, and the non-deterministic ones of an updating table, whose rows may be stored.
func (p *pass) withoutCalls(t *contract.Relation, changes bool) (*contract.Relation, *needs) {
	shown, read := p.needs.columns(t.Table)
	var fields []logical.Field
	for _, c := range read {
		fields = append(fields, logical.Field{Name: c.Name, Type: c.Type})
	}
	essential, _ := new(needs).columns(t.Table)
	wanted, table := needs{all: p.needs.all, names: maps.Clone(p.needs.names)}, *t.Table
	for _, c := range shown {
		if p.Settings.Batch || c.As == nil || !p.callsWorker(c.As) || slices.Contains(names(essential), c.Name) {
			continue
		}
		// The column stays in the table, whose binding reports the error.
		if b, err := p.bind(c.As, scopeOfTable(t, fields)); err != nil || changes && !expr.IsDeterministic(b.X) {
			continue
		}
		wanted.of(&ast.Query{Body: &ast.Select{Where: c.As}}, false)
		table.Columns = slices.DeleteFunc(slices.Clone(table.Columns), func(d ast.ColumnDef) bool { return d.Name == c.Name })
	}
	if len(table.Columns) == len(t.Table.Columns) {
		return t, &p.needs
	}
	less := *t
	less.Table = &table
	return &less, &wanted
}

func scopeOfTable(t *contract.Relation, fields []logical.Field) *scope {
	return &scope{leaves: []leaf{{alias: t.Path[len(t.Path)-1], columns: fields, places: placesOf(fields)}}}
}

// withCalls computes the columns that withoutCalls has taken from a scan. The result has the columns shown.
func (p *pass) withCalls(in *logical.Node, t *contract.Relation, shown []ast.ColumnDef) (_ *logical.Node, err error) {
	sc := scopeOfTable(t, in.Columns)
	columns, fields := make([]logical.Bound, len(shown)), make([]logical.Field, len(shown))
	for i, c := range shown {
		if at := slices.IndexFunc(in.Columns, func(f logical.Field) bool { return f.Name == c.Name }); at >= 0 {
			columns[i] = logical.Plain(at, in.Columns[at])
		} else if columns[i], err = p.bind(c.As, sc); err != nil {
			return nil, err
		}
		fields[i] = columns[i].Field
		fields[i].Name, fields[i].Lineage = c.Name, t.Path[len(t.Path)-1]+"."+c.Name
	}
	return p.Project(in, columns, fields), nil
}

// valuesWithCalls plans VALUES that calls workers: a source has the other values and the number of each row, and a projection makes
// the calls. bounds has the values, and fields their common types.
func (p *pass) valuesWithCalls(v *ast.Values, bounds [][]logical.Bound, fields []logical.Field) (*result, error) {
	constants, cases := &ast.Values{At: v.At}, make([]ast.Case, len(fields))
	for r, row := range v.Rows {
		number := &ast.Literal{At: v.At, Kind: ast.Number, Text: strconv.Itoa(r)}
		row = append(slices.Clone(row), number)
		for i, b := range bounds[r] {
			if expr.Remotes(b.X) != nil {
				here := &ast.Binary{At: v.At, Op: "=", L: numbered(v.At, len(fields)), R: number}
				cases[i].Whens = append(cases[i].Whens, ast.When{Cond: here, Then: row[i]})
				row[i] = &ast.Cast{At: v.At, X: &ast.Literal{At: v.At, Kind: ast.Null}, To: fields[i].Type.Nullable()}
			}
		}
		constants.Rows = append(constants.Rows, row)
	}
	source, err := p.values(constants)
	if err != nil {
		return nil, err
	}
	columns := p.Columns(source.node)[:len(fields)]
	for i := range cases {
		if c := &cases[i]; c.Whens != nil {
			c.At, c.Else = v.At, numbered(v.At, i)
			if columns[i], err = p.bind(c, &scope{fields: source.node.Columns}); err != nil {
				return nil, err
			}
		}
	}
	return &result{node: p.Project(source.node, columns, fields), fields: len(fields)}, nil
}
