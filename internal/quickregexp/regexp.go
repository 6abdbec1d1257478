package quickregexp

import (
	"regexp"
	"unicode/utf8"
)

// Regexp is a compiled pattern for one goroutine. A result is valid until the next call of any method.
type Regexp struct {
	std      *regexp.Regexp
	searches int
	matcher  *matcher // nil if std does all searches

	offsets []int
	matches [][]int
}

// Compile is regexp.Compile.
func Compile(pattern string) (*Regexp, error) {
	std, err := regexp.Compile(pattern)
	if err != nil {
		return nil, err
	}
	return &Regexp{std: std}, nil
}

// Groups returns the number of capturing groups.
func (re *Regexp) Groups() int { return re.std.NumSubexp() }

// searchesBeforeGraph keeps a pattern that is used for one string from paying for a graph.
const searchesBeforeGraph = 2

// begin reports whether the matcher is ready to search s.
func (re *Regexp) begin(s string) bool {
	if re.matcher == nil {
		if re.searches++; re.searches == searchesBeforeGraph+1 {
			re.matcher = newMatcher(re.std)
		}
		if re.matcher == nil {
			return false
		}
	}
	re.matcher.reset(s)
	return true
}

// Find is FindStringSubmatchIndex of package regexp.
func (re *Regexp) Find(s string) []int {
	if re.begin(s) {
		if re.matcher.search(0) {
			return re.matcher.groups
		}
		if !re.matcher.gaveUp() {
			return nil
		}
	}
	return re.std.FindStringSubmatchIndex(s)
}

// Matches is MatchString of package regexp.
func (re *Regexp) Matches(s string) bool {
	if re.begin(s) {
		if found := re.matcher.search(0); found || !re.matcher.gaveUp() {
			return found
		}
	}
	return re.std.MatchString(s)
}

// FindAll is FindAllStringSubmatchIndex of package regexp.
func (re *Regexp) FindAll(s string, most int) [][]int {
	if !re.begin(s) {
		return re.std.FindAllStringSubmatchIndex(s, most)
	}
	m, offsets, matches := re.matcher, re.offsets[:0], re.matches[:0]
	for at, previousEnd := 0, -1; len(matches) != most && at <= len(s) && m.search(at); {
		end := m.groups[1]
		if end != previousEnd { // an empty match directly after another one does not count
			offsets = append(offsets, m.groups...)
			matches = append(matches, offsets[len(offsets)-len(m.groups):])
		}
		if previousEnd = end; end > at {
			at = end
		} else {
			_, width := utf8.DecodeRuneInString(s[at:])
			at += max(width, 1)
		}
	}
	if re.offsets, re.matches = offsets, matches; m.gaveUp() {
		return re.std.FindAllStringSubmatchIndex(s, most)
	}
	return matches
}
