package parser

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// query reads [WITH …] body [ORDER BY …] [LIMIT …] [OFFSET …].
func (p *parser) query() *ast.Query {
	p.enter()
	defer p.leave()
	start := p.peek().start
	var with []ast.CTE
	if p.accept("WITH") {
		recursive := p.accept("RECURSIVE")
		for {
			with = append(with, p.cte(recursive))
			if !p.acceptSymbol(",") {
				break
			}
		}
		if recursive {
			p.refuseForwardReferences(with)
		}
	}
	return p.queryFrom(start, with, p.bodyTerm())
}

// queryFrom reads the rest of a query whose first part is there.
func (p *parser) queryFrom(start ast.Pos, with []ast.CTE, first ast.Body) *ast.Query {
	q := &ast.Query{With: with, Body: p.union(first)}
	if p.isWord("ORDER") {
		q.OrderBy = p.orderBy()
	}
	for {
		t, limit, offset := p.peek(), q.Limit, q.Offset
		switch {
		case p.accept("LIMIT"):
			if !p.accept("ALL") {
				q.Limit = p.rowCount()
			}
			if p.isSymbol(",") {
				p.fail(p.peek(), "the number of rows to skip goes in its own clause: LIMIT 10 OFFSET 5")
			}
		case p.accept("OFFSET"):
			q.Offset = p.rowCount()
			p.acceptOne("ROW", "ROWS")
		case p.accept("FETCH"):
			if p.acceptOne("FIRST", "NEXT") == "" {
				p.unexpected("FIRST or NEXT")
			}
			q.Limit = &ast.Literal{At: p.at(p.peek().start), Kind: ast.Number, Text: "1"}
			if !p.isWord("ROW", "ROWS") {
				q.Limit = p.rowCount()
			}
			p.acceptOne("ROW", "ROWS")
			if p.dialect != nil && p.accept("WITH", "TIES") {
				p.dialect.withTies = append(p.dialect.withTies, q)
			} else {
				p.expect("ONLY")
			}
		case p.dialect != nil && t.isWord("FOR") && p.ahead(1).isWord("UPDATE", "SHARE", "NO", "KEY"):
			p.fail(t, "FOR UPDATE and FOR SHARE are not supported: queries read snapshots, and lock no rows")
		default:
			q.At = p.at(start)
			return q
		}
		p.once(replaces(limit, q.Limit), t, "LIMIT or FETCH")
		p.once(replaces(offset, q.Offset), t, "OFFSET")
	}
}

// rowCount reads a number of rows, which is not negative.
func (p *parser) rowCount() ast.Expr {
	if p.dialect != nil {
		return p.dialectRowCount()
	}
	if p.peek().kind == parameter {
		return p.rowCountParameter()
	}
	if p.peek().kind != number {
		p.unexpected("a number of rows")
	}
	return p.literal()
}

func (p *parser) cte(recursive bool) ast.CTE {
	c := ast.CTE{Name: p.ident("a query's")}
	start := p.last - ast.Pos(len(c.Name))
	if p.isSymbol("(") {
		c.Columns = p.names("a column's")
	}
	p.expect("AS")
	if p.dialect != nil && !p.accept("MATERIALIZED") { // it is advice for PostgreSQL's optimizer
		p.accept("NOT", "MATERIALIZED")
	}
	around := p.recursive
	if recursive {
		p.recursive = append(around, c.Name)
	}
	c.Query = p.parenthesizedQuery()
	c.At, p.recursive = p.at(start), around
	return c
}

// refuseRecursion fails if a query of WITH RECURSIVE reads itself. The planner would read a table of that name instead.
func (p *parser) refuseRecursion(table ast.Name) {
	if len(table.Parts) == 1 && slices.Contains(p.recursive, table.Last()) {
		p.refuseNode(table, "WITH RECURSIVE is not supported, and %s reads itself", table.Last())
	}
}

// refuseForwardReferences fails if a query of WITH RECURSIVE reads a later one. The planner would read a table of that name instead.
func (p *parser) refuseForwardReferences(with []ast.CTE) {
	later := map[string]bool{}
	for _, c := range slices.Backward(with) {
		syntax.Walk(c.Query, func(n ast.Node) bool {
			if t, ok := n.(*ast.TableRef); ok && len(t.Name.Parts) == 1 && later[t.Name.Last()] {
				p.refuseNode(t.Name, "WITH RECURSIVE is not supported, and %s reads %s, which follows it: define that first", c.Name, t.Name.Last())
			}
			return true
		})
		later[c.Name] = true
	}
}

// union reads what follows the first part; INTERSECT binds more strongly than UNION and EXCEPT.
func (p *parser) union(l ast.Body) ast.Body {
	l = p.intersect(l)
	for chain := 0; p.isWord("UNION", "EXCEPT", "MINUS"); chain++ {
		if chain > MaxChain {
			p.fail(p.peek(), "more than %d set operations in a row", MaxChain)
		}
		op, all := p.setOp()
		r := p.intersect(p.bodyTerm())
		l = &ast.SetOp{At: p.at(l.Pos()), Op: op, All: all, L: l, R: r}
	}
	return l
}

func (p *parser) intersect(l ast.Body) ast.Body {
	for p.isWord("INTERSECT") {
		op, all := p.setOp()
		r := p.bodyTerm()
		l = &ast.SetOp{At: p.at(l.Pos()), Op: op, All: all, L: l, R: r}
	}
	return l
}

func (p *parser) setOp() (op string, all bool) {
	if op = p.next().upper; op == "MINUS" {
		op = "EXCEPT"
	}
	return op, p.acceptOne("ALL", "DISTINCT") == "ALL"
}

func (p *parser) bodyTerm() ast.Body {
	t := p.peek()
	switch {
	case t.isSymbol("("):
		return p.parenthesizedQuery()
	case t.isWord("SELECT"):
		return p.selectBody()
	case t.isWord("VALUES"):
		return p.values()
	case t.isWord("TABLE"):
		p.next()
		name := p.name("a table's")
		p.refuseRecursion(name)
		at := p.at(t.start)
		return &ast.Select{At: at, Items: []ast.SelectItem{{X: &ast.Star{At: at}}}, From: &ast.TableRef{At: name.At, Name: name}}
	}
	p.unexpected("SELECT, VALUES or a query in parentheses")
	return nil
}

func (p *parser) values() *ast.Values {
	v := &ast.Values{}
	start := p.next().start
	for {
		switch x := p.expr().(type) {
		case *ast.RowExpr:
			v.Rows = append(v.Rows, x.Items)
		default:
			v.Rows = append(v.Rows, []ast.Expr{x})
		}
		if !p.acceptSymbol(",") {
			break
		}
	}
	v.At = p.at(start)
	return v
}

func (p *parser) selectBody() *ast.Select {
	s := &ast.Select{}
	start := p.next().start
	s.Hints = p.hints()
	if (p.dialect == nil || !p.isWord("STREAM")) && p.acceptOne("ALL", "DISTINCT", "STREAM") == "DISTINCT" {
		s.Distinct = true
		p.distinctOn(s)
	}
	if p.dialect != nil && p.isWord("FROM") && !s.Distinct {
		s.Items = []ast.SelectItem{{X: &ast.Literal{At: p.at(start), Kind: ast.Number, Text: "1"}}}
		p.dialect.emptyLists = append(p.dialect.emptyLists, s)
	}
	for more := s.Items == nil; more; more = p.acceptSymbol(",") {
		s.Items = append(s.Items, p.selectItem())
	}
	switch {
	case p.accept("FROM"):
		s.From = p.from()
	case !p.isWord("WHERE", "GROUP", "HAVING", "WINDOW"):
		s.At = p.at(start)
		return s
	case p.dialect == nil:
		p.fail(p.peek(), "%s needs a FROM before it", p.peek().upper)
	default:
		row := &ast.Values{Rows: [][]ast.Expr{{&ast.Literal{Kind: ast.Number, Text: "1"}}}}
		s.From = &ast.ValuesTable{Values: row, Alias: ast.Alias{Name: "$row", Columns: []string{"$row"}}}
	}
	if p.accept("WHERE") {
		s.Where = p.expr()
	}
	if p.accept("GROUP", "BY") {
		s.GroupByDistinct = p.acceptOne("DISTINCT", "ALL") == "DISTINCT"
		if s.GroupBy = p.groupItems(); p.template != nil {
			p.groupByPosition(s)
		}
	}
	if p.accept("HAVING") {
		s.Having = p.expr()
	}
	if p.accept("WINDOW") {
		for {
			t := p.peek()
			name := p.ident("a window's")
			p.expect("AS")
			w := ast.NamedWindow{Name: name, Over: *p.window()}
			p.once(slices.ContainsFunc(s.Windows, func(v ast.NamedWindow) bool { return v.Name == name && replaces(v, w) }), t, "WINDOW "+name)
			s.Windows = append(s.Windows, w)
			if !p.acceptSymbol(",") {
				break
			}
		}
	}
	if p.accept("QUALIFY") {
		s.Qualify = p.expr()
	}
	s.At = p.at(start)
	return s
}

func (p *parser) selectItem() ast.SelectItem {
	if t := p.peek(); t.isSymbol("*") {
		p.next()
		return ast.SelectItem{X: &ast.Star{At: p.at(t.start)}}
	}
	item := ast.SelectItem{X: p.element(), Alias: p.columnAlias()}
	if _, star := item.X.(*ast.Star); star && item.Alias != "" {
		p.ignore("AS "+item.Alias, "the columns of * keep their names")
	}
	return item
}

// columnAlias reads [AS] name. Behind AS, a text in quotes will do.
func (p *parser) columnAlias() string {
	if p.accept("AS") {
		if p.peek().kind == text {
			return p.next().text
		}
		return p.label("a column's")
	}
	if p.aliasFollows() {
		return p.next().text
	}
	return ""
}

func (p *parser) groupItems() []ast.GroupItem {
	items := []ast.GroupItem{p.groupItem()}
	for p.acceptSymbol(",") {
		items = append(items, p.groupItem())
	}
	return items
}

func (p *parser) groupItem() ast.GroupItem {
	p.enter()
	defer p.leave()
	t := p.peek()
	g := ast.GroupItem{}
	switch {
	case p.accept("GROUPING", "SETS"):
		g.Kind = ast.GroupingSets
		p.expectSymbol("(", "")
		for {
			if p.isWord("ROLLUP", "CUBE") || p.isWords("GROUPING", "SETS") {
				g.Nested = append(g.Nested, p.groupItem())
			} else {
				g.Sets = append(g.Sets, p.groupingSet())
			}
			if !p.acceptSymbol(",") {
				break
			}
		}
		p.expectSymbol(")", "or a comma")
	case p.isWord("ROLLUP", "CUBE"):
		g.Kind = ast.Rollup
		if p.next().upper == "CUBE" {
			g.Kind = ast.Cube
		}
		p.expectSymbol("(", "")
		for {
			g.Sets = append(g.Sets, p.groupingSet())
			if !p.acceptSymbol(",") {
				break
			}
		}
		p.expectSymbol(")", "or a comma")
	case t.isSymbol("(") && p.ahead(1).isSymbol(")"):
		g.Kind = ast.GroupingSets
		g.Sets = [][]ast.Expr{p.groupingSet()}
	default:
		g.X = p.expr()
	}
	g.At = p.at(t.start)
	return g
}

// groupingSet reads (), a or (a, b).
func (p *parser) groupingSet() []ast.Expr {
	if p.isSymbol("(") && p.ahead(1).isSymbol(")") {
		p.next()
		p.next()
		return []ast.Expr{}
	}
	x := p.expr()
	if row, ok := x.(*ast.RowExpr); ok {
		return row.Items
	}
	return []ast.Expr{x}
}
