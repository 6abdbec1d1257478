package catalog

import (
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
)

// This file handles attached databases. An attached database is a source database that is registered as a catalog of the type
// connector.SourceCatalog. Its tables are not declared with CREATE TABLE: the session asks the database for their definitions.

// Attached returns the catalog of an attached database by its name; nil for any other.
func (s *Session) Attached(catalog string) (connector.SourceCatalog, error) {
	m, err := s.external(catalog)
	source, _ := m.catalog.(connector.SourceCatalog)
	return source, err
}

// ForgetAttached makes the session ask for the definitions of attached tables again. Call it between statements.
func (s *Session) ForgetAttached() { clear(s.attached) }

// mountedEntry returns a table of an external catalog. The answer of an attached database is cached until ForgetAttached, because all
// plans of a statement must have the same columns.
func (s *Session) mountedEntry(m mounted, path []string) (*Entry, error) {
	key := keyOf(ofTable, path...)
	if s.attached[key] != nil {
		return s.attached[key], nil
	}
	e, err := externalEntry(m, path)
	_, isAttached := m.catalog.(connector.SourceCatalog)
	if isAttached {
		s.attached[key] = e
	}
	return e, err
}

// currentInput returns the entry with the present options of an input; nil for none. It does not ask an attached database, which may
// be down, or may have lost the table.
func (s *Session) currentInput(in Input) (*Entry, error) {
	m, err := s.external(in.Path[0])
	source, isAttached := m.catalog.(connector.SourceCatalog)
	if err != nil {
		return nil, err
	} else if !isAttached || !in.Attached {
		return s.Entry(in.Path)
	}
	return readEntry(in.Path, in.Text+"\n"+m.withReferences(source.Options(in.Path[1], in.Path[2])))
}

// checkReachable refuses new options of an attached database with which it cannot be read.
func (m mounted) checkReachable(n ast.Node) error {
	source, isAttached := m.catalog.(connector.SourceCatalog)
	if !isAttached {
		return nil
	}
	_, err := source.Databases()
	if err != nil {
		return ast.Errorf(n, "%s", err)
	}
	return nil
}

// checkSameData refuses options of an attached database from which the materialized tables over it could not resume.
func (s *Session) checkSameData(a *ast.AlterCatalog, old, next []ast.Option) error {
	for _, option := range []string{"database-name", "slot.name", "debezium.slot.name"} {
		if OptionOf(old, option) == OptionOf(next, option) {
			continue
		}
		readers, _, err := s.needing(func(key, digest string) bool {
			return digest != "" && strings.HasPrefix(key, keyOf(ofTable, a.Name.Last(), ""))
		})
		if readers == nil {
			return err
		}
		return ast.Errorf(a, "'%s' cannot change while the catalog is read by %s: create another catalog", option, readerNames(readers))
	}
	return nil
}
