package parser

import (
	"math"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// This file has the syntax that only a Template accepts. Each function returns the nodes that Flink's spelling would
// have, and records that spelling.

// scanPostgres reads "name", $1 and ::.
func (l *lexer) scanPostgres() (token, bool) {
	switch rest := l.src[l.pos:]; {
	case rest[0] == '"':
		return token{kind: quoted, text: l.quotedText('"', "a name")}, true
	case strings.HasPrefix(rest, "::"):
		l.pos += 2
		return token{kind: symbol, text: "::"}, true
	case rest[0] == '$' && len(rest) > 1 && isDigit(rest[1]):
		n := len(rest) - len(strings.TrimLeft(rest[1:], "0123456789"))
		l.pos += n
		return token{kind: parameter, text: rest[:n]}, true
	}
	return token{}, false
}

// quoteName puts backticks around the name that was just read.
func (p *parser) quoteName(t token) {
	p.rewrite(t.start, "`"+strings.ReplaceAll(t.text, "`", "``")+"`")
}

// unreserve makes the current token a name if only Flink reserves it, such as value: clients do not quote those.
func (p *parser) unreserve() bool {
	t := p.peek()
	if p.template == nil && p.dialect == nil || t.kind != word || notCalled[t.upper] && (p.dialect == nil || t.upper != "AT") {
		return false
	}
	p.tokens[0].kind = quoted
	return true
}

func (p *parser) parameterNumber() *ast.Parameter {
	t := p.next()
	n, err := strconv.Atoi(t.text[1:])
	if err != nil || n < 1 || n > math.MaxUint16 {
		p.fail(t, "parameters are numbered from $1 to $%d", math.MaxUint16)
	}
	return &ast.Parameter{At: p.at(t.start), Number: n}
}

func (p *parser) parameter() ast.Expr {
	x := p.parameterNumber()
	p.addSlot(x.At, Slot{Parameter: x})
	return x
}

// rowCountParameter reads the $1 or $1::int of a LIMIT.
func (p *parser) rowCountParameter() ast.Expr {
	x := p.parameterNumber()
	if p.acceptSymbol("::") && !p.castType(x).IsWhole() {
		p.fail(p.peek(), "a number of rows must be an integer")
	}
	p.addSlot(p.at(x.Start), Slot{Parameter: x, Type: types.Of(types.BigInt), RowCount: true})
	return &ast.Literal{At: p.at(x.Start), Kind: ast.Number, Text: "1"}
}

func (p *parser) castType(x ast.Expr) types.Type {
	if p.dialect != nil {
		return p.dialectCast(x.Pos(), x).To
	}
	return p.baseType()
}

// untyped lets a string literal that looks like a number or a time take the type of what it is compared with.
func (p *parser) untyped(x ast.Expr) ast.Expr {
	l, ok := x.(*ast.Literal)
	if p.template == nil || !ok || l.Kind != ast.String || l.Text == "" || !isDigit(l.Text[0]) && l.Text[0] != '-' {
		return x
	}
	return p.constantOf(l, types.Type{})
}

func (p *parser) constantOf(l *ast.Literal, t types.Type) ast.Expr {
	x := &ast.Parameter{At: l.At, Text: l.Text}
	p.addSlot(l.At, Slot{Parameter: x, Type: t})
	return x
}

// shortCast reads the type of x::type. FLOAT and NUMERIC have PostgreSQL's precision there, as far as possible.
func (p *parser) shortCast(x ast.Expr, operand ast.At) ast.Expr {
	name, bare := p.peek().upper, !p.ahead(1).isSymbol("(")
	l, _ := x.(*ast.Literal)
	isText := l != nil && l.Kind == ast.String
	if isText && p.accept("INTERVAL") {
		return p.spelledInterval(operand.Start, l.Text)
	}
	to := p.baseType()
	switch {
	case name == "FLOAT":
		to = types.Of(types.Double)
	case bare && to.Kind == types.Decimal:
		to.Precision, to.Scale = 38, 18
	}
	if slots := p.template.Slots; isText && !to.IsText() {
		x = p.constantOf(l, to)
	} else if len(slots) > 0 && x == ast.Expr(slots[len(slots)-1].Parameter) {
		slots[len(slots)-1].Type = to
	}
	p.rewrite(operand.Start, "CAST(", operand, " AS "+to.Full()+")")
	return &ast.Cast{At: p.at(operand.Start), X: x, To: to}
}

var postgresTypes = map[string]types.Kind{
	"TEXT": types.Varchar, "BOOL": types.Boolean, "INT2": types.SmallInt, "INT4": types.Int, "INT8": types.BigInt, "FLOAT4": types.Float,
	"FLOAT8": types.Double, "BYTEA": types.Varbinary, "TIMESTAMPTZ": types.TimestampLtz, "UUID": types.Varchar,
}

// postgresType is the type whose name was just read, if only PostgreSQL has that name.
func (p *parser) postgresType(name token) (types.Type, bool) {
	if name.isWord("JSON", "JSONB") && p.template != nil && p.template.dialect {
		p.rewrite(name.start, dialectMarks[name.upper])
		return types.Marked(dialectMarks[name.upper]), true
	}
	kind, ok := postgresTypes[name.upper]
	if !ok || p.template == nil {
		return types.Type{}, false
	}
	t := types.Of(kind)
	if t.IsTimestamp() {
		t.Precision = p.precision(6, 9)
	}
	p.rewrite(name.start, t.Full())
	return t, true
}

// spelledInterval is the interval that was just read, whose text has the unit: '5 minutes'.
func (p *parser) spelledInterval(start ast.Pos, text string) ast.Expr {
	count, name, _ := strings.Cut(strings.TrimSpace(text), " ")
	unit := units[strings.ToUpper(strings.TrimSpace(name))]
	n, err := strconv.ParseUint(count, 10, 31)
	if unit == "" || err != nil {
		p.fail(token{start: start, end: p.last}, "an interval has one positive integer and one unit, such as INTERVAL '5 minutes'")
	}
	at, count := p.at(start), strconv.FormatUint(n, 10)
	p.rewrite(start, "("+count+" * INTERVAL '1' "+unit+")")
	one := &ast.IntervalLiteral{At: at, Text: "1", Unit: unit}
	return &ast.Binary{At: at, Op: "*", L: &ast.Literal{At: at, Kind: ast.Number, Text: count}, R: one}
}

// ilike reads [NOT] ILIKE pattern.
func (p *parser) ilike(x ast.Expr) ast.Expr {
	not, op := p.accept("NOT"), ") LIKE LOWER("
	if p.next(); not {
		op = ") NOT LIKE LOWER("
	}
	lower := func(x ast.Expr) ast.Expr {
		return &ast.Call{At: spanOf(x), Name: ast.Name{At: spanOf(x), Parts: []string{"LOWER"}}, Args: []ast.Expr{x}}
	}
	pattern := p.binds(bindRange + 1)
	p.rewrite(x.Pos(), "LOWER(", spanOf(x), op, spanOf(pattern), ")")
	l := &ast.Like{X: lower(x), Pattern: lower(pattern), Not: not}
	if p.accept("ESCAPE") {
		l.Escape = p.binds(bindRange + 1)
	}
	l.At = p.at(x.Pos())
	return l
}

// groupByPosition replaces the numbers in GROUP BY 1, 2 by those items of the SELECT. To Flink they are constants.
func (p *parser) groupByPosition(s *ast.Select) {
	for i, g := range s.GroupBy {
		l, ok := g.X.(*ast.Literal)
		if !ok || l.Kind != ast.Number {
			continue
		}
		n, _ := strconv.Atoi(l.Text) // a number that is not a position is refused below
		if n < 1 || n > len(s.Items) {
			panic(ast.Errorf(l, "GROUP BY position %s is not in the select list", l.Text))
		}
		for _, item := range s.Items[:n] {
			if _, star := item.X.(*ast.Star); star {
				panic(ast.Errorf(l, "GROUP BY a position is not supported with *: name the column"))
			}
		}
		s.GroupBy[i].X = s.Items[n-1].X
		p.template.rewrites = append(p.template.rewrites, rewrite{l.At, []any{spanOf(s.Items[n-1].X)}})
	}
}
