package javaregexp

import (
	"fmt"
	"slices"
)

const (
	// maxNodes bounds the memory of a graph, to about 50 MB. A counted repetition of a group has a copy of it for each count.
	maxNodes = 100_000
	// maxRunSize is the most that the count of a run adds to Regexp.size.
	maxRunSize = 1000
)

// compiler builds a graph from its end to its start.
type compiler struct {
	re    *Regexp
	nodes int
	// references says that the pattern has a back reference. Groups must then keep their old text until they close.
	references bool
	// stale says that a group may keep a text from an attempt that failed. Java does not undo what an atomic part has captured.
	stale bool
	scope
}

// scope describes what encloses the tree that is being compiled.
type scope struct {
	mark   int // see node.mark
	looped bool
	atomic bool
}

func compile(pattern string, whole bool) (*Regexp, error) {
	t, groups, err := parse(pattern)
	if err != nil {
		return nil, err
	}
	if whole {
		t = &tree{kind: kindSequence, subs: []*tree{assertion(textStart), t, assertion(textEnd)}}
	}
	re := &Regexp{source: pattern, groups: groups, slots: 2*groups + 2}
	c := &compiler{re: re, references: t.contains(func(t *tree) bool { return t.kind == kindReference })}
	re.start = c.compile(t, matchNode)
	if c.nodes > maxNodes {
		return nil, &UnsupportedError{Construct: fmt.Sprintf("a pattern of more than %d parts, with each repeated group written out,", maxNodes)}
	}
	if !c.memoizable(t) {
		re.states = 0
	}
	if t.kind == kindText {
		re.literal = t.text
	}
	re.size += c.nodes
	re.hints = hintsFor(t, re.start, c.references || c.stale)
	return re, nil
}

// memoizable reports whether the outcome of an attempt at a node depends only on the position, and a failed attempt leaves no trace.
func (c *compiler) memoizable(t *tree) bool {
	return !c.references && !c.stale && !t.contains(func(t *tree) bool { return t.kind == kindAssert && t.condition == previousMatchEnd })
}

var (
	matchNode     = &node{op: opMatch, first: allBytes}
	behindEndNode = &node{op: opBehindEnd, next: matchNode, first: allBytes}
	lineBreak     = &tree{kind: kindChoice, subs: []*tree{{kind: kindText, text: "\r\n"}, {kind: kindSet, set: verticalSpaces}}}
)

// compile returns the node that matches t and then continues at next.
func (c *compiler) compile(t *tree, next *node) *node {
	if c.nodes++; c.nodes > maxNodes {
		return next
	}
	if s, ok := t.asSet(); ok && t.kind != kindText {
		return c.run(s, 1, 1, greedy, next)
	}
	switch t.kind {
	case kindText:
		return &node{op: opLiteral, text: t.text, next: next, first: bytesOf(setOf(rune(t.text[0])))}
	case kindSequence:
		for _, sub := range slices.Backward(t.subs) {
			next = c.compile(sub, next)
		}
		return next
	case kindChoice:
		return c.choice(t.subs, next)
	case kindGroup:
		return c.capture(t.group, next, func(next *node) *node { return c.compile(t.subs[0], next) })
	case kindAtomic:
		return c.once(t.subs[0], next)
	case kindLook:
		return c.look(t, next)
	case kindRepeat:
		return c.repeat(t, next)
	case kindAssert:
		return &node{op: opAssert, condition: t.condition, next: next, first: t.condition.firstBytes(next.first)}
	case kindReference:
		if t.group > c.re.groups {
			return c.run(nil, 1, 1, greedy, next)
		}
		return &node{op: opReference, slot: 2 * t.group, folding: t.folding, next: next, first: allBytes}
	default:
		return c.compile(lineBreak, next)
	}
}

// choice builds a balanced tree, so that one byte can rule out many alternatives.
func (c *compiler) choice(subs []*tree, next *node) *node {
	if len(subs) == 1 {
		return c.compile(subs[0], next)
	}
	return c.branch(c.choice(subs[:len(subs)/2], next), c.choice(subs[len(subs)/2:], next), greedy)
}

// branch prefers a, unless it is lazy.
func (c *compiler) branch(a, b *node, g greed) *node {
	if g == lazy {
		a, b = b, a
	}
	return c.numbered(&node{op: opBranch, next: a, other: b, first: a.first.union(b.first)})
}

// numbered makes n a state, except in an atomic part. That may succeed many times in one search, so a visit there implies no failure.
func (c *compiler) numbered(n *node) *node {
	if !c.atomic {
		c.re.states++
		n.state, n.mark = c.re.states, c.mark
	}
	return n
}

func (c *compiler) run(s set, least, most int, g greed, next *node) *node {
	of := newClass(s)
	n := &node{op: opRun, class: of, least: least, most: most, next: next, first: of.first}
	if least == 1 && most == 1 {
		n.op = opChar
		return n
	}
	n.final = least == most || g == possessive || !of.first.overlaps(next.first)
	if g == lazy && !n.final {
		n.op = opLazyRun
	}
	if least == 0 {
		n.first = n.first.union(next.first)
	}
	c.re.size += min(least, maxRunSize)
	if most != unlimited {
		c.re.size += min(most-least, maxRunSize)
	}
	return c.numbered(n)
}

func (c *compiler) newSlot() int {
	c.re.slots++
	return c.re.slots - 1
}

func save(slot int, next *node) *node {
	return &node{op: opSave, slot: slot, next: next, first: next.first}
}

// capture records what body matches in a group, unless that is 0.
func (c *compiler) capture(group int, next *node, body func(next *node) *node) *node {
	switch {
	case group == 0:
		return body(next)
	case c.references:
		mark := c.newSlot()
		return save(mark, body(&node{op: opCapture, slot: 2 * group, mark: mark, next: next, first: next.first}))
	}
	return save(2*group, body(save(2*group+1, next)))
}

// enclosed compiles the body of an opAtomic or opLook.
func (c *compiler) enclosed(t *tree, body func() *node) *node {
	outer := c.scope
	c.scope, c.stale = scope{atomic: true}, c.stale || t.captures()
	start := body()
	c.scope = outer
	return start
}

// once matches t without backtracking into it.
func (c *compiler) once(t *tree, next *node) *node {
	if t.rigid() && !t.captures() && !t.contains(func(t *tree) bool { return t.kind == kindLineBreak }) {
		return c.compile(t, next)
	}
	body := c.enclosed(t, func() *node { return c.compile(t, matchNode) })
	return &node{op: opAtomic, other: body, next: next, first: body.first}
}

func (c *compiler) look(t *tree, next *node) *node {
	end := matchNode
	if t.behind {
		end = behindEndNode
	}
	n := &node{op: opLook, behind: t.behind, negated: t.negated, least: t.least, most: t.most, next: next, first: next.first}
	n.other = c.enclosed(t, func() *node { return c.compile(t.subs[0], end) })
	if t.captures() {
		n.first = allBytes // it captures even if next fails
	}
	return n
}

func (c *compiler) repeat(t *tree, next *node) *node {
	if s, ok := t.subs[0].asSet(); ok {
		return c.run(s, t.least, t.most, t.greed, next)
	}
	if t.greed != possessive {
		return c.loop(t, next)
	}
	body := c.enclosed(t, func() *node { return c.loop(t, matchNode) })
	return &node{op: opAtomic, other: body, next: next, first: body.first}
}

// loop writes out the iterations of a repetition. The last one of an unlimited repetition leads back to itself.
func (c *compiler) loop(t *tree, next *node) *node {
	exit := next // after an iteration that is not required
	if body := t.subs[0]; c.looped && t.greed == greedy && body.group > 0 && body.kind == kindGroup && !t.backtracks() {
		exit, c.re.pins = &node{op: opPin, slot: 2 * body.group, next: next, first: next.first}, true
	}
	required, rest := t.least, next
	if t.most == unlimited {
		again := &node{first: allBytes} // the body must not rely on what follows it, which is not known yet
		body := c.iteration(t, false, again, next)
		*again = *c.branch(body, exit, t.greed)
		if required > 0 && exit == next && (t.backtracks() || !t.subs[0].mayBeEmpty()) {
			required, rest = required-1, body
		} else {
			rest = c.branch(body, next, t.greed)
		}
	} else if t.most > t.least {
		rest = exit
		for n := t.most - t.least; n > 1 && c.nodes <= maxNodes; n-- {
			rest = c.branch(c.iteration(t, false, rest, next), exit, t.greed)
		}
		rest = c.branch(c.iteration(t, false, rest, next), next, t.greed)
	}
	for ; required > 0 && c.nodes <= maxNodes; required-- {
		rest = c.iteration(t, true, rest, next)
	}
	return rest
}

// iteration compiles the body of the repetition t once. If Java backtracks into the body, an empty iteration ends the repetition and
// continues at exit. Otherwise it counts only if it is required.
func (c *compiler) iteration(t *tree, required bool, next, exit *node) *node {
	outer, body, backtracks := c.scope, t.subs[0], t.backtracks()
	defer func() { c.scope = outer }()
	c.looped = c.looped || t.most > 1
	checked := body.mayBeEmpty() && !t.optional() && (backtracks || !required)
	if checked {
		c.mark = c.newSlot()
		next = &node{op: opProgress, mark: c.mark, next: next, first: next.first}
		if backtracks {
			next.other, next.first = exit, next.first.union(exit.first)
		}
	}
	var start *node
	switch {
	case backtracks:
		start = c.compile(body, next)
	case body.kind == kindGroup && t.greed != possessive:
		start = c.capture(body.group, next, func(next *node) *node { return c.once(body.subs[0], next) })
	default:
		start = c.once(body, next)
	}
	if checked {
		return save(c.mark, start)
	}
	return start
}
