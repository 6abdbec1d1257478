package javaregexp

import (
	"strings"
	"unicode"
	"unicode/utf16"
)

// The functions of this file begin after a backslash.

var controlEscapes = map[rune]rune{'a': '\a', 'e': 0x1b, 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

// escapedChar reads an escape that stands for one character. It reads nothing if the escape is of another kind.
func (p *parser) escapedChar() (_ rune, ok bool) {
	switch c := p.takeRaw(); {
	case c == eof:
		p.invalid("the pattern ends with a backslash")
	case c == '0':
		return p.octal(), true
	case c == 'x':
		return p.hexadecimal(), true
	case c == 'u':
		return p.codeUnits(), true
	case c == 'c':
		if p.peek() == eof {
			p.invalid(`\c is not followed by a character`)
		}
		return p.take() ^ 0x40, true
	case c == 'N' && p.peek() == '{':
		p.unsupported(`a character by name, \N{…},`)
	case controlEscapes[c] != 0:
		return controlEscapes[c], true
	case !isLetter(c) && !isDigit(c):
		return c, true
	}
	p.at--
	return 0, false
}

func (p *parser) octal() (c rune) {
	digits := 0
	for ; digits < 3 && c < 0o40 && p.peek() >= '0' && p.peek() <= '7'; digits++ {
		c = 8*c + p.take() - '0'
	}
	if digits == 0 {
		p.invalid(`\0 is not followed by an octal digit`)
	}
	return c
}

func (p *parser) hexDigits(n int) (c rune) {
	for range n {
		switch d := p.take(); {
		case isDigit(d):
			c = 16*c + d - '0'
		case d|0x20 >= 'a' && d|0x20 <= 'f':
			c = 16*c + (d | 0x20) - 'a' + 10
		default:
			p.invalid(`\x or \u lacks a hexadecimal digit`)
		}
	}
	return c
}

func (p *parser) hexadecimal() rune {
	if !p.accept('{') {
		return p.hexDigits(2)
	}
	c := p.hexDigits(1)
	for p.err == nil && !p.accept('}') {
		c = 16*c + p.hexDigits(1)
		if c > unicode.MaxRune {
			p.invalid(`\x{…} is above 10FFFF`)
		}
	}
	return c
}

// codeUnits reads the digits of \uXXXX, and a second such escape if the two are a surrogate pair.
func (p *parser) codeUnits() rune {
	c := p.hexDigits(4)
	end := p.at
	if c >= 0xd800 && c < 0xdc00 && p.accept('\\') && p.accept('u') {
		if pair := utf16.DecodeRune(c, p.hexDigits(4)); pair != unicode.ReplacementChar {
			return pair
		}
	}
	p.at = end
	return c
}

// escapedSet reads an escape that stands for a set of characters. Any other one is an error.
func (p *parser) escapedSet() set {
	c := p.takeRaw()
	choose := func(ascii set, property string) set {
		if p.has(unicodeClasses) {
			return binaryProperty(property, false)
		}
		return ascii
	}
	var s set
	switch c | 0x20 {
	case 'd':
		s = choose(asciiDigits, "DIGIT")
	case 's':
		s = choose(asciiSpaces, "SPACE")
	case 'w':
		s = choose(asciiWord, "WORD")
	case 'h':
		s = horizontalSpaces
	case 'v':
		s = verticalSpaces
	case 'p':
		s = p.property()
	default:
		p.invalid(`\%c is not a valid escape here`, c)
	}
	if c < 'a' {
		s = s.complement()
	}
	return p.counted(s)
}

// property reads what follows \p.
func (p *parser) property() set {
	var name string
	if p.accept('{') {
		p.peek()
		start := p.at
		for !p.accept('}') {
			if p.take() == eof {
				p.invalid(`\p{ has no closing }`)
				return nil
			}
		}
		name = string(p.in[start : p.at-1])
	} else {
		name = string(p.take())
	}
	s := property(name, p.flags)
	switch {
	case s == nil && strings.HasSuffix(name, "javaMirrored"):
		p.unsupported(`\p{%s}`, name)
	case s == nil:
		p.invalid(`\p{%s} is not a known property`, name)
	}
	return s
}

// escape reads an escape outside brackets that does not stand for one character.
func (p *parser) escape() *tree {
	switch c := p.takeRaw(); {
	case isDigit(c):
		return p.reference(int(c - '0'))
	case c == 'k':
		if !p.accept('<') {
			p.invalid(`\k is not followed by <name>`)
		}
		name := p.groupName()
		if p.names[name] == 0 {
			p.invalid(`no group before \k is named %s`, name)
		}
		return &tree{kind: kindReference, group: p.names[name], folding: p.folding()}
	case c == 'A':
		return assertion(textStart)
	case c == 'z':
		return assertion(textEnd)
	case c == 'Z':
		return p.lineAssertion(lastLineEnd)
	case c == 'G':
		return assertion(previousMatchEnd)
	case c == 'b', c == 'B':
		return p.boundary(c == 'B')
	case c == 'R':
		return &tree{kind: kindLineBreak}
	case c == 'X':
		p.unsupported(`a grapheme cluster, \X,`)
		return nil
	}
	p.at--
	return &tree{kind: kindSet, set: p.escapedSet()}
}

// reference takes further digits as long as they number a group that has begun.
func (p *parser) reference(group int) *tree {
	for isDigit(p.peek()) && 10*group+int(p.peek()-'0') <= p.groups {
		group = 10*group + int(p.take()-'0')
	}
	return &tree{kind: kindReference, group: group, folding: p.folding()}
}

func (p *parser) boundary(negated bool) *tree {
	c := wordBoundary
	if negated {
		c = noWordBoundary
	} else if p.peek() == '{' && p.raw(1) == 'g' {
		p.unsupported(`a grapheme boundary, \b{g},`)
	}
	if p.has(unicodeClasses) {
		c |= unicodeWords
	}
	return assertion(c)
}
