package expr

import (
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/internal/javaregexp"
)

// similarClasses has the meaning of [:name:] within brackets. Flink knows those in the first two lines.
var similarClasses = map[string]string{
	"alpha": `\p{Alpha}`, "upper": `\p{Upper}`, "lower": `\p{Lower}`, "digit": `\d`, "alnum": `\p{Alnum}`,
	"space": ` `, "whitespace": `\s`,
	"ascii": `\p{ASCII}`, "blank": `\p{Blank}`, "cntrl": `\p{Cntrl}`, "graph": `\p{Graph}`, "print": `\p{Print}`, "punct": `\p{Punct}`,
	"word": `\w`, "xdigit": `\p{XDigit}`,
}

// similarMatcher compiles a pattern of SIMILAR TO. As in Flink, that is a regular expression in Java's syntax with % and _ of LIKE.
// Outside brackets, $ and \ are ordinary characters.
func similarMatcher(c *Call, sql, escape string) func(string) bool {
	var out strings.Builder
	for rest, inBrackets := sql, false; rest != ""; {
		var char string
		char, rest = cutRune(rest)
		switch {
		case char == escape:
			if rest == "" {
				c.fail("", "'%s' ends with its ESCAPE character", shorten(sql))
			}
			char, rest = cutRune(rest)
			if strings.Contains(`[]()|^-+*?{}\$`, char) {
				char = `\` + char
			}
		case inBrackets && char == "[" && strings.HasPrefix(rest, ":"):
			name, after, closed := strings.Cut(rest[1:], ":]")
			char, rest = similarClasses[strings.ToLower(name)], after
			if char == "" || !closed {
				c.fail("", "'%s' has an unknown class [:%s:]", shorten(sql), shorten(name))
			}
		case inBrackets && char == "[", !inBrackets && (char == `\` || char == "$"):
			char = `\` + char
		case inBrackets, char == "[":
			inBrackets = char != "]"
		case char == "_":
			char = "."
		case char == "%":
			char = "(?s:.*)"
		}
		out.WriteString(char)
	}
	re, err := javaregexp.CompileWhole(out.String())
	if err != nil {
		c.fail("", "'%s' is not a valid pattern: %v", shorten(sql), err)
	}
	return newPattern(c, re).matches
}

func cutRune(s string) (first, rest string) {
	_, size := utf8.DecodeRuneInString(s)
	return s[:size], s[size:]
}
