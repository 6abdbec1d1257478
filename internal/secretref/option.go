package secretref

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/weirstream/weir/internal/secret"
)

// Placeholder takes the place of a secret in a table that is only validated. It is valid in a URL.
const Placeholder = "unresolved-reference"

var userKey = regexp.MustCompile(`(^|[._-])user(-?name)?$`)

// CheckOption refuses a malformed reference, and one in a place that plans, file names or state may show.
func CheckOption(key, value string) error {
	filled := secret.ReplaceReferences(value, func(string) string { return Placeholder })
	switch {
	case secret.HasReference(filled):
		return fmt.Errorf("the option '%s' has a malformed reference: write ${env:NAME}, ${file:/PATH} or ${vault:PATH#FIELD}", key)
	case filled != value && !userKey.MatchString(key) && strings.Contains(secret.Hide(key, filled), Placeholder):
		return fmt.Errorf("the option '%s' cannot refer to a secret there, because plans and logs may show it: "+
			"only user names, passwords, keys, tokens and the password in a URL can", key)
	}
	return nil
}

var jaasEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// Expand replaces the references in the value of a SQL option. Within a URL or a JAAS configuration, it escapes their values.
func Expand(key, value string, resolve func(reference string) (string, error)) (_ string, err error) {
	if !secret.HasReference(value) {
		return value, nil
	}
	if err := CheckOption(key, value); err != nil {
		return "", err
	}
	expanded := secret.ReplaceReferences(value, func(reference string) string {
		text, failed := resolve(reference)
		switch err = cmp.Or(err, failed); {
		case reference == value, text == Placeholder:
			return text
		case strings.HasSuffix(key, "jaas.config"):
			text = jaasEscaper.Replace(text)
		case strings.Contains(value, "://"):
			text = strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
		}
		secret.Learn("password", text)
		return text
	})
	if err != nil {
		return "", fmt.Errorf("the option '%s': %w", key, err)
	}
	return expanded, nil
}
