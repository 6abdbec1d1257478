package javaregexp

import "math"

const (
	// baseSteps is the work that any text may take, which is about a second. A step enters a node or reads a character.
	baseSteps = 100_000_000
	// stepsPerPart is the further work for each byte of the text and each part of the pattern. A search in linear time needs less.
	stepsPerPart = 8
	// stepsBeforeMemo is the work for each byte after which the matcher begins to record its visits.
	stepsBeforeMemo = 48
	// maxMemoBits bounds that record to 64 MiB. A search that needs more runs without it.
	maxMemoBits = 1 << 29
	// maxFrames bounds the stack to 128 MiB. An iteration of a group takes up to about four frames.
	maxFrames = 1 << 23
	// maxKept is the most frames and offsets that a Matcher keeps for the next text.
	maxKept = 4096
)

// begin prepares for the searches in one text, which share the limit.
func (m *Matcher) begin(text string) {
	m.text, m.previousEnd, m.err, m.lastRound = text, 0, nil, false
	m.steps = stepsBeforeMemo * (int64(len(text)) + 8)
	if m.eager {
		m.steps = 0
	}
	if len(text) > math.MaxInt32 { // frames have offsets of 32 bits
		m.abandon(math.MaxInt32, "bytes")
	}
}

func (m *Matcher) end() {
	if m.visited != nil || cap(m.stack) > maxKept {
		m.visited, m.stack = nil, nil
	}
}

func (m *Matcher) abandon(limit int64, unit string) {
	m.steps = -1
	if m.err == nil {
		m.err = &LimitError{Limit: limit, Unit: unit}
	}
}

// extend is called when the steps are used up, and reports whether the search may go on.
func (m *Matcher) extend() bool {
	positions := int64(len(m.text)) + 1
	limit := m.baseSteps + stepsPerPart*int64(m.re.size)*int64(len(m.text))
	if m.lastRound || m.err != nil {
		m.abandon(limit, "steps")
		return false
	}
	m.steps, m.lastRound = limit, true
	if bits := positions * int64(m.re.states); bits > 0 && bits <= maxMemoBits {
		m.visited = make([]uint64, bits/64+1)
	}
	return true
}

// revisits records a visit of n at a position, and reports whether there has been one before. That one has failed, or else the search
// would have ended. An iteration that is still empty may end differently, so visits in it do not count.
func (m *Matcher) revisits(n *node, at int) bool {
	if n.state == 0 || n.mark != 0 && m.slots[n.mark] == at {
		return false
	}
	i := at*m.re.states + n.state - 1
	word, bit := &m.visited[i/64], uint64(1)<<(i%64)
	before := *word&bit != 0
	*word |= bit
	return before
}

// forget deletes the visits at the end of a match. They may have led to that match, and the next search begins there.
func (m *Matcher) forget(at int) {
	for i := at * m.re.states; m.visited != nil && i < (at+1)*m.re.states; i++ {
		m.visited[i/64] &^= 1 << (i % 64)
	}
}
