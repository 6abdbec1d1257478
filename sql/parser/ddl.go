package parser

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// created is what stands between CREATE and the kind.
type created struct {
	start                        ast.Pos
	replace, temporary, isSystem bool
}

func (p *parser) create() ast.Statement {
	c := created{start: p.next().start}
	if p.accept("OR", "ALTER") {
		return p.createOrAlter(c)
	}
	c.replace = p.accept("OR", "REPLACE")
	c.temporary = p.accept("TEMPORARY")
	c.isSystem = p.accept("SYSTEM")
	p.checkScope(c.temporary, c.isSystem)
	if t := p.peek(); c.replace && t.isWord("CATALOG", "DATABASE") {
		p.ignore("OR REPLACE", "an existing "+strings.ToLower(t.upper)+" stays")
	} else if c.replace && t.isWord("TABLE", "VIEW") && p.ahead(1).isWord("IF") && p.ahead(2).isWord("NOT") {
		p.ignore("IF NOT EXISTS", "OR REPLACE takes precedence")
	}
	switch {
	case p.accept("TABLE"):
		return p.createTable(c)
	case p.accept("VIEW"):
		return p.createView(c)
	case p.accept("CATALOG"):
		s := &ast.CreateCatalog{IfNotExists: p.accept("IF", "NOT", "EXISTS"), Name: p.ident("a catalog's")}
		s.Comment = p.comment()
		if p.accept("WITH") {
			s.Options = p.options()
		}
		s.At = p.at(c.start)
		return s
	case p.accept("DATABASE"):
		s := &ast.CreateDatabase{IfNotExists: p.accept("IF", "NOT", "EXISTS"), Name: p.name("a database's")}
		s.Comment = p.comment()
		if p.accept("WITH") {
			s.Options = p.options()
		}
		s.At = p.at(c.start)
		return s
	case p.accept("FUNCTION"):
		return p.createFunction(c)
	case p.accept("MODEL"):
		return p.createModel(c)
	case p.accept("INDEX"):
		return p.createIndex(c)
	case p.isWords("UNIQUE", "INDEX"):
		p.fail(p.peek(), "an index cannot be UNIQUE, because nothing could reject the rows of a query: leave that word out")
	case p.accept("MATERIALIZED"):
		p.expect("TABLE")
		return p.createMaterializedTable(c)
	}
	p.unexpected("TABLE, VIEW, DATABASE, CATALOG, MODEL or FUNCTION")
	return nil
}

// checkScope deals with TEMPORARY and SYSTEM before a kind of object that cannot be so.
func (p *parser) checkScope(temporary, system bool) {
	switch t := p.peek(); {
	case temporary && t.isWord("CATALOG", "DATABASE"):
		p.fail(t, "a %s cannot be TEMPORARY", strings.ToLower(t.upper))
	case system && !t.isWord("FUNCTION"):
		p.ignore("SYSTEM", "it applies only to functions")
	}
}

func (p *parser) comment() string {
	if p.accept("COMMENT") {
		return p.str("a comment")
	}
	return ""
}

func (p *parser) createFunction(c created) ast.Statement {
	s := &ast.CreateFunction{Temporary: c.temporary, System: c.isSystem, IfNotExists: p.accept("IF", "NOT", "EXISTS")}
	s.OrReplace, s.Name = c.replace, p.name("a function's")
	p.expect("AS")
	s.Class = p.str("the function's class")
	if p.accept("LANGUAGE") {
		s.Language = p.acceptOne("JAVA", "SCALA", "PYTHON", "GO", ast.LanguageSQL)
		if s.Language == "" {
			p.unexpected("JAVA, SCALA, PYTHON or GO")
		}
	}
	if p.accept("USING") {
		for {
			p.acceptOne("JAR", "ARTIFACT")
			s.Jars = append(s.Jars, p.str("a path"))
			if !p.acceptSymbol(",") {
				break
			}
		}
	}
	if p.accept("WITH") {
		s.Options = p.options()
	}
	s.At = p.at(c.start)
	return s
}

func (p *parser) createView(c created) ast.Statement {
	s := &ast.CreateView{Temporary: c.temporary, OrReplace: c.replace, IfNotExists: p.accept("IF", "NOT", "EXISTS")}
	s.Name = p.name("a view's")
	if p.isSymbol("(") {
		p.viewColumns(s)
	}
	s.Comment = p.comment()
	p.expect("AS")
	s.Query, s.Text = p.queryText()
	s.At = p.at(c.start)
	return s
}

// viewColumns reads (a, b COMMENT '…').
func (p *parser) viewColumns(v *ast.CreateView) {
	p.expectSymbol("(", "")
	comments := map[string]string{}
	for more := true; more; more = p.acceptSymbol(",") {
		name := p.ident("a column's")
		v.Columns = append(v.Columns, name)
		if text := p.comment(); text != "" {
			comments[name], v.ColumnComments = text, comments
		}
	}
	p.expectSymbol(")", "or a comma")
}

// queryText reads a query, and gives its text, too.
func (p *parser) queryText() (*ast.Query, string) {
	start := p.peek().start
	q := p.outerQuery(true)
	return q, p.lexer.src[start:p.last]
}

func (p *parser) createTable(c created) ast.Statement {
	s := &ast.CreateTable{Temporary: c.temporary, OrReplace: c.replace, IfNotExists: p.accept("IF", "NOT", "EXISTS")}
	s.Name = p.name("a table's")
	if p.acceptSymbol("(") {
		p.tableElements(s)
	}
	s.Comment = p.comment()
	if p.accept("DISTRIBUTED") {
		s.Distribution = p.distribution()
	}
	if p.accept("PARTITIONED") {
		p.expect("BY")
		s.PartitionedBy = []string{}
		if p.isSymbol("(") && p.ahead(1).isSymbol(")") {
			p.next()
			p.next()
		} else {
			s.PartitionedBy = p.names("a column's")
		}
	}
	if p.accept("WITH") {
		s.Options = p.options()
	}
	if p.accept("LIKE") {
		s.Like = p.tableLike()
	}
	if p.accept("AS") {
		s.As = p.outerQuery(true)
	}
	s.At = p.at(c.start)
	return s
}

// tableElements reads columns, keys and the watermark up to the closing bracket. A list of bare names, as CREATE TABLE t (a, b) AS
// SELECT has it, gives columns without a type.
func (p *parser) tableElements(s *ast.CreateTable) {
	for !p.isSymbol(")") {
		switch t := p.peek(); {
		case p.isWord("WATERMARK"):
			if s.Watermark != nil {
				p.fail(t, "a table can have only one watermark")
			}
			s.Watermark = p.watermark()
		case p.isWord("CONSTRAINT", "PRIMARY", "UNIQUE"):
			if s.PrimaryKey != nil {
				p.fail(t, "a table can have only one primary key")
			}
			s.PrimaryKey = p.tableKey()
		default:
			s.Columns = append(s.Columns, p.column())
		}
		if !p.acceptSymbol(",") {
			break
		}
	}
	p.expectSymbol(")", "or a comma")
}

func (p *parser) watermark() *ast.WatermarkDef {
	w := &ast.WatermarkDef{}
	start := p.next().start
	p.expect("FOR")
	w.Column = p.name("a column's")
	p.expect("AS")
	w.As = p.expr()
	w.At = p.at(start)
	return w
}

// tableKey reads [CONSTRAINT name] PRIMARY KEY (columns) [NOT ENFORCED].
func (p *parser) tableKey() *ast.KeyDef {
	k := &ast.KeyDef{}
	start := p.peek().start
	if p.accept("CONSTRAINT") {
		k.Name = p.ident("a key's")
	}
	if p.isWord("UNIQUE") {
		p.fail(p.peek(), "UNIQUE is not supported; write PRIMARY KEY (…) NOT ENFORCED")
	}
	p.expect("PRIMARY", "KEY")
	k.Columns = p.names("a column's")
	k.NotEnforced = p.enforced()
	k.At = p.at(start)
	return k
}

func (p *parser) enforced() bool {
	if p.accept("NOT", "ENFORCED") {
		return true
	}
	p.accept("ENFORCED")
	return false
}

func (p *parser) column() ast.ColumnDef {
	c := ast.ColumnDef{}
	start := p.peek().start
	c.Name = p.ident("a column's")
	switch {
	case p.accept("AS"):
		c.As = p.expr()
	case p.isSymbol(",") || p.isSymbol(")"):
		// A bare name: the type is the query's.
	default:
		c.Type = p.dataType()
		p.columnClauses(&c, start)
	}
	if text := p.comment(); text != "" {
		c.Comment = text
	}
	c.At = p.at(start)
	return c
}

func (p *parser) columnClauses(c *ast.ColumnDef, start ast.Pos) {
	for {
		switch t := p.peek(); {
		case p.accept("METADATA"):
			key, virtual := c.MetadataKey, c.Virtual
			c.Metadata, c.MetadataKey = true, c.Name
			if p.accept("FROM") {
				c.MetadataKey = p.str("the key of the metadata")
			}
			c.Virtual = p.accept("VIRTUAL")
			p.once(replaces(key, c.MetadataKey) || replaces(virtual, c.Virtual), t, "METADATA")
		case p.isWord("PRIMARY"), p.isWord("CONSTRAINT"):
			k := &ast.KeyDef{Columns: []string{c.Name}}
			if p.accept("CONSTRAINT") {
				k.Name = p.ident("a key's")
			}
			p.expect("PRIMARY", "KEY")
			k.NotEnforced = p.enforced()
			k.At = p.at(start)
			if replaces(c.PrimaryKey, k) {
				p.ignore("PRIMARY KEY", "only the last one of a column counts")
			}
			c.PrimaryKey = k
		case p.isWord("COMMENT"):
			comment := p.comment()
			if replaces(c.Comment, comment) {
				p.ignore("COMMENT", "only the last one of a column counts")
			}
			c.Comment = comment
		case p.isWord("DEFAULT"):
			p.fail(p.peek(), "columns cannot have a default; supply the value in the query, as in COALESCE(%s, …)", c.Name)
		default:
			return
		}
	}
}

func (p *parser) distribution() *ast.Distribution {
	d := &ast.Distribution{}
	if p.accept("BY") {
		d.Kind = p.acceptOne("HASH", "RANGE")
		d.Columns = p.names("a column's")
	}
	if p.accept("INTO") {
		d.Buckets = p.integer("buckets")
		p.expect("BUCKETS")
	}
	if d.Columns == nil && d.Buckets == 0 {
		p.ignore("DISTRIBUTED", "it has neither columns nor buckets")
	}
	return d
}

// tableLike reads what stands behind LIKE of CREATE TABLE.
func (p *parser) tableLike() *ast.TableLike {
	l := &ast.TableLike{}
	start := p.peek().start
	l.Table = p.name("a table's")
	if p.acceptSymbol("(") {
		for !p.isSymbol(")") {
			t := p.peek()
			how := p.acceptOne("INCLUDING", "EXCLUDING", "OVERWRITING")
			if how == "" {
				p.unexpected("INCLUDING, EXCLUDING or OVERWRITING")
			}
			what := p.acceptOne("ALL", "CONSTRAINTS", "DISTRIBUTION", "GENERATED", "METADATA", "OPTIONS", "PARTITIONS", "WATERMARKS")
			if what == "" {
				p.unexpected("ALL, CONSTRAINTS, DISTRIBUTION, GENERATED, METADATA, OPTIONS, PARTITIONS or WATERMARKS")
			}
			p.once(slices.ContainsFunc(l.Options, func(o [2]string) bool { return o[1] == what && o[0] != how }), t, what)
			l.Options = append(l.Options, [2]string{how, what})
			p.acceptSymbol(",")
		}
		p.next()
	}
	l.At = p.at(start)
	return l
}

func (p *parser) drop() ast.Statement {
	d := &ast.Drop{}
	start := p.next().start
	d.Temporary = p.accept("TEMPORARY")
	d.System = p.accept("SYSTEM")
	p.checkScope(d.Temporary, d.System)
	if !d.Temporary && p.accept("MATERIALIZED") {
		p.expect("TABLE")
		d.Kind = ast.MaterializedTable
	} else if !d.Temporary && p.accept("INDEX") {
		d.Kind = "INDEX"
		p.concurrently()
	} else if d.Kind = p.acceptOne("TABLE", "VIEW", "DATABASE", "CATALOG", "FUNCTION", "MODEL"); d.Kind == "" {
		p.unexpected("TABLE, VIEW, DATABASE, CATALOG, MODEL or FUNCTION")
	}
	d.IfExists = p.accept("IF", "EXISTS")
	if d.Kind == "CATALOG" {
		d.Name = p.catalogName()
	} else if d.Kind == "INDEX" {
		d.Name = p.name("an index's")
	} else {
		d.Name = p.name("a " + strings.ToLower(d.Kind) + "'s")
	}
	if p.isWord("RESTRICT") && d.Kind != "DATABASE" && d.Kind != ast.MaterializedTable {
		p.ignore("RESTRICT", "Weir does not check what depends on it, apart from materialized tables")
	}
	d.Cascade = p.acceptOne("CASCADE", "RESTRICT") == "CASCADE"
	d.At = p.at(start)
	return d
}

// catalogName reads a name that has only one part.
func (p *parser) catalogName() ast.Name {
	n := p.name("a catalog's")
	if len(n.Parts) > 1 {
		panic(ast.Errorf(n, "a catalog's name has one part; quote a name with dots in backticks"))
	}
	return n
}

func (p *parser) alter() ast.Statement {
	start := p.next().start
	switch p.acceptOne("TABLE", "VIEW", "DATABASE", "CATALOG", "FUNCTION", "MODEL", "MATERIALIZED") {
	case "MATERIALIZED":
		p.expect("TABLE")
		return p.alterMaterializedTable(start)
	case "MODEL":
		return p.alterModel(start)
	case "TABLE":
		a := &ast.AlterTable{IfExists: p.accept("IF", "EXISTS")}
		a.Name = p.name("a table's")
		p.alterTable(a)
		a.At = p.at(start)
		return a
	case "VIEW":
		a := &ast.AlterView{Name: p.name("a view's")}
		if p.accept("RENAME", "TO") {
			n := p.name("a view's")
			a.RenameTo = &n
		} else {
			p.expect("AS")
			a.As, a.Text = p.queryText()
		}
		a.At = p.at(start)
		return a
	case "DATABASE":
		a := &ast.AlterDatabase{Name: p.name("a database's")}
		p.expect("SET")
		a.Set = p.options()
		a.At = p.at(start)
		return a
	case "CATALOG":
		return p.alterCatalog(start)
	case "FUNCTION":
		p.fail(p.peek(), "functions cannot be altered; drop this one and create it again")
	}
	p.unexpected("TABLE, VIEW, MODEL, DATABASE or CATALOG")
	return nil
}

func (p *parser) alterCatalog(start ast.Pos) ast.Statement {
	a := &ast.AlterCatalog{Name: p.catalogName()}
	switch p.acceptOne("SET", "RESET", "COMMENT") {
	case "SET":
		a.Set = p.options()
	case "RESET":
		p.expectSymbol("(", "")
		for more := true; more; more = p.acceptSymbol(",") {
			a.Reset = append(a.Reset, p.str("an option"))
		}
		p.expectSymbol(")", "or a comma")
	case "COMMENT":
		a.Comment = new(p.str("a comment"))
	default:
		p.unexpected("SET, RESET or COMMENT")
	}
	a.At = p.at(start)
	return a
}

func (p *parser) alterTable(a *ast.AlterTable) {
	if t := p.ahead(1); t.isWord("PARTITION", "DISTRIBUTION") && p.isWord("ADD", "DROP", "MODIFY") || p.ahead(1).isWord("IF") && p.ahead(2).isWord("NOT", "EXISTS") {
		p.fail(t, "partitions and buckets cannot be altered: they are created as rows are written")
	}
	switch {
	case p.accept("RENAME", "TO"):
		n := p.name("a table's")
		a.RenameTo = &n
	case p.accept("RENAME"):
		from := p.ident("a column's")
		p.expect("TO")
		a.RenameColumn = []string{from, p.ident("a column's")}
	case p.accept("SET"):
		a.Set = p.options()
	case p.accept("RESET"):
		p.expectSymbol("(", "")
		for {
			a.Reset = append(a.Reset, p.str("an option's key"))
			if !p.acceptSymbol(",") {
				break
			}
		}
		p.expectSymbol(")", "or a comma")
	case p.accept("ADD"):
		a.Add = p.alteredColumns(a)
	case p.accept("MODIFY"):
		a.Modify = append([]ast.ColumnDef{}, p.alteredColumns(a)...) // not nil, which tells MODIFY PRIMARY KEY from ADD
	case p.accept("DROP"):
		p.alterDrop(a)
	default:
		p.unexpected("RENAME, SET, RESET, ADD, MODIFY or DROP")
	}
}

func (p *parser) alterDrop(a *ast.AlterTable) {
	switch {
	case p.accept("PRIMARY", "KEY"), p.accept("CONSTRAINT"):
		a.DropKey = true
		if isIdent(p.peek()) {
			a.DropKeyName = p.ident("a key's")
		}
	case p.accept("WATERMARK"):
		a.DropWatermark = true
	case p.isSymbol("("):
		a.DropColumns = p.names("a column's")
	default:
		p.accept("COLUMN")
		a.DropColumns = []string{p.ident("a column's")}
	}
}

// alteredColumns reads one element, or several in parentheses.
func (p *parser) alteredColumns(a *ast.AlterTable) []ast.ColumnDef {
	var all []ast.ColumnDef
	one := func() {
		switch {
		case p.isWord("WATERMARK"):
			t, earlier := p.peek(), a.Watermark
			a.Watermark = p.watermark()
			p.once(replaces(earlier, a.Watermark), t, "WATERMARK")
		case p.isWord("CONSTRAINT", "PRIMARY", "UNIQUE"):
			t, earlier := p.peek(), a.AddKey
			a.AddKey = p.tableKey()
			p.once(replaces(earlier, a.AddKey), t, "PRIMARY KEY")
		default:
			p.accept("COLUMN")
			c := p.column()
			if c.First = p.accept("FIRST"); !c.First && p.accept("AFTER") {
				c.After = p.ident("a column's")
			}
			all = append(all, c)
		}
	}
	if !p.acceptSymbol("(") {
		one()
		return all
	}
	for {
		one()
		if !p.acceptSymbol(",") {
			break
		}
	}
	p.expectSymbol(")", "or a comma")
	return all
}
