package quickregexp

import (
	"regexp/syntax"
	"strings"
	"unicode/utf8"
)

// matcher searches one string at a time.
type matcher struct {
	start  *node
	head   *node    // the first node that is not an opSave
	second *byteSet // of a match
	// Every match has needle, after at most lead bytes. lead may be unlimited.
	needle string
	lead   int
	text   string
	groups []int
	steps  int // that are left for this text
	depth  int
}

const (
	// stepsPerByte is about the work that package regexp needs for a byte.
	stepsPerByte = 48
	// maxDepth bounds the stack.
	maxDepth = 2000
)

func (m *matcher) reset(text string) { m.text, m.steps = text, stepsPerByte*(len(text)+8) }

// gaveUp reports whether a search has failed for lack of steps. There may be a match nevertheless.
func (m *matcher) gaveUp() bool { return m.steps < 0 }

// search finds the leftmost match that begins at or after at, and leaves it in groups.
func (m *matcher) search(at int) bool {
	s, head := m.text, m.head
	for i := range m.groups {
		m.groups[i] = -1
	}
	if head.op == opAssert && head.conditions == syntax.EmptyBeginText {
		m.groups[0] = 0
		return at == 0 && m.match(m.start, 0)
	}
	for found := -1; ; {
		if m.needle != "" && found < at {
			if found = at + strings.Index(s[at:], m.needle); found < at {
				return false
			}
			if m.lead != unlimited {
				at = max(at, found-m.lead)
			}
		}
		if head.op == opLiteral {
			skipped := strings.Index(s[at:], head.text)
			if skipped < 0 {
				return false
			}
			at += skipped
		} else {
			at = m.candidate(at)
		}
		if m.groups[0] = at; m.match(m.start, at) {
			return true
		}
		if at == len(s) || m.gaveUp() {
			return false
		}
		// If a match began inside a leading run without an upper bound, there would be one from the start of the run too.
		if head.most == unlimited {
			if end, _ := m.longest(head.class, at, unlimited); end > at {
				at = end
				continue
			}
		}
		if at++; s[at-1] >= utf8.RuneSelf {
			_, width := utf8.DecodeRuneInString(s[at-1:])
			at += width - 1
		}
	}
}

// candidate returns the first position from at on whose two bytes may begin a match, or the end of the text.
func (m *matcher) candidate(at int) int {
	s, first, second := m.text, m.head.first, m.second
	for ; uint(at) < uint(len(s)); at++ {
		if c := s[at]; first[c] && (at+1 == len(s) || second[s[at+1]] || c >= utf8.RuneSelf) {
			break
		}
	}
	return at
}

// longest returns the end and the length of the run of up to most characters of a class that begins at at.
func (m *matcher) longest(c *class, at, most int) (end, count int) {
	s := m.text
	if most == unlimited {
		for end = at; end < len(s) && c.ascii[s[end]]; {
			end++
		}
		count, at = end-at, end
	}
	for end = at; count != most && end < len(s); count++ {
		if c.ascii[s[end]] {
			end++
			continue
		}
		if !c.first[s[end]] {
			break
		}
		r, width := utf8.DecodeRuneInString(s[end:])
		if !c.has(r) {
			break
		}
		end += width
	}
	m.steps -= count
	return end, count
}

// mayBegin reports false if n cannot match at a position.
func (m *matcher) mayBegin(n *node, at int) bool { return at == len(m.text) || n.first[m.text[at]] }

// match reports whether the graph from n on matches at a position. If not, it leaves groups as they were.
func (m *matcher) match(n *node, at int) bool {
	if m.depth++; m.depth > maxDepth {
		m.steps = -1
	}
	matched := m.follow(n, at)
	m.depth--
	return matched
}

func (m *matcher) follow(n *node, at int) bool {
	for ; ; n = n.next {
		if m.steps -= 2; m.steps < 0 {
			return false
		}
		switch n.op {
		case opMatch:
			m.groups[1] = at
			return true
		case opLiteral:
			if !strings.HasPrefix(m.text[at:], n.text) {
				return false
			}
			at += len(n.text)
		case opRun:
			end, count := m.longest(n.class, at, n.most)
			if count < n.least {
				return false
			}
			if !n.final {
				return m.shorten(n, at, end, count)
			}
			at = end
		case opLazyRun:
			return m.lengthen(n, at)
		case opBranch:
			if !m.mayBegin(n.other, at) {
				continue
			}
			return m.mayBegin(n.next, at) && m.match(n.next, at) || m.match(n.other, at)
		case opSave:
			before := m.groups[n.slot]
			if m.groups[n.slot] = at; m.match(n.next, at) {
				return true
			}
			m.groups[n.slot] = before
			return false
		case opAssert:
			if m.conditionsAt(at)&n.conditions == 0 {
				return false
			}
		}
	}
}

// shorten continues after a run of count characters, and then after each shorter one.
func (m *matcher) shorten(n *node, start, end, count int) bool {
	for ; !m.gaveUp(); count-- {
		if m.mayBegin(n.next, end) && m.match(n.next, end) {
			return true
		}
		if count == n.least {
			break
		}
		if end--; m.text[end] >= utf8.RuneSelf {
			_, width := utf8.DecodeLastRuneInString(m.text[start : end+1])
			end -= width - 1
		}
	}
	return false
}

// lengthen continues after the shortest run, and then after each longer one.
func (m *matcher) lengthen(n *node, at int) bool {
	at, count := m.longest(n.class, at, n.least)
	for grown := 1; count >= n.least && grown == 1 && !m.gaveUp(); count++ {
		if m.mayBegin(n.next, at) && m.match(n.next, at) {
			return true
		}
		if count == n.most {
			break
		}
		at, grown = m.longest(n.class, at, 1)
	}
	return false
}

// conditionsAt looks at bytes, because only ASCII characters make up words and end lines.
func (m *matcher) conditionsAt(at int) syntax.EmptyOp {
	before, after := rune(-1), rune(-1)
	if at > 0 {
		before = rune(m.text[at-1])
	}
	if at < len(m.text) {
		after = rune(m.text[at])
	}
	return syntax.EmptyOpContext(before, after)
}
