package parser

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weirstream/weir/sql/ast"
)

type tokenKind uint8

const (
	eof    tokenKind = iota
	word             // a name or a keyword; text is as written, upper its upper case
	quoted           // a name in back quotes
	number           // digits
	decimal
	float
	text      // '…'
	bytes     // x'…'
	symbol    // an operator or a bracket
	hint      // /*+ …
	hintEnd   // */
	parameter // $1
)

// token is a piece of the text. Text is without quotes.
type token struct {
	kind       tokenKind
	text       string
	upper      string // of a word
	start, end ast.Pos
}

// lexer cuts the text into tokens, one at a time, so that a statement is not troubled by faults of a later one.
type lexer struct {
	src string
	pos int
	// inHint says that the text stands between /*+ and */.
	inHint bool
	// postgres adds the tokens of a Template.
	postgres bool
	// dialect is set within a query in PostgreSQL's dialect.
	dialect bool
}

func (l *lexer) next() token {
	l.skipSpace()
	start := l.pos
	if l.pos >= len(l.src) {
		return token{kind: eof, start: ast.Pos(start), end: ast.Pos(start)}
	}
	t := l.scan()
	t.start, t.end = ast.Pos(start), ast.Pos(l.pos)
	return t
}

func (l *lexer) scan() token {
	if l.dialect {
		if t, ok := l.scanDialect(); ok {
			return t
		}
	}
	if l.postgres {
		if t, ok := l.scanPostgres(); ok {
			return t
		}
	}
	c := l.src[l.pos]
	switch {
	case c == '\'':
		return token{kind: text, text: l.quotedText('\'', "a string")}
	case c == '`':
		return token{kind: quoted, text: l.quotedText('`', "a name")}
	case c == '"':
		l.fail(l.pos, l.pos+1, "double quotes are not supported: quote names with backticks (`name`) and strings with single "+
			"quotes ('text')")
	case isDigit(c) || c == '.' && l.pos+1 < len(l.src) && isDigit(l.src[l.pos+1]):
		return l.scanNumber()
	case strings.HasPrefix(l.src[l.pos:], "/*+"):
		l.pos += 3
		l.inHint = true
		return token{kind: hint}
	case l.inHint && strings.HasPrefix(l.src[l.pos:], "*/"):
		l.pos += 2
		l.inHint = false
		return token{kind: hintEnd}
	}
	if t, ok := l.prefixedText(); ok {
		return t
	}
	if n := l.wordLength(); n > 0 {
		w := l.src[l.pos : l.pos+n]
		l.pos += n
		return token{kind: word, text: w, upper: strings.ToUpper(w)}
	}
	return l.scanSymbol()
}

func (l *lexer) skipSpace() {
	for l.pos < len(l.src) {
		rest := l.src[l.pos:]
		switch c := rest[0]; {
		case c == ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f' || c == '\v':
			l.pos++
		case strings.HasPrefix(rest, "--") || strings.HasPrefix(rest, "//") && !l.dialect:
			n := strings.IndexAny(rest, "\r\n")
			if n < 0 {
				n = len(rest)
			}
			l.pos += n
		case strings.HasPrefix(rest, "/*") && l.dialect:
			l.skipNestedComment()
		case strings.HasPrefix(rest, "/*") && !strings.HasPrefix(rest, "/*+"):
			n := strings.Index(rest[2:], "*/")
			if n < 0 {
				l.fail(l.pos, l.pos+2, "this comment has no end; close it with */")
			}
			l.pos += n + 4
		case c >= utf8.RuneSelf:
			r, n := utf8.DecodeRuneInString(rest)
			if !unicode.IsSpace(r) && r != '\ufeff' {
				return
			}
			l.pos += n
		default:
			return
		}
	}
}

// quotedText reads up to the closing quote; a doubled quote stands for one.
func (l *lexer) quotedText(quote byte, what string) string {
	start := l.pos
	l.pos++
	var b strings.Builder
	for {
		n := strings.IndexByte(l.src[l.pos:], quote)
		if n < 0 {
			end := strings.IndexAny(l.src[start:], "\r\n")
			if end < 0 {
				end = len(l.src) - start
			}
			l.fail(start, start+end, "%s that begins with %c has no end; close it with %c, and write %c%c for one inside", what, quote, quote, quote, quote)
		}
		piece := l.src[l.pos : l.pos+n]
		l.pos += n + 1
		ends := l.pos >= len(l.src) || l.src[l.pos] != quote
		if ends && b.Len() == 0 { // no quote was doubled, so the text needs no copy
			return piece
		}
		b.WriteString(piece)
		if ends {
			return b.String()
		}
		b.WriteByte(quote)
		l.pos++
	}
}

// prefixedText reads texts that begin with letters: X'00ff', U&'\00e9', E'a\tb', N'…', _UTF8'…'.
func (l *lexer) prefixedText() (token, bool) {
	rest := l.src[l.pos:]
	start := l.pos
	n := strings.IndexByte(rest[:min(len(rest), 24)], '\'')
	if n <= 0 {
		return token{}, false
	}
	switch prefix := strings.ToUpper(rest[:n]); {
	case prefix == "X":
		l.pos += n
		hex := l.quotedText('\'', "a string")
		if len(hex)%2 != 0 || strings.Trim(hex, "0123456789abcdefABCDEF") != "" {
			l.fail(start, l.pos, "X'…' takes pairs of hexadecimal digits, such as X'0a1f'")
		}
		return token{kind: bytes, text: hex}, true
	case prefix == "N" || prefix[0] == '_' && isWord(prefix):
		l.pos += n
		return token{kind: text, text: l.quotedText('\'', "a string")}, true
	case prefix == "E":
		l.pos += n
		return token{kind: text, text: l.escapedText(start)}, true
	case prefix == "U&":
		l.pos += n
		raw := l.quotedText('\'', "a string")
		return token{kind: text, text: l.unicodeText(start, raw, l.escape())}, true
	}
	return token{}, false
}

// escapedText reads a text with the escapes of C. A backslash before any other character stands for that character.
func (l *lexer) escapedText(start int) string {
	var b strings.Builder
	for rest := l.src[l.pos+1:]; rest != ""; {
		r, _, tail, err := strconv.UnquoteChar(rest, '\'')
		switch {
		case err == nil:
			b.WriteRune(r)
			rest = tail
		case rest[0] == '\\' && len(rest) > 1 || strings.HasPrefix(rest, "''"):
			r, size := utf8.DecodeRuneInString(rest[1:])
			b.WriteRune(r)
			rest = rest[1+size:]
		case rest[0] == '\'':
			l.pos = len(l.src) - len(rest) + 1
			return b.String()
		default:
			rest = ""
		}
	}
	l.fail(start, start+2, "a string that begins with E' has no end; close it with '")
	return ""
}

// escape reads UESCAPE 'c' behind U&'…'; the escape is a backslash unless written.
func (l *lexer) escape() rune {
	before := l.pos
	l.skipSpace()
	if n := l.wordLength(); n == 0 || !strings.EqualFold(l.src[l.pos:l.pos+n], "UESCAPE") {
		l.pos = before
		return '\\'
	}
	l.pos += len("UESCAPE")
	l.skipSpace()
	start := l.pos
	if l.pos < len(l.src) && l.src[l.pos] == '\'' {
		if c := l.quotedText('\'', "a string"); utf8.RuneCountInString(c) == 1 {
			r, _ := utf8.DecodeRuneInString(c)
			return r
		}
	}
	l.fail(start, l.pos, "UESCAPE takes one character in quotes, such as UESCAPE '!'")
	return 0
}

// unicodeText resolves \0041 and \+01F6B2.
func (l *lexer) unicodeText(start int, raw string, escape rune) string {
	var b strings.Builder
	runes := []rune(raw)
	var units []rune // UTF-16 halves that wait for their other half
	for i := 0; i < len(runes); i++ {
		if runes[i] != escape {
			b.WriteRune(runes[i])
			continue
		}
		if i+1 < len(runes) && runes[i+1] == escape {
			b.WriteRune(escape)
			i++
			continue
		}
		digits, at := 4, i+1
		if at < len(runes) && runes[at] == '+' {
			digits, at = 6, at+1
		}
		value, ok := hexRune(runes, at, digits)
		if !ok {
			l.fail(start, l.pos, "%c must be followed by four hexadecimal digits, such as %c00e9; double it to get the "+
				"character itself", escape, escape)
		}
		i = at + digits - 1
		units = append(units, value)
		if len(units) == 1 && value >= 0xd800 && value < 0xdc00 {
			continue
		}
		if len(units) == 2 {
			value = (units[0]-0xd800)<<10 + (value - 0xdc00) + 0x10000
		}
		b.WriteRune(value)
		units = units[:0]
	}
	return b.String()
}

func hexRune(runes []rune, at, digits int) (rune, bool) {
	if at+digits > len(runes) {
		return 0, false
	}
	var value rune
	for _, r := range runes[at : at+digits] {
		d := strings.IndexRune("0123456789abcdef", unicode.ToLower(r))
		if d < 0 {
			return 0, false
		}
		value = value<<4 | rune(d)
	}
	return value, true
}

func (l *lexer) scanNumber() token {
	start, kind := l.pos, number
	digits := func() {
		for l.pos < len(l.src) && isDigit(l.src[l.pos]) {
			l.pos++
		}
	}
	digits()
	if l.pos < len(l.src) && l.src[l.pos] == '.' {
		kind = decimal
		l.pos++
		digits()
	}
	if l.pos < len(l.src) && (l.src[l.pos] == 'e' || l.src[l.pos] == 'E') {
		at := l.pos + 1
		if at < len(l.src) && (l.src[at] == '+' || l.src[at] == '-') {
			at++
		}
		if at < len(l.src) && isDigit(l.src[at]) {
			kind = float
			l.pos = at
			digits()
		}
	}
	return token{kind: kind, text: l.src[start:l.pos]}
}

func (l *lexer) scanSymbol() token {
	rest := l.src[l.pos:]
	for _, s := range [...]string{"<>", "<=", ">=", "!=", "||", "=>", "{-", "-}"} {
		if strings.HasPrefix(rest, s) {
			l.pos += 2
			return token{kind: symbol, text: s}
		}
	}
	if strings.IndexByte("()[]{},;.+-*/%=<>?|^$:", rest[0]) < 0 {
		_, n := utf8.DecodeRuneInString(rest)
		l.fail(l.pos, l.pos+n, "%q has no meaning in SQL here", rest[:n])
	}
	l.pos++
	return token{kind: symbol, text: rest[:1]}
}

// wordLength is the length of the name that begins here; 0 for none.
func (l *lexer) wordLength() int {
	n := 0
	for i, r := range l.src[l.pos:] {
		ok := r == '_' || r == '$' && i == 0 && l.dollarName() || r < utf8.RuneSelf && (r|0x20 >= 'a' && r|0x20 <= 'z') || r >= utf8.RuneSelf && unicode.IsLetter(r)
		if !ok && i > 0 {
			ok = r == '$' || unicode.IsDigit(r) || r >= utf8.RuneSelf && unicode.IsMark(r)
		}
		if !ok {
			break
		}
		n = i + utf8.RuneLen(r)
	}
	return n
}

// dollarName says whether the $ here begins a name; else it is an anchor of a pattern.
func (l *lexer) dollarName() bool {
	rest := strings.TrimLeft(l.src[l.pos:], "$")
	return rest != "" && (rest[0] == '_' || rest[0]|0x20 >= 'a' && rest[0]|0x20 <= 'z')
}

func (l *lexer) fail(start, end int, format string, args ...any) {
	panic(ast.Errorf(ast.At{Start: ast.Pos(start), End: ast.Pos(end)}, format, args...))
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isWord(s string) bool {
	l := lexer{src: s}
	return l.wordLength() == len(s)
}
