package parser

import (
	"strconv"
	"time"

	"github.com/weirstream/weir/sql/ast"
)

func (p *parser) createMaterializedTable(c created) ast.Statement {
	if c.temporary || c.replace {
		p.fail(p.peek(), "CREATE MATERIALIZED TABLE does not support TEMPORARY or OR REPLACE: drop the table, and create it again")
	}
	t := &ast.CreateTable{IfNotExists: p.accept("IF", "NOT", "EXISTS")}
	t.Name = p.name("a table's")
	if p.acceptSymbol("(") {
		first := p.peek()
		if p.tableElements(t); len(t.Columns) > 0 || t.Watermark != nil {
			p.fail(first, "column lists and watermarks are not supported: a materialized table has the columns of its query")
		}
	}
	t.Comment = p.comment()
	if p.isWord("DISTRIBUTED") {
		p.fail(p.peek(), "DISTRIBUTED is not supported for materialized tables")
	}
	if p.accept("PARTITIONED", "BY") {
		t.PartitionedBy = p.names("a column's")
	}
	if p.accept("WITH") {
		t.Options = p.options()
	}
	s := &ast.CreateMaterializedTable{Table: t}
	if p.accept("FRESHNESS") {
		p.expectSymbol("=", "")
		s.Freshness = p.freshness()
	}
	if p.accept("REFRESH_MODE") {
		p.expectSymbol("=", "")
		if s.Mode = p.acceptOne("CONTINUOUS", "FULL"); s.Mode == "" {
			p.unexpected("CONTINUOUS or FULL")
		}
	}
	p.expect("AS")
	t.As = p.outerQuery(true)
	t.At, s.At = p.at(c.start), p.at(c.start)
	return s
}

var freshnessUnits = map[string]time.Duration{"SECOND": time.Second, "MINUTE": time.Minute, "HOUR": time.Hour, "DAY": 24 * time.Hour}

// maxFreshness is within the longest checkpoint interval.
const maxFreshness = 365 * 24 * time.Hour

// freshness reads INTERVAL 'n' unit.
func (p *parser) freshness() time.Duration {
	p.expect("INTERVAL")
	at := p.peek()
	n, err := strconv.ParseInt(p.str("a number in quotes"), 10, 64)
	name := p.acceptOne("SECOND", "SECONDS", "MINUTE", "MINUTES", "HOUR", "HOURS", "DAY", "DAYS")
	if name == "" {
		p.unexpected("SECOND, MINUTE, HOUR or DAY")
	}
	unit := freshnessUnits[name] + freshnessUnits[name[:len(name)-1]]
	if err != nil || n < 1 || n > int64(maxFreshness/unit) {
		p.fail(at, "FRESHNESS takes a positive integer, and at most 365 days")
	}
	return time.Duration(n) * unit
}

func (p *parser) alterMaterializedTable(start ast.Pos) ast.Statement {
	a := &ast.AlterMaterializedTable{Name: p.name("a table's")}
	switch a.Action = p.acceptOne("SUSPEND", "RESUME", "REFRESH", "AS"); {
	case a.Action == "":
		p.unexpected("SUSPEND, RESUME, REFRESH or AS")
	case a.Action == "AS":
		a.Query = p.outerQuery(true)
	case p.isWord("PARTITION"):
		p.fail(p.peek(), "PARTITION is not supported: a materialized table is refreshed as a whole")
	}
	if p.isWord("WITH") {
		p.fail(p.peek(), "WITH is not supported here: the job resumes with the settings that it was created with")
	}
	a.At = p.at(start)
	return a
}
