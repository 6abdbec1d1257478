package javaregexp

import (
	"cmp"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/weirstream/weir/internal/casemap"
)

// span is the characters from first to last.
type span struct{ first, last rune }

// set is a set of characters. Its spans ascend and do not touch. It is never modified.
type set []span

var (
	everything       = set{{0, unicode.MaxRune}}
	asciiDigits      = spans("09")
	asciiSpaces      = spans("\t\r  ")
	asciiWord        = spans("09AZ__az")
	lineEnds         = setOf('\n', '\r', 0x85, 0x2028, 0x2029)
	verticalSpaces   = union(lineEnds, spans("\n\r"))
	horizontalSpaces = union(setOf('\t', ' ', 0xa0, 0x1680, 0x180e, 0x202f, 0x205f, 0x3000), set{{0x2000, 0x200a}})
)

func setOf(chars ...rune) set {
	s := make(set, len(chars))
	for i, c := range chars {
		s[i] = span{c, c}
	}
	return normalize(s)
}

// spans takes pairs of a first and a last character.
func spans(pairs string) (s set) {
	for pair := range slices.Chunk([]rune(pairs), 2) {
		s = append(s, span{pair[0], pair[1]})
	}
	return normalize(s)
}

func tables(all ...*unicode.RangeTable) set {
	s := set{}
	add := func(first, last, stride rune) {
		if stride == 1 {
			s = append(s, span{first, last})
			return
		}
		for c := first; c <= last; c += stride {
			s = append(s, span{c, c})
		}
	}
	for _, t := range all {
		for _, r := range t.R16 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
		for _, r := range t.R32 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
	}
	return normalize(s)
}

// normalize sorts and merges spans in place.
func normalize(s []span) set {
	slices.SortFunc(s, func(a, b span) int { return cmp.Compare(a.first, b.first) })
	merged := s[:0]
	for _, next := range s {
		if n := len(merged); n > 0 && next.first <= merged[n-1].last+1 {
			merged[n-1].last = max(merged[n-1].last, next.last)
		} else {
			merged = append(merged, next)
		}
	}
	return merged
}

func union(sets ...set) set { return normalize(slices.Concat(sets...)) }

func (s set) complement() set {
	out, from := make(set, 0, len(s)+1), rune(0)
	for _, sp := range s {
		if sp.first > from {
			out = append(out, span{from, sp.first - 1})
		}
		from = sp.last + 1
	}
	if from <= unicode.MaxRune {
		out = append(out, span{from, unicode.MaxRune})
	}
	return out
}

func (s set) without(other set) set   { return union(s.complement(), other).complement() }
func (s set) intersect(other set) set { return s.without(other.complement()) }
func (s set) single() bool            { return len(s) == 1 && s[0].first == s[0].last }

func (s set) has(c rune) bool {
	low, high := 0, len(s)
	for low < high {
		if middle := (low + high) / 2; s[middle].last < c {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low < len(s) && s[low].first <= c
}

// folding says which differences of case are ignored.
type folding uint8

const (
	exact       folding = iota
	foldASCII           // (?i)
	foldUnicode         // (?iu)
)

// key is equal for characters that match each other.
func (f folding) key(c rune) rune {
	if f == exact || f == foldASCII && c >= utf8.RuneSelf {
		return c
	}
	return casemap.Lower(casemap.Upper(c))
}

// variants returns the characters that match c. In Java, a letter without a capital, such as ß, has variants only within a word.
func (f folding) variants(c rune, inWord bool) set {
	key := f.key(c)
	if f == exact || !inWord && key == casemap.Upper(c) {
		return setOf(c)
	}
	candidates := []rune{key, 'İ', 'ı'} // simple folding keeps these two apart from i
	for other := unicode.SimpleFold(key); other != key; other = unicode.SimpleFold(other) {
		candidates = append(candidates, other)
	}
	return setOf(slices.DeleteFunc(candidates, func(other rune) bool { return f.key(other) != key })...)
}

// between returns the characters that match the range from first to last.
func (f folding) between(first, last rune) set {
	s := set{{first, last}}
	if f == exact {
		return s
	}
	for _, r := range unicode.CaseRanges {
		if f == foldASCII && r.Lo >= utf8.RuneSelf {
			break
		}
		for c := rune(r.Lo); c <= rune(r.Hi); c++ {
			if s[:1].has(casemap.Upper(c)) || s[:1].has(f.key(c)) {
				s = append(s, span{c, c})
			}
		}
	}
	return normalize(s)
}
