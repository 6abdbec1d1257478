package javaregexp

import (
	"fmt"
	"slices"
	"unicode/utf8"
)

// Regexp is a compiled pattern. It is immutable, so goroutines may share it.
type Regexp struct {
	source  string
	groups  int    // capturing groups
	literal string // the only text that the pattern matches, or ""

	start  *node
	slots  int  // registers of a matcher: the groups' offsets, then those of the compiler
	states int  // nodes whose visits a matcher may record
	size   int  // about the most steps for one byte in a search that takes linear time
	pins   bool // whether the graph has an opPin
	hints
}

// SyntaxError is a pattern that Java rejects too.
type SyntaxError struct{ Reason string }

func (e *SyntaxError) Error() string { return e.Reason }

// UnsupportedError is a pattern with a construct that this package does not implement.
type UnsupportedError struct{ Construct string }

func (e *UnsupportedError) Error() string { return e.Construct + " is not supported" }

// LimitError is a search that was abandoned. The text may have a match nevertheless.
type LimitError struct {
	Limit int64
	Unit  string
}

func (e *LimitError) Error() string {
	return fmt.Sprintf("the search exceeds the limit of %d %s", e.Limit, e.Unit)
}

// Compile returns a Regexp that finds the pattern anywhere in a text. The error is a *SyntaxError or an *UnsupportedError.
func Compile(pattern string) (*Regexp, error) { return compile(pattern, false) }

// CompileWhole is Compile for a pattern that must match the whole text, as in Java's Matcher.matches.
func CompileWhole(pattern string) (*Regexp, error) { return compile(pattern, true) }

// String returns the pattern.
func (re *Regexp) String() string { return re.source }

// Groups returns the number of capturing groups.
func (re *Regexp) Groups() int { return re.groups }

// Literal returns the only text that the pattern matches, or "" if the pattern is not a plain literal.
func (re *Regexp) Literal() string { return re.literal }

// Match reports whether s has a match. It allocates a Matcher.
func (re *Regexp) Match(s string) (bool, error) {
	found, err := re.Matcher().Find(s)
	return found != nil, err
}

// Matcher returns a new Matcher.
func (re *Regexp) Matcher() *Matcher {
	return &Matcher{re: re, slots: make([]int, re.slots), baseSteps: baseSteps, maxFrames: maxFrames}
}

// Find returns the first match, or nil. A match has the byte offsets at which each group begins and ends, starting with group 0, and -1
// for a group that has no part in it. The error is a *LimitError.
func (m *Matcher) Find(s string) ([]int, error) {
	m.begin(s)
	found := m.search(0)
	m.end()
	if !found || m.err != nil {
		return nil, m.err
	}
	return m.slots[:2*m.re.groups+2], nil
}

// FindAll returns up to most matches, or all if most is negative. Unlike in package regexp, an empty match may directly follow another
// match.
func (m *Matcher) FindAll(s string, most int) ([][]int, error) {
	m.begin(s)
	offsets, matches, width := m.offsets[:0], m.matches[:0], 2*m.re.groups+2
	for at := 0; len(offsets) != most*width && at <= len(s) && m.search(at); {
		offsets = append(offsets, m.slots[:width]...)
		at, m.previousEnd = m.slots[1], m.slots[1]
		m.forget(at)
		if at == m.slots[0] {
			_, size := utf8.DecodeRuneInString(s[at:])
			at += max(size, 1)
		}
	}
	matches = slices.Grow(matches, len(offsets)/width) // not within the loop, where they would keep each outgrown array alive
	for from := 0; from < len(offsets); from += width {
		matches = append(matches, offsets[from:from+width])
	}
	if cap(offsets) <= maxKept {
		m.offsets, m.matches = offsets, matches
	}
	m.end()
	if m.err != nil {
		return nil, m.err
	}
	return matches, nil
}
