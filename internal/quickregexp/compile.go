package quickregexp

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

type op uint8

const (
	opMatch   op = iota
	opLiteral    // text
	opRun        // from least to most characters of class, as many as possible
	opLazyRun    // the same, as few as possible
	opBranch     // next, or else other
	opSave       // records the position in slot
	opAssert     // the conditions hold at the position
)

type node struct {
	op          op
	next, other *node
	text        string
	class       *class
	least, most int
	// final says that next cannot begin with a character of the run, so that a shorter run cannot match either.
	final      bool
	slot       int
	conditions syntax.EmptyOp
	// first has the bytes that a match from this node on can begin with; all, if the match may be empty.
	first *byteSet
}

// byteSet has all bytes beyond ASCII or none of them, so that a scan for its members never stops inside a character.
type byteSet [256]bool

func (s *byteSet) add(first, last rune) {
	for c := first; c <= min(last, utf8.RuneSelf-1); c++ {
		s[c] = true
	}
	for c := utf8.RuneSelf; c < len(s) && last >= utf8.RuneSelf && !s[len(s)-1]; c++ {
		s[c] = true
	}
}

func (s *byteSet) union(other *byteSet) *byteSet {
	both := *s
	for c, has := range other {
		both[c] = both[c] || has
	}
	return &both
}

func (s *byteSet) overlaps(other *byteSet) bool {
	for c, has := range other {
		if has && s[c] {
			return true
		}
	}
	return false
}

var allBytes = &newClass([]rune{0, unicode.MaxRune}).first

// class is a set of characters.
type class struct {
	ranges []rune // pairs of first and last, ascending
	first  byteSet
	ascii  [256]bool // the members that have one byte
}

func newClass(ranges []rune) *class {
	c := &class{ranges: ranges}
	for i := 0; i < len(ranges); i += 2 {
		c.first.add(ranges[i], ranges[i+1])
	}
	copy(c.ascii[:], c.first[:utf8.RuneSelf])
	return c
}

func (c *class) has(r rune) bool {
	i, found := slices.BinarySearch(c.ranges, r)
	return found || i%2 == 1
}

// classOf returns nil unless re matches exactly one character.
func classOf(re *syntax.Regexp) *class {
	switch {
	case re.Op == syntax.OpCharClass:
		return newClass(re.Rune)
	case re.Op == syntax.OpAnyChar:
		return newClass([]rune{0, unicode.MaxRune})
	case re.Op == syntax.OpAnyCharNotNL:
		return newClass([]rune{0, '\n' - 1, '\n' + 1, unicode.MaxRune})
	case re.Op == syntax.OpLiteral && len(re.Rune) == 1:
		return classOfRune(re.Rune[0], re.Flags)
	}
	return nil
}

func classOfRune(r rune, flags syntax.Flags) *class {
	ranges := []rune{r, r}
	for other := unicode.SimpleFold(r); flags&syntax.FoldCase != 0 && other != r; other = unicode.SimpleFold(other) {
		ranges = append(ranges, other, other)
	}
	slices.Sort(ranges)
	return newClass(ranges)
}

var conditions = map[syntax.Op]syntax.EmptyOp{
	syntax.OpBeginLine: syntax.EmptyBeginLine, syntax.OpEndLine: syntax.EmptyEndLine,
	syntax.OpBeginText: syntax.EmptyBeginText, syntax.OpEndText: syntax.EmptyEndText,
	syntax.OpWordBoundary: syntax.EmptyWordBoundary, syntax.OpNoWordBoundary: syntax.EmptyNoWordBoundary,
}

// maxNodes bounds the memory of a graph.
const maxNodes = 2000

// compiler builds a graph from its end to its start.
type compiler struct {
	nodes   int
	refused bool
}

// newMatcher returns nil for a pattern that is too large, repeats an empty match, or has a surrogate.
func newMatcher(std *regexp.Regexp) *matcher {
	tree, err := syntax.Parse(std.String(), syntax.Perl)
	if err != nil {
		return nil
	}
	var c compiler
	start := c.compile(tree, &node{op: opMatch, first: allBytes})
	if c.refused {
		return nil
	}
	m := &matcher{start: start, head: start, groups: make([]int, 2*std.NumSubexp()+2)}
	for m.head.op == opSave {
		m.head = m.head.next
	}
	m.second = secondBytes(start, map[*node]bool{})
	if m.head.op != opLiteral {
		m.needle, m.lead = requiredLiteral(tree)
	}
	return m
}

// requiredLiteral returns the first literal of several bytes that every match has, or "", and the most bytes of a match
// before it.
func requiredLiteral(re *syntax.Regexp) (needle string, lead int) {
	for i, sub := range re.Sub {
		if re.Op == syntax.OpConcat && isExact(sub) && len(sub.Rune) > 1 {
			return string(sub.Rune), literalWidth(re.Sub[:i])
		}
	}
	return "", unlimited
}

// isExact reports whether re is a literal whose bytes can be compared. U+FFFD also matches an invalid byte.
func isExact(re *syntax.Regexp) bool {
	return re.Op == syntax.OpLiteral && re.Flags&syntax.FoldCase == 0 && !slices.Contains(re.Rune, utf8.RuneError)
}

// literalWidth bounds the bytes that parts match, if they consist of literals, ASCII classes and assertions. Such a
// match cannot begin inside a character. For other parts it is unlimited.
func literalWidth(parts []*syntax.Regexp) (sum int) {
	for _, re := range parts {
		width := unlimited
		switch {
		case isExact(re):
			width = len(string(re.Rune))
		case re.Op == syntax.OpCharClass && len(re.Rune) > 0 && slices.Max(re.Rune) < utf8.RuneSelf:
			width = 1
		case conditions[re.Op] != 0, re.Op == syntax.OpCapture, re.Op == syntax.OpConcat, re.Op == syntax.OpAlternate, re.Op == syntax.OpQuest:
			width = literalWidth(re.Sub)
		}
		if width == unlimited {
			return unlimited
		}
		sum += width
	}
	return sum
}

// secondBytes returns the bytes that may follow the first one of a match from n on, if that is ASCII. A node that is in seen has
// already been counted.
func secondBytes(n *node, seen map[*node]bool) *byteSet {
	if seen[n] {
		return &byteSet{}
	}
	seen[n] = true
	switch n.op {
	case opMatch:
		return allBytes
	case opBranch:
		return secondBytes(n.next, seen).union(secondBytes(n.other, seen))
	case opLiteral:
		if len(n.text) == 1 {
			return n.next.first
		}
		var set byteSet
		set.add(rune(n.text[1]), rune(n.text[1]))
		return &set
	case opRun, opLazyRun:
		set := n.next.first
		if n.most != 1 {
			set = set.union(&n.class.first)
		}
		if n.least == 0 {
			set = set.union(secondBytes(n.next, seen))
		}
		return set
	}
	return secondBytes(n.next, seen)
}

// compile returns the node that matches re and then continues at next.
func (c *compiler) compile(re *syntax.Regexp, next *node) *node {
	if c.nodes++; c.nodes > maxNodes || c.refused {
		c.refused = true
		return next
	}
	switch re.Op {
	case syntax.OpEmptyMatch:
	case syntax.OpLiteral:
		return c.literal(re, next)
	case syntax.OpCharClass, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return run(classOf(re), 1, 1, false, next)
	case syntax.OpCapture:
		return save(2*re.Cap, c.compile(re.Sub[0], save(2*re.Cap+1, next)))
	case syntax.OpConcat:
		for _, sub := range slices.Backward(re.Sub) {
			next = c.compile(sub, next)
		}
	case syntax.OpAlternate:
		last := len(re.Sub) - 1
		rest := c.compile(re.Sub[last], next)
		for _, sub := range slices.Backward(re.Sub[:last]) {
			rest = branch(c.compile(sub, next), rest, false)
		}
		return rest
	case syntax.OpStar:
		return c.repeat(re, 0, unlimited, next)
	case syntax.OpPlus:
		return c.repeat(re, 1, unlimited, next)
	case syntax.OpQuest:
		return c.repeat(re, 0, 1, next)
	case syntax.OpRepeat:
		return c.repeat(re, re.Min, re.Max, next)
	default:
		c.refused = conditions[re.Op] == 0
		return &node{op: opAssert, conditions: conditions[re.Op], next: next, first: next.first}
	}
	return next
}

func (c *compiler) literal(re *syntax.Regexp, next *node) *node {
	c.refused = slices.ContainsFunc(re.Rune, utf16.IsSurrogate) // package regexp sometimes takes one for U+FFFD
	if isExact(re) {
		return &node{op: opLiteral, text: string(re.Rune), next: next, first: &classOfRune(re.Rune[0], 0).first}
	}
	c.nodes += len(re.Rune)
	for _, r := range slices.Backward(re.Rune) {
		next = run(classOfRune(r, re.Flags), 1, 1, false, next)
	}
	return next
}

// unlimited is the upper bound of a repetition that has none, as in package syntax.
const unlimited = -1

func (c *compiler) repeat(re *syntax.Regexp, least, most int, next *node) *node {
	body, lazy := re.Sub[0], re.Flags&syntax.NonGreedy != 0
	if class := classOf(body); class != nil {
		return run(class, least, most, lazy, next)
	}
	switch {
	case mayBeEmpty(body):
		c.refused = true
		return next
	case re.Op == syntax.OpRepeat:
		return c.compile(re.Simplify(), next)
	case most == 1:
		return branch(c.compile(body, next), next, lazy)
	}
	loop := &node{first: allBytes} // the body must not rely on what follows it, which is not known yet
	once := c.compile(body, loop)
	if *loop = *branch(once, next, lazy); least == 1 {
		return once
	}
	return loop
}

func mayBeEmpty(re *syntax.Regexp) bool {
	switch re.Op {
	case syntax.OpLiteral, syntax.OpCharClass, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return false
	case syntax.OpCapture, syntax.OpPlus, syntax.OpAlternate:
		return slices.ContainsFunc(re.Sub, mayBeEmpty)
	case syntax.OpRepeat:
		return re.Min == 0 || mayBeEmpty(re.Sub[0])
	case syntax.OpConcat:
		return !slices.ContainsFunc(re.Sub, func(sub *syntax.Regexp) bool { return !mayBeEmpty(sub) })
	}
	return true
}

func save(slot int, next *node) *node {
	return &node{op: opSave, slot: slot, next: next, first: next.first}
}

// branch prefers a, unless it is lazy.
func branch(a, b *node, lazy bool) *node {
	if lazy {
		a, b = b, a
	}
	return &node{op: opBranch, next: a, other: b, first: a.first.union(b.first)}
}

func run(of *class, least, most int, lazy bool, next *node) *node {
	n := &node{op: opRun, class: of, least: least, most: most, next: next, first: &of.first}
	if n.final = least == most || !of.first.overlaps(next.first); lazy && !n.final {
		n.op = opLazyRun
	}
	if least == 0 {
		n.first = n.first.union(next.first)
	}
	return n
}
