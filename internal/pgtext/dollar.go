package pgtext

import "regexp"

var dollarQuote = regexp.MustCompile(`^\$(?:[\pL_][\pL\d_]*)?\$`)

// DollarQuote returns the $$ or $tag$ with which s begins, or "".
func DollarQuote(s string) string {
	if len(s) < 2 || s[0] != '$' || s[1] >= '0' && s[1] <= '9' {
		return ""
	}
	return dollarQuote.FindString(s)
}
