package parser

import (
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// How strongly operators bind, from OR up. Those of one strength group from the left.
const (
	bindOr = 1 + iota
	bindAnd
	bindNot
	bindIs
	bindCompare
	bindRange // BETWEEN, IN, LIKE
	bindOther // || and ~ in PostgreSQL's dialect
	bindPlus
	bindTimes // also || in Flink's
	bindPower
	bindSign
)

func (p *parser) expr() ast.Expr { return p.binds(bindOr) }

// binds reads an expression whose operators bind at least as strongly as least.
func (p *parser) binds(least int) ast.Expr {
	p.enter()
	defer p.leave()
	x := p.prefix()
	for chain := 0; ; chain++ {
		if chain > MaxChain {
			p.fail(p.peek(), "more than %d operators in a row", MaxChain)
		}
		next := p.infix(x, least)
		if next == nil {
			return x
		}
		x = next
	}
}

func (p *parser) prefix() ast.Expr {
	t := p.peek()
	switch {
	case t.isWord("NOT"):
		p.next()
		x := p.binds(bindNot)
		return &ast.Unary{At: p.at(t.start), Op: "NOT", X: x}
	case t.isSymbol("-"), t.isSymbol("+"):
		p.next()
		x := p.binds(bindSign)
		return &ast.Unary{At: p.at(t.start), Op: t.text, X: x}
	}
	return p.postfix(p.primary())
}

// infix continues x by the next operator; nil says that none binds strongly enough.
func (p *parser) infix(x ast.Expr, least int) ast.Expr {
	if p.dialect != nil {
		if y, ok := p.dialectInfix(x, least); ok {
			return y
		}
	}
	t := p.peek()
	start := x.Pos()
	if t.kind == symbol {
		bind, op := symbolBinding(t.text)
		if bind == 0 || bind < least {
			return nil
		}
		p.next()
		if bind == bindCompare && p.isWord("ANY", "SOME", "ALL") && p.ahead(1).isSymbol("(") {
			all := p.next().upper == "ALL"
			q := p.parenthesizedQuery()
			return &ast.Quantified{At: p.at(start), X: x, Op: op, All: all, Query: q}
		}
		r := p.binds(bind + 1)
		if bind == bindCompare {
			x, r = p.untyped(x), p.untyped(r)
		}
		return &ast.Binary{At: p.at(start), Op: op, L: x, R: r}
	}
	if t.kind != word {
		return nil
	}
	if p.template != nil && least <= bindRange && (p.isWord("ILIKE") || p.isWords("NOT", "ILIKE")) {
		return p.ilike(x)
	}
	switch t.upper {
	case "OR", "AND":
		return p.logical(x, t.upper, least)
	case "IS":
		if least > bindIs {
			return nil
		}
		return p.is(x)
	case "OVERLAPS", "CONTAINS", "EQUALS", "PRECEDES", "SUCCEEDS":
		if least > bindCompare {
			return nil
		}
		p.next()
		r := p.binds(bindCompare + 1)
		return &ast.Binary{At: p.at(start), Op: t.upper, L: x, R: r}
	case "AT":
		return p.atTimeZone(x)
	case "NOT", "BETWEEN", "IN", "LIKE", "SIMILAR":
		if least > bindRange || t.upper == "NOT" && !p.ahead(1).isWord("BETWEEN", "IN", "LIKE", "SIMILAR") {
			return nil
		}
		return p.ranged(x, p.accept("NOT"))
	}
	return nil
}

func symbolBinding(s string) (bind int, op string) {
	switch s {
	case "=", "<>", "<", "<=", ">", ">=":
		return bindCompare, s
	case "!=":
		return bindCompare, "<>"
	case "+", "-":
		return bindPlus, s
	case "*", "/", "%", "||":
		return bindTimes, s
	}
	return 0, ""
}

// logical reads a run of AND or of OR, however long, and makes a flat tree of it: generated conditions have thousands of parts.
func (p *parser) logical(x ast.Expr, op string, least int) ast.Expr {
	bind := bindOr
	if op == "AND" {
		bind = bindAnd
	}
	if bind < least {
		return nil
	}
	parts := []ast.Expr{x}
	for p.accept(op) {
		parts = append(parts, p.binds(bind+1))
	}
	return balance(op, parts)
}

func balance(op string, parts []ast.Expr) ast.Expr {
	if len(parts) == 1 {
		return parts[0]
	}
	half := (len(parts) + 1) / 2
	l, r := balance(op, parts[:half]), balance(op, parts[half:])
	return &ast.Binary{At: ast.At{Start: l.Pos(), End: endOf(r)}, Op: op, L: l, R: r}
}

func endOf(n ast.Node) ast.Pos {
	if s, ok := n.(interface{ Span() (start, end ast.Pos) }); ok {
		_, end := s.Span()
		return end
	}
	return n.Pos()
}

func (p *parser) is(x ast.Expr) ast.Expr {
	p.next()
	not := p.accept("NOT")
	if p.accept("DISTINCT", "FROM") {
		op := "IS DISTINCT FROM"
		if not {
			op = "IS NOT DISTINCT FROM"
		}
		least := bindPlus
		if p.dialect != nil {
			least = bindCompare
		}
		r := p.binds(least)
		return &ast.Binary{At: p.at(x.Pos()), Op: op, L: x, R: r}
	}
	what := p.acceptOne("NULL", "TRUE", "FALSE", "UNKNOWN", "JSON")
	if what == "" {
		p.unexpected("NULL, TRUE, FALSE, UNKNOWN, JSON or DISTINCT FROM after IS")
	}
	if what == "JSON" {
		if kind := p.acceptOne("VALUE", "OBJECT", "ARRAY", "SCALAR"); kind != "" {
			what += " " + kind
		}
	}
	return &ast.Is{At: p.at(x.Pos()), X: x, Not: not, What: what}
}

// ranged reads BETWEEN, IN, LIKE and SIMILAR TO.
func (p *parser) ranged(x ast.Expr, not bool) ast.Expr {
	switch p.next().upper {
	case "BETWEEN":
		b := &ast.Between{X: x, Not: not, Symmetric: p.accept("SYMMETRIC")}
		if !b.Symmetric {
			p.accept("ASYMMETRIC")
		}
		b.Low = p.untyped(p.binds(bindRange + 1))
		p.expect("AND")
		b.High = p.untyped(p.binds(bindRange + 1))
		b.At = p.at(x.Pos())
		return b
	case "IN":
		in := &ast.In{X: x, Not: not}
		if p.isSymbol("(") && p.queryFollows(1) {
			in.Query = p.parenthesizedQuery()
		} else {
			in.List, in.Query = p.listOrQuery()
		}
		for i, item := range in.List {
			in.List[i] = p.untyped(item)
		}
		in.At = p.at(x.Pos())
		return in
	case "SIMILAR":
		p.expect("TO")
		return p.like(&ast.Like{X: x, Not: not, Similar: true})
	}
	return p.like(&ast.Like{X: x, Not: not})
}

func (p *parser) like(l *ast.Like) ast.Expr {
	l.Pattern = p.binds(bindRange + 1)
	if p.accept("ESCAPE") {
		l.Escape = p.binds(bindRange + 1)
	}
	l.At = p.at(l.X.Pos())
	return l
}

func (p *parser) atTimeZone(x ast.Expr) ast.Expr {
	if p.ahead(1).isWord("LOCAL") {
		p.accept("AT", "LOCAL")
		return &ast.AtTimeZone{At: p.at(x.Pos()), X: x}
	}
	if !p.ahead(1).isWord("TIME") {
		return nil
	}
	p.expect("AT", "TIME", "ZONE")
	zone := p.binds(bindSign)
	return &ast.AtTimeZone{At: p.at(x.Pos()), X: x, Zone: zone}
}

// queryFollows says whether the token n ahead begins a query.
func (p *parser) queryFollows(n int) bool { return p.ahead(n).isWord("SELECT", "WITH", "VALUES") }

func (p *parser) parenthesizedQuery() *ast.Query {
	p.expectSymbol("(", "")
	q := p.query()
	p.expectSymbol(")", "after the query")
	return q
}

// listOrQuery reads (a, b, …), or a query that begins with parentheses of its own: ((SELECT …) UNION …).
func (p *parser) listOrQuery() ([]ast.Expr, *ast.Query) {
	p.expectSymbol("(", "")
	first := p.element()
	if q := p.continued(first); q != nil {
		p.expectSymbol(")", "after the query")
		return nil, q
	}
	list := []ast.Expr{first}
	for p.acceptSymbol(",") {
		list = append(list, p.element())
	}
	p.expectSymbol(")", "or a comma")
	return list, nil
}

// continued is the whole query that x, a query in parentheses, is only the first part of; nil if it is a value.
func (p *parser) continued(x ast.Expr) *ast.Query {
	sub, ok := x.(*ast.Subquery)
	if !ok || !p.isWord("UNION", "INTERSECT", "EXCEPT", "MINUS", "ORDER", "LIMIT", "OFFSET", "FETCH") {
		return nil
	}
	return p.queryFrom(sub.Pos(), nil, sub.Query)
}

// postfix reads what may follow a value: [index] and .field.
func (p *parser) postfix(x ast.Expr) ast.Expr {
	for chain := 0; ; chain++ {
		if chain > MaxChain {
			p.fail(p.peek(), "more than %d fields or indexes in a row", MaxChain)
		}
		switch operand := p.at(x.Pos()); {
		case p.dialect != nil && p.acceptSymbol("::"):
			x = p.dialectCast(operand.Start, x)
		case p.acceptSymbol("::"):
			x = p.shortCast(x, operand)
		case p.acceptSymbol("["):
			_, isIndex := x.(*ast.Index)
			x = p.subscript(x, isIndex && chain > 0)
		case p.isSymbol(".") && !p.ahead(1).isSymbol("*"):
			p.next()
			name := p.fieldName()
			x = &ast.Field{At: p.at(x.Pos()), X: x, Name: name}
		default:
			return x
		}
	}
}

func (p *parser) fieldName() string { return p.ident("a field's") }

func (p *parser) primary() ast.Expr {
	if p.dialect != nil {
		if x := p.dialectPrimary(); x != nil {
			return x
		}
	}
	t := p.peek()
	switch t.kind {
	case number, decimal, float, text, bytes:
		return p.literal()
	case parameter:
		return p.parameter()
	case quoted:
		return p.refOrCall()
	case symbol:
		if t.text == "(" {
			return p.parenthesized()
		}
		if t.text == "{" {
			return p.escape()
		}
		if t.text == "?" {
			p.fail(t, "parameters (?) are not supported; write the value itself")
		}
	case word:
		if x := p.wordExpr(t); x != nil {
			return x
		}
		if !reserved[t.upper] || p.ahead(1).isSymbol("(") && !notCalled[t.upper] || p.unreserve() {
			return p.refOrCall()
		}
		p.fail(t, "%s is a reserved word and cannot start an expression; to use it as a name, quote it with "+
			"backticks: `%s`", t.upper, t.text)
	case eof, hint, hintEnd:
	}
	p.unexpected("an expression")
	return nil
}

// literal reads numbers and texts. Texts that follow each other are one.
func (p *parser) literal() ast.Expr {
	t := p.next()
	kind := map[tokenKind]ast.LiteralKind{number: ast.Number, decimal: ast.Decimal, float: ast.Float, text: ast.String, bytes: ast.Bytes}[t.kind]
	value := t.text
	for (t.kind == text || t.kind == bytes) && p.peek().kind == text {
		value += p.next().text
	}
	return &ast.Literal{At: p.at(t.start), Kind: kind, Text: value}
}

// parenthesized reads (x), (a, b), (SELECT …).
func (p *parser) parenthesized() ast.Expr {
	start := p.peek().start
	if p.queryFollows(1) {
		q := p.parenthesizedQuery()
		return &ast.Subquery{At: p.at(start), Query: q}
	}
	list, q := p.listOrQuery()
	switch {
	case q != nil:
		return &ast.Subquery{At: p.at(start), Query: q}
	case len(list) == 1:
		if x, ok := list[0].(interface{ Widen(start, end ast.Pos) }); ok && !p.placeless {
			x.Widen(start, p.last)
		}
		if b, ok := list[0].(*ast.Binary); ok && b.Op == "-" && p.isWord("YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND") && !p.counting {
			return p.difference(start, b)
		}
		return list[0]
	}
	return &ast.RowExpr{At: p.at(start), Items: list}
}

// difference reads the units of (a - b) DAY, which is the interval between two times.
func (p *parser) difference(start ast.Pos, b *ast.Binary) ast.Expr {
	name := "TIME BETWEEN"
	if p.intervalType().Kind == types.IntervalMonths {
		name = "MONTHS BETWEEN"
	}
	return &ast.Call{At: p.at(start), Name: ast.Name{At: p.at(start), Parts: []string{name}}, Args: []ast.Expr{b.L, b.R}}
}

// wordExpr reads the expressions that begin with a keyword; nil for none.
func (p *parser) wordExpr(t token) ast.Expr {
	after := p.ahead(1)
	switch t.upper {
	case "NULL", "TRUE", "FALSE", "UNKNOWN":
		return p.constant()
	case "DATE", "TIME", "TIMESTAMP", "TIMESTAMP_LTZ":
		return p.timeLiteral(t, after)
	case "INTERVAL":
		return p.interval()
	case "CASE":
		return p.caseExpr()
	case "EXISTS":
		p.next()
		q := p.parenthesizedQuery()
		return &ast.Exists{At: p.at(t.start), Query: q}
	case "CAST", "TRY_CAST":
		if after.isSymbol("(") {
			return p.cast()
		}
	case "ARRAY", "MAP":
		if after.isSymbol("[") {
			p.next()
			items := p.bracketed()
			if t.upper == "MAP" {
				return &ast.MapExpr{At: p.at(t.start), Items: items}
			}
			return &ast.ArrayExpr{At: p.at(t.start), Items: items}
		}
	case "ROW":
		if after.isSymbol("(") {
			p.next()
			list, _ := p.args()
			return &ast.RowExpr{At: p.at(t.start), Items: list}
		}
	case "DESCRIPTOR":
		if after.isSymbol("(") {
			return p.descriptor()
		}
	}
	if calledBare[t.upper] && !after.isSymbol("(") {
		p.next()
		name := ast.Name{At: p.at(t.start), Parts: []string{t.text}}
		if t.upper == "USER" { // Flink has no such function, and many tables have such a column
			return &ast.Ref{At: name.At, Name: name}
		}
		return &ast.Call{At: name.At, Name: name, NoParens: true}
	}
	return nil
}

func (p *parser) constant() ast.Expr {
	t := p.next()
	at := p.at(t.start)
	switch t.upper {
	case "NULL":
		return &ast.Literal{At: at, Kind: ast.Null}
	case "UNKNOWN":
		return &ast.Cast{At: at, X: &ast.Literal{At: at, Kind: ast.Null}, To: types.Type{Kind: types.Boolean}}
	}
	return &ast.Literal{At: at, Kind: ast.Bool, Text: t.upper}
}

// timeLiteral reads DATE '…' and the like; nil if the word is something else.
func (p *parser) timeLiteral(t, after token) ast.Expr {
	kind := map[string]ast.LiteralKind{"DATE": ast.Date, "TIME": ast.Time, "TIMESTAMP": ast.Timestamp, "TIMESTAMP_LTZ": ast.TimestampLtz}[t.upper]
	if t.upper == "TIMESTAMP" && after.isWord("WITH", "WITHOUT") {
		p.next()
		if p.next(); after.upper == "WITH" {
			p.expect("LOCAL")
			kind = ast.TimestampLtz
		}
		p.expect("TIME", "ZONE")
	} else if after.kind == text {
		p.next()
	} else {
		return nil
	}
	value := p.str("a time")
	return &ast.Literal{At: p.at(t.start), Kind: kind, Text: value}
}

func (p *parser) bracketed() []ast.Expr {
	p.expectSymbol("[", "")
	var items []ast.Expr
	if p.acceptSymbol("]") {
		return nil
	}
	for {
		items = append(items, p.expr())
		if !p.acceptSymbol(",") {
			break
		}
	}
	p.expectSymbol("]", "or a comma")
	return items
}

func (p *parser) descriptor() ast.Expr {
	start := p.next().start
	p.expectSymbol("(", "")
	d := &ast.Descriptor{Columns: []ast.Name{p.name("a column's")}}
	for p.acceptSymbol(",") {
		d.Columns = append(d.Columns, p.name("a column's"))
	}
	p.expectSymbol(")", "or a comma")
	d.At = p.at(start)
	return d
}

// interval reads INTERVAL '1' DAY, INTERVAL -'1 02' DAY TO HOUR, and INTERVAL x DAY, which is x times a day.
func (p *parser) interval() ast.Expr {
	start := p.next().start
	if p.template != nil && p.peek().kind == text && units[p.ahead(1).upper] == "" {
		return p.spelledInterval(start, p.next().text)
	}
	i := &ast.IntervalLiteral{}
	if p.isSymbol("-") || p.isSymbol("+") {
		i.Negative = p.next().text == "-"
	}
	var x ast.Expr
	switch t := p.peek(); t.kind {
	case text, number, decimal:
		i.Text = p.next().text
	default:
		p.counting = true
		x = p.binds(bindSign)
		i.Text, p.counting = "1", false
	}
	i.Unit, i.Precision = p.unit()
	if p.accept("TO") {
		i.To, _ = p.unit()
	}
	i.At = p.at(start)
	if x == nil {
		return i
	}
	return &ast.Binary{At: i.At, Op: "*", L: x, R: i}
}

// unit reads DAY or DAY(3). SECOND(3, 6) has a second number, which says how many decimals there may be.
func (p *parser) unit() (name string, precision int) {
	t := p.peek()
	name = units[t.upper]
	if t.kind != word || name == "" {
		p.unexpected("a unit of time: YEAR, MONTH, WEEK, DAY, HOUR, MINUTE or SECOND")
	}
	p.next()
	if p.isSymbol("(") && p.ahead(1).kind == number {
		p.next()
		precision = p.integer("digits")
		if p.acceptSymbol(",") {
			p.integer("digits")
		}
		p.expectSymbol(")", "")
	}
	return name, precision
}

func (p *parser) caseExpr() ast.Expr {
	c := &ast.Case{}
	start := p.next().start
	if !p.isWord("WHEN") {
		c.Operand = p.expr()
	}
	for p.accept("WHEN") {
		cond := p.expr()
		if p.isSymbol(",") && c.Operand != nil {
			cond = p.moreWhens(c.Operand, cond)
		}
		p.expect("THEN")
		c.Whens = append(c.Whens, ast.When{Cond: cond, Then: p.expr()})
	}
	if len(c.Whens) == 0 {
		p.unexpected("WHEN")
	}
	if p.accept("ELSE") {
		c.Else = p.expr()
	}
	p.expect("END")
	c.At = p.at(start)
	return c
}

// moreWhens reads WHEN a, b, c, and leaves them as a row for the binder.
func (p *parser) moreWhens(_, first ast.Expr) ast.Expr {
	list := []ast.Expr{first}
	for p.acceptSymbol(",") {
		list = append(list, p.expr())
	}
	return &ast.RowExpr{At: p.at(first.Pos()), Items: list}
}

func (p *parser) refOrCall() ast.Expr {
	start := p.peek().start
	first := p.next()
	parts := []string{first.text}
	for p.isSymbol(".") {
		if p.ahead(1).isSymbol("*") {
			p.next()
			p.next()
			at := p.at(start)
			return &ast.Star{At: at, Table: &ast.Name{At: at, Parts: parts}}
		}
		p.next()
		if t := p.peek(); p.ahead(1).isSymbol("(") && t.kind == word && !notCalled[t.upper] {
			parts = append(parts, p.next().text) // a function of a database may have a reserved name
			break
		}
		parts = append(parts, p.label("a column's or field's"))
	}
	name := ast.Name{At: p.at(start), Parts: parts}
	if !p.isSymbol("(") {
		return &ast.Ref{At: name.At, Name: name}
	}
	if p.dialect != nil && p.dialect.template != nil {
		p.dialect.template.Calls = append(p.dialect.template.Calls, name)
	}
	call := p.call(name)
	call.At = p.at(start)
	return call
}

func lastUpper(n ast.Name) string { return strings.ToUpper(n.Last()) }
