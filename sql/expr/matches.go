package expr

import (
	"cmp"
	"strconv"
)

// matches are the first matches of one constant pattern in the strings of one expression, in the current batch.
type matches struct {
	shared  *Shared
	kernels int
	matched []uint64 // of each row: the batch in which it was matched last
	offsets []int    // of each row: its match, which begins with -1 if there is none
}

// maxSharedGroups bounds the offsets of a batch to about a megabyte.
const maxSharedGroups = 64

// sharedMatches returns the matches of a call whose arguments are a string and a pattern, or nil if it cannot share them.
func (env *Env) sharedMatches(c *Call) *matches {
	text, constant := constantText(c.Args[1])
	key := env.sharedKey(c.Args[0])
	if !constant || key == "" {
		return nil
	}
	m := entry(&env.Shared.matches, strconv.Quote(cmp.Or(c.respelled[text], text))+key)
	m.shared = env.Shared
	m.kernels++
	return m
}

// first is p.first for argument 0. m may be nil.
func (m *matches) first(r *row, p *pattern) []int {
	if m == nil || m.kernels == 1 || p.re.Groups() > maxSharedGroups {
		return p.first(r.text(0))
	}
	at, n := int(r.at), 2*p.re.Groups()+2
	for len(m.matched) <= at {
		m.matched, m.offsets = append(m.matched, 0), append(m.offsets, make([]int, n)...)
	}
	match := m.offsets[at*n:][:n]
	if m.matched[at] != m.shared.batch {
		match[0] = -1
		copy(match, p.first(r.text(0)))
		m.matched[at] = m.shared.batch // not before, because the search may fail
	}
	if match[0] < 0 {
		return nil
	}
	return match
}
