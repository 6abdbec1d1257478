package parser

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

func (p *parser) statement() ast.Statement {
	p.enter()
	defer p.leave()
	t := p.peek()
	if t.kind == symbol && t.text == "(" || p.queryFollows(0) || t.isWord("TABLE") || p.dialectFollows() {
		q := p.outerQuery(false)
		return &ast.QueryStatement{At: p.at(t.start), Query: q}
	}
	if t.kind != word {
		p.unexpected("a statement, such as SELECT, INSERT or CREATE TABLE")
	}
	if s := p.dialectStatement(); s != nil {
		return s
	}
	switch t.upper {
	case "CREATE":
		return p.create()
	case "ALTER":
		return p.alter()
	case "DROP":
		return p.drop()
	case "INSERT", "UPSERT":
		return p.insert()
	case "EXECUTE", "BEGIN", "STATEMENT":
		return p.statementSet()
	case "SET", "RESET":
		return p.setting()
	case "USE":
		return p.use()
	case "SHOW":
		return p.show()
	case "DESCRIBE", "DESC":
		return p.describe()
	case "EXPLAIN":
		return p.explain()
	case "DELETE", "UPDATE", "TRUNCATE", "ANALYZE":
		return p.modify()
	}
	if s := p.clientStatement(t); s != nil {
		return s
	}
	p.unexpected("a statement that begins with SELECT, INSERT, CREATE, ALTER, DROP, SET, RESET, SHOW, DESCRIBE, EXPLAIN, USE or EXECUTE")
	return nil
}

// clientStatement reads what concerns jars, modules, jobs and the shell; nil for none.
func (p *parser) clientStatement(t token) ast.Statement {
	switch {
	case p.isWords("ADD", "JAR"), p.isWords("REMOVE", "JAR"):
		p.next()
		p.next()
		path := p.rawOrText()
		return &ast.Jar{At: p.at(t.start), Remove: t.upper == "REMOVE", Path: path}
	case p.isWords("LOAD", "MODULE"), p.isWords("UNLOAD", "MODULE"):
		p.next()
		p.next()
		m := &ast.Module{Unload: t.upper == "UNLOAD", Name: p.ident("a module's")}
		if p.accept("WITH") {
			m.Options = p.options()
		}
		m.At = p.at(t.start)
		return m
	case p.accept("SUBSCRIBE"):
		return p.subscribe(t.start)
	case p.accept("WAIT", "FOR"):
		return p.waitForLSN(t.start)
	case p.accept("STOP", "JOB"):
		s := &ast.StopJob{Job: p.str("a job's id")}
		for p.accept("WITH") {
			switch p.acceptOne("SAVEPOINT", "DRAIN") {
			case "SAVEPOINT":
				s.Savepoint = true
			case "DRAIN":
				s.Drain = true
			default:
				p.unexpected("SAVEPOINT or DRAIN")
			}
		}
		s.At = p.at(t.start)
		return s
	case t.isWord("QUIT", "EXIT", "CLEAR", "HELP"):
		p.next()
		return &ast.Command{At: p.at(t.start), Word: t.upper}
	}
	return nil
}

func (p *parser) insert() *ast.Insert {
	i := &ast.Insert{}
	start := p.next().start
	switch p.acceptOne("INTO", "OVERWRITE") {
	case "":
		p.unexpected("INTO or OVERWRITE")
	case "OVERWRITE":
		i.Overwrite = true
		p.accept("INTO")
	}
	p.accept("TABLE")
	i.Table = p.name("a table's")
	i.Hints = p.hints()
	if p.accept("PARTITION") {
		i.Partition = p.staticPartition()
	}
	if p.isSymbol("(") && !p.queryFollows(1) && isIdent(p.ahead(1)) {
		p.next()
		for {
			i.Columns = append(i.Columns, p.name("a column's"))
			if !p.acceptSymbol(",") {
				break
			}
		}
		p.expectSymbol(")", "or a comma")
	}
	if t := p.peek(); p.accept("PARTITION") {
		partition := p.staticPartition()
		p.once(replaces(i.Partition, partition), t, "PARTITION")
		i.Partition = partition
	}
	i.Query = p.outerQuery(true)
	if p.accept("ON", "CONFLICT", "DO") {
		if i.OnConflict = p.acceptOne("DEDUPLICATE", "NOTHING", "ERROR"); i.OnConflict == "" {
			p.unexpected("DEDUPLICATE, NOTHING or ERROR")
		}
	}
	i.At = p.at(start)
	return i
}

// staticPartition reads (column = literal, …).
func (p *parser) staticPartition() []ast.Option {
	p.expectSymbol("(", "")
	var all []ast.Option
	for {
		start := p.peek().start
		o := ast.Option{Key: p.ident("a column's")}
		p.expectSymbol("=", "and the partition's value; leave out a column whose values the query gives")
		o.Value = partitionValue(p.binds(bindPlus))
		o.At = p.at(start)
		if !slices.ContainsFunc(all, func(earlier ast.Option) bool { return !replaces(earlier, o) }) {
			all = append(all, o)
		}
		if !p.acceptSymbol(",") {
			break
		}
	}
	p.expectSymbol(")", "or a comma")
	return all
}

// partitionValue is the text of a literal that can be cast back from it.
func partitionValue(x ast.Expr) string {
	sign, value := "", x
	if u, ok := x.(*ast.Unary); ok && u.Op != "NOT" {
		sign, value = strings.TrimPrefix(u.Op, "+"), u.X
	}
	l, ok := value.(*ast.Literal)
	if !ok || l.Kind == ast.Null || l.Kind == ast.Bytes {
		panic(ast.Errorf(x, "the value of a partition must be a literal other than NULL or bytes; give other values in the query"))
	}
	return sign + l.Text
}

// statementSet reads EXECUTE STATEMENT SET BEGIN … END, and BEGIN STATEMENT SET; … END. EXECUTE before another statement means nothing.
func (p *parser) statementSet() ast.Statement {
	start := p.peek().start
	if p.accept("EXECUTE") && !p.isWord("STATEMENT") {
		if p.accept("PLAN") {
			p.fail(p.peek(), "compiled plans are not supported; write the statement itself")
		}
		return p.statement()
	}
	early := p.accept("BEGIN")
	p.expect("STATEMENT", "SET")
	if !early {
		p.expect("BEGIN")
	}
	s := &ast.StatementSet{}
	for {
		for p.acceptSymbol(";") {
		}
		if p.accept("END") {
			s.At = p.at(start)
			return s
		}
		if !p.isWord("INSERT") {
			p.unexpected("INSERT or END")
		}
		s.Inserts = append(s.Inserts, p.insert())
		if !p.isSymbol(";") {
			p.unexpected("a semicolon after the INSERT")
		}
	}
}

// setting reads SET 'k' = 'v', SET k = v and SET, and the same of RESET.
func (p *parser) setting() ast.Statement {
	t := p.next()
	if end := p.peek(); end.kind == eof || end.isSymbol(";") {
		if t.upper == "SET" {
			return &ast.Set{At: p.at(t.start)}
		}
		return &ast.Reset{At: p.at(t.start)}
	}
	key := p.key()
	if t.upper == "RESET" {
		return &ast.Reset{At: p.at(t.start), Key: key}
	}
	p.expectSymbol("=", "after the setting's key")
	if p.peek().kind == parameter {
		p.unexpected("a value in single quotes")
	}
	value := p.rawOrText()
	return &ast.Set{At: p.at(t.start), Key: key, Value: value}
}

// key reads the key of a setting, in quotes or as a.b-c.d.
func (p *parser) key() string {
	if p.peek().kind == text {
		return p.next().text
	}
	start := p.peek().start
	for t := p.peek(); t.kind == word || t.kind == quoted || t.kind == number || t.kind == decimal || t.isSymbol(".") || t.isSymbol("-"); t = p.peek() {
		if t.start != p.last && t.start != start {
			break
		}
		p.next()
	}
	if p.last <= start {
		p.unexpected("a setting's key")
	}
	return p.lexer.src[start:p.last]
}

// rawOrText reads a text in quotes, or everything up to the semicolon or the end of the line.
func (p *parser) rawOrText() string {
	from := int(p.last)
	p.tokens = p.tokens[:0]
	p.lexer.pos = from
	p.lexer.skipSpace()
	if p.lexer.pos < len(p.lexer.src) && p.lexer.src[p.lexer.pos] == '\'' {
		return p.next().text
	}
	rest := p.lexer.src[p.lexer.pos:]
	n := strings.IndexAny(rest, ";\r\n")
	if n < 0 {
		n = len(rest)
	}
	value := rest[:n]
	if comment := strings.Index(value, "--"); comment >= 0 {
		value = value[:comment]
	}
	value = strings.TrimSpace(value)
	p.last = ast.Pos(p.lexer.pos + len(value))
	p.lexer.pos += n
	return value
}

func (p *parser) use() ast.Statement {
	u := &ast.Use{}
	start := p.next().start
	switch {
	case p.accept("MODULES"):
		u.Modules = []string{p.ident("a module's")}
		for p.acceptSymbol(",") {
			u.Modules = append(u.Modules, p.ident("a module's"))
		}
	case p.accept("CATALOG"):
		u.Catalog = true
		u.Name = p.catalogName()
	default:
		p.accept("DATABASE")
		u.Name = p.name("a database's")
	}
	u.At = p.at(start)
	return u
}

// shown are the things that SHOW lists, longest first.
var shown = []string{"CREATE TABLE", "CREATE VIEW", "CREATE CATALOG", "CREATE DATABASE", "CREATE FUNCTION", "CURRENT CATALOG",
	"CURRENT DATABASE", "USER FUNCTIONS", "FULL MODULES", "MATERIALIZED TABLES", "TABLES", "VIEWS", "DATABASES", "CATALOGS",
	"FUNCTIONS", "PROCEDURES", "MODULES", "JARS", "JOBS", "COLUMNS", "PARTITIONS", "MODELS", "WARNINGS", "CREATE MODEL",
	"CREATE MATERIALIZED TABLE", "INDEXES"}

func (p *parser) show() ast.Statement {
	s := &ast.Show{}
	start := p.next().start
	for _, what := range shown {
		if p.accept(strings.Fields(what)...) {
			s.What = what
			break
		}
	}
	if s.What == "" {
		p.unexpected("TABLES, VIEWS, DATABASES, CATALOGS, FUNCTIONS, MODULES, JARS, JOBS, COLUMNS, PARTITIONS or CREATE TABLE")
	}
	named := strings.HasPrefix(s.What, "CREATE ") || s.What == "PARTITIONS"
	if named || p.acceptOne("FROM", "IN") != "" {
		n := p.name("a")
		s.Name = &n
	}
	if s.What == "PARTITIONS" && p.isWord("PARTITION") {
		p.fail(p.peek(), "SHOW PARTITIONS is not supported: SELECT DISTINCT the partition columns")
	}
	s.NotLike = p.accept("NOT")
	if how := p.acceptOne("LIKE", "ILIKE"); how != "" {
		s.HasPattern, s.ILike = true, how == "ILIKE"
		s.Like = p.str("a pattern")
	} else if s.NotLike {
		p.unexpected("LIKE or ILIKE")
	}
	s.At = p.at(start)
	return s
}

func (p *parser) describe() ast.Statement {
	d := &ast.Describe{Kind: "TABLE"}
	start := p.next().start
	if isIdent(p.ahead(1)) || p.ahead(1).isWord("EXTENDED") || p.ahead(1).kind == text {
		if kind := p.acceptOne("CATALOG", "DATABASE", "FUNCTION", "JOB", "MODEL", "TABLE"); kind != "" {
			d.Kind = kind
		}
	}
	if isIdent(p.ahead(1)) {
		d.Extended = p.accept("EXTENDED")
	}
	if t := p.peek(); d.Kind == "JOB" && t.kind == text {
		p.next()
		d.Name = ast.Name{At: p.at(t.start), Parts: []string{t.text}}
	} else {
		d.Name = p.name("a table's")
	}
	d.At = p.at(start)
	return d
}

func (p *parser) explain() ast.Statement {
	e := &ast.Explain{}
	start := p.next().start
	if !p.accept("PLAN", "FOR") {
		for {
			d := p.acceptOne("ESTIMATED_COST", "CHANGELOG_MODE", "JSON_EXECUTION_PLAN", "PLAN_ADVICE", "CHANGES", "ANALYZE")
			if d == "" {
				break
			}
			e.Details = append(e.Details, d)
			if d == "CHANGES" && p.accept("AGAINST") {
				e.Against = p.str("a job's name or id")
			}
			p.acceptSymbol(",")
		}
	}
	e.Statement = p.statement()
	e.At = p.at(start)
	return e
}

// modify reads DELETE, UPDATE, TRUNCATE TABLE and ANALYZE TABLE as far as their table, and the rest as text: no table of a stream takes them.
func (p *parser) modify() ast.Statement {
	t := p.next()
	switch t.upper {
	case "DELETE":
		p.expect("FROM")
	case "TRUNCATE", "ANALYZE":
		p.expect("TABLE")
	}
	m := &ast.Modify{Kind: t.upper, Table: p.name("a table's")}
	for !p.isSymbol(";") && p.peek().kind != eof {
		p.next()
	}
	m.At = p.at(t.start)
	return m
}
