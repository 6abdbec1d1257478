package settings

import (
	"fmt"
	"strings"
)

// Limits of a file with a token for HTTP.
const (
	maxTokenFile = 4 << 10 // bytes; it goes into the header of every request
	minToken     = 16      // characters: shorter ones can be tried
)

// HTTPToken reads the token in weir.http.token.file, or returns "" if that is not set. Errors never include the file's
// content.
func (s *Settings) HTTPToken() (string, error) {
	if s.HTTPTokenFile == "" {
		return "", nil
	}
	data, err := readSecret(s.HTTPTokenFile, maxTokenFile)
	if err != nil {
		return "", fmt.Errorf("weir.http.token.file %s (%s): %w", s.HTTPTokenFile, s.source("weir.http.token.file"), err)
	}
	token := strings.TrimSpace(string(data))
	wrong := strings.IndexFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) >= 0
	switch {
	case wrong:
		return "", fmt.Errorf("weir.http.token.file %s: expected one line of printable ASCII without spaces; create one with "+
			"openssl rand -hex 32", s.HTTPTokenFile)
	case len(token) < minToken:
		return "", fmt.Errorf("weir.http.token.file %s has a token of %d characters: at least %d are required; create one with "+
			"openssl rand -hex 32", s.HTTPTokenFile, len(token), minToken)
	}
	return token, nil
}
