package expr

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr/internal/javatext"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	define("REGEXP(text, text) bool", prepared(func(c *Call, env *Env) any {
		var cache patterns
		shared := env.sharedMatches(c)
		return boolFunc(func(r *row) bool {
			p := cache.of(r.call, r.text(1))
			return p != nil && r.text(1) != "" && shared.first(r, p) != nil
		})
	}), takesPatterns(1))
	define("REGEXP_COUNT(text, text) int?", withPattern[int64, intFunc](func(r *row, p *pattern) int64 {
		if literal := p.re.Literal(); literal != "" {
			return int64(strings.Count(r.text(0), literal))
		}
		return int64(len(p.find(r.text(0), -1)))
	}), takesPatterns(1))
	define("REGEXP_INSTR(text, text) int?", withPattern[int64, intFunc](func(r *row, p *pattern) int64 {
		m := p.first(r.text(0))
		if m == nil {
			return 0
		}
		return int64(javatext.RuneCount(r.text(0)[:m[0]])) + 1
	}), takesPatterns(1))
	define("REGEXP_SUBSTR(text, text) text?", prepared(extract), takesPatterns(1))
	define("REGEXP_EXTRACT(text, text[, int]) text?", prepared(extract), takesPatterns(1))
	define("REGEXP_EXTRACT_ALL(text, text[, int]) texts?", withPattern[string, textFunc](func(r *row, p *pattern) string {
		i := int64(1)
		if len(r.args) == 3 {
			i = r.int(2)
		}
		if i < 0 || i > int64(p.re.Groups()) {
			r.setNull()
			return ""
		}
		all := p.find(r.text(0), -1)
		b := r.counted(len(all))
		for _, m := range all {
			s, ok := group(r.text(0), m, int(i))
			r.reserve(int64(len(b) + len(s))) // groups in a lookahead may overlap
			b = appendNullableText(b, s, ok)
		}
		return r.finish(b)
	}), takesPatterns(1))
	define("REGEXP_REPLACE(text, text, text) text", withPattern[string, textFunc](func(r *row, p *pattern) string {
		s, from := r.text(0), 0
		all := p.find(s, -1)
		if len(all) == 0 {
			return s
		}
		size := int64(len(s))
		for _, m := range all {
			size += int64(len(r.text(2)) - (m[1] - m[0]))
		}
		b := r.bufferFor(size)
		for _, m := range all {
			b, from = append(append(b, s[from:m[0]]...), r.text(2)...), m[1]
		}
		return r.finish(append(b, s[from:]...))
	}), takesPatterns(1))
}

// extract prepares a function that returns the first match, or the group of it that argument 2 names.
func extract(c *Call, env *Env) any {
	shared := env.sharedMatches(c)
	return withPattern[string, textFunc](func(r *row, p *pattern) string {
		var i int64
		if len(r.args) == 3 {
			i = r.int(2)
		}
		if i >= 0 && i <= int64(p.re.Groups()) {
			if s, ok := group(r.text(0), shared.first(r, p), int(i)); ok {
				return s
			}
		}
		r.setNull()
		return ""
	})(c, env)
}

func (b *binder) like(e *ast.Like) (Expr, error) {
	list := []ast.Expr{e.X, e.Pattern}
	if e.Escape != nil {
		list = append(list, e.Escape)
	}
	args, err := b.all(list)
	if err != nil {
		return nil, err
	}
	name := "LIKE"
	if e.Similar {
		name = "SIMILAR TO"
	}
	for i, a := range args {
		switch t := a.Type(); {
		case t.Kind == types.Null:
			args[i] = cast(a, types.Of(types.Varchar))
		case !t.IsText():
			return nil, wrong(list[i], name+" needs strings, not "+kindOf(t), castHint(a, "STRING"))
		}
	}
	if len(args) == 3 {
		if s, ok := constantText(args[2]); ok && javatext.RuneCount(s) != 1 {
			return nil, wrong(e.Escape, "ESCAPE needs one character, not '"+shorten(s)+"'", "")
		}
	}
	x := b.fold(&Call{Name: name, Args: args, T: types.Type{Kind: types.Boolean, NotNull: allNotNull(args)}, compile: compileLike})
	if e.Not {
		return not(x), nil
	}
	return x, nil
}

func compileLike(c *Call, kernels []Kernel, _ *Env) Kernel {
	var last, lastEscape string
	var match func(string) bool
	if pattern, ok := constantText(c.Args[1]); ok && len(c.Args) == 2 && c.Name == "LIKE" { // without ESCAPE, no pattern is invalid
		match = likeMatcher(c, pattern, "")
		return intsTo(kernels[0], func(to []int64, x *column.Column, rows []int32) {
			for _, r := range rows {
				to[r] = bit(match(x.Texts[r]))
			}
		})
	}
	return rowByRow(c, kernels, boolFunc(func(r *row) bool {
		escape := ""
		if len(r.args) == 3 {
			escape = r.text(2)
		}
		if text := r.text(1); match == nil || text != last || escape != lastEscape {
			last, lastEscape, match = text, escape, nil // an invalid pattern must not leave the previous matcher
			if c.Name == "LIKE" {
				match = likeMatcher(c, text, escape)
			} else {
				match = similarMatcher(c, text, escape)
			}
		}
		return match(r.text(0))
	}), true)
}

// likeMatcher is a pattern with % for any text and _ for any character but the end of a line. The usual ones need one search. Without ESCAPE, a backslash
// before % and _ takes their meaning away.
func likeMatcher(c *Call, pattern, escape string) func(string) bool {
	var parts []string // between the %
	var one []bool     // of the part: whether it has a _
	part, wild := []rune{}, false
	esc := '\\'
	if escape != "" {
		esc = []rune(escape)[0]
	}
	text := []rune(pattern)
	for i := 0; i < len(text); i++ {
		switch r := text[i]; {
		case r == esc && i+1 < len(text) && (text[i+1] == '%' || text[i+1] == '_' || text[i+1] == esc):
			i++
			part = append(part, text[i])
		case r == esc && escape != "":
			c.fail("", "'%s' has an ESCAPE that is not before %%, _ or itself", shorten(pattern))
		case r == '%':
			parts, one = append(parts, string(part)), append(one, wild)
			part, wild = part[:0], false
		case r == '_':
			part, wild = append(part, anyRune), true
		default:
			part = append(part, r)
		}
	}
	parts, one = append(parts, string(part)), append(one, wild)
	n := len(parts)
	for _, w := range one {
		if w {
			literals := strings.Split(strings.Join(parts, string(anyRune)), string(anyRune))
			longest := slices.MaxFunc(literals, func(a, b string) int { return len(a) - len(b) })
			longest, _, _ = strings.Cut(longest, string(utf8.RuneError)) // which also matches an invalid byte
			return func(s string) bool { return strings.Contains(s, longest) && likeParts(s, parts) }
		}
	}
	switch {
	case n == 1:
		return func(s string) bool { return s == parts[0] }
	case n == 2 && parts[1] == "":
		return func(s string) bool { return strings.HasPrefix(s, parts[0]) }
	case n == 2 && parts[0] == "":
		return func(s string) bool { return strings.HasSuffix(s, parts[1]) }
	case n == 3 && parts[0] == "" && parts[2] == "":
		return func(s string) bool { return strings.Contains(s, parts[1]) }
	}
	return func(s string) bool {
		if len(s) < len(parts[0])+len(parts[n-1]) || !strings.HasPrefix(s, parts[0]) || !strings.HasSuffix(s, parts[n-1]) {
			return false
		}
		s = s[len(parts[0]) : len(s)-len(parts[n-1])]
		for _, p := range parts[1 : n-1] {
			i := strings.Index(s, p)
			if i < 0 {
				return false
			}
			s = s[i+len(p):]
		}
		return true
	}
}

// anyRune stands for _ within a part. No text has it, as it is no character.
const anyRune = '\uFFFF'

// lineEnds are characters that _ does not match, in Flink.
const lineEnds = "\n\r\u0085\u2028\u2029"

// likeParts matches the parts one after the other, each as early as it can be; the first and the last where they must be.
func likeParts(s string, parts []string) bool {
	s, ok := cutLikePart(s, parts[0])
	if !ok || len(parts) == 1 {
		return ok && s == ""
	}
	last, end := parts[len(parts)-1], len(s)
	for range last {
		_, size := utf8.DecodeLastRuneInString(s[:end])
		end -= size
	}
	if _, ok := cutLikePart(s[end:], last); !ok {
		return false
	}
	s = s[:end]
	for middle := parts[1 : len(parts)-1]; len(middle) > 0; {
		switch rest, ok := cutLikePart(s, middle[0]); {
		case ok:
			s, middle = rest, middle[1:]
		case s == "":
			return false
		default:
			_, size := utf8.DecodeRuneInString(s)
			s = s[size:]
		}
	}
	return true
}

// cutLikePart returns what follows a part at the start of s.
func cutLikePart(s, part string) (rest string, ok bool) {
	for _, want := range part {
		got, size := utf8.DecodeRuneInString(s)
		if size == 0 || want != anyRune && got != want || want == anyRune && strings.ContainsRune(lineEnds, got) {
			return "", false
		}
		s = s[size:]
	}
	return s, true
}
