package pgcatalog

import "strings"

// maxTokens bounds a query, and so the depth of its recursion (I2).
const maxTokens = 20_000

// query is one or more selects, joined by UNION.
type query struct {
	with          []source
	recursive     bool
	selects       []*selection
	order         []ordering
	limit, offset *node
}

type selection struct {
	distinct bool
	// dedupe says that a UNION without ALL precedes the selection.
	dedupe        bool
	items         []item
	from          []source
	where, having *node
	group         []*node
}

type item struct {
	x     *node
	alias string
}

type ordering struct {
	x                *node
	desc, nullsFirst bool
}

// source is a table, a subquery or a function in FROM, and how it joins the previous ones.
type source struct {
	table      []string
	query      *query
	call       *node
	ordinality bool
	alias      string
	columns    []string
	left       bool
	on         *node
	using      []string
}

func wordSet(words string) map[string]bool {
	set := map[string]bool{}
	for _, w := range strings.Fields(words) {
		set[w] = true
	}
	return set
}

// reserved are the words that are names only in quotes.
var reserved = wordSet(`all and any array as asc between both case cast check collate column constraint create cross current_date
	current_time current_timestamp current_user default desc distinct do else end except false fetch for foreign from full grant group
	having ilike in inner intersect into is join lateral leading left like limit natural not null offset on only or order outer primary
	references right select session_user some table then to trailing true union unique user using when where window with`)

type parser struct {
	tokens     []Token
	parameters int // the highest number
}

func (p *parser) ahead(n int) Token {
	if n < len(p.tokens) {
		return p.tokens[n]
	}
	return Token{}
}

func (p *parser) next() Token {
	if len(p.tokens) == 0 {
		p.unexpected()
	}
	t := p.tokens[0]
	p.tokens = p.tokens[1:]
	return t
}

// accept takes all of words, or none.
func (p *parser) accept(words ...string) bool {
	for i, w := range words {
		if !p.ahead(i).Is(w) {
			return false
		}
	}
	p.tokens = p.tokens[len(words):]
	return true
}

func (p *parser) expect(words ...string) {
	if !p.accept(words...) {
		p.unexpected()
	}
}

func (p *parser) unexpected() {
	if len(p.tokens) == 0 {
		fail("42601", "syntax error at the end of the query")
	}
	fail("42601", "the syntax at %.40q is wrong, or not supported in a query of the system catalogs", p.tokens[0].Text)
}

func (p *parser) name() string {
	if kind := p.ahead(0).Kind; kind != Word && kind != Quoted {
		p.unexpected()
	}
	return p.next().Text
}

func (p *parser) alias() string {
	if t := p.ahead(0); p.accept("as") || t.Kind == Quoted || t.Kind == Word && !reserved[t.Text] {
		return p.name()
	}
	return ""
}

func separated[T any](p *parser, separator string, read func() T) []T {
	all := []T{read()}
	for p.accept(separator) {
		all = append(all, read())
	}
	return all
}

func (p *parser) columnNames() (names []string) {
	if p.accept("(") {
		names = separated(p, ",", p.name)
		p.expect(")")
	}
	return names
}

func (p *parser) atSubquery() bool {
	t := p.ahead(1)
	return p.ahead(0).Is("(") && (t.Is("select") || t.Is("with") || t.Is("values"))
}

func (p *parser) subquery() *query {
	p.expect("(")
	q := p.query()
	p.expect(")")
	return q
}

func (p *parser) query() *query {
	q := &query{}
	if p.accept("with") {
		q.recursive = p.accept("recursive")
		q.with = separated(p, ",", func() source {
			s := source{alias: p.name(), columns: p.columnNames()}
			p.expect("as")
			s.query = p.subquery()
			return s
		})
	}
	for q.selects = p.term(); p.accept("union"); {
		dedupe := !p.accept("all")
		q.selects = append(q.selects, p.term()...)
		q.selects[len(q.selects)-1].dedupe = dedupe
	}
	q.order = p.orderBy()
	if p.accept("limit") && !p.accept("all") {
		q.limit = p.expr()
	}
	if p.accept("offset") {
		q.offset = p.expr()
	}
	return q
}

func (p *parser) orderBy() []ordering {
	if !p.accept("order", "by") {
		return nil
	}
	return separated(p, ",", func() ordering {
		o := ordering{x: p.expr(), desc: !p.accept("asc") && p.accept("desc")}
		o.nullsFirst = p.accept("nulls", "first") || !p.accept("nulls", "last") && o.desc
		return o
	})
}

func (p *parser) item() item { return item{p.expr(), p.alias()} }

// term reads an operand of UNION. Each row of VALUES is a selection.
func (p *parser) term() []*selection {
	if p.ahead(0).Is("(") {
		return []*selection{{items: []item{{x: &node{op: "star"}}}, from: []source{{query: p.subquery()}}}}
	}
	if p.accept("values") {
		return separated(p, ",", func() *selection {
			p.expect("(")
			s := &selection{items: separated(p, ",", p.item)}
			p.expect(")")
			return s
		})
	}
	p.expect("select")
	s := &selection{distinct: p.accept("distinct"), items: separated(p, ",", p.item)}
	if p.accept("from") {
		s.from = p.from()
	}
	if p.accept("where") {
		s.where = p.expr()
	}
	if p.accept("group", "by") {
		s.group = separated(p, ",", p.expr)
	}
	if p.accept("having") {
		s.having = p.expr()
	}
	return []*selection{s}
}

func (p *parser) from() []source {
	all := []source{p.source()}
	for {
		left := p.accept("left", "join") || p.accept("left", "outer", "join")
		switch {
		case left || p.accept("join") || p.accept("inner", "join"):
			s := p.source()
			if s.left = left; p.accept("using") {
				s.using = p.columnNames()
			}
			if s.using == nil {
				p.expect("on")
				s.on = p.expr()
			}
			all = append(all, s)
		case p.accept(",") || p.accept("cross", "join"):
			all = append(all, p.source())
		default:
			return all
		}
	}
}

func (p *parser) source() (s source) {
	if p.accept("lateral"); p.ahead(0).Is("(") {
		s.query = p.subquery()
	} else {
		s.table = separated(p, ".", p.name)
		if s.alias = s.table[len(s.table)-1]; p.accept("(") {
			s.call, s.ordinality = p.call(s.alias), p.accept("with", "ordinality")
		}
	}
	if alias := p.alias(); alias != "" {
		s.alias, s.columns = alias, p.columnNames()
	}
	return s
}
