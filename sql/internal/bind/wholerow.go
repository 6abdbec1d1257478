package bind

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// This file replaces a table's whole row in PostgreSQL's dialect, as in to_jsonb(t), json_agg(t.*) and count(t.*), by its columns. The
// parser has done so where it knows them.

// rowReaders has for each operation that takes a whole row the one that takes its JSON instead.
var rowReaders = map[string]string{
	"to_json": "to_json", "to_jsonb": "to_jsonb", "row_to_json": "to_json", "JSON ENTRY": "JSON ROW ENTRY",
}

// withWholeRows replaces the whole rows in the select list, HAVING and ORDER BY of s, whose tables are those of sc.
func (p *pass) withWholeRows(s *ast.Select, order *[]ast.OrderItem, sc *scope) (err error) {
	if !p.dialect.postgres {
		return nil
	}
	replace := func(e ast.Expr) ast.Expr {
		x, l := rowOperand(e, sc)
		if l == nil {
			return nil
		}
		present, known := presenceOf(s, l, x)
		switch o, isJSON := e.(*ast.Operation); {
		case !known:
			err = at(x, "a whole row is supported in an outer join only for a table with a primary key: list its columns")
		case !isJSON:
			count := *e.(*ast.Call)
			count.Args = []ast.Expr{present}
			return &count
		case !p.complete: // the error makes the binder begin again with all columns
			err = at(x, "a whole row needs all columns of its table")
		default:
			return &ast.Operation{At: o.At, Name: rowReaders[o.Name], Args: []ast.Expr{rowAsJSON(o.At, l, present)}}
		}
		return e
	}
	found := false
	syntax.Walk([]any{s.Items, s.Having, *order}, func(n ast.Node) bool {
		e, _ := n.(ast.Expr)
		_, l := rowOperand(e, sc)
		_, isQuery := n.(*ast.Query)
		found = found || l != nil
		return !found && !isQuery
	})
	if found {
		syntax.ReplaceIn(&s.Items, replace)
		syntax.ReplaceIn(&s.Having, replace)
		syntax.ReplaceIn(order, replace)
	}
	return err
}

// rowOperand returns the operand of e and its table, if e takes a whole row. A column hides a table of its name.
func rowOperand(e ast.Expr, sc *scope) (x ast.Expr, _ *leaf) {
	switch e := e.(type) {
	case *ast.Operation:
		if rowReaders[e.Name] != "" && len(e.Args) == 1 {
			x = e.Args[0]
		}
	case *ast.Call:
		if e.Name.Last() != "COUNT" || len(e.Args) != 1 || e.Distinct {
			break
		} else if value, ok := e.Args[0].(*ast.Operation); ok && value.Name == "VALUE" {
			x = value.Args[0]
		}
	}
	var name *ast.Name
	switch x := x.(type) {
	case *ast.Star:
		name = x.Table
	case *ast.Ref:
		if _, isColumn, err := sc.lookup(x.Name); !isColumn && err == nil { // binding reports an ambiguous name
			name = &x.Name
		}
	}
	if name == nil || len(name.Parts) != 1 {
		return nil, nil
	}
	i := slices.IndexFunc(sc.leaves, func(l leaf) bool { return l.alias == name.Last() && !l.element && l.scalar == "" && !l.domain })
	if i < 0 {
		return nil, nil
	}
	return x, &sc.leaves[i]
}

// presenceOf returns an expression that is null exactly where an outer join has no row of l. known is false if there is none.
func presenceOf(s *ast.Select, l *leaf, where ast.Node) (_ ast.Expr, known bool) {
	place := ast.At{Start: where.Pos(), End: where.Pos()}
	if !mayPad(s.From) && !slices.ContainsFunc(s.GroupBy, func(g ast.GroupItem) bool { return g.X == nil }) {
		return &ast.Literal{At: place, Kind: ast.Number, Text: "1"}, true
	} else if l.key == nil {
		return nil, false
	}
	return &ast.Ref{At: place, Name: ast.Name{At: place, Parts: []string{l.alias, l.key[0]}}}, true
}

func mayPad(t ast.TableExpr) bool {
	j, ok := t.(*ast.Join)
	return ok && (j.Kind == "LEFT" || j.Kind == "RIGHT" || j.Kind == "FULL" || mayPad(j.L) || mayPad(j.R))
}

// rowAsJSON returns the json of the row of l, which is null where present is.
func rowAsJSON(place ast.At, l *leaf, present ast.Expr) ast.Expr {
	row := &ast.Operation{At: place, Name: "JSON ROW"}
	for _, c := range l.columns {
		if !l.hides(c) {
			column := &ast.Ref{At: place, Name: ast.Name{At: place, Parts: []string{l.alias, c.Name}}}
			row.Args = append(row.Args, &ast.Literal{At: place, Kind: ast.String, Text: c.Name}, column)
		}
	}
	if _, always := present.(*ast.Literal); always {
		return row
	}
	missing := &ast.Is{At: place, X: present, What: "NULL"}
	return &ast.Operation{At: place, Name: "CASE", Args: []ast.Expr{missing, &ast.Literal{At: place}, row}}
}
