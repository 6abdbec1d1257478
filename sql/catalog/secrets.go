package catalog

import (
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
)

// open makes an external catalog. The session talks to it, so its secrets are resolved in this process.
func (s *Session) open(name string, options []ast.Option) (m mounted, err error) {
	if s.OpenOther != nil && !slices.Contains(connector.CatalogTypes(), OptionOf(options, "type")) {
		if m.catalog, err = s.OpenOther(name, options); m.catalog != nil || err != nil {
			return m, err
		}
	}
	resolve := s.Resolve
	if resolve == nil {
		resolve = secretref.Resolve
	}
	resolved := slices.Clone(options)
	for i, o := range options {
		if resolved[i].Value, err = secretref.Expand(o.Key, o.Value, resolve); err != nil {
			return m, err
		}
		if resolved[i].Value != o.Value {
			m.secrets = append(m.secrets, expansion{o.Key, o.Value, resolved[i].Value})
		}
	}
	m.catalog, err = connector.NewCatalog(name, resolved)
	return m, err
}

// expansion is an option of a catalog that refers to secrets.
type expansion struct{ key, written, resolved string }

var optionPattern = regexp.MustCompile(`'([^']*)'\s*=\s*'((?:[^']|'')*)'`)

// withReferences puts the catalog's references back into the definition of one of its tables, which has copied their values.
// The definition goes into the scripts of jobs.
func (m mounted) withReferences(definition string) string {
	if len(m.secrets) == 0 {
		return definition
	}
	return optionPattern.ReplaceAllStringFunc(definition, func(option string) string {
		parts := optionPattern.FindStringSubmatch(option)
		key, given := parts[1], strings.ReplaceAll(parts[2], "''", "'")
		value := m.referenceFor(key, given)
		if value == given {
			return option
		}
		return "'" + key + "' = '" + strings.ReplaceAll(value, "'", "''") + "'"
	})
}

func (m mounted) referenceFor(key, value string) string {
	if i := slices.IndexFunc(m.secrets, func(e expansion) bool { return e.key == key && e.resolved == value }); i >= 0 {
		return m.secrets[i].written
	}
	for _, e := range m.secrets {
		if value == e.resolved && secretref.CheckOption(key, e.written) == nil {
			return e.written
		}
		// A table's URL may be derived from the catalog's, with the same passwords in it.
		written, resolved := secretsIn(e.written), secretsIn(e.resolved)
		value = secret.Replace(value, func(found string) string {
			if i := slices.Index(resolved, found); i >= 0 && len(written) == len(resolved) {
				return written[i]
			}
			return found
		})
	}
	return value
}

// secretsIn returns the passwords within a URL, in order.
func secretsIn(text string) (all []string) {
	secret.Replace(text, func(found string) string {
		all = append(all, found)
		return ""
	})
	return all
}
