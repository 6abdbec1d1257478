package parser

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
)

func (p *parser) createOrAlter(c created) ast.Statement {
	p.expect("MATERIALIZED", "TABLE")
	if p.isWords("IF", "NOT") {
		p.fail(p.peek(), "write either OR ALTER or IF NOT EXISTS")
	}
	s := p.createMaterializedTable(c)
	s.OrAlter = true
	return s
}

func (p *parser) createMaterializedTable(c created) *ast.CreateMaterializedTable {
	if c.temporary || c.replace {
		p.fail(p.peek(), "CREATE MATERIALIZED TABLE does not support TEMPORARY or OR REPLACE: CREATE OR ALTER changes one that exists")
	}
	t := &ast.CreateTable{IfNotExists: p.accept("IF", "NOT", "EXISTS")}
	t.Name = p.name("a table's")
	if p.acceptSymbol("(") {
		first := p.peek()
		p.tableElements(t)
		if t.Watermark != nil || slices.ContainsFunc(t.Columns, func(c ast.ColumnDef) bool { return c.As != nil || c.Metadata }) {
			p.fail(first, "a materialized table cannot have a watermark, computed columns or metadata columns: compute columns in its query")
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
	p.startMode(s)
	if p.accept("FRESHNESS") {
		p.expectSymbol("=", "")
		s.Freshness = p.duration("FRESHNESS")
	}
	if p.accept("REFRESH_MODE") {
		p.expectSymbol("=", "")
		if s.Mode = p.acceptOne("CONTINUOUS", "FULL"); s.Mode == "" {
			p.unexpected("CONTINUOUS or FULL")
		}
	}
	if s.StartMode == "" {
		p.startMode(s)
	}
	p.expect("AS")
	t.As = p.outerQuery(true)
	t.At, s.At = p.at(c.start), p.at(c.start)
	return s
}

// startMode reads the clause START_MODE, if it is there.
func (p *parser) startMode(s *ast.CreateMaterializedTable) {
	if !p.accept("START_MODE") {
		return
	}
	p.expectSymbol("=", "")
	s.StartMode = p.acceptOne("FROM_BEGINNING", "FROM_NOW", "FROM_TIMESTAMP",
		"RESUME_OR_FROM_BEGINNING", "RESUME_OR_FROM_NOW", "RESUME_OR_FROM_TIMESTAMP")
	switch {
	case s.StartMode == "":
		p.unexpected("FROM_BEGINNING, FROM_NOW or FROM_TIMESTAMP, each also with the prefix RESUME_OR_")
	case strings.HasSuffix(s.StartMode, "NOW") && p.acceptSymbol("("):
		s.StartAgo = p.duration("FROM_NOW")
		p.expectSymbol(")", "")
	case strings.HasSuffix(s.StartMode, "TIMESTAMP"):
		p.expectSymbol("(", "")
		s.StartAt = p.startTime()
		p.expectSymbol(")", "")
	}
}

// startTime reads TIMESTAMP 'time', as milliseconds since 1970. Without an offset it is UTC, as in Flink.
func (p *parser) startTime() int64 {
	p.expect("TIMESTAMP")
	at := p.peek()
	text := p.str("a time in quotes")
	t, err := time.Parse(time.DateTime, text)
	if err != nil {
		t, err = time.Parse(time.DateTime+"Z07:00", text)
	}
	if err != nil || t.UnixMilli() <= 0 {
		p.fail(at, "FROM_TIMESTAMP takes a time after the start of 1970, such as '2026-01-31 12:00:00' or '2026-01-31 12:00:00+01:00'")
	}
	return t.UnixMilli()
}

// waitForLSN reads what follows WAIT FOR.
func (p *parser) waitForLSN(start ast.Pos) ast.Statement {
	p.expect("LSN")
	w := &ast.WaitForLSN{LSN: p.expr()}
	p.expect("ON")
	w.Table = p.name("a table's")
	if p.accept("WITH") {
		p.expectSymbol("(", "")
		p.expect("TIMEOUT")
		w.Timeout = p.str("a duration")
		p.expectSymbol(")", "")
	}
	w.At = p.at(start)
	return w
}

var freshnessUnits = map[string]time.Duration{"SECOND": time.Second, "MINUTE": time.Minute, "HOUR": time.Hour, "DAY": 24 * time.Hour}

// minFreshness and maxFreshness are within the limits of a checkpoint interval.
const minFreshness, maxFreshness = 10 * time.Millisecond, 365 * 24 * time.Hour

// duration reads INTERVAL 'n' unit, for a clause.
func (p *parser) duration(clause string) time.Duration {
	p.expect("INTERVAL")
	at := p.peek()
	n, err := strconv.ParseFloat(p.str("a number in quotes"), 64)
	name := p.acceptOne("SECOND", "SECONDS", "MINUTE", "MINUTES", "HOUR", "HOURS", "DAY", "DAYS")
	if name == "" {
		p.unexpected("SECOND, MINUTE, HOUR or DAY")
	}
	unit := freshnessUnits[name] + freshnessUnits[name[:len(name)-1]]
	total := n * float64(unit)
	inRange := total >= float64(minFreshness) && total <= float64(maxFreshness)
	if err != nil || !inRange {
		p.fail(at, "%s takes a number, from 0.01 seconds to 365 days", clause)
	}
	return time.Duration(total).Round(time.Millisecond)
}

func (p *parser) alterMaterializedTable(start ast.Pos) ast.Statement {
	a := &ast.AlterMaterializedTable{IfExists: p.accept("IF", "EXISTS"), Name: p.name("a table's")}
	a.Action = p.acceptOne("SUSPEND", "RESUME", "REFRESH", "AS", "RENAME", "SWAP")
	switch {
	case a.Action == "":
		p.unexpected("SUSPEND, RESUME, REFRESH, AS, RENAME TO or SWAP WITH")
	case renamePrepositions[a.Action] != "":
		p.expect(renamePrepositions[a.Action])
		a.Other = new(p.name("a table's"))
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

// renamePrepositions follow the actions that take another name.
var renamePrepositions = map[string]string{"RENAME": "TO", "SWAP": "WITH"}

// alterMaterializedView reads that statement of PostgreSQL's dialect.
func (p *parser) alterMaterializedView(start ast.Pos) ast.Statement {
	a := &ast.AlterMaterializedTable{IfExists: p.accept("IF", "EXISTS"), Name: p.foldedName("a view's")}
	a.Action = p.acceptOne("RENAME", "SWAP")
	if a.Action == "" || !p.accept(renamePrepositions[a.Action]) {
		p.fail(p.peek(), "ALTER MATERIALIZED VIEW is not supported, except for RENAME TO and SWAP WITH: ALTER MATERIALIZED TABLE "+
			"suspends it, resumes it or changes its query")
	}
	a.Other = new(p.foldedName("a view's"))
	p.rewrite(start, "ALTER MATERIALIZED TABLE "+clauseIf(a.IfExists, "IF EXISTS ")+quoteNames(a.Name.Parts, ".")+" "+a.Action+" "+
		renamePrepositions[a.Action]+" "+quoteNames(a.Other.Parts, "."))
	a.At = p.at(start)
	return a
}
