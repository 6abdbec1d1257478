package javaregexp

// brackets reads what follows an opening bracket.
func (p *parser) brackets() set {
	negated := p.raw(0) == '^'
	if negated {
		p.at++
	}
	s := p.members()
	p.at++
	if negated {
		return s.complement()
	}
	return s
}

// members reads up to the closing bracket. A bracket before the first member is a member.
func (p *parser) members() set {
	defer p.nest()()
	var parts []set
	for {
		switch c := p.peek(); {
		case c == eof:
			p.invalid("a character class has no closing ]")
			return nil
		case c == ']' && len(parts) > 0:
			return union(parts...)
		case c == '&' && p.has(comments) && (p.raw(1) == '#' || asciiSpaces.has(p.raw(1))):
			p.unsupported("a blank after & in a character class with (?x)")
		case c == '&' && p.raw(1) == '&':
			p.at += 2
			parts = []set{p.intersection(parts)}
		case p.accept('['):
			parts = append(parts, p.brackets())
		default:
			parts = append(parts, p.member())
		}
	}
}

// intersection reads what follows &&. Java's result for a missing operand depends on how it stores the other one.
func (p *parser) intersection(left []set) set {
	var right []set
	for c := p.peek(); c != ']' && c != '&' && p.err == nil; c = p.peek() {
		if p.accept('[') {
			right = append(right, p.brackets())
		} else {
			right = append(right, p.members())
		}
	}
	switch {
	case left == nil && right == nil:
		p.invalid("&& has no operands")
	case right == nil:
		p.unsupported("&& without a right operand in a character class")
	case p.peek() == '&' && p.raw(1) != '&':
		p.unsupported("a single & after &&[…] in a character class")
	case left != nil:
		return union(left...).intersect(union(right...))
	}
	return union(right...)
}

// member reads a character, a range or an escape for a set.
func (p *parser) member() set {
	first, ok := p.rangeEnd(p.raw(2) == '-')
	if !ok {
		return p.escapedSet()
	}
	if p.peek() != '-' || p.raw(1) == '[' || p.raw(1) == ']' {
		return p.folding().variants(first, false)
	}
	p.at++
	last, ok := p.rangeEnd(true)
	if !ok || last < first {
		p.invalid("the range from %q has no valid end", first)
		return nil
	}
	return p.counted(p.folding().between(first, last))
}

// rangeEnd reads a character. At an escape of another kind it stops after the backslash. In a range, \v is the vertical tab.
func (p *parser) rangeEnd(inRange bool) (c rune, ok bool) {
	c = p.take()
	switch {
	case c != '\\':
		return c, true
	case inRange && p.raw(0) == 'v':
		p.at++
		return '\v', true
	}
	return p.escapedChar()
}
