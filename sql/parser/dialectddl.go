package parser

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// This file reads the statements of PostgreSQL that are other spellings of Flink's. Each function returns the statement that Flink's
// spelling would give, and records that spelling in the Template.

// viewFreshness is that of a materialized view which names none.
const viewFreshness = time.Second

// refusedObjects are the kinds of objects that only PostgreSQL can create.
var refusedObjects = set("AGGREGATE DOMAIN EXTENSION OPERATOR PROCEDURE RECURSIVE RULE SEQUENCE TRIGGER TYPE")

// dialectStatement returns nil unless such a statement follows.
func (p *parser) dialectStatement() ast.Statement {
	if p.template == nil || !p.template.dialect {
		return nil
	}
	switch t := p.peek(); {
	case p.accept("CREATE", "MATERIALIZED", "VIEW"):
		return p.createMaterializedView(t.start)
	case p.accept("REFRESH", "MATERIALIZED", "VIEW"):
		return p.refreshView(t.start)
	case p.accept("DROP", "MATERIALIZED", "VIEW"):
		return p.dropAs(t.start, ast.MaterializedTable)
	case p.accept("CREATE", "SCHEMA"):
		return p.createSchema(t.start)
	case p.accept("DROP", "SCHEMA"):
		return p.dropAs(t.start, "DATABASE")
	case p.accept("DROP", "FUNCTION"):
		return p.dropAs(t.start, "FUNCTION")
	case p.sqlFunctionFollows():
		return p.createSQLFunction()
	case p.accept("ALTER", "MATERIALIZED", "VIEW"):
		return p.alterMaterializedView(t.start)
	case t.isWord("CREATE") && refusedObjects[p.ahead(1).upper]:
		p.fail(t, "CREATE %s is not supported in PostgreSQL's dialect", p.ahead(1).upper)
	}
	return nil
}

// inDialect calls read with the tokens of the dialect, in which names are folded to lower case.
func (p *parser) inDialect(read func()) {
	t := p.template
	p.switchTo(newDialect(nil), nil)
	read()
	p.switchTo(nil, t)
}

func (p *parser) foldedName(what string) (n ast.Name) {
	p.inDialect(func() { n = p.name(what) })
	return n
}

func quoteNames(names []string, separator string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = "`" + strings.ReplaceAll(name, "`", "``") + "`"
	}
	return strings.Join(quoted, separator)
}

// clauseIf returns a clause of a rendered statement, or "".
func clauseIf(present bool, clause string) string {
	if present {
		return clause
	}
	return ""
}

func (p *parser) createMaterializedView(start ast.Pos) ast.Statement {
	t := &ast.CreateTable{IfNotExists: p.accept("IF", "NOT", "EXISTS"), Name: p.foldedName("a view's")}
	s, opening, closing := &ast.CreateMaterializedTable{Table: t, Freshness: viewFreshness}, "", ")"
	if p.isSymbol("(") {
		p.inDialect(func() {
			opening, closing = "SELECT * FROM (", ") AS renamed ("+quoteNames(p.names("a column's"), ", ")+"))"
		})
	}
	const ownStorage = "Weir stores the rows in its checkpoints"
	if p.accept("USING") {
		p.ignore("USING "+p.ident("a method's"), ownStorage)
	}
	if p.accept("WITH") {
		p.expectSymbol("(", "")
		for more := true; more; more = p.acceptSymbol(",") {
			if name := strings.Join(p.foldedName("a parameter's").Parts, "."); name == "freshness" {
				s.Freshness = p.freshnessParameter()
			} else {
				p.ignore("WITH ("+name+")", "the only parameter is freshness")
				p.skipParameterValue()
			}
		}
		p.expectSymbol(")", "or a comma")
	}
	if p.accept("TABLESPACE") {
		p.ignore("TABLESPACE "+p.ident("a tablespace's"), ownStorage)
	}
	p.expect("AS")
	if p.dialectFollows() {
		p.unexpected("a query without POSTGRES")
	}
	t.As, p.template.queries = p.outerQuery(true), nil
	if p.withoutData() {
		p.ignore("WITH NO DATA", "a materialized view is filled at once, and kept current")
	}
	head := fmt.Sprintf("CREATE MATERIALIZED TABLE %s%s FRESHNESS = INTERVAL '%.3f' SECOND AS ",
		clauseIf(t.IfNotExists, "IF NOT EXISTS "), quoteNames(t.Name.Parts, "."), s.Freshness.Seconds())
	p.rewrite(start, head, queryOpening{}, opening, t.As.At, closing)
	t.At, s.At = p.at(start), p.at(start)
	return s
}

func (p *parser) skipParameterValue() {
	if p.acceptSymbol("=") {
		p.acceptSymbol("-")
		p.next()
	}
}

func (p *parser) freshnessParameter() time.Duration {
	p.expectSymbol("=", "")
	at := p.peek()
	d, err := types.ParseDuration(p.str("a duration"))
	if err != nil || d < minFreshness || d > maxFreshness {
		p.fail(at, "freshness takes a duration from 10 ms to 365 days, such as '5 s'")
	}
	return d
}

// withoutData reads WITH [NO] DATA, if that follows.
func (p *parser) withoutData() bool {
	return !p.accept("WITH", "DATA") && p.accept("WITH", "NO", "DATA")
}

func (p *parser) refreshView(start ast.Pos) ast.Statement {
	p.accept("CONCURRENTLY")
	a := &ast.AlterMaterializedTable{Name: p.foldedName("a view's"), Action: "REFRESH"}
	if t := p.peek(); p.withoutData() {
		p.fail(t, "REFRESH … WITH NO DATA is not supported: drop the view, or write ALTER MATERIALIZED TABLE … SUSPEND")
	}
	p.rewrite(start, "ALTER MATERIALIZED TABLE "+quoteNames(a.Name.Parts, ".")+" REFRESH")
	a.At = p.at(start)
	return a
}

func (p *parser) createSchema(start ast.Pos) ast.Statement {
	s := &ast.CreateDatabase{IfNotExists: p.accept("IF", "NOT", "EXISTS")}
	if !p.isWord("AUTHORIZATION") {
		s.Name = p.foldedName("a schema's")
	}
	if t := p.peek(); t.isWord("AUTHORIZATION", "CREATE", "GRANT") {
		p.fail(t, "CREATE SCHEMA does not support %s: it creates an empty schema for the current user", t.upper)
	}
	if len(s.Name.Parts) == 1 && s.Name.Last() == "public" { // which always exists
		s.Name.Parts = []string{"default_catalog", "default_database"}
	}
	p.rewrite(start, "CREATE DATABASE "+clauseIf(s.IfNotExists, "IF NOT EXISTS ")+quoteNames(s.Name.Parts, "."))
	s.At = p.at(start)
	return s
}

func (p *parser) dropAs(start ast.Pos, kind string) ast.Statement {
	d := &ast.Drop{Kind: kind, IfExists: p.accept("IF", "EXISTS"), Name: p.foldedName("an object's")}
	if kind == "FUNCTION" && p.isSymbol("(") {
		p.inDialect(func() { p.functionParameters(&sqlFunction{}) })
		p.ignore("the parameters in DROP FUNCTION", "a schema has one function of each name")
	}
	if p.isSymbol(",") {
		p.fail(p.peek(), "DROP takes one name: write a statement for each object")
	}
	d.Cascade = p.acceptOne("CASCADE", "RESTRICT") == "CASCADE"
	p.rewrite(start, "DROP "+kind+" "+clauseIf(d.IfExists, "IF EXISTS ")+quoteNames(d.Name.Parts, ".")+clauseIf(d.Cascade, " CASCADE"))
	d.At = p.at(start)
	return d
}

// sqlFunctionFollows reports whether CREATE FUNCTION has a list of parameters, which Flink's lacks.
func (p *parser) sqlFunctionFollows() bool {
	name := 2
	if p.isWords("CREATE", "OR", "REPLACE", "FUNCTION") {
		name = 4
	} else if !p.isWords("CREATE", "FUNCTION") {
		return false
	}
	for range 2 {
		if p.ahead(name + 1).isSymbol(".") {
			name += 2
		}
	}
	return p.ahead(name + 1).isSymbol("(")
}

func (p *parser) createSQLFunction() ast.Statement {
	start := p.next().start
	s := &ast.CreateFunction{OrReplace: p.accept("OR", "REPLACE"), Language: ast.LanguageSQL}
	p.expect("FUNCTION")
	s.Name = p.foldedName("a function's")
	p.inDialect(func() {
		p.refuseOtherLanguages()
		f, from := &sqlFunction{}, p.peek().start
		p.signature(f)
		signature := p.lexer.src[from:p.last]
		body := p.functionClauses(f)
		s.Class = signature + clauseIf(f.strict, " STRICT") + " AS (" + body + ")"
	})
	p.rewrite(start, "CREATE "+clauseIf(s.OrReplace, "OR REPLACE ")+"FUNCTION "+quoteNames(s.Name.Parts, ".")+
		" AS '"+strings.ReplaceAll(s.Class, "'", "''")+"' LANGUAGE SQL")
	s.At = p.at(start)
	return s
}

// refuseOtherLanguages looks ahead, so that the language is named before a type such as trigger.
func (p *parser) refuseOtherLanguages() {
	l, depth := p.lexer, 0
	for t := l.next(); t.kind != eof && !t.isSymbol(";") && !t.isWord("RETURN", "BEGIN"); t = l.next() {
		switch {
		case t.isSymbol("("):
			depth++
		case t.isSymbol(")"):
			depth--
		case t.isWord("LANGUAGE") && depth == 0:
			if name := l.next(); !strings.EqualFold(name.text, "sql") {
				p.fail(name, "LANGUAGE %s is not supported: a function must be one SELECT in LANGUAGE sql", shorten(name.text))
			}
		}
	}
}

// functionClauses reads what follows the signature, and returns the text of the function's query.
func (p *parser) functionClauses(f *sqlFunction) (body string) {
	for t := p.peek(); t.kind != eof && !t.isSymbol(";"); t = p.peek() {
		switch {
		case p.accept("LANGUAGE"):
			p.next()
		case p.accept("STRICT"), p.accept("RETURNS", "NULL", "ON", "NULL", "INPUT"):
			f.strict = true
		case p.accept("CALLED", "ON", "NULL", "INPUT"), p.accept("SECURITY", "INVOKER"), p.accept("NOT", "LEAKPROOF"): // the defaults
		case p.acceptOne("IMMUTABLE", "STABLE", "VOLATILE", "LEAKPROOF") != "": // the planner sees that in the body
		case p.acceptOne("PARALLEL", "COST") != "":
			p.ignore(t.upper+" "+p.next().text, "a function is planned as a part of the query that calls it")
		case body == "" && p.accept("AS"):
			body = p.quotedBody(f)
		case body == "" && p.accept("RETURN"):
			from := p.peek().start
			p.dialect.function = f
			syntax.Walk(p.expr(), func(n ast.Node) bool {
				table, isTable := n.(*ast.TableRef)
				if isTable && len(table.Name.Parts) == 1 { // PostgreSQL finds it now, and the stored text would find it at each call
					panic(ast.Errorf(table, "a table after RETURN needs its schema: add that, or write AS $$ SELECT … $$"))
				}
				return true
			})
			return "SELECT " + p.lexer.src[from:p.last]
		default:
			p.fail(t, "CREATE FUNCTION does not support %s here: write AS $$ SELECT … $$ or RETURN …", cmp.Or(t.upper, t.String()))
		}
	}
	if body == "" {
		p.unexpected("AS or RETURN")
	}
	return body
}

// quotedBody returns the query in a string, without comments and semicolons around it.
func (p *parser) quotedBody(f *sqlFunction) (body string) {
	at := p.peek()
	inner := newParser(p.str("the function's body"))
	inner.switchTo(newDialect(nil), nil)
	err := inner.try(func() {
		from := inner.peek().start
		inner.functionBody(f)
		body = inner.lexer.src[from:inner.last]
		inner.acceptSymbol(";")
		if inner.peek().kind != eof {
			inner.unexpected("its end")
		}
	})
	if err != nil {
		p.fail(at, "the body of a function must be one SELECT: %s", err.Message)
	}
	return body
}
