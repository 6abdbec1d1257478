package parser

import (
	"cmp"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// specialCall reads the functions whose arguments have a syntax of their own; false leaves them to plainArgs.
func (p *parser) specialCall(c *ast.Call, name string) bool {
	switch name {
	case "EXTRACT":
		p.expectSymbol("(", "")
		unit := p.symbolWord("a unit of time")
		p.expect("FROM")
		c.Args = []ast.Expr{unit, p.expr()}
	case "TIMESTAMPADD", "TIMESTAMPDIFF":
		p.expectSymbol("(", "")
		c.Args = []ast.Expr{p.symbolWord("a unit of time")}
		for p.acceptSymbol(",") {
			c.Args = append(c.Args, p.expr())
		}
	case "FLOOR", "CEIL", "CEILING":
		p.expectSymbol("(", "")
		c.Args = []ast.Expr{p.expr()}
		if p.accept("TO") {
			c.Args = append(c.Args, p.symbolWord("a unit of time"))
		}
		for p.acceptSymbol(",") {
			c.Args = append(c.Args, p.expr())
		}
	case "POSITION":
		p.expectSymbol("(", "")
		c.Args = []ast.Expr{p.binds(bindRange + 1)}
		if !p.accept("IN") {
			p.expectSymbol(",", "or IN")
		}
		c.Args = append(c.Args, p.expr())
		if p.accept("FROM") {
			c.Args = append(c.Args, p.expr())
		}
	case "TRIM":
		p.trimArgs(c)
	case "SUBSTRING":
		p.argsParted(c, "FROM", "FOR")
	case "OVERLAY":
		p.argsParted(c, "PLACING", "FROM", "FOR")
	case "TRANSLATE", "CONVERT":
		p.argsParted(c, "USING")
	case "JSON_VALUE", "JSON_QUERY", "JSON_EXISTS":
		p.jsonAccess(c, name)
	case "JSON_OBJECT", "JSON_OBJECTAGG":
		p.jsonObject(c)
	case "JSON_ARRAY", "JSON_ARRAYAGG":
		p.jsonArray(c, name == "JSON_ARRAYAGG")
	default:
		return false
	}
	p.expectSymbol(")", "or a comma")
	return true
}

// symbolWord reads a bare word such as DAY.
func (p *parser) symbolWord(what string) ast.Expr {
	t := p.peek()
	if t.kind == text && p.dialect != nil {
		t.upper = strings.ToUpper(t.text)
	} else if t.kind != word {
		p.unexpected(what)
	}
	p.next()
	w := t.upper
	if single := units[w]; single != "" {
		w = single
	}
	return &ast.Symbol{At: p.at(t.start), Word: w}
}

// argsParted reads arguments that commas or the words part: SUBSTRING(x FROM 1 FOR 2).
func (p *parser) argsParted(c *ast.Call, words ...string) {
	p.expectSymbol("(", "")
	c.Args = []ast.Expr{p.expr()}
	for t := p.peek(); p.acceptSymbol(",") || p.acceptOne(words...) != ""; t = p.peek() {
		if k := len(c.Args) - 1; !t.isSymbol(",") && k < len(words) && !t.isWord(words[k]) {
			p.refuse(t, "expected %s before %s", words[k], t.upper)
		}
		c.Args = append(c.Args, p.expr())
	}
}

// trimArgs reads TRIM(x), TRIM(BOTH FROM x), TRIM('a' FROM x), TRIM(LEADING 'a' FROM x).
func (p *parser) trimArgs(c *ast.Call) {
	p.expectSymbol("(", "")
	var side ast.Expr
	if p.isWord("BOTH", "LEADING", "TRAILING") {
		side = p.symbolWord("a side")
	}
	if side != nil && p.accept("FROM") {
		c.Args = []ast.Expr{side, &ast.Literal{At: p.at(side.Pos()), Kind: ast.String, Text: " "}, p.expr()}
		return
	}
	x := p.expr()
	switch {
	case p.accept("FROM"):
		if side == nil {
			side = &ast.Symbol{At: ast.At{Start: x.Pos(), End: x.Pos()}, Word: "BOTH"}
		}
		c.Args = []ast.Expr{side, x, p.expr()}
	case side != nil:
		p.unexpected("FROM")
	default:
		c.Args = []ast.Expr{x}
	}
	for p.acceptSymbol(",") {
		c.Args = append(c.Args, p.expr())
	}
}

// cast reads CAST(x AS type) and TRY_CAST.
func (p *parser) cast() ast.Expr {
	t := p.next()
	p.expectSymbol("(", "")
	x := p.element()
	p.expect("AS")
	to := p.dataType()
	p.expectSymbol(")", "after the type")
	return &ast.Cast{At: p.at(t.start), X: x, To: to, Try: t.upper != "CAST"}
}

// jdbcFunctions are those that have other names in JDBC's escapes.
var jdbcFunctions = map[string]string{
	"UCASE": "UPPER", "LCASE": "LOWER", "LENGTH": "CHAR_LENGTH", "CHAR": "CHR", "CURDATE": "CURRENT_DATE", "CURTIME": "LOCALTIME",
}

// escape reads JDBC's {d '…'}, {t '…'}, {ts '…'} and {fn f(…)}.
func (p *parser) escape() (x ast.Expr) {
	start := p.next().start
	switch word := p.acceptOne("D", "T", "TS", "FN"); word {
	case "":
		p.unexpected("d, t, ts or fn after '{'")
	case "FN":
		x = p.expr()
		if c, ok := x.(*ast.Call); ok {
			c.Name.Parts[0] = cmp.Or(jdbcFunctions[strings.ToUpper(c.Name.Parts[0])], c.Name.Parts[0])
		}
	default:
		x = &ast.Literal{Kind: map[string]ast.LiteralKind{"D": ast.Date, "T": ast.Time, "TS": ast.Timestamp}[word], Text: p.str("a time")}
	}
	p.expectSymbol("}", "after the escape")
	if x, ok := x.(interface{ Widen(start, end ast.Pos) }); ok && !p.placeless {
		x.Widen(start, p.last)
	}
	return x
}
