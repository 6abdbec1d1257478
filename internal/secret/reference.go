package secret

import (
	"regexp"
	"slices"
	"strings"
)

// referencePattern also matches malformed references, so that they are refused instead of being sent as passwords.
var referencePattern = regexp.MustCompile(`\$\{(?:env|file|vault):[^{}\s'"]*\}`)

// IsReference reports whether value is exactly one reference to a secret, such as ${env:NAME}. A reference is not masked.
func IsReference(value string) bool {
	return strings.HasPrefix(value, "${") && referencePattern.FindString(value) == value
}

// HasReference reports whether text contains the beginning of a reference.
func HasReference(text string) bool {
	return strings.Contains(text, "${env:") || strings.Contains(text, "${file:") || strings.Contains(text, "${vault:")
}

// References returns the distinct references in text, sorted.
func References(text string) []string {
	all := referencePattern.FindAllString(text, -1)
	slices.Sort(all)
	return slices.Compact(all)
}

// ReplaceReferences replaces each reference in text with the result of by.
func ReplaceReferences(text string, by func(reference string) string) string {
	return referencePattern.ReplaceAllStringFunc(text, by)
}

// NameOf returns a reference without its braces, as policies and messages name it: env:NAME.
func NameOf(reference string) string {
	return strings.TrimSuffix(strings.TrimPrefix(reference, "${"), "}")
}
