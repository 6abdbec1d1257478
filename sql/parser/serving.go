package parser

import "github.com/weirstream/weir/sql/ast"

// This file reads the statements about the indexes and the changes of materialized tables.

// createIndex reads what follows CREATE INDEX.
func (p *parser) createIndex(c created) ast.Statement {
	if c.temporary || c.replace {
		p.fail(p.peek(), "CREATE INDEX does not support TEMPORARY or OR REPLACE")
	}
	p.concurrently()
	s := &ast.CreateIndex{IfNotExists: p.accept("IF", "NOT", "EXISTS")}
	if s.IfNotExists || !p.isWord("ON") {
		s.Name = p.ident("an index's")
	}
	p.expect("ON")
	s.Table = p.name("a table's")
	if p.accept("USING") {
		p.expect("BTREE")
	}
	p.expectSymbol("(", "")
	s.Columns = p.orderItems()
	p.expectSymbol(")", "or a comma")
	if t := p.peek(); t.isWord("INCLUDE", "WHERE", "WITH") {
		p.fail(t, "CREATE INDEX does not support %s", t.upper)
	}
	s.At = p.at(c.start)
	return s
}

func (p *parser) concurrently() {
	if p.accept("CONCURRENTLY") {
		p.ignore("CONCURRENTLY", "the table stays readable in any case, and does not advance meanwhile")
	}
}

// subscribe reads what follows SUBSCRIBE.
func (p *parser) subscribe(start ast.Pos) ast.Statement {
	p.accept("TO")
	if p.isSymbol("(") {
		p.fail(p.peek(), "SUBSCRIBE takes the name of a materialized table: create one for this query")
	}
	s := &ast.Subscribe{Table: p.name("a table's")}
	if p.accept("AFTER") {
		s.After = p.expr()
	}
	if p.accept("WITH") {
		p.expectSymbol("(", "")
		p.expect("SNAPSHOT")
		p.expectSymbol("=", "")
		value := p.acceptOne("TRUE", "FALSE")
		if value == "" {
			p.unexpected("TRUE or FALSE")
		}
		s.NoSnapshot = value == "FALSE"
		p.expectSymbol(")", "")
	}
	s.At = p.at(start)
	return s
}
