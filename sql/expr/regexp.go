package expr

import (
	"cmp"
	"errors"
	"regexp"
	"regexp/syntax"
	"strings"

	"github.com/weirstream/weir/internal/javaregexp"
	"github.com/weirstream/weir/sql/ast"
)

// pattern is a regular expression in Java's syntax, for one goroutine. A match is valid until the next search.
type pattern struct {
	call    *Call // fails when a search exceeds its limit
	re      *javaregexp.Regexp
	matcher *javaregexp.Matcher
}

func newPattern(c *Call, re *javaregexp.Regexp) *pattern {
	return &pattern{call: c, re: re, matcher: re.Matcher()}
}

func (p *pattern) fail(s string, err error) {
	p.call.fail("simplify nested repetitions such as (a+)+", "cannot match '%s' in '%s': %v", shorten(p.re.String()), shorten(s), err)
}

// find returns up to most matches in s, or all if most is negative. A match has the bytes at which each group begins and ends, and -1
// for a group that has no part in it.
func (p *pattern) find(s string, most int) [][]int {
	limit := MaxElements / (p.re.Groups() + 1)
	if most < 0 {
		most = limit + 1
	}
	all, err := p.matcher.FindAll(s, most)
	if err != nil {
		p.fail(s, err)
	}
	if len(all) > limit {
		p.call.fail("", "'%s' has too many matches, and the limit is %d", shorten(p.re.String()), limit)
	}
	return all
}

// first is the first match of find, or nil.
func (p *pattern) first(s string) []int {
	m, err := p.matcher.Find(s)
	if err != nil {
		p.fail(s, err)
	}
	return m
}

func (p *pattern) matches(s string) bool { return p.first(s) != nil }

// split appends the parts of s between up to most matches, or between all of them if most is negative. As in Java, an empty match at
// the start does not count.
func (p *pattern) split(parts []string, s string, most int) []string {
	if literal := p.re.Literal(); literal != "" {
		for ; most != 0; most-- {
			i := strings.Index(s, literal)
			if i < 0 {
				break
			}
			parts, s = append(parts, s[:i]), s[i+len(literal):]
		}
		return append(parts, s)
	}
	all, from := p.find(s, most), 0
	if most > 0 && len(all) > 0 && all[0][1] == 0 {
		all = p.find(s, most+1)
	}
	for _, m := range all {
		if m[1] > 0 {
			parts, from = append(parts, s[from:m[0]]), m[1]
		}
	}
	return append(parts, s[from:])
}

// group is part of a match; ok is false when the group has no part in it.
func group(s string, m []int, i int) (string, bool) {
	if 2*i+1 >= len(m) || m[2*i] < 0 {
		return "", false
	}
	return s[m[2*i]:m[2*i+1]], true
}

// patterns keeps the last one, as most queries have one for all rows.
type patterns struct {
	text string
	last *pattern
	err  error // why last is nil
}

// of returns the pattern for s, or nil if Java rejects it. An unsupported pattern fails the row.
func (c *patterns) of(call *Call, s string) *pattern {
	if c.text != s || c.last == nil && c.err == nil {
		re, err := javaregexp.Compile(cmp.Or(call.respelled[s], s))
		if isUnsupported(err) {
			call.fail("", "cannot use the pattern '%s': %v", shorten(s), err)
		}
		if c.text, c.last, c.err = strings.Clone(s), nil, err; err == nil {
			c.last = newPattern(call, re)
		}
	}
	return c.last
}

func isUnsupported(err error) bool {
	var unsupported *javaregexp.UnsupportedError
	return errors.As(err, &unsupported)
}

// takesPatterns marks a function whose arguments at the given places are patterns.
func takesPatterns(places ...int) option {
	return func(d *definition) { d.patterns = places }
}

// checkPattern checks argument i of c, if that is a constant. Release 0.4 read patterns in Go's syntax, so Java's
// meaning, or Flink's NULL for an invalid pattern, must not change the results of its queries silently.
func (b *binder) checkPattern(e ast.Node, c *Call, i int) error {
	if i >= len(c.Args) {
		return nil
	}
	s, constant := constantText(c.Args[i])
	if !constant {
		return nil
	}
	_, err := javaregexp.Compile(s)
	env, shown := b.scope.env(), "the pattern '"+shorten(s)+"'"
	if isUnsupported(err) {
		return wrong(e, c.Name+" cannot use "+shown+": "+err.Error(), "")
	}
	if err == nil && !posixClass.MatchString(s) {
		return nil
	}
	respelled, validInGo := javaSpelling(s)
	switch {
	case validInGo && env.GoPattern != nil && env.GoPattern():
		env.ignore("Java's syntax in "+shown, "the job keeps the plan of release 0.4, which has Go's syntax")
		if c.respelled == nil {
			c.respelled = map[string]string{}
		}
		c.respelled[s] = respelled
	case err == nil:
		env.ignore(posixClass.FindString(s)+" in "+shown, `in Java it lists characters: write a class such as \p{Alpha}`)
	case validInGo:
		return wrong(e, c.Name+" cannot use "+shown+", which Java rejects: "+err.Error(),
			"correct it, or SET 'table.optimizer.legacy-plan' = 'true' for the syntax of release 0.4")
	default:
		env.ignore(shown, "Java rejects it, so every result is NULL or FALSE: "+err.Error())
	}
	return nil
}

// posixClass finds a named class of Go's syntax, such as that in [[:alpha:]_].
var posixClass = regexp.MustCompile(`\[:\^?(alnum|alpha|ascii|blank|cntrl|digit|graph|lower|print|punct|space|upper|word|xdigit):\]`)

// javaSpelling translates a pattern from Go's syntax. Go prints a parsed pattern with all classes as ranges and all
// special characters escaped, which Java reads alike.
func javaSpelling(s string) (_ string, ok bool) {
	tree, err := syntax.Parse(s, syntax.Perl)
	if err != nil {
		return "", false
	}
	for rest := []*syntax.Regexp{tree}; len(rest) > 0; rest = append(rest[1:], rest[0].Sub...) {
		rest[0].Name = ""
	}
	return "(?u)" + tree.String(), true
}

// withPattern is a function whose argument 1 is a pattern. If that is invalid, the result is NULL, as in Flink.
func withPattern[T any, F ~func(*row) T](f func(r *row, p *pattern) T) prepared {
	return func(*Call, *Env) any {
		var cache patterns
		return F(func(r *row) (none T) {
			p := cache.of(r.call, r.text(1))
			if p == nil {
				r.setNull()
				return none
			}
			return f(r, p)
		})
	}
}
