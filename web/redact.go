package web

import "regexp"

// secretName is a part of the name of a parameter or an option whose value is a secret.
const secretName = `(?i:password|passwd|secret|token|credential|api[-_.]?key|access[-_.]?key|account\.key|service-key|auth-params|basic-auth|jaas\.config|keystore\.key)`

var (
	secretParam = regexp.MustCompile(secretName)
	// secretTexts find secrets inside a value, between their two groups: in an option of SQL, in a URL's user, and as NAME=VALUE.
	secretTexts = []*regexp.Regexp{
		regexp.MustCompile(`('[\w.-]*` + secretName + `[\w.-]*'\s*=\s*')(?:[^']|'')*(')`),
		regexp.MustCompile(`(://[^\s/:@']*:)[^\s/']*(@)`),
		regexp.MustCompile(`(` + secretName + `=)[^\s&;']+()`),
	}
)

// redacted is a copy of a job's parameters for a screen, with asterisks for secrets.
func redacted(params map[string]string) map[string]string {
	const hidden = "******"
	out := map[string]string{}
	for name, value := range params {
		for _, re := range secretTexts {
			value = re.ReplaceAllString(value, "${1}"+hidden+"${2}")
		}
		if secretParam.MatchString(name) {
			value = hidden
		}
		out[name] = value
	}
	return out
}
