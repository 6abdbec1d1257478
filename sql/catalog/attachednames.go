package catalog

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
)

// withAttachedNames resolves the table names that the current catalog lacks in the attached PostgreSQL databases, so that a view can be
// written just as in its source database. The returned statement has the full names, so a table that is created later does not change the
// view.
func (s *Session) withAttachedNames(t *parser.Template) (*parser.Template, error) {
	var w walker
	w.walk(reflect.ValueOf(t.Statement))
	texts := map[ast.At]string{}
	for _, ref := range w.refs {
		path, err := s.Path(ref.Name)
		if err != nil || len(ref.Name.Parts) > 2 { // planning reports the error
			continue
		}
		name, err := s.fullName(path)
		if name != "" || err != nil { // likewise
			continue
		}
		name, err = s.attachedName(ref.Name)
		if err != nil {
			return nil, err
		} else if name != "" {
			texts[ref.Name.At] = name
		}
	}
	if len(texts) == 0 {
		return t, nil
	}
	return t.Replace(texts)
}

// attachedName returns the full name of the only attached table that n can mean; "" for none.
func (s *Session) attachedName(n ast.Name) (found string, _ error) {
	catalogs, err := s.store.Load(ofCatalog)
	if err != nil {
		return "", err
	}
	schemas := n.Parts[:len(n.Parts)-1]
	if len(schemas) == 0 {
		schemas = s.SearchPath()
	}
	for _, key := range slices.Sorted(maps.Keys(catalogs)) {
		catalog, isCatalog := strings.CutPrefix(key, keyOf(ofCatalog))
		if !isCatalog || !strings.Contains(catalogs[key], "'type' = 'postgres-cdc'") {
			continue
		}
		name, err := s.firstTable(catalog, schemas, n.Last())
		switch {
		case err != nil:
			return "", err
		case name != "" && found != "":
			return "", ast.Errorf(n, "%s may be %s or %s: write its full name", n.Last(), found, name)
		case name != "":
			found = name
		}
	}
	return found, nil
}

// firstTable returns the quoted full name of a table in the first of the schemas that has it, or "".
func (s *Session) firstTable(catalog string, schemas []string, table string) (string, error) {
	for _, schema := range schemas {
		if schema == DefaultDatabase {
			schema = PublicSchema
		}
		name, err := s.fullName([]string{catalog, schema, table})
		if name != "" || err != nil {
			return name, err
		}
	}
	return "", nil
}
