package javaregexp

import (
	"strings"
	"unicode/utf8"
)

// Matcher searches for one pattern, on one goroutine. A result is valid until its next search.
type Matcher struct {
	re          *Regexp
	text        string
	slots       []int
	stack       []frame
	previousEnd int // of the last match, for \G
	behindEnd   int // the position of the innermost look-behind

	steps     int64    // that are left in this round
	lastRound bool     // the first round is short and records no visits
	visited   []uint64 // a bit for each position and state, or nil
	err       error
	// Tests lower the limits, and skip the first round.
	baseSteps int64
	maxFrames int
	eager     bool

	offsets []int
	matches [][]int
}

// frame is an alternative to try after a failure, or a change to undo. The meaning of its numbers depends on the node:
//
//	opBranch           at is the position
//	opRun              the run ends at at, and may shrink to limit
//	opLazyRun          the run ends at at, and may grow by limit characters
//	opSave             at is the old value of the slot
//	opCapture, opPin   at and limit are the group's offsets
type frame struct {
	node      *node
	at, limit int32
}

func (m *Matcher) push(n *node, at, limit int) {
	if len(m.stack) >= m.maxFrames {
		m.abandon(int64(m.maxFrames), "open alternatives")
	}
	m.stack = append(m.stack, frame{n, int32(at), int32(limit)})
}

// failed is the position after a node that does not match.
const failed = -1

// match returns the end of the first match of the graph from n on, or failed. It calls itself only for nested atomic parts.
func (m *Matcher) match(n *node, at int) int {
	s, base := m.text, len(m.stack)
	for {
		m.steps--
		if m.steps < 0 && !m.extend() {
			m.stack = m.stack[:base]
			return failed
		}
		next := n.next
		switch n.op {
		case opMatch:
			if m.re.pins {
				m.applyPins(base)
			}
			m.stack = m.stack[:base]
			return at
		case opLiteral:
			if end := at + len(n.text); end <= len(s) && s[at] == n.text[0] && (len(n.text) == 1 || s[at:end] == n.text) {
				at = end
			} else {
				at = failed
			}
		case opChar:
			if at < len(s) && n.class.ascii[s[at]] {
				at++
			} else {
				at = m.char(n.class, at)
			}
		case opRun:
			at = m.run(n, at)
		case opBranch:
			if !m.mayBegin(next, at) {
				next = n.other
			} else if m.visited != nil && m.revisits(n, at) {
				at = failed
			} else if m.mayBegin(n.other, at) {
				m.push(n, at, 0)
			}
		case opSave:
			m.push(n, m.slots[n.slot], 0)
			m.slots[n.slot] = at
		default:
			next, at = m.rareStep(n, at)
		}
		n = next
		if at == failed {
			if len(m.stack) == base {
				return failed
			}
			n, at = m.backtrack(base)
			if at == failed {
				return failed
			}
		}
	}
}

// rareStep has the nodes that need not be in the loop of match. It returns where to continue.
func (m *Matcher) rareStep(n *node, at int) (*node, int) {
	ok := true
	switch n.op {
	case opLazyRun:
		end, count := m.longest(n.class, at, n.least)
		ok = count == n.least && (m.visited == nil || !m.revisits(n, end))
		if ok {
			at = m.lengthen(n, end, n.most-n.least)
		}
	case opCapture:
		m.push(n, m.slots[n.slot], m.slots[n.slot+1])
		m.slots[n.slot], m.slots[n.slot+1] = m.slots[n.mark], at
	case opPin:
		m.push(n, m.slots[n.slot], m.slots[n.slot+1])
	case opProgress:
		if at == m.slots[n.mark] && n.other != nil {
			return n.other, at
		}
		ok = at != m.slots[n.mark]
	case opAssert:
		ok = m.holds(n.condition, at)
	case opReference:
		at = m.reference(n, at)
	case opAtomic:
		at = m.match(n.other, at)
	case opLook:
		ok = m.looks(n, at) != n.negated
	case opBehindEnd:
		ok = at == m.behindEnd
	}
	if !ok {
		at = failed
	}
	return n.next, at
}

// backtrack undoes changes up to the latest alternative above base, and returns where that continues.
func (m *Matcher) backtrack(base int) (*node, int) {
	for top := len(m.stack) - 1; top >= base; top-- {
		n, at, limit := m.stack[top].node, int(m.stack[top].at), int(m.stack[top].limit)
		m.stack = m.stack[:top]
		switch n.op {
		case opBranch:
			return n.other, at
		case opSave:
			m.slots[n.slot] = at
		case opCapture:
			m.slots[n.slot], m.slots[n.slot+1] = at, limit
		case opRun:
			at = m.shorten(n, m.before(at), limit)
			if at != failed {
				return n.next, at
			}
		case opLazyRun:
			at = m.grow(n, at)
			if at != failed {
				at = m.lengthen(n, at, limit-1)
			}
			if at != failed {
				return n.next, at
			}
		}
	}
	return nil, failed
}

// applyPins reproduces a quirk of Java: a greedy repetition of a rigid group sets the group again when the rest has matched.
func (m *Matcher) applyPins(base int) {
	for i := len(m.stack) - 1; i >= base; i-- {
		if f := m.stack[i]; f.node.op == opPin {
			m.slots[f.node.slot], m.slots[f.node.slot+1] = int(f.at), int(f.limit)
		}
	}
}

// mayBegin reports false if n cannot match at a position.
func (m *Matcher) mayBegin(n *node, at int) bool { return at == len(m.text) || n.first[m.text[at]] }

// after returns the end of the character that begins at a position.
func (m *Matcher) after(at int) int {
	_, size := utf8.DecodeRuneInString(m.text[at:])
	return at + size
}

// before returns the start of the character that ends at a position.
func (m *Matcher) before(at int) int {
	_, size := utf8.DecodeLastRuneInString(m.text[:at])
	return at - size
}

// char matches one character of a class.
func (m *Matcher) char(c *class, at int) int {
	if at == len(m.text) || !c.first[m.text[at]] {
		return failed
	}
	r, size := utf8.DecodeRuneInString(m.text[at:])
	if r >= utf8.RuneSelf && !c.set.has(r) {
		return failed
	}
	return at + size
}

// longest returns the end and the length of the run of up to most characters of a class that begins at at.
func (m *Matcher) longest(c *class, at, most int) (end, count int) {
	s, ascii := m.text, &c.ascii
	if most < len(s)-at {
		s = s[:at+most]
	}
	for end = at; uint(end) < uint(len(s)) && ascii[s[end]]; {
		end++
	}
	for count = end - at; count < most && end < len(m.text) && c.first[m.text[end]]; count++ {
		next := m.char(c, end)
		if next == failed {
			break
		}
		end = next
	}
	m.steps -= int64(count)
	return end, count
}

// run matches a greedy run, and leaves a frame for the shorter ones.
func (m *Matcher) run(n *node, at int) int {
	if m.visited != nil && n.state != 0 {
		if n.most == unlimited {
			return m.unvisitedRun(n, at)
		}
		if m.revisits(n, at) {
			return failed
		}
	}
	end, count := m.longest(n.class, at, n.most)
	switch {
	case count < n.least:
		return failed
	case n.final:
		return end
	case count == end-at:
		return m.shorten(n, end, at+n.least)
	}
	shortest, _ := m.longest(n.class, at, n.least)
	return m.shorten(n, end, shortest)
}

// unvisitedRun is run for an unlimited run that records its visits. It stops before a position from which it has gone on before.
func (m *Matcher) unvisitedRun(n *node, at int) int {
	shortest, count := m.longest(n.class, at, n.least)
	if count < n.least || m.revisits(n, shortest) {
		return failed
	}
	for end := shortest; ; m.steps-- {
		next := m.char(n.class, end)
		switch {
		case next != failed && !m.revisits(n, next):
			end = next
		case !n.final:
			return m.shorten(n, end, shortest)
		case next == failed:
			return end
		default:
			return failed
		}
	}
}

// shorten returns the last position from end down to shortest at which the node after a run may match.
func (m *Matcher) shorten(n *node, end, shortest int) int {
	s, first, at := m.text, n.next.first, end
	for at > shortest && at < len(s) && !first[s[at]] {
		at--
		if s[at] >= utf8.RuneSelf {
			at = m.before(at + 1)
		}
	}
	m.steps -= int64(end - at)
	if at > shortest {
		m.push(n, at, shortest)
	}
	return at
}

// lengthen returns the first position from at on, and within room characters, at which the node after a lazy run may match.
func (m *Matcher) lengthen(n *node, at, room int) int {
	for ; room > 0 && !m.mayBegin(n.next, at); room-- {
		at = m.grow(n, at)
		if at == failed {
			return failed
		}
	}
	if room > 0 {
		m.push(n, at, room)
	}
	return at
}

// grow adds a character to a lazy run.
func (m *Matcher) grow(n *node, at int) int {
	m.steps--
	if at < len(m.text) && n.class.ascii[m.text[at]] {
		at++
	} else {
		at = m.char(n.class, at)
	}
	if at != failed && m.visited != nil && n.most == unlimited && m.revisits(n, at) {
		return failed
	}
	return at
}

// looks reports whether the body of a look-around matches. A look-behind tries the nearest start first.
func (m *Matcher) looks(n *node, at int) (found bool) {
	if !n.behind {
		return m.mayBegin(n.other, at) && m.match(n.other, at) != failed
	}
	if n.other.op == opLiteral && n.other.next.op == opBehindEnd {
		return strings.HasSuffix(m.text[:at], n.other.text)
	}
	outer := m.behindEnd
	m.behindEnd = at
	for count := 0; count <= n.most && m.err == nil; count++ {
		found = count >= n.least && m.mayBegin(n.other, at) && m.match(n.other, at) != failed
		if found || at == 0 {
			break
		}
		at = m.before(at)
		m.steps--
	}
	m.behindEnd = outer
	return found
}

// reference matches the text of a group. It fails if the group has none.
func (m *Matcher) reference(n *node, at int) int {
	if m.slots[n.slot] < 0 {
		return failed
	}
	for _, want := range m.text[m.slots[n.slot]:m.slots[n.slot+1]] {
		got, size := utf8.DecodeRuneInString(m.text[at:])
		if size == 0 || got != want && n.folding.key(got) != n.folding.key(want) {
			return failed
		}
		at += size
		m.steps--
	}
	return at
}
