package binlog

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// token is a word, a quoted name, a string or a punctuation mark of a MySQL statement.
type token struct {
	text  string // without quotes and escapes
	quote byte   // 0 if it was not quoted
}

func (t token) is(word string) bool { return t.quote == 0 && strings.EqualFold(t.text, word) }

func (t token) isAny(words ...string) bool { return slices.ContainsFunc(words, t.is) }

func isWordByte(c byte) bool {
	return c >= 0x80 || c == '_' || c == '$' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z'
}

// tokenize splits a statement. It drops comments, but keeps the contents of executable ones such as /*!50100 … */.
func tokenize(s string) []token { return tokenizeIn(0, s) }

// tokenizeIn is tokenize for the sql_mode of a session, which says where a backslash is an escape.
func tokenizeIn(mode sqlMode, s string) (all []token) {
	for executable := false; s != ""; {
		switch c := s[0]; {
		case c <= ' ':
			s = s[1:]
		case strings.HasPrefix(s, "/*!"), strings.HasPrefix(s, "/*M!"):
			executable, s = true, strings.TrimLeft(s[strings.Index(s, "!")+1:], "0123456789")
		case executable && strings.HasPrefix(s, "*/"):
			executable, s = false, s[2:]
		case strings.HasPrefix(s, "/*"):
			_, s, _ = strings.Cut(s[2:], "*/")
		case c == '#', strings.HasPrefix(s, "--") && (len(s) == 2 || s[2] <= ' '):
			_, s, _ = strings.Cut(s, "\n")
		case c == '`' || c == '"' || c == '\'':
			t := token{quote: c}
			name := c == '`' || c == '"' && mode&modeANSIQuotes != 0
			t.text, s = unquote(s[1:], c, !name && mode&modeNoBackslashEscapes == 0)
			all = append(all, t)
		default:
			n := 1
			for isWordByte(c) && n < len(s) && isWordByte(s[n]) {
				n++
			}
			all, s = append(all, token{text: s[:n]}), s[n:]
		}
	}
	return all
}

var stringEscapes = map[byte]byte{'0': 0, 'b': '\b', 'n': '\n', 'r': '\r', 't': '\t', 'Z': 0x1a}

// unquote reads up to the closing quote.
func unquote(s string, quote byte, escapes bool) (text, rest string) {
	var b []byte
	for i := 0; i < len(s); i++ {
		c := s[i]
		switch {
		case c == quote && (i+1 == len(s) || s[i+1] != quote):
			return string(b), s[i+1:]
		case c == quote:
			i++
		case c == '\\' && escapes && i+1 < len(s):
			i++
			c = s[i]
			if escaped, ok := stringEscapes[c]; ok {
				c = escaped
			}
		}
		b = append(b, c)
	}
	return string(b), ""
}

// tokens is a cursor over tokens. At the end it yields empty ones.
type tokens struct {
	rest   []token
	schema string // of unqualified table names
}

func (p *tokens) peek() token {
	if len(p.rest) == 0 {
		return token{}
	}
	return p.rest[0]
}

func (p *tokens) next() token {
	t := p.peek()
	p.rest = p.rest[min(1, len(p.rest)):]
	return t
}

// accept consumes a sequence of words, if it comes next.
func (p *tokens) accept(words ...string) bool {
	if len(p.rest) < len(words) || !slices.EqualFunc(p.rest[:len(words)], words, token.is) {
		return false
	}
	p.rest = p.rest[len(words):]
	return true
}

// skip consumes any of some words, for as long as they come.
func (p *tokens) skip(words ...string) {
	for p.peek().isAny(words...) {
		p.next()
	}
}

// skipPast consumes all up to and including a word outside of parentheses, and reports whether there was one.
func (p *tokens) skipPast(word string) bool {
	for len(p.rest) > 0 {
		if p.group() == nil && p.next().is(word) {
			return true
		}
	}
	return false
}

// conditional consumes IF EXISTS or IF NOT EXISTS.
func (p *tokens) conditional() bool {
	return p.accept("IF", "EXISTS") || p.accept("IF", "NOT", "EXISTS")
}

func (p *tokens) table() capture.QualifiedName {
	first := p.next().text
	if p.accept(".") {
		return capture.QualifiedName{Schema: first, Name: p.next().text}
	}
	return capture.QualifiedName{Schema: p.schema, Name: first}
}

// group consumes a pair of parentheses, if it comes next, and returns what is between them.
func (p *tokens) group() *tokens {
	if !p.accept("(") {
		return nil
	}
	inner := p.rest
	for depth := 1; len(p.rest) > 0; {
		if t := p.next(); t.is("(") {
			depth++
		} else if t.is(")") {
			if depth--; depth == 0 {
				return &tokens{inner[:len(inner)-len(p.rest)-1], p.schema}
			}
		}
	}
	return &tokens{inner, p.schema}
}

// list consumes the rest, split at the commas outside of parentheses.
func (p *tokens) list() (items []*tokens) {
	for len(p.rest) > 0 {
		item := p.rest
		if p.skipPast(",") {
			item = item[:len(item)-len(p.rest)-1]
		}
		items = append(items, &tokens{item, p.schema})
	}
	return items
}
