package postgres

import (
	"errors"
	"regexp"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// similarToEscape translates a pattern of SIMILAR TO to a regular expression. A dump shows that operator as ~ with this function.
func similarToEscape(a arguments) (types.Value, error) {
	escape := a.textOr(1, `\`)
	if length(escape) > 1 {
		return nil, errors.New("the escape of SIMILAR TO must be one character or empty")
	}
	var out strings.Builder
	escaped, inClass := false, false
	for _, r := range a.text(0) {
		switch c := string(r); {
		case escaped && r == '"', inClass && r == '[', inClass && r == ']' && classStart.MatchString(out.String()):
			return nil, errors.New("a quoted part, and a bracket within a class, are not supported in SIMILAR TO")
		case escaped:
			out.WriteString(`\` + c)
			escaped = false
		case c == escape:
			escaped = true
		case r == '\\', !inClass && strings.ContainsRune(".^$", r):
			out.WriteString(`\` + c)
		case inClass || r == '[':
			out.WriteString(c)
			inClass = r != ']'
		case similarSymbols[r] != "":
			out.WriteString(similarSymbols[r])
		default:
			out.WriteString(c)
		}
	}
	return "^(?:" + out.String() + ")$", nil
}

var (
	similarSymbols = map[rune]string{'%': ".*", '_': ".", '(': "(?:"}
	classStart     = regexp.MustCompile(`\[\^?$`)
)
