package pgcatalog

import (
	"math"
	"strconv"
)

// node is an expression. Operators are calls of the function with their symbol as its name.
type node struct {
	op    string
	name  string // of a column, function, field or type
	table string // that qualifies a column
	value any
	args  []*node
	query *query

	// Of aggregates and window functions.
	distinct  bool
	order     []ordering
	partition []*node
}

func call(name string, args ...*node) *node { return &node{op: "call", name: name, args: args} }
func constant(v any) *node                  { return &node{op: "constant", value: v} }

// precedence is that of the infix operators.
var precedence = map[string]int{
	"or": 1, "and": 2, "is": 4, "=": 5, "<>": 5, "!=": 5, "<": 5, "<=": 5, ">": 5, ">=": 5, "not": 6, "in": 6, "like": 6, "ilike": 6,
	"between": 6, "operator": 7, "||": 7, "~": 7, "!~": 7, "~*": 7, "!~*": 7, "&": 7, "<<": 7, ">>": 7, "+": 8, "-": 8, "*": 9, "/": 9, "%": 9,
}

// The precedence of the prefix operators.
const notPrecedence, signPrecedence = 3, 10

// bareFunctions are called without parentheses.
var bareFunctions = wordSet("user current_user session_user current_role current_schema current_catalog")

func (p *parser) expr() *node { return p.above(0) }

// above reads an expression whose operators have a higher precedence than level.
func (p *parser) above(level int) (x *node) {
	switch {
	case p.accept("not"):
		x = call("not", p.above(notPrecedence))
	case p.accept("-"):
		x = call("-", constant(int64(0)), p.above(signPrecedence))
	default:
		x = p.postfix(p.primary())
	}
	for t := p.ahead(0); t.Is(t.Text) && precedence[t.Text] > level; t = p.ahead(0) {
		x = p.infix(x, p.next().Text)
	}
	return x
}

func (p *parser) infix(x *node, op string) *node {
	level := precedence[op]
	switch op {
	case "not":
		return call("not", p.infix(x, p.next().Text))
	case "and", "or":
		return &node{op: op, args: []*node{x, p.above(level)}}
	case "is":
		if p.accept("not") != p.accept("distinct", "from") {
			return call("not", call("is", x, p.above(level)))
		}
		return call("is", x, p.above(level))
	case "between":
		low := call(">=", x, p.above(level))
		p.expect("and")
		return &node{op: "and", args: []*node{low, call("<=", x, p.above(level))}}
	case "in":
		return &node{op: "any", name: "=", args: []*node{x, p.array("(", ")")}}
	case "operator":
		p.expect("(", "pg_catalog", ".")
		op = p.next().Text
		p.expect(")")
	}
	if t := p.ahead(0); p.accept("any") || p.accept("all") {
		if p.atSubquery() {
			return &node{op: t.Text, name: op, args: []*node{x, p.array("(", ")")}}
		}
		return &node{op: t.Text, name: op, args: []*node{x, p.primary()}}
	}
	if x = call(op, x, p.above(level)); (op == "like" || op == "ilike") && p.accept("escape") {
		x.args = append(x.args, p.above(level))
	}
	return x
}

// array reads a subquery, or a list in brackets.
func (p *parser) array(opening, closing string) *node {
	if p.atSubquery() {
		return &node{op: "subquery", name: "array", query: p.subquery()}
	}
	x := &node{op: "array", name: "array"}
	if p.expect(opening); !p.ahead(0).Is(closing) {
		x.args = separated(p, ",", p.expr)
	}
	p.expect(closing)
	return x
}

func (p *parser) postfix(x *node) *node {
	for {
		switch {
		case p.accept("::"):
			x = &node{op: "cast", name: p.typeName(), args: []*node{x}}
		case p.accept("["):
			x = call("[]", x, p.expr())
			p.expect("]")
		case p.accept("."):
			x = &node{op: "field", name: p.name(), args: []*node{x}}
		case p.accept("collate"): // all names are ordered by their bytes
			separated(p, ".", p.name)
		default:
			return x
		}
	}
}

func (p *parser) typeName() string {
	p.accept("pg_catalog", ".")
	padded := p.ahead(0).Is("char") && !p.ahead(1).Is("varying") // only with quotes is it the type of one byte
	name := p.name()
	if padded {
		name = "bpchar"
	}
	if t := p.ahead(0); p.accept("varying") || p.accept("precision") {
		name += " " + t.Text
	}
	if p.accept("[", "]") {
		name += "[]"
	}
	return name
}

func (p *parser) primary() *node {
	switch t := p.ahead(0); {
	case t.Kind == String:
		return constant(p.next().Text)
	case t.Kind == Number:
		return constant(toInt(p.next().Text))
	case t.Kind == Parameter:
		n, err := strconv.Atoi(p.next().Text)
		if err != nil || n < 1 || n > math.MaxUint16 {
			fail("42P02", "there is no parameter $%.20s", t.Text)
		}
		p.parameters = max(p.parameters, n)
		return &node{op: "parameter", value: n - 1}
	case p.atSubquery():
		return &node{op: "subquery", query: p.subquery()}
	case p.accept("("):
		x := p.expr()
		p.expect(")")
		return x
	case p.accept("*"):
		return &node{op: "star"}
	case t.Is("interval") && p.ahead(1).Kind == String:
		return &node{op: "cast", name: p.next().Text, args: []*node{constant(p.next().Text)}}
	case p.accept("current_timestamp"):
		return call("now")
	case p.accept("null"):
		return constant(nil)
	case p.accept("true"), p.accept("false"):
		return constant(t.Text == "true")
	case p.accept("exists"):
		return &node{op: "subquery", name: "exists", query: p.subquery()}
	case p.accept("array"):
		return p.array("[", "]")
	case p.accept("case"):
		return p.caseExpr()
	case p.accept("cast", "("):
		x := &node{op: "cast", args: []*node{p.expr()}}
		p.expect("as")
		x.name = p.typeName()
		p.expect(")")
		return x
	case t.Kind == Word && bareFunctions[t.Text] && !p.ahead(1).Is("("):
		return call(p.name())
	case t.Kind == Word && reserved[t.Text]:
		p.unexpected()
	}
	x := &node{op: "column", name: p.name()}
	for p.accept(".") {
		if p.accept("*") {
			return &node{op: "star", table: x.name}
		}
		x.table = x.name
		x.name = p.name()
	}
	if p.accept("(") {
		return p.call(x.name)
	}
	return x
}

// caseExpr has conditions and results in turns, and then the default.
func (p *parser) caseExpr() *node {
	x, otherwise := &node{op: "case", name: "case"}, constant(nil)
	var operand *node
	if !p.ahead(0).Is("when") {
		operand = p.expr()
	}
	for p.accept("when") {
		condition := p.expr()
		if p.expect("then"); operand != nil {
			condition = call("=", operand, condition)
		}
		x.args = append(x.args, condition, p.expr())
	}
	if p.accept("else") {
		otherwise = p.expr()
	}
	p.expect("end")
	x.args = append(x.args, otherwise)
	return x
}

// call reads what follows the opening parenthesis.
func (p *parser) call(name string) *node {
	x := call(name)
	switch x.distinct = p.accept("distinct"); {
	case p.accept("*"):
		x.args = []*node{constant(true)}
	case name == "trim" && p.accept("both"):
		characters := p.expr()
		p.expect("from")
		x.args = []*node{p.expr(), characters}
	case !p.ahead(0).Is(")"):
		x.args = separated(p, ",", p.expr)
	}
	x.order = p.orderBy()
	if p.expect(")"); name == "row_number" {
		if p.expect("over", "("); p.accept("partition", "by") {
			x.partition = separated(p, ",", p.expr)
		}
		x.op, x.order = name, p.orderBy()
		p.expect(")")
	}
	return x
}
