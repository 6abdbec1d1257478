package pgcatalog

import (
	"strconv"
	"strings"

	"github.com/weirstream/weir/internal/pgtext"
)

// TokenKind classifies a Token.
type TokenKind uint8

// The kinds of tokens.
const (
	End    TokenKind = iota
	Word             // in lower case
	Quoted           // a name
	String
	Number
	Parameter
	Symbol
	Unterminated // a quote or a comment
)

// Token is a piece of a statement. Text is without quotes.
type Token struct {
	Kind TokenKind
	Text string
}

// Is reports whether t is this keyword or symbol.
func (t Token) Is(text string) bool { return t.Text == text && (t.Kind == Word || t.Kind == Symbol) }

// Scan appends the tokens up to the first semicolon to buf. It accepts any text.
func Scan(buf []Token, script string) (tokens []Token, rest string) {
	for {
		var t Token
		t, script = Next(script)
		if t.Kind == End || t.Is(";") {
			return buf, script
		}
		buf = append(buf, t)
	}
}

func isDigit(c byte) bool  { return c >= '0' && c <= '9' }
func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_' || c >= 0x80 }

// Next returns the first token of a text, and what follows it.
func Next(s string) (Token, string) {
	for s != "" {
		n := 1
		switch c := s[0]; {
		case c <= ' ':
			s = s[1:]
		case strings.HasPrefix(s, "--"):
			s = strings.TrimLeftFunc(s, func(r rune) bool { return r != '\n' && r != '\r' })
		case strings.HasPrefix(s, "/*"):
			var closed bool
			if _, s, closed = strings.Cut(s[2:], "*/"); !closed {
				return Token{Unterminated, "/*"}, ""
			}
		case c == '\'':
			return scanQuoted(s, String, false)
		case c == '"' || c == '`':
			return scanQuoted(s, Quoted, false)
		case c|0x20 == 'e' && strings.HasPrefix(s[1:], "'"):
			return scanQuoted(s[1:], String, true)
		case isLetter(c):
			for n < len(s) && (isLetter(s[n]) || isDigit(s[n]) || s[n] == '$') {
				n++
			}
			return Token{Word, strings.ToLower(s[:n])}, s[n:]
		case pgtext.DollarQuote(s) != "":
			quote := pgtext.DollarQuote(s)
			if body, rest, closed := strings.Cut(s[len(quote):], quote); closed {
				return Token{String, body}, rest
			}
			return Token{Unterminated, quote}, ""
		case isDigit(c) || c == '$':
			for n < len(s) && (isDigit(s[n]) || s[n] == '.') {
				n++
			}
			if c == '$' {
				return Token{Parameter, s[1:n]}, s[n:]
			}
			return Token{Number, s[:n]}, s[n:]
		default:
			for _, long := range [...]string{"!~*", "::", "<>", "!=", "<=", ">=", "||", "!~", "~*", "<<", ">>"} {
				if strings.HasPrefix(s, long) {
					return Token{Symbol, long}, s[len(long):]
				}
			}
			return Token{Symbol, s[:1]}, s[1:]
		}
	}
	return Token{}, ""
}

func scanQuoted(s string, kind TokenKind, escapes bool) (Token, string) {
	var b strings.Builder
	for i := 1; i < len(s); i++ {
		switch {
		case escapes && s[i] == '\\' && i+1 < len(s):
			// After any other backslash, the character stands for itself.
			if r, _, tail, err := strconv.UnquoteChar(s[i:], '\''); err == nil {
				b.WriteRune(r)
				i = len(s) - len(tail) - 1
				continue
			}
			i++
		case s[i] != s[0]:
		case i+1 < len(s) && s[i+1] == s[0]:
			i++
		default:
			return Token{kind, b.String()}, s[i+1:]
		}
		b.WriteByte(s[i])
	}
	return Token{Unterminated, s[:1]}, ""
}
