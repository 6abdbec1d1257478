package javaregexp

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// flags are those of (?idmsuxU).
type flags uint8

const (
	ignoreCase flags = 1 << iota
	unixLines
	multiline
	dotAll
	unicodeCase
	comments
	unicodeClasses
)

var flagLetters = map[rune]flags{
	'i': ignoreCase, 'd': unixLines, 'm': multiline, 's': dotAll, 'u': unicodeCase, 'x': comments, 'U': unicodeClasses | unicodeCase,
}

const (
	// eof is the character at the end of the pattern, and after an error.
	eof = -1
	// maxNesting bounds the depth of groups and brackets, and with it the stack of each pass.
	maxNesting = 500
	// maxPatternBytes and maxSpans bound the memory of a tree. A class such as \p{L} has about 700 spans.
	maxPatternBytes = 1 << 20
	maxSpans        = 1 << 20
)

// parser reads a pattern by recursive descent. After an error it goes on with harmless values, and keeps only the first error.
type parser struct {
	in     []rune
	at     int
	flags  flags
	depth  int
	groups int
	spans  int
	names  map[string]int
	err    error
}

func parse(pattern string) (t *tree, groups int, err error) {
	if len(pattern) > maxPatternBytes {
		return nil, 0, &UnsupportedError{Construct: "a pattern of more than 1 MiB"}
	}
	p := &parser{in: expandQuotes([]rune(pattern))}
	t = p.choice()
	if p.peek() != eof {
		p.invalid("a ) has no opening (")
	}
	return t, p.groups, p.err
}

// expandQuotes replaces each \Q…\E by escapes. Java does that before it parses, so a quotation may stand anywhere.
func expandQuotes(in []rune) []rune {
	out, quotedFrom := make([]rune, 0, len(in)), -1
	for i := 0; i < len(in); i++ {
		c, quoted, pair := in[i], quotedFrom >= 0, in[i] == '\\' && i+1 < len(in)
		switch {
		case pair && quoted && in[i+1] == 'E':
			i, quotedFrom = i+1, -1
		case pair && !quoted && in[i+1] == 'Q':
			i, quotedFrom = i+1, i+2
		case pair && !quoted:
			i, out = i+1, append(out, c, in[i+1])
		case i == quotedFrom && isDigit(c): // it must not extend a preceding escape
			out = append(out, '\\', 'x', '3', c)
		case quoted && c < utf8.RuneSelf && !isLetter(c) && !isDigit(c):
			out = append(out, '\\', c)
		default:
			out = append(out, c)
		}
	}
	return out
}

func isDigit(c rune) bool  { return c >= '0' && c <= '9' }
func isLetter(c rune) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

func (p *parser) invalid(format string, args ...any) {
	p.fail(&SyntaxError{Reason: fmt.Sprintf(format, args...)})
}

func (p *parser) unsupported(format string, args ...any) {
	p.fail(&UnsupportedError{Construct: fmt.Sprintf(format, args...)})
}

func (p *parser) has(f flags) bool { return p.flags&f != 0 }

// raw returns the character at an offset from the position, even if it is a blank that (?x) ignores.
func (p *parser) raw(offset int) rune {
	if p.at+offset >= len(p.in) || p.err != nil {
		return eof
	}
	return p.in[p.at+offset]
}

func (p *parser) takeRaw() rune {
	c := p.raw(0)
	p.at++
	return c
}

// peek moves past the blanks and comments that (?x) ignores, and returns the next character.
func (p *parser) peek() rune {
	for p.has(comments) && (p.raw(0) == '#' || asciiSpaces.has(p.raw(0))) {
		if p.takeRaw() == '#' {
			for p.raw(0) > 0 && !p.lineEnds().has(p.raw(0)) {
				p.at++
			}
		}
	}
	return p.raw(0)
}

func (p *parser) take() rune {
	p.peek()
	return p.takeRaw()
}

// accept takes the next character if it is c.
func (p *parser) accept(c rune) bool {
	if p.peek() != c {
		return false
	}
	p.at++
	return true
}

func (p *parser) lineEnds() set {
	if p.has(unixLines) {
		return setOf('\n')
	}
	return lineEnds
}

func (p *parser) folding() folding {
	switch {
	case !p.has(ignoreCase):
		return exact
	case p.has(unicodeCase):
		return foldUnicode
	}
	return foldASCII
}

// counted returns s, which the tree will keep.
func (p *parser) counted(s set) set {
	p.spans += len(s)
	if p.spans > maxSpans {
		p.unsupported("a pattern whose classes have more than %d ranges", maxSpans)
	}
	return s
}

// nest enters a group or brackets. The caller calls the result when it leaves them.
func (p *parser) nest() (leave func()) {
	p.depth++
	if p.depth > maxNesting {
		p.unsupported("nesting of more than %d levels", maxNesting)
	}
	return func() { p.depth-- }
}

func joined(k kind, subs []*tree) *tree {
	if len(subs) == 1 {
		return subs[0]
	}
	return &tree{kind: k, subs: subs}
}

func (p *parser) choice() *tree {
	subs := []*tree{p.sequence()}
	for p.accept('|') {
		subs = append(subs, p.sequence())
	}
	return joined(kindChoice, subs)
}

func (p *parser) sequence() *tree {
	var subs []*tree
	for c := p.peek(); c != eof && c != '|' && c != ')'; c = p.peek() {
		if t := p.atom(); t != nil {
			subs = append(subs, p.repeated(t))
		}
	}
	return joined(kindSequence, subs)
}

// atom returns nil for a group that only sets flags.
func (p *parser) atom() *tree {
	if chars := p.literals(); len(chars) > 0 || p.peek() == '{' { // Java repeats the empty text in a{2}{3}
		return p.literal(chars)
	}
	switch c := p.take(); c {
	case '(':
		return p.group()
	case '[':
		return &tree{kind: kindSet, set: p.brackets()}
	case '\\':
		return p.escape()
	case '^':
		if p.has(multiline) {
			return p.lineAssertion(lineStart)
		}
		return assertion(textStart)
	case '$':
		if p.has(multiline) {
			return p.lineAssertion(lineEnd)
		}
		return p.lineAssertion(lastLineEnd)
	case '.':
		if p.has(dotAll) {
			return &tree{kind: kindSet, set: everything}
		}
		return &tree{kind: kindSet, set: p.lineEnds().complement()}
	default:
		p.invalid("%c has nothing to repeat", c)
		return nil
	}
}

func assertion(c condition) *tree { return &tree{kind: kindAssert, condition: c} }

func (p *parser) lineAssertion(c condition) *tree {
	if p.has(unixLines) {
		c |= onlyLineFeeds
	}
	return assertion(c)
}

// literals reads plain and escaped characters. It leaves the last of several if a quantifier follows.
func (p *parser) literals() (chars []rune) {
	for last := p.at; ; {
		c, start := p.peek(), p.at
		switch c {
		case '*', '+', '?', '{':
			if len(chars) > 1 {
				p.at, chars = last, chars[:len(chars)-1]
			}
			return chars
		case eof, '$', '.', '^', '(', ')', '[', '|':
			return chars
		}
		p.at++
		if c == '\\' {
			var ok bool
			c, ok = p.escapedChar()
			if !ok {
				p.at = start
				return chars
			}
		}
		last, chars = start, append(chars, c)
	}
}

// literal joins the characters whose bytes can be compared, and makes sets of the others. U+FFFD also matches an invalid byte.
func (p *parser) literal(chars []rune) *tree {
	var subs []*tree
	var text []rune
	flush := func() {
		if len(text) > 0 {
			subs, text = append(subs, &tree{kind: kindText, text: string(text)}), text[:0]
		}
	}
	for _, c := range chars {
		if s := p.folding().variants(c, len(chars) > 1); s.single() && c != utf8.RuneError && !utf16.IsSurrogate(c) {
			text = append(text, c)
		} else {
			flush()
			subs = append(subs, &tree{kind: kindSet, set: s})
		}
	}
	flush()
	return joined(kindSequence, subs)
}

// repeated applies the quantifier that follows, if there is one.
func (p *parser) repeated(body *tree) *tree {
	t := &tree{kind: kindRepeat, subs: []*tree{body}, most: unlimited}
	switch {
	case p.accept('*'):
	case p.accept('+'):
		t.least = 1
	case p.accept('?'):
		t.most = 1
	case p.accept('{'):
		t.least, t.most = p.counts()
	default:
		return body
	}
	if p.accept('?') {
		t.greed = lazy
	} else if p.accept('+') {
		t.greed = possessive
	}
	return t
}

// counts reads the rest of {n}, {n,} or {n,m}.
func (p *parser) counts() (least, most int) {
	if !isDigit(p.raw(0)) {
		p.invalid(`a { does not begin a count such as {2,5}; write \{ for the character`)
	}
	least = p.count()
	most = least
	if p.accept(',') {
		most = unlimited
		if p.peek() != '}' {
			most = p.count()
		}
	}
	if !p.accept('}') {
		p.invalid("a count has no closing }")
	}
	if most < least {
		p.invalid("the counts in {%d,%d} are in the wrong order", least, most)
	}
	return least, most
}

func (p *parser) count() int {
	var n int64
	for isDigit(p.peek()) {
		n = 10*n + int64(p.take()-'0')
		if n > unlimited {
			p.invalid("a count is above %d", unlimited)
		}
	}
	return int(n)
}

// group reads what follows an opening parenthesis. It returns nil for (?flags), which last until the end of the enclosing group.
func (p *parser) group() *tree {
	defer p.nest()()
	outer, t := p.flags, &tree{kind: kindGroup}
	if !p.accept('?') {
		p.groups++
		t.group = p.groups
	} else if !p.groupKind(t) {
		return nil
	}
	start := p.at
	t.subs = []*tree{p.choice()}
	if t.behind && p.err == nil {
		p.measure(t, start)
	}
	if !p.accept(')') {
		p.invalid("a group has no closing )")
	}
	p.flags = outer
	return t
}

// groupKind reads what follows "(?", and reports whether the group has a body.
func (p *parser) groupKind(t *tree) bool {
	switch c := p.takeRaw(); {
	case c == ':':
	case c == '>':
		t.kind = kindAtomic
	case c == '=', c == '!':
		t.kind, t.negated = kindLook, c == '!'
	case c == '<' && (p.peek() == '=' || p.peek() == '!'):
		t.kind, t.behind, t.negated = kindLook, true, p.take() == '!'
	case c == '<':
		name := p.groupName()
		if p.names[name] != 0 {
			p.invalid("two groups are named %s", name)
		}
		if p.names == nil {
			p.names = map[string]int{}
		}
		p.groups++
		t.group, p.names[name] = p.groups, p.groups
	default:
		p.at--
		return p.setFlags()
	}
	return true
}

// setFlags reads the rest of "(?i-s)" or "(?i-s:", and reports whether a body follows.
func (p *parser) setFlags() bool {
	for on := true; ; {
		switch c := p.take(); {
		case c == ':', c == ')':
			return c == ':'
		case c == '-' && on:
			on = false
		case c == 'c':
			if on {
				p.unsupported("the flag (?c) for canonical equivalence")
			}
		case flagLetters[c] == 0:
			p.invalid("(? is followed by neither a flag nor a kind of group")
			return false
		case on:
			p.flags |= flagLetters[c]
		default:
			p.flags &^= flagLetters[c]
		}
	}
}

// groupName reads a name and its closing >.
func (p *parser) groupName() string {
	var name strings.Builder
	for isLetter(p.peek()) || name.Len() > 0 && isDigit(p.peek()) {
		name.WriteRune(p.take())
	}
	if name.Len() == 0 || !p.accept('>') {
		p.invalid("the name of a group must be a Latin letter, then letters and digits, then >")
	}
	return name.String()
}

// measure sets the width of a look-behind whose body begins at start. Where Java's bound overflows, the look-behind misses matches or
// works by luck. Only the second case is supported.
func (p *parser) measure(t *tree, start int) {
	var bound javaWidth
	bound.add(t.subs[0])
	least, most := t.subs[0].width()
	supplementary := slices.ContainsFunc(p.in[start:], func(c rune) bool { return c > math.MaxUint16 })
	switch {
	case bound.unknown:
		p.invalid("a look-behind has no obvious maximum length")
	case most > unlimited && (most-unlimited-1 > least || bound.total() != int32(most) || supplementary):
		p.unsupported("a look-behind that combines * or + with other parts of varying length")
	}
	t.least, t.most = int(min(least, unlimited)), int(min(most, unlimited))
}
