package catalog

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/parser"
)

func init() {
	connector.RegisterCatalog(connector.CatalogSpec{
		Type: inMemory, Description: "Tables are defined by CREATE TABLE, and kept by the cluster or the local session.",
		Options: []connector.Option{
			{Key: "default-database", Default: firstDatabase, Description: "The database that the catalog begins with."},
			{Key: "*", Ignored: true, Description: "this catalog has nothing to configure"},
		},
		New: func(string, *connector.Options) (connector.Catalog, error) { return nil, nil },
	})
}

// mounted is an opened catalog. It is valid while text is the Store's CREATE CATALOG.
type mounted struct {
	text    string
	catalog connector.Catalog // nil for one whose tables are in the Store
	first   string            // its option default-database
	secrets []expansion
}

// mount opens a catalog of the Store, whose entry is text.
func (s *Session) mount(name, text string) (mounted, error) {
	if m := s.mounts[name]; m.text == text {
		return m, nil
	}
	if text == "" {
		return mounted{}, nil
	}
	stored, err := parser.Stored(text)
	c, ok := stored.(*ast.CreateCatalog)
	if !ok {
		return mounted{}, errors.Join(fmt.Errorf("the entry of the catalog %s cannot be read", name), err)
	}
	m, err := s.open(name, c.Options)
	if err != nil {
		return mounted{}, fmt.Errorf("catalog %s: %w", name, err)
	}
	m.text, m.first = text, OptionOf(c.Options, "default-database")
	if c, ok := m.catalog.(interface{ DefaultDatabase() (string, error) }); ok {
		if m.first, err = c.DefaultDatabase(); err != nil {
			return mounted{}, fmt.Errorf("catalog %s: %w", name, err)
		}
	}
	s.mounts[name] = m
	return m, nil
}

// external returns a catalog whose tables are defined in another system; the zero value for any other.
func (s *Session) external(name string) (mounted, error) {
	if name == DefaultCatalog {
		return mounted{}, nil
	}
	text, err := s.stored(keyOf(ofCatalog, name))
	if err != nil {
		return mounted{}, err
	}
	m, err := s.mount(name, text)
	if m.catalog == nil {
		return mounted{}, err
	}
	return m, nil
}

// OptionOf returns the last value of a key, which overrides earlier ones, or "" if the options lack the key.
func OptionOf(options []ast.Option, key string) (value string) {
	for _, o := range options {
		if o.Key == key {
			value = o.Value
		}
	}
	return value
}

// externalEntry asks a catalog for a table; nil for none.
func externalEntry(m mounted, path []string) (*Entry, error) {
	definition, err := m.catalog.Table(path[1], path[2])
	var e *Entry
	if err == nil && definition != "" {
		e, err = readEntry(path, "CREATE TABLE "+quotePath(path)+" "+m.withReferences(definition))
	}
	if err == nil && e != nil {
		err = checkTable(e.Table)
	}
	if err != nil {
		return nil, fmt.Errorf("catalog %s, table %s: %s", path[0], strings.Join(path[1:], "."), err.Error())
	}
	return e, nil
}

// sortedNames tidies what an external catalog has listed.
func sortedNames(catalog string, names []string, err error) ([]string, error) {
	if err != nil {
		return nil, fmt.Errorf("catalog %s: %w", catalog, err)
	}
	return slices.Compact(slices.Sorted(slices.Values(names))), nil
}

// guardedStore refuses changes to the databases and tables of external catalogs.
type guardedStore struct {
	Store
	session *Session
}

func (g guardedStore) Put(key, old, text string) error {
	if parts := strings.Split(key, "\x00"); parts[0] != ofCatalog {
		if err := g.session.checkWritable(parts[1]); err != nil {
			return err
		}
	}
	return g.Store.Put(key, old, text)
}

func (s *Session) checkWritable(catalog string) error {
	m, err := s.external(catalog)
	if _, editable := m.catalog.(connector.EditableCatalog); editable {
		return fmt.Errorf("the catalog %s holds only tables; write CREATE TEMPORARY VIEW, or use %s", catalog, DefaultCatalog)
	}
	if m.catalog != nil {
		return fmt.Errorf("the catalog %s is read-only: its databases and tables are defined in the system that it stands for", catalog)
	}
	return err
}
