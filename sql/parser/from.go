package parser

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
)

// from reads tables that commas part; a comma binds less than JOIN.
func (p *parser) from() ast.TableExpr {
	l := p.joined()
	for p.acceptSymbol(",") {
		r := p.tableTerm()
		if f, ok := r.(*ast.TableFunc); ok && f.Lateral && slices.ContainsFunc(f.Call.Args, isNotLiteral) {
			l = p.joins(&ast.Join{At: p.at(l.Pos()), Kind: "COMMA", L: l, R: r}) // it must stay next to the tables that it reads
			continue
		}
		r = p.joins(r)
		l = &ast.Join{At: p.at(l.Pos()), Kind: "COMMA", L: l, R: r}
	}
	return l
}

func isNotLiteral(e ast.Expr) bool {
	_, literal := e.(*ast.Literal)
	return !literal
}

func (p *parser) joined() ast.TableExpr { return p.joins(p.tableTerm()) }

func (p *parser) joins(l ast.TableExpr) ast.TableExpr {
	for chain := 0; ; chain++ {
		if chain > MaxChain {
			p.fail(p.peek(), "more than %d joins in a row", MaxChain)
		}
		j := &ast.Join{L: l, Natural: p.accept("NATURAL")}
		if j.Kind = p.joinKind(); j.Kind == "" {
			if j.Natural {
				p.unexpected("JOIN")
			}
			return l
		}
		j.R = p.tableTerm()
		if j.Natural && p.isWord("USING") {
			p.refuse(p.peek(), "a NATURAL JOIN does not take USING: it compares all columns that both sides have")
		}
		switch {
		case p.accept("ON"):
			j.On = p.expr()
		case p.accept("USING"):
			j.Using = p.names("a column's")
		case j.Kind != "CROSS" && !j.Natural && !lateral(j.R):
			p.unexpected("ON after the joined table")
		}
		j.At = p.at(l.Pos())
		l = j
	}
}

// lateral says whether t may be joined without a condition.
func lateral(t ast.TableExpr) bool {
	switch t := t.(type) {
	case *ast.TableFunc:
		return true
	case *ast.Unnest:
		return true
	case *ast.Derived:
		return t.Lateral
	}
	return false
}

// joinKind reads [INNER | CROSS | LEFT [OUTER | SEMI | ANTI] | …] JOIN; empty for none.
func (p *parser) joinKind() string {
	t := p.peek()
	if !t.isWord("JOIN", "INNER", "CROSS", "LEFT", "RIGHT", "FULL") {
		return ""
	}
	kind := "INNER"
	if p.next(); t.upper == "JOIN" {
		return kind
	}
	kind = t.upper
	if kind == "LEFT" || kind == "RIGHT" || kind == "FULL" {
		if how := p.acceptOne("OUTER", "SEMI", "ANTI"); how != "" && how != "OUTER" {
			if kind == "LEFT" {
				kind = how
			} else {
				p.refuse(t, "%s %s JOIN is not supported: write LEFT %[2]s JOIN, with the table whose rows you want first", kind, how)
			}
		}
	}
	p.expect("JOIN")
	return kind
}

// tableTerm reads one table with its alias and MATCH_RECOGNIZE.
func (p *parser) tableTerm() ast.TableExpr {
	p.enter()
	defer p.leave()
	t := p.tablePrimary()
	for p.isWord("MATCH_RECOGNIZE") {
		t = p.matchRecognize(t)
	}
	return t
}

func (p *parser) tablePrimary() ast.TableExpr {
	t := p.peek()
	isLateral := p.accept("LATERAL")
	switch {
	case p.isSymbol("("):
		return p.tableInParentheses(t.start, isLateral)
	case p.dialect != nil && p.ahead(1).isSymbol("(") && jsonColumns(p.peek().text) != nil:
		return p.jsonTable(t.start)
	case p.isWord("UNNEST") && p.ahead(1).isSymbol("("):
		p.next()
		u := &ast.Unnest{}
		u.Args, _ = p.args()
		u.Ordinality = p.accept("WITH", "ORDINALITY")
		u.Alias = p.tableAlias()
		u.At = p.at(t.start)
		return u
	case p.isWord("TABLE") && p.ahead(1).isSymbol("("):
		return p.tableCall(t.start, isLateral)
	case p.isWord("TABLE"):
		p.next()
	}
	name := p.tableName()
	if p.isSymbol("(") {
		f := &ast.TableFunc{Lateral: isLateral, Call: p.call(name)}
		f.Call.At = p.at(name.Start)
		switch {
		case p.dialect == nil:
		case p.columnDefinitionsFollow() && recordFunctions[name.Last()]:
			return p.jsonRecords(t.start, f.Call)
		case p.columnDefinitionsFollow():
			refuseInDialect(f.Call, "the table function "+name.Last()+", with its column definition list,")
		case arraysOfSets[name.Last()] != "" && p.accept("WITH", "ORDINALITY"):
			return p.numberedSet(t.start, f.Call)
		}
		f.Alias = p.tableAlias()
		f.At = p.at(t.start)
		return f
	}
	return p.tableRef(t.start, name)
}

// columnDefinitionsFollow reports whether the alias that follows gives its columns types, as in [AS] [t] (id integer).
func (p *parser) columnDefinitionsFollow() bool {
	isName := func(t token) bool { return t.kind == word || t.kind == quoted }
	n := 0
	if p.isWord("AS") {
		n++
	}
	if isIdent(p.ahead(n)) {
		n++
	}
	return n > 0 && p.ahead(n).isSymbol("(") && isName(p.ahead(n+1)) && isName(p.ahead(n+2))
}

// tableName is a name, or that of a function, which may be a reserved word.
func (p *parser) tableName() ast.Name {
	if t := p.peek(); t.kind == word && p.ahead(1).isSymbol("(") && !notCalled[t.upper] {
		p.next()
		return ast.Name{At: p.at(t.start), Parts: []string{t.text}}
	}
	return p.name("a table's")
}

func (p *parser) tableRef(start ast.Pos, name ast.Name) ast.TableExpr {
	p.refuseRecursion(name)
	r := &ast.TableRef{Name: name, Hints: p.hints()}
	asOf := func() {
		if p.isWords("FOR", "SYSTEM_TIME") {
			p.expect("FOR", "SYSTEM_TIME", "AS", "OF")
			r.AsOf = p.binds(bindPlus)
		}
	}
	asOf()
	r.Alias = p.tableAlias()
	r.Hints = append(r.Hints, p.hints()...)
	r.At = p.at(start)
	return r
}

// tableCall reads TABLE(f(…)), also TABLE(name) and TABLE((SELECT …)).
func (p *parser) tableCall(start ast.Pos, isLateral bool) ast.TableExpr {
	p.expect("TABLE")
	p.expectSymbol("(", "")
	f := &ast.TableFunc{Lateral: isLateral}
	name := p.tableName()
	f.Call = p.call(name)
	f.Call.At = p.at(name.Start)
	p.expectSymbol(")", "after the function")
	f.Alias = p.tableAlias()
	f.At = p.at(start)
	return f
}

// tableInParentheses reads a query, or tables that are joined: (a JOIN b ON …).
func (p *parser) tableInParentheses(start ast.Pos, isLateral bool) ast.TableExpr {
	if p.queryFollows(1) {
		return p.derived(start, isLateral, p.parenthesizedQuery())
	}
	p.next()
	inner := p.tableTerm()
	if d, ok := inner.(*ast.Derived); ok && d.Alias.Name == "" && !d.Lateral &&
		p.isWord("UNION", "INTERSECT", "EXCEPT", "MINUS", "ORDER", "LIMIT", "OFFSET", "FETCH") {
		q := p.queryFrom(d.Pos(), nil, d.Query)
		p.expectSymbol(")", "after the query")
		return p.derived(start, isLateral, q)
	}
	inner = p.joins(inner)
	for p.acceptSymbol(",") {
		r := p.joined()
		inner = &ast.Join{At: p.at(inner.Pos()), Kind: "COMMA", L: inner, R: r}
	}
	p.expectSymbol(")", "after the joined tables")
	if alias := p.tableAlias(); alias.Name != "" {
		return p.aliased(start, inner, alias)
	}
	return inner
}

// aliased is SELECT * FROM t with an alias, unless t can take the alias itself.
func (p *parser) aliased(start ast.Pos, t ast.TableExpr, alias ast.Alias) ast.TableExpr {
	if d, ok := t.(*ast.Derived); ok && d.Alias.Name == "" {
		d.Alias = alias
		return d
	}
	at := p.at(start)
	all := &ast.Select{At: at, Items: []ast.SelectItem{{X: &ast.Star{At: at}}}, From: t}
	return &ast.Derived{At: at, Query: &ast.Query{At: at, Body: all}, Alias: alias}
}

func (p *parser) derived(start ast.Pos, isLateral bool, q *ast.Query) ast.TableExpr {
	alias := p.tableAlias()
	if v, ok := q.Body.(*ast.Values); ok && len(q.OrderBy) == 0 && q.Limit == nil && q.Offset == nil {
		return &ast.ValuesTable{At: p.at(start), Values: v, Alias: alias}
	}
	return &ast.Derived{At: p.at(start), Query: q, Lateral: isLateral, Alias: alias}
}

// tableAlias reads [AS] name [(columns)].
func (p *parser) tableAlias() ast.Alias {
	a := ast.Alias{}
	if p.accept("AS") {
		a.Name = p.ident("a table's")
	} else if p.aliasFollows() {
		a.Name = p.next().text
	} else {
		return a
	}
	if p.isSymbol("(") {
		a.Columns = p.names("a column's")
	}
	return a
}

func (p *parser) matchRecognize(input ast.TableExpr) ast.TableExpr {
	m := &ast.MatchRecognize{Input: input}
	p.next()
	p.expectSymbol("(", "")
	if p.accept("PARTITION", "BY") {
		m.PartitionBy = p.exprList()
	}
	if p.isWord("ORDER") {
		m.OrderBy = p.orderBy()
	}
	if p.accept("MEASURES") {
		m.Measures = p.measures()
	}
	if p.accept("ALL") {
		p.expect("ROWS", "PER", "MATCH")
		m.AllRows = true
	} else if p.accept("ONE") {
		p.expect("ROW", "PER", "MATCH")
	}
	if p.accept("AFTER") {
		p.expect("MATCH", "SKIP")
		m.After, m.AfterVar = p.afterMatch()
	}
	p.expect("PATTERN")
	p.expectSymbol("(", "")
	m.Pattern = p.pattern()
	p.expectSymbol(")", "after the pattern")
	if p.accept("WITHIN") {
		m.Within = p.expr()
	}
	for p.accept("SUBSET") {
		for {
			s := ast.Subset{Name: p.ident("a subset's")}
			p.expectSymbol("=", "")
			s.Of = p.names("a pattern variable's")
			m.Subsets = append(m.Subsets, s)
			if !p.acceptSymbol(",") {
				break
			}
		}
	}
	if p.accept("DEFINE") {
		m.Define = p.defines()
	}
	p.expectSymbol(")", "or a comma")
	m.Alias = p.tableAlias()
	m.At = p.at(input.Pos())
	return m
}

func (p *parser) measures() []ast.SelectItem {
	var all []ast.SelectItem
	for {
		p.acceptOne("FINAL", "RUNNING")
		x := p.expr()
		p.expect("AS")
		all = append(all, ast.SelectItem{X: x, Alias: p.ident("a measure's")})
		if !p.acceptSymbol(",") {
			return all
		}
	}
}

func (p *parser) defines() []ast.SelectItem {
	var all []ast.SelectItem
	for {
		name := p.ident("a pattern variable's")
		p.expect("AS")
		all = append(all, ast.SelectItem{X: p.expr(), Alias: name})
		if !p.acceptSymbol(",") {
			return all
		}
	}
}

func (p *parser) afterMatch() (after, variable string) {
	switch {
	case p.accept("PAST", "LAST", "ROW"):
		return "PAST LAST ROW", ""
	case p.accept("TO", "NEXT", "ROW"):
		return "TO NEXT ROW", ""
	case p.accept("TO", "FIRST"):
		return "TO FIRST", p.ident("a pattern variable's")
	case p.accept("TO"):
		p.accept("LAST")
		return "TO LAST", p.ident("a pattern variable's")
	}
	p.unexpected("PAST LAST ROW, TO NEXT ROW, TO FIRST or TO LAST")
	return "", ""
}

// pattern reads alternatives: a b | c.
func (p *parser) pattern() ast.Pattern {
	p.enter()
	defer p.leave()
	start := p.peek().start
	alternatives := []ast.Pattern{p.patternSequence()}
	for p.acceptSymbol("|") {
		alternatives = append(alternatives, p.patternSequence())
	}
	if len(alternatives) == 1 {
		return alternatives[0]
	}
	return ast.Pattern{At: p.at(start), Alt: alternatives, Min: 1, Max: 1}
}

func (p *parser) patternSequence() ast.Pattern {
	start := p.peek().start
	var parts []ast.Pattern
	for t := p.peek(); isIdent(t) || t.isWord("PERMUTE") || t.isSymbol("(") || t.isSymbol("{-") || t.isSymbol("^") || t.isSymbol("$"); t = p.peek() {
		parts = append(parts, p.patternFactor())
	}
	switch len(parts) {
	case 0:
		p.unexpected("a pattern variable")
	case 1:
		return parts[0]
	}
	return ast.Pattern{At: p.at(start), Seq: parts, Min: 1, Max: 1}
}

func (p *parser) patternFactor() ast.Pattern {
	t := p.peek()
	f := ast.Pattern{Min: 1, Max: 1}
	switch {
	case t.isSymbol("^"), t.isSymbol("$"):
		p.fail(t, "the anchors ^ and $ are not supported in patterns over streams")
	case p.acceptSymbol("{-"):
		inner := p.pattern()
		p.expectSymbol("-}", "")
		f.Seq, f.Exclude = []ast.Pattern{inner}, true
	case p.acceptSymbol("("):
		inner := p.pattern()
		p.expectSymbol(")", "")
		f = inner
		if inner.Min != 1 || inner.Max != 1 || inner.Var != "" {
			f = ast.Pattern{Seq: []ast.Pattern{inner}, Min: 1, Max: 1}
		}
	case p.isWord("PERMUTE"):
		p.next()
		p.expectSymbol("(", "")
		f.Permute = []ast.Pattern{p.pattern()}
		for p.acceptSymbol(",") {
			f.Permute = append(f.Permute, p.pattern())
		}
		p.expectSymbol(")", "or a comma")
	default:
		f.Var = p.ident("a pattern variable's")
	}
	p.quantifier(&f)
	f.At = p.at(t.start)
	return f
}

func (p *parser) quantifier(f *ast.Pattern) {
	const noLimit = -1
	switch {
	case p.acceptSymbol("*"):
		f.Min, f.Max = 0, noLimit
	case p.acceptSymbol("+"):
		f.Max = noLimit
	case p.acceptSymbol("?"):
		f.Min = 0
	case p.acceptSymbol("{"):
		f.Min, f.Max = 0, noLimit
		if !p.isSymbol(",") {
			f.Min = p.integer("repetitions")
		}
		if p.acceptSymbol(",") {
			if !p.isSymbol("}") {
				f.Max = p.integer("repetitions")
			}
		} else {
			f.Max = f.Min
		}
		p.expectSymbol("}", "")
	default:
		return
	}
	f.Reluctant = p.acceptSymbol("?")
}
