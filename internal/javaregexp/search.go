package javaregexp

import (
	"strings"
	"unicode/utf8"
)

// hints tell a search where a match cannot begin.
type hints struct {
	head   *node    // the first node that does not open a group
	second *byteSet // of a match
	// Every match has needle, after at most lead bytes. lead may be unlimited.
	needle string
	lead   int
	// prefix is the text before every match, from a leading look-behind.
	prefix string
	// skipsRun says that head is an unlimited run. If a match began inside it, there would be one from its start too.
	skipsRun bool
}

// hintsFor looks only at the first byte if attempts that fail matter, or if the start of a match affects more than its end.
func hintsFor(t *tree, start *node, firstByteOnly bool) hints {
	h := hints{head: start, second: allBytes}
	if firstByteOnly {
		return h
	}
	for h.head.op == opSave {
		h.head = h.head.next
	}
	h.second = secondBytes(start, map[*node]bool{})
	h.skipsRun = (h.head.op == opRun || h.head.op == opLazyRun) && h.head.most == unlimited && h.head.mark == 0
	if body := h.head.other; h.head.op == opLook && h.head.behind && !h.head.negated && body.op == opLiteral && body.next.op == opBehindEnd {
		h.prefix = body.text
	} else if h.head.op != opLiteral {
		h.needle, h.lead = requiredLiteral(t)
	}
	return h
}

// requiredLiteral returns the first literal of several bytes that every match has, or "", and the most bytes of a match before it.
func requiredLiteral(t *tree) (needle string, lead int) {
	for i, sub := range t.subs {
		if t.kind != kindSequence || sub.kind != kindText || len(sub.text) == 1 {
			continue
		}
		before := &tree{kind: kindSequence, subs: t.subs[:i]}
		if _, most := before.width(); most < unlimited && !before.contains(beyondASCII) {
			return sub.text, int(most) // the match begins with ASCII or the needle, so not inside a character
		}
		return sub.text, unlimited
	}
	return "", unlimited
}

func beyondASCII(t *tree) bool {
	return t.kind == kindLineBreak || t.kind == kindSet && bytesOf(t.set)[utf8.RuneSelf] || len(t.text) != utf8.RuneCountInString(t.text)
}

// secondBytes returns the bytes that may follow the first one of a match from n on, if that is ASCII. A node that is in seen has
// already been counted.
func secondBytes(n *node, seen map[*node]bool) *byteSet {
	if seen[n] {
		return &byteSet{}
	}
	seen[n] = true
	switch n.op {
	case opBranch:
		return secondBytes(n.next, seen).union(secondBytes(n.other, seen))
	case opLiteral:
		if len(n.text) == 1 {
			return n.next.first
		}
		return bytesOf(setOf(rune(n.text[1])))
	case opChar, opRun, opLazyRun:
		set := n.next.first
		if n.most != 1 {
			set = set.union(n.class.first)
		}
		if n.least == 0 {
			set = set.union(secondBytes(n.next, seen))
		}
		return set
	case opSave, opPin, opAssert, opLook:
		return secondBytes(n.next, seen)
	}
	return allBytes
}

// search finds the leftmost match that begins at or after at, and leaves it in the slots.
func (m *Matcher) search(at int) bool {
	s, re := m.text, m.re
	for i := range m.slots[:2*re.groups+2] {
		m.slots[i] = -1
	}
	if re.prefix != "" {
		return m.searchAfterPrefix(at)
	}
	if re.head.op == opAssert && re.head.condition == textStart {
		return at == 0 && m.attempt(0)
	}
	for found := -1; ; {
		if re.needle != "" && found < at {
			found = at + strings.Index(s[at:], re.needle)
			if found < at {
				return false
			}
			at = max(at, found-re.lead)
		}
		if re.head.op == opLiteral {
			skipped := strings.Index(s[at:], re.head.text)
			if skipped < 0 {
				return false
			}
			at += skipped
		} else {
			at = m.candidate(at)
		}
		if m.attempt(at) {
			return true
		}
		if at == len(s) || m.err != nil {
			return false
		}
		if re.skipsRun {
			if end, _ := m.longest(re.head.class, at, unlimited); end > at {
				at = end
				continue
			}
		}
		at = m.after(at)
	}
}

func (m *Matcher) searchAfterPrefix(at int) bool {
	prefix := m.re.prefix
	for from := max(at-len(prefix), 0); m.err == nil; from++ {
		skipped := strings.Index(m.text[from:], prefix)
		if skipped < 0 {
			break
		}
		from += skipped
		if m.attempt(from + len(prefix)) {
			return true
		}
	}
	return false
}

func (m *Matcher) attempt(at int) bool {
	end := m.match(m.re.start, at)
	m.slots[0], m.slots[1] = at, end
	return end >= 0
}

// candidate returns the first position from at on whose two bytes may begin a match, or the end of the text.
func (m *Matcher) candidate(at int) int {
	s, first, second := m.text, m.re.start.first, m.re.second
	for ; uint(at) < uint(len(s)); at++ {
		if c := s[at]; first[c] && (at+1 == len(s) || second[s[at+1]] || c >= utf8.RuneSelf) {
			break
		}
	}
	return at
}
