package quickregexp

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// compare fails unless all methods agree with package regexp. It reports whether the pattern has a graph.
func compare(t *testing.T, pattern string, texts ...string) bool {
	t.Helper()
	re, err := Compile(pattern)
	if err != nil {
		return false
	}
	re.searches = searchesBeforeGraph
	for _, text := range texts {
		if got, want := re.Find(text), re.std.FindStringSubmatchIndex(text); !slices.Equal(got, want) {
			t.Fatalf("%q in %.200q: %v, want %v", pattern, text, got, want)
		}
		if got := re.Matches(text); got != re.std.MatchString(text) {
			t.Fatalf("%q matches %.200q: %v", pattern, text, got)
		}
		for _, most := range []int{-1, 2} {
			got, want := re.FindAll(text, most), re.std.FindAllStringSubmatchIndex(text, most)
			if !slices.EqualFunc(got, want, slices.Equal) {
				t.Fatalf("up to %d of %q in %.200q: %v, want %v", most, pattern, text, got, want)
			}
		}
	}
	return re.matcher != nil
}

func pick(r *rand.Rand, from ...string) string { return from[r.IntN(len(from))] }

func randomPattern(r *rand.Rand, depth int) (pattern string) {
	for range 1 + r.IntN(3) {
		atom := pick(r, "a", "b", "a", "ab", "k", "ä", "東", ".", "[ab]", "[^a]", `\w`, `\s`, `\pL`, `\x{fffd}`, `\x{d800}`, `[^\s\S]`,
			"^", "$", `\b`, `\B`, `\z`, "()")
		if depth > 0 && r.IntN(3) == 0 {
			atom = pick(r, "(", "(", "(?:", "(?i:", "(?s:", "(?m:", "(?U:") + randomPattern(r, depth-1) + ")"
		}
		if pattern += atom; r.IntN(5) < 2 {
			pattern += pick(r, "*", "+", "?", "*", "+", "{2}", "{0}", "{1,3}", "{0,2}", "{2,}") + pick(r, "", "", "?")
		}
		if r.IntN(6) == 0 {
			pattern += "|"
		}
	}
	return pattern
}

func TestRandomPatternsEqualRegexp(t *testing.T) {
	const patterns = 4000
	r, graphs := rand.New(rand.NewPCG(1, 2)), 0
	for range patterns {
		texts := make([]string, 8)
		for i := range texts {
			for range r.IntN(12) {
				texts[i] += pick(r, "a", "a", "a", "b", "b", "A", "K", "\u212a", " ", "\n", "ä", "東", "\ufffd", "\xc3", "\xa4", "\xe6\x9d")
			}
		}
		if compare(t, randomPattern(r, 2), texts...) {
			graphs++
		}
	}
	if graphs < patterns/2 {
		t.Errorf("only %d of %d patterns have a graph", graphs, patterns)
	}
}

func TestHardSearchesAreLeftToRegexp(t *testing.T) {
	for pattern, text := range map[string]string{
		`(a+)+b|c`:  strings.Repeat("a", 100) + "c", // exponential
		`a.*b|c`:    strings.Repeat("a", 5000) + "c",
		`^(ab|c)*$`: strings.Repeat("ab", 5000), // deep
	} {
		re, _ := Compile(pattern)
		m := newMatcher(re.std)
		if m.reset(text); m.search(0) || !m.gaveUp() {
			t.Errorf("%q: the matcher has not given up", pattern)
		}
		compare(t, pattern, text, "abc")
	}
}

func FuzzEqualsRegexp(f *testing.F) {
	for _, pattern := range []string{`(Chrome|Edg)/([0-9]+)`, `(?i)k(x)?`, `[0-9]+$`, `\bb|a`, `a*`, `(a|b)*c`, `ä|\x{fffd}`, `a|\Qb`} {
		for _, text := range []string{"", "C E Chrome/x Edg/12 3", "\u212a K", "abababababab abc", "\xc3 ä\xff", "cb"} {
			f.Add(pattern, text)
		}
	}
	f.Fuzz(func(t *testing.T, pattern, text string) { compare(t, pattern, text) })
}
