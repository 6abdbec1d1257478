package secret

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Mask stands in the place of a secret.
const Mask = "******"

// words are parts of the names of secrets, in lower case and without separators.
var words = []string{
	"password", "passwd", "passphrase", "pwd", "secret", "token", "credential", "apikey", "accesskey", "accountkey", "servicekey",
	"privatekey", "keystorekey", "authparams", "basicauth", "authorization", "jaasconfig",
}

// harmless are names with such a word that say where a secret is, or that count words.
var harmless = regexp.MustCompile(`(file|path|dir|url|endpoint|source|provider)$|tokeniz|(min|max)token`)

var separators = strings.NewReplacer("-", "", "_", "", ".", "")

// IsName reports whether the value of a parameter, an option or a setting of this name is a secret.
func IsName(name string) bool {
	if strings.HasPrefix(name, "fields.") { // how a generator fills a column
		return false
	}
	if isDeclared(name) {
		return true
	}
	name = separators.Replace(strings.ToLower(name))
	return hasWord(name) && !harmless.MatchString(name)
}

func hasWord(plain string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(plain, w) })
}

// blank is white space and comments of SQL.
const blank = `(?:\s|--.*\n|/\*(?s:.*?)\*/)*`

var (
	// valuePattern is what follows a name. The value is the group that has matched.
	valuePattern = regexp.MustCompile(`^(?:` + strings.Join([]string{
		`['"]` + blank + `=` + blank + `(?:'((?:[^']|'')*)|"([^"]*)|([^\s,;)]+))`, // an option of SQL, also with wrong quotes
		`'[\s:]+'((?:[^']|'')*)`,                          // an option that lacks its equals sign
		`"\s*:\s*"((?:[^"\\]|\\.)*)`,                      // JSON
		` *= *(?:''([^']+)''|'([^'\s,;)][^']*)|"([^"]+))`, // a connection string, also inside a string of SQL
		`=([^\s&;'"]+)`,                                   // the query of a URL
	}, "|") + `)`)
	// setPattern is a SET of SQL without quotes, as older versions of Flink have it.
	setPattern = regexp.MustCompile(`(?im)(?:^|;)\s*SET\s+([\w.-]+)\s*=\s*([^\s;'"]+)`)
	// userPattern is the password behind a user: in a URL, and in a data source name of MySQL.
	userPattern = regexp.MustCompile(`://[^\s/:@'"]*:((?:[^\s/'"]|'')+)@|://[^\s/:@'"\[]+:(\d*[^\d\s/'",?;][^\s'"@]*)@|\w:([^\s'"]+)@(?:tcp|unix)\(`)
)

// span is the bytes from ≤ i < to of a text.
type span struct{ from, to int }

// group is the first group of a match that has matched, in a text that begins at an offset.
func group(match []int, offset int) span {
	for i := 2; i < len(match); i += 2 {
		if match[i] >= 0 {
			return span{offset + match[i], offset + match[i+1]}
		}
	}
	return span{}
}

// nextName finds the next run of ASCII letters, digits, underscores, dots and hyphens. Without one it is empty, at the end of text.
func nextName(text string, from int) span {
	inName := func(c byte) bool {
		return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_' || c == '.' || c == '-'
	}
	for from < len(text) && !inName(text[from]) {
		from++
	}
	to := from
	for to < len(text) && inName(text[to]) {
		to++
	}
	return span{from, to}
}

// find returns where the secrets of a text are, in order and without overlaps.
func find(text string) (all []span) {
	if strings.Contains(text, "@") {
		for _, m := range userPattern.FindAllStringSubmatchIndex(text, -1) {
			all = append(all, group(m, 0))
		}
	}
	if !hasWord(separators.Replace(strings.ToLower(text))) && !mentionsDeclared(text) {
		return all
	}
	done, isName := 0, map[string]bool{} // a long script repeats its names
	unquoted := false                    // setPattern is slow, and needs such a name
	for name := nextName(text, 0); name.to < len(text); name = nextName(text, name.to) {
		quoted := text[name.to] == '\'' || text[name.to] == '"'
		if !quoted && !strings.HasPrefix(strings.TrimLeft(text[name.to:], " \t\n\f\r"), "=") {
			continue // no value follows
		}
		word := text[name.from:name.to]
		if _, known := isName[word]; !known {
			isName[word] = IsName(word)
		}
		unquoted = unquoted || isName[word] && !quoted
		if name.from < done || !isName[word] {
			continue
		}
		if s := group(valuePattern.FindStringSubmatchIndex(text[name.to:]), name.to); s.from < s.to {
			all, done = append(all, s), s.to
		}
	}
	if unquoted {
		for _, m := range setPattern.FindAllStringSubmatchIndex(text, -1) {
			if IsName(text[m[2]:m[3]]) {
				all = append(all, span{m[4], m[5]})
			}
		}
	}
	slices.SortFunc(all, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var merged []span
	for _, s := range all {
		if last := len(merged) - 1; last >= 0 && s.from <= merged[last].to {
			merged[last].to = max(merged[last].to, s.to)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// Replace has what by returns in the place of each secret inside a text.
func Replace(text string, by func(secret string) string) string {
	var b strings.Builder
	done := 0
	for _, s := range find(text) {
		b.WriteString(text[done:s.from])
		b.WriteString(by(text[s.from:s.to]))
		done = s.to
	}
	return b.String() + text[done:]
}

// Hide is a named value with Mask for its secrets. The name may be "".
func Hide(name, value string) string { return HideBy(Mask, name, value) }

// HideBy is Hide with another mask.
func HideBy(mask, name, value string) string {
	if value != "" && IsName(name) && !IsReference(value) {
		return mask
	}
	return Replace(value, func(s string) string {
		if IsReference(s) {
			return s
		}
		return mask
	})
}

// HideAll is a copy of named values with Mask for their secrets.
func HideAll(values map[string]string) map[string]string {
	out := make(map[string]string, len(values))
	for name, value := range values {
		out[name] = Hide(name, value)
	}
	return out
}
