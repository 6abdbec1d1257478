package parser

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// Limits of one statement. They stand far above what people write.
const (
	// MaxDepth is how deep parentheses, queries and types may be nested.
	MaxDepth = 1000
	// MaxChain is how many operators other than AND and OR may follow each other without parentheses, as in 1 + 1 + 1.
	MaxChain = 10_000
)

// Parsed is a statement with its text.
type Parsed struct {
	Statement ast.Statement
	// Text is the statement as it was written, without comments around it and without its semicolon.
	Text string
	// Incomplete says that the script ended before the statement did: no semicolon closed it.
	Incomplete bool
	// Ignored are the clauses that have no effect, and that Statement does not show.
	Ignored []IgnoredClause
	// Refused is the error of Parse for a clause that Statement lacks; nil for none. Only ParseTolerant sets it.
	Refused error
}

// Parse reads the statements of a script, which semicolons part. With an error, which is an *ast.Error, it also returns the
// statements before it.
func Parse(script string) ([]Parsed, error) { return parse(script, false) }

// ParseTolerant is Parse that continues after the clauses which release 0.4 ignored. See Parsed.Refused.
func ParseTolerant(script string) ([]Parsed, error) { return parse(script, true) }

func parse(script string, tolerant bool) ([]Parsed, error) {
	p := newParser(script)
	p.tolerant = tolerant
	var all []Parsed
	for {
		one, done, err := p.statementOrEnd()
		if err != nil {
			return all, ast.Locate(script, err)
		}
		if done {
			return all, nil
		}
		all = append(all, one)
	}
}

// Stored reads one statement, such as the text of a table in a catalog. Its nodes have no places, so that a fault that is found in them
// later is not marked in another text.
func Stored(src string) (ast.Statement, error) {
	p := newParser(src)
	p.placeless = true
	one, _, err := p.statementOrEnd()
	if err != nil {
		return nil, err
	}
	return one.Statement, nil
}

// Expr reads an expression that stands alone.
func Expr(src string) (ast.Expr, error) {
	var x ast.Expr
	err := whole(src, "expression", func(p *parser) { x = p.expr() })
	return x, err
}

// Query reads a query that stands alone, such as that of a view.
func Query(src string) (*ast.Query, error) {
	var q *ast.Query
	err := whole(src, "query", func(p *parser) { q = p.outerQuery(true) })
	return q, err
}

// Type reads a data type, such as ROW<a INT, b ARRAY<STRING>> NOT NULL.
func Type(src string) (types.Type, error) {
	var t types.Type
	err := whole(src, "type", func(p *parser) { t = p.dataType() })
	return t, err
}

func whole(src, what string, read func(*parser)) error {
	p := newParser(src)
	if err := p.try(func() {
		read(p)
		if p.peek().kind != eof {
			p.unexpected("the end of the " + what)
		}
	}); err != nil {
		return ast.Locate(src, err)
	}
	return nil
}

type parser struct {
	counting bool // within INTERVAL (a - b) DAY, where the unit belongs to INTERVAL
	lexer    lexer
	// tokens are those that were looked at, from the current one on.
	tokens []token
	// last is the end of the token before the current one.
	last  ast.Pos
	depth int
	// placeless has all nodes stand nowhere.
	placeless bool
	// tolerant has the parser go on after a refused clause. refused is about the first one of the statement.
	tolerant bool
	refused  error
	// ignored are those of the current statement.
	ignored []IgnoredClause
	// recursive are the queries of WITH RECURSIVE whose definitions are being read.
	recursive []string
	// template is nil unless the statement comes from a PostgreSQL client.
	template *Template
	// dialect is nil except in a query in PostgreSQL's dialect.
	dialect *dialect
}

func newParser(src string) *parser { return &parser{lexer: lexer{src: src}} }

// try runs f, and returns the fault that it met. All faults of the text are panics with an *ast.Error inside the package.
func (p *parser) try(f func()) (err *ast.Error) {
	defer func() {
		if r := recover(); r != nil {
			e, ok := r.(*ast.Error)
			if !ok {
				panic(r)
			}
			err = e
		}
	}()
	f()
	return nil
}

func (p *parser) statementOrEnd() (one Parsed, done bool, err *ast.Error) {
	err = p.try(func() {
		for p.acceptSymbol(";") {
		}
		if p.peek().kind == eof {
			done = true
			return
		}
		start := p.peek().start
		one.Statement = p.statement()
		one.Text = p.lexer.src[start:p.last]
		one.Ignored, p.ignored = p.ignored, nil
		one.Refused, p.refused = p.refused, nil
		if p.peek().kind == eof {
			one.Incomplete = true
		} else if !p.acceptSymbol(";") {
			p.unexpected("a semicolon, or the end of the statement")
		}
	})
	return one, done, err
}

// enter counts a level of nesting; the caller defers leave.
func (p *parser) enter() {
	if p.depth++; p.depth > MaxDepth {
		p.fail(p.peek(), "nested more than %d deep; name parts of the query in a WITH clause or a view", MaxDepth)
	}
}

func (p *parser) leave() { p.depth-- }

func (p *parser) peek() token { return *p.current() }

// current is peek without a copy, for the tests that the parser makes dozens of times for each token. The result is valid until next.
func (p *parser) current() *token {
	if len(p.tokens) == 0 {
		p.tokens = append(p.tokens, p.lexer.next())
	}
	return &p.tokens[0]
}

// ahead is the token n behind the current one.
func (p *parser) ahead(n int) token {
	for len(p.tokens) <= n {
		p.tokens = append(p.tokens, p.lexer.next())
	}
	return p.tokens[n]
}

func (p *parser) next() token {
	t := p.peek()
	p.last = t.end
	p.tokens = slices.Delete(p.tokens, 0, 1)
	if p.template != nil && t.kind == quoted {
		p.quoteName(t)
	}
	return t
}

// at is where a node stands that began at start and has just been read.
func (p *parser) at(start ast.Pos) ast.At {
	if p.placeless {
		return ast.At{}
	}
	return ast.At{Start: start, End: p.last}
}

func (p *parser) isSymbol(s string) bool {
	t := p.current()
	return t.kind == symbol && t.text == s
}

func (t token) isSymbol(s string) bool { return t.kind == symbol && t.text == s }

func (t token) isWord(words ...string) bool { return t.kind == word && slices.Contains(words, t.upper) }

// isWord says whether the current token is one of words.
func (p *parser) isWord(words ...string) bool {
	t := p.current()
	return t.kind == word && slices.Contains(words, t.upper)
}

// isWords says whether the next tokens are words, in order.
func (p *parser) isWords(words ...string) bool {
	for i, w := range words {
		if !p.ahead(i).isWord(w) {
			return false
		}
	}
	return true
}

func (p *parser) acceptSymbol(s string) bool {
	if p.isSymbol(s) {
		p.next()
		return true
	}
	return false
}

// accept takes words, in order, or none of them.
func (p *parser) accept(words ...string) bool {
	if !p.isWords(words...) {
		return false
	}
	for range words {
		p.next()
	}
	return true
}

// acceptOne takes one of words, and says which; empty for none.
func (p *parser) acceptOne(words ...string) string {
	if p.isWord(words...) {
		return p.next().upper
	}
	return ""
}

func (p *parser) expectSymbol(s, why string) {
	if !p.acceptSymbol(s) {
		if why != "" {
			why = " " + why
		}
		p.unexpected("'" + s + "'" + why)
	}
}

func (p *parser) expect(words ...string) {
	for _, w := range words {
		if !p.accept(w) {
			p.unexpected(strings.Join(words, " "))
		}
	}
}

func (t token) String() string {
	switch t.kind {
	case eof:
		return "the end of the text"
	case text:
		return "'" + shorten(t.text) + "'"
	case quoted:
		return "`" + shorten(t.text) + "`"
	case hint:
		return "a hint"
	case hintEnd:
		return "*/"
	}
	return "'" + shorten(t.text) + "'"
}

// shorten keeps long texts out of messages.
func shorten(s string) string {
	const most = 40
	if r := []rune(s[:min(len(s), 4*most)]); len(r) > most {
		return string(r[:most]) + "…"
	}
	return s
}

// unexpected fails at the current token.
func (p *parser) unexpected(want string) {
	t := p.peek()
	if t.kind == word && reserved[t.upper] && strings.Contains(want, "name") {
		p.fail(t, "%s is a reserved word; to use it as a name, quote it with backticks: `%s`", t.upper, t.text)
	}
	p.fail(t, "expected %s, but found %s%s", want, t, p.near(t, want))
}

func (p *parser) fail(t token, format string, args ...any) {
	panic(ast.Errorf(ast.At{Start: t.start, End: t.end}, format, args...))
}

// near names the expected word that a misspelt one is close to.
func (p *parser) near(t token, want string) string {
	if t.kind != word {
		return ""
	}
	words := strings.FieldsFunc(want, func(r rune) bool { return r < 'A' || r > 'Z' })
	words = slices.DeleteFunc(words, func(w string) bool { return len(w) <= 3 })
	if w := nearest.Of(t.upper, words, nearest.Typo); w != "" {
		return fmt.Sprintf("; did you mean %s?", w)
	}
	return ""
}

// ident reads a name of one part. what says what it names.
func (p *parser) ident(what string) string {
	if t := p.peek(); isIdent(t) || p.unreserve() {
		return p.next().text
	}
	p.unexpected(what + " name")
	return ""
}

// isIdent says whether t is a name.
func isIdent(t token) bool { return t.kind == quoted || t.kind == word && !reserved[t.upper] }

// name reads a name that may have several parts.
func (p *parser) name(what string) ast.Name {
	start := p.peek().start
	parts := []string{p.ident(what)}
	for p.isSymbol(".") && !p.ahead(1).isSymbol("*") {
		p.next()
		parts = append(parts, p.label(what))
	}
	return ast.Name{At: p.at(start), Parts: parts}
}

// names reads (a, b, …).
func (p *parser) names(what string) []string {
	p.expectSymbol("(", "")
	list := []string{p.ident(what)}
	for p.acceptSymbol(",") {
		list = append(list, p.ident(what))
	}
	p.expectSymbol(")", "or a comma")
	return list
}

// str reads a text in quotes.
func (p *parser) str(what string) string {
	if p.peek().kind != text {
		p.unexpected(what + " in single quotes")
	}
	s := p.next().text
	return s
}

// options reads ('key' = 'value', …).
func (p *parser) options() []ast.Option {
	p.expectSymbol("(", "")
	var all []ast.Option
	if p.acceptSymbol(")") {
		return nil
	}
	for {
		start := p.peek().start
		key := p.str("an option's key")
		p.expectSymbol("=", "after the option's key")
		value := p.str("the option's value")
		all = append(all, ast.Option{At: p.at(start), Key: key, Value: value})
		if !p.acceptSymbol(",") {
			break
		}
	}
	p.expectSymbol(")", "or a comma")
	return all
}

// hints reads /*+ NAME('k' = 'v'), NAME(a, b) */ where it stands.
func (p *parser) hints() []ast.Hint {
	var all []ast.Hint
	for p.peek().kind == hint {
		p.next()
		for p.peek().kind != hintEnd {
			start := p.peek().start
			h := ast.Hint{Name: strings.ToUpper(p.ident("a hint's"))}
			if p.isSymbol("(") {
				p.hintArgs(&h)
			}
			h.At = p.at(start)
			all = append(all, h)
			p.acceptSymbol(",")
		}
		p.next()
	}
	return all
}

// hintOptions reads ('key' = 'value', …); keys that are names need no quotes.
func (p *parser) hintOptions() []ast.Option {
	p.next()
	var all []ast.Option
	for {
		t := p.peek()
		if t.kind != text && !isIdent(t) {
			p.unexpected("the key of a hint's option")
		}
		p.next()
		key := t.text
		for p.acceptSymbol(".") {
			key += "." + p.next().text
		}
		p.expectSymbol("=", "after the option's key")
		value := p.str("the option's value")
		all = append(all, ast.Option{At: p.at(t.start), Key: key, Value: value})
		if !p.acceptSymbol(",") {
			break
		}
	}
	p.expectSymbol(")", "or a comma")
	return all
}

func (p *parser) hintArgs(h *ast.Hint) {
	if p.ahead(2).isSymbol("=") {
		h.Options = p.hintOptions()
		return
	}
	p.next()
	for !p.acceptSymbol(")") {
		switch t := p.peek(); t.kind {
		case text, quoted, word, number:
			p.next()
			arg := t.text
			for p.acceptSymbol(".") {
				arg += "." + p.next().text
			}
			h.Args = append(h.Args, arg)
		default:
			p.unexpected("an argument of the hint")
		}
		if !p.acceptSymbol(",") && !p.isSymbol(")") {
			p.unexpected("')' or a comma")
		}
	}
}

// Complete says whether a text that somebody types in ends behind a statement: with a semicolon that no quote, comment or statement set
// around it keeps open. A text without any statement is complete.
func Complete(src string) bool {
	p := newParser(src)
	complete, open := true, false
	err := p.try(func() {
		for p.peek().kind != eof {
			switch {
			case p.isWords("STATEMENT", "SET"):
				open = true
			case open && p.isWord("END"):
				open = false
			}
			complete = p.skim().isSymbol(";") && !open
		}
	})
	if err != nil { // a quote or a comment that may still be closed; all else is for Parse to say
		return !strings.Contains(err.Message, "has no end")
	}
	return complete
}

// Keywords are the words that have a meaning in SQL, sorted, for those who complete what is typed in.
func Keywords() []string {
	more := "CATALOG CATALOGS DATABASE EXPLAIN FORMAT IF LATERAL METADATA OPTIONS OVERWRITE PARTITIONED SHOW TEMPORARY TUMBLE HOP CUMULATE SESSION VIEW ENFORCED KEY"
	words := strings.Fields(more)
	for w := range reserved {
		words = append(words, w)
	}
	slices.Sort(words)
	return slices.Compact(words)
}

// OpensSet says whether src is BEGIN STATEMENT SET with whole INSERTs behind it, or with none, and lacks only its END.
func OpensSet(src string) (opens bool) {
	p := newParser(src)
	if p.try(func() { opens = p.isWords("BEGIN", "STATEMENT", "SET") }) != nil || !opens {
		return false
	}
	all, err := Parse(src + "\nINSERT INTO t VALUES 1; END;")
	return err == nil && len(all) == 1
}

// OneLine is src on one line, without its comments. What cannot be read, from an open quote on, is left out.
func OneLine(src string) string {
	p, line := newParser(src), []byte(nil)
	_ = p.try(func() {
		for end := ast.Pos(0); p.peek().kind != eof; end = p.last {
			t := p.skim()
			if t.start > end && line != nil {
				line = append(line, ' ')
			}
			line = append(line, src[t.start:t.end]...)
		}
	})
	return strings.ReplaceAll(string(line), "\n", " ")
}
