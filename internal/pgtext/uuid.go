package pgtext

import (
	"regexp"
	"strings"
)

var uuidSyntax = regexp.MustCompile(`^[[:xdigit:]]{4}(?:-?[[:xdigit:]]{4}){7}$`)

// UUID returns the standard form of any spelling of a uuid that PostgreSQL accepts, or "".
func UUID(s string) string {
	if strings.HasPrefix(s, "{") && strings.HasSuffix(s, "}") {
		s = s[1 : len(s)-1]
	}
	if !uuidSyntax.MatchString(s) {
		return ""
	}
	s = strings.ToLower(strings.ReplaceAll(s, "-", ""))
	return s[:8] + "-" + s[8:12] + "-" + s[12:16] + "-" + s[16:20] + "-" + s[20:]
}
