package parser

import (
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// This file has the syntax of PostgreSQL's dialect where it differs from Flink's. lower.go rewrites the tree that is read.

// dialect is the state of the parser within a query in PostgreSQL's dialect.
type dialect struct {
	// template is the parser's, which must not rewrite such a query. It gets the slots.
	template   *Template
	distinctOn map[*ast.Select][]ast.Expr
	withTies   []*ast.Query
	// emptyLists are the queries without a select list. They get a constant, and are refused unless EXISTS reads them.
	emptyLists []*ast.Select
	// inlined has the calls that carry a definition. function is the one whose body is being read, or nil.
	inlined     map[*ast.Call]*sqlFunction
	function    *sqlFunction
	paddedChars bool // see ast.Query
}

func newDialect(t *Template) *dialect {
	return &dialect{template: t, distinctOn: map[*ast.Select][]ast.Expr{}, inlined: map[*ast.Call]*sqlFunction{}}
}

func (p *parser) dialectFollows() bool { return p.isWord("POSTGRES") && p.ahead(1).isSymbol("(") }

// outerQuery reads the query of a statement. Only there can the dialect change. stored says that its columns become those of a table.
func (p *parser) outerQuery(stored bool) *ast.Query {
	start, marked := p.peek().start, p.dialectFollows()
	if !marked && (p.template == nil || !p.template.dialect) {
		return p.query()
	}
	if marked {
		p.next()
		p.next()
	}
	d := newDialect(p.template)
	p.switchTo(d, nil)
	d.paddedChars = marked && p.accept(types.PostgresChar)
	q := p.query()
	p.switchTo(nil, d.template)
	if marked {
		p.expectSymbol(")", "after the query")
	} else {
		p.template.Stores = p.template.Stores || stored
		p.template.queries = append(p.template.queries, p.at(start))
	}
	q.At = p.at(start)
	(&lowering{dialect: d, stored: stored}).query(q, !stored)
	return q
}

// switchTo changes the dialect. The tokens that were looked at are read again.
func (p *parser) switchTo(d *dialect, t *Template) {
	p.dialect, p.template, p.tokens = d, t, nil
	p.lexer.pos, p.lexer.dialect, p.lexer.postgres = int(p.last), d != nil, d != nil || t != nil
}

// skim is next for those who read only tokens. It keeps to the dialect from its marker to the end of the statement.
func (p *parser) skim() token {
	marked := p.dialectFollows() && (p.queryFollows(2) || p.ahead(2).isSymbol("(") || p.ahead(2).isWord("TABLE", types.PostgresChar))
	t := p.next()
	if (t.isWord("INTO", "OVERWRITE") || t.isSymbol(".")) && p.dialect == nil && p.isWord("POSTGRES") { // it is the name of a table
		p.tokens[0].kind = quoted
	}
	if marked {
		p.switchTo(&dialect{}, nil)
	} else if p.dialect != nil && t.isSymbol(";") {
		p.switchTo(nil, nil)
	}
	return t
}

// otherEscapes matches the escapes of E'…' that mean something else to PostgreSQL, or may.
var otherEscapes = regexp.MustCompile(`\\[avxuU0-9]`)

// otherOperators are those that bind like ||, each before its prefixes. Package postgres refuses the ones that it lacks.
var otherOperators = strings.Fields("!~~* !~~ !~* ~~* !~ ~~ ~* ~ ->> -> #>> #> #- # @> <@ @@ @? ?| ?& ? << >> && & || |")

// scanDialect reads the tokens that only the dialect has, or that it reads differently.
func (l *lexer) scanDialect() (token, bool) {
	rest := l.src[l.pos:]
	for _, s := range otherOperators {
		if rest[0] == s[0] && strings.HasPrefix(rest, s) {
			l.pos += len(s)
			return token{kind: symbol, text: s}, true
		}
	}
	start := l.pos
	if quote := pgtext.DollarQuote(rest); quote != "" {
		body, _, closed := strings.Cut(rest[len(quote):], quote)
		if !closed {
			l.fail(start, start+len(quote), "a string that begins with %s has no end; close it with %[1]s", quote)
		}
		l.pos += len(body) + 2*len(quote)
		return token{kind: text, text: body}, true
	}
	if t, ok := l.prefixedText(); ok {
		if rest[0]|0x20 != 'e' || otherEscapes.MatchString(strings.ReplaceAll(l.src[start:l.pos], `\\`, "")) {
			l.fail(start, l.pos, "this form of string is not supported in PostgreSQL's dialect: write the characters themselves")
		}
		return t, true
	}
	n := l.wordLength()
	if n == 0 {
		return token{}, false
	}
	l.pos += n
	folded := []byte(rest[:n])
	for i, c := range folded {
		if c >= 'A' && c <= 'Z' {
			folded[i] = c | 0x20
		}
	}
	return token{kind: word, text: string(folded), upper: strings.ToUpper(rest[:n])}, true
}

// skipNestedComment skips a comment, in which others may be nested.
func (l *lexer) skipNestedComment() {
	start := l.pos
	for depth := 0; l.pos < len(l.src); {
		switch rest := l.src[l.pos:]; {
		case strings.HasPrefix(rest, "/*"):
			depth, l.pos = depth+1, l.pos+2
		case strings.HasPrefix(rest, "*/"):
			depth, l.pos = depth-1, l.pos+2
			if depth == 0 {
				return
			}
		default:
			l.pos++
		}
	}
	l.fail(start, start+2, "this comment has no end; close it with */")
}

func (p *parser) operation(start ast.Pos, name string, args ...ast.Expr) *ast.Operation {
	return &ast.Operation{At: p.at(start), Name: name, Args: args}
}

// dialectInfix is infix for the operators that Flink lacks or binds differently. ok is false for all others.
func (p *parser) dialectInfix(x ast.Expr, least int) (y ast.Expr, ok bool) {
	if match := p.matchesElements(x, least); match != nil {
		return match, true
	}
	t, start := p.peek(), x.Pos()
	bind, op := symbolBinding(t.text)
	switch {
	case t.isSymbol("^"):
		bind = bindPower
	case t.kind == symbol && slices.Contains(otherOperators, t.text):
		bind = bindOther
	case t.kind == symbol && bind == bindCompare && least <= bind && p.ahead(1).isWord("ANY", "SOME", "ALL") && !p.queryFollows(3):
		p.next()
		return p.anyOf(x, op), true
	case t.isWord("AT") && (least >= bindSign || !p.ahead(1).isWord("TIME", "LOCAL")):
		return nil, true
	case t.isWord("ISNULL", "NOTNULL"):
		if least > bindIs {
			return nil, true
		}
		p.next()
		return &ast.Is{At: p.at(start), X: x, Not: t.upper == "NOTNULL", What: "NULL"}, true
	case least <= bindRange && (t.isWord("ILIKE") || p.isWords("NOT", "ILIKE")):
		not := p.accept("NOT")
		p.next()
		return likeOperation(p.like(&ast.Like{X: x, Not: not}).(*ast.Like), "~~*"), true
	case t.isWord("OPERATOR") && p.ahead(1).isSymbol("("):
		if least > bindOther {
			return nil, true
		}
		return p.qualifiedOperator(x), true
	case p.accept("COLLATE"):
		if name := p.name("a collation's"); name.Last() != "C" && name.Last() != "POSIX" && name.Last() != "default" {
			panic(ast.Errorf(name, `the collation %s is not supported: strings are compared as in "C"`, name.Last()))
		}
		return x, true
	default:
		return nil, false
	}
	if bind < least {
		return nil, true
	}
	p.next()
	r := p.binds(bind + 1)
	return p.operation(start, t.text, x, asTexts(t.text, r)), true
}

// dialectPrimary is primary for what the dialect reads differently; nil for all else.
func (p *parser) dialectPrimary() ast.Expr {
	t := p.peek()
	if t.isWord("PG_CATALOG") && p.ahead(1).isSymbol(".") && p.ahead(3).isSymbol("(") {
		p.next()
		p.next()
		t = p.peek()
	}
	if t.kind == parameter && p.dialect.function != nil {
		return p.functionArgument()
	} else if t.kind != word {
		return nil
	}
	_, isType := dialectTypes[t.upper]
	switch after := p.ahead(1); {
	case t.upper == "FLINK" && after.isSymbol("("):
		return p.flinkConstant()
	case t.upper == "OPERATOR" && after.isSymbol("("):
		return p.qualifiedSign()
	case t.upper == "FUNCTION" && after.kind == quoted && p.ahead(2).isSymbol("."):
		return p.inlinedCall()
	case xmlFunctions[t.upper] && after.isSymbol("("):
		p.fail(t, "XML is not supported in PostgreSQL's dialect, and so %s is not", t.text)
	case t.upper == "CAST" && after.isSymbol("("):
		p.next()
		p.next()
		x := p.expr()
		p.expect("AS")
		c := p.dialectCast(t.start, x)
		p.expectSymbol(")", "after the type")
		c.At = p.at(t.start)
		return c
	case t.upper == "INTERVAL" && after.kind == text && units[p.ahead(2).upper] != "":
		return p.interval()
	case isType && (after.kind == text || t.upper == "TIMESTAMP" && after.isWord("WITH", "WITHOUT")):
		c := p.dialectCast(t.start, nil)
		if p.peek().kind != text {
			p.unexpected("a value in single quotes")
		}
		c.Args[0] = p.literal()
		c.At = p.at(t.start)
		return c
	case t.upper == "UNKNOWN":
		return p.refOrCall()
	case t.isWord("USER", "INTERVAL", "TRY_CAST", "TIMESTAMP_LTZ") && !after.isSymbol("."):
		p.fail(t, "%s is not supported here in PostgreSQL's dialect; a name needs double quotes", t.upper)
	}
	return nil
}

// flinkConstant reads FLINK(constant), the form in which the argument of a parameter is written.
func (p *parser) flinkConstant() ast.Expr {
	start, d := p.next().start, p.dialect
	p.next()
	p.switchTo(nil, nil)
	x := p.expr()
	p.switchTo(d, nil)
	p.expectSymbol(")", "after the constant")
	return p.operation(start, "FLINK", x)
}

var xmlFunctions = set("XMLELEMENT XMLFOREST XMLPARSE XMLSERIALIZE XMLEXISTS XMLPI XMLROOT XMLAGG XMLCONCAT XPATH")

// dialectMarks are the types that are strings to the engine, by what a cast has in the field Interval.
var dialectMarks = map[string]string{
	"JSON": types.PostgresJSON, "JSONB": types.PostgresJSONB, "UUID": ast.UUID,
	"CHAR": types.PostgresChar, "CHARACTER": types.PostgresChar, "BPCHAR": types.PostgresChar,
}

var dialectTypes = map[string]types.Kind{
	"BOOL": types.Boolean, "BOOLEAN": types.Boolean, "INT2": types.SmallInt, "SMALLINT": types.SmallInt, "INT": types.Int, "INT4": types.Int,
	"INTEGER": types.Int, "INT8": types.BigInt, "BIGINT": types.BigInt, "FLOAT4": types.Float, "REAL": types.Float, "FLOAT8": types.Double,
	"FLOAT": types.Double, "DOUBLE": types.Double, "NUMERIC": types.Decimal, "DECIMAL": types.Decimal, "TEXT": types.Varchar,
	"VARCHAR": types.Varchar, "BYTEA": types.Varbinary, "DATE": types.Date, "TIME": types.Time, "TIMESTAMP": types.Timestamp,
	"TIMESTAMPTZ": types.TimestampLtz, "INTERVAL": types.IntervalSeconds, "JSON": types.Varchar, "JSONB": types.Varchar,
	"UUID": types.Varchar, "BPCHAR": types.Varchar,
}

// dialectCast reads the type of a cast of x.
func (p *parser) dialectCast(start ast.Pos, x ast.Expr) *ast.Operation {
	if _, constant := x.(*ast.Literal); constant && p.accept("REGCONFIG") {
		return p.operation(start, "REGCONFIG", x)
	}
	if p.namesSourceType(x) {
		return p.sourceCast(start, x)
	}
	if p.accept("PG_CATALOG") {
		p.expectSymbol(".", "")
	}
	t := p.next()
	kind, ok := dialectTypes[t.upper]
	if !ok && p.acceptSymbol(".") {
		t.text += "." + p.next().text
	}
	if t.isWord("CHARACTER", "CHAR") {
		kind, ok = types.Varchar, true
	}
	if t.isWord("CHARACTER", "CHAR") && p.accept("VARYING") {
		t.upper = "VARCHAR"
	}
	if !ok || kind == types.IntervalSeconds && units[p.peek().upper] != "" {
		p.fail(t, "the type %s is not supported in PostgreSQL's dialect", t)
	}
	to := types.Of(kind)
	switch {
	case dialectMarks[t.upper] != "":
		to.Interval = dialectMarks[t.upper]
		if t.isWord("CHAR", "CHARACTER") || t.upper == "BPCHAR" && p.isSymbol("(") {
			to.Length = p.sized(types.Char).Length
		}
	case t.upper == "DOUBLE":
		p.expect("PRECISION")
	case t.upper == "VARCHAR":
		to = p.sized(kind)
		to.Interval = "varchar" // for the name of the column
	case kind == types.Decimal && p.isSymbol("("):
		to = p.decimalUpTo(maxNumericPrecision)
	case kind == types.Decimal:
		to.Precision = 0
	case kind == types.Time:
		to.Precision = p.zoned(types.MaxTimePrecision)
	case to.IsTimestamp():
		to.Precision = p.precision(6, 6)
		if p.accept("WITH", "TIME", "ZONE") {
			to.Kind = types.TimestampLtz
		}
		to.Precision = p.zoned(to.Precision)
	}
	if p.acceptSymbol("[") {
		p.expectSymbol("]", "")
		to = types.Type{Kind: types.Array, Elem: new(to)}
	}
	if (to.IsTimestamp() || to.Kind == types.Date || to.Kind == types.Time) && isTextNow(x) {
		x = p.operation(start, "now")
	}
	c := p.operation(start, "CAST", x)
	c.To = to
	return c
}

// isTextNow recognizes 'now'::text. Before version 10, PostgreSQL stored CURRENT_DATE and its like as casts of that, and dumps keep them.
func isTextNow(x ast.Expr) bool {
	c, ok := x.(*ast.Operation)
	if !ok || c.Name != "CAST" || c.To.Kind != types.Varchar {
		return false
	}
	l, ok := c.Args[0].(*ast.Literal)
	return ok && l.Kind == ast.String && l.Text == "now"
}

// beginsClause are the words besides notCalled that may follow a column or a table, and so are no alias without AS.
var beginsClause = set(`LEFT RIGHT QUALIFY MATCH_RECOGNIZE TABLESAMPLE PIVOT UNPIVOT ARRAY CHAR CHARACTER PRECISION VARYING WITHIN WITHOUT
ESCAPE YEAR MONTH DAY HOUR MINUTE SECOND`)

// aliasFollows reports whether a name without AS is next. In the dialect it may be one that only Flink reserves, as in count(*) count.
func (p *parser) aliasFollows() bool {
	return isIdent(p.peek()) || p.dialect != nil && !beginsClause[p.peek().upper] && p.unreserve()
}

// label reads a name after a dot or after AS, where the dialect reserves no word.
func (p *parser) label(what string) string {
	if p.dialect != nil && p.peek().kind == word {
		return p.next().text
	}
	return p.ident(what)
}

// distinctOn reads the ON (…) of SELECT DISTINCT ON.
func (p *parser) distinctOn(s *ast.Select) {
	if p.dialect != nil && p.accept("ON") {
		p.expectSymbol("(", "")
		p.dialect.distinctOn[s], s.Distinct = p.exprList(), false
		p.expectSymbol(")", "or a comma")
	}
}

// dialectRowCount reads the value of LIMIT or OFFSET, which tools write with a cast or in parentheses.
func (p *parser) dialectRowCount() ast.Expr {
	p.enter()
	defer p.leave()
	if p.acceptSymbol("(") {
		x := p.dialectRowCount()
		p.expectSymbol(")", "")
		return x
	}
	if p.peek().kind == parameter && p.dialect.function == nil {
		return p.rowCountParameter()
	}
	if p.peek().kind != number {
		p.unexpected("a number of rows")
	}
	x := p.literal()
	if p.acceptSymbol("::") && !p.dialectCast(x.Pos(), x).To.IsWhole() {
		p.fail(p.peek(), "a number of rows must be an integer")
	}
	return x
}
