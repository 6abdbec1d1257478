package catalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
)

// A materialized table in an external catalog is an ordinary table there, and Entry returns that. Its query and its job
// are in the Store, under the same name.

// storingCatalog returns a catalog that can hold materialized tables, or nil.
func (s *Session) storingCatalog(name string) connector.MaterializingCatalog {
	c, _ := s.editable(name).(connector.MaterializingCatalog)
	return c
}

// StoresTables reports whether a catalog is external, and can hold materialized tables.
func (s *Session) StoresTables(catalog string) bool { return s.storingCatalog(catalog) != nil }

// Materialized finds the definition of a materialized table in any catalog; nil if the name is not that of one. It waits for
// a queued table.
func (s *Session) Materialized(path []string) (*Entry, error) {
	key := keyOf(ofTable, path...)
	text, err := s.stored(key)
	if err != nil || s.temporary[key] != nil {
		return nil, err
	}
	e, err := s.permanent(key, text, path)
	if err == nil {
		e, err = s.started(e)
	}
	if err != nil || e == nil || e.Materialized == nil || len(e.Materialized.Jobs) == 0 {
		return nil, err
	}
	return e, nil
}

// CreateStorage creates the table that holds the rows of e in an external catalog. t has its options and partitions.
func (s *Session) CreateStorage(e *Entry, t *ast.CreateTable) error {
	def := *e.Table
	def.Options, def.PartitionedBy, def.As = t.Options, t.PartitionedBy, nil
	return s.edit(t.Name, e.Path[0], false, func() error { return s.storingCatalog(e.Path[0]).CreateTable(e.Path[1], e.Path[2], &def) })
}

// DropStorage drops that table, unless somebody else has.
func (s *Session) DropStorage(path []string) error {
	stored, err := s.Entry(path)
	if c := s.storingCatalog(path[0]); stored != nil && c != nil {
		return c.DropTable(path[1], path[2])
	}
	return err
}

// storageSink is that table as the job of e writes it.
func (s *Session) storageSink(e *Entry) (string, error) {
	stored, err := s.Find(ast.Name{Parts: e.Path})
	if err != nil {
		return "", err
	}
	c, def := s.storingCatalog(e.Path[0]), *stored.Table
	if c == nil {
		return "", ast.Errorf(nil, "the catalog %s cannot hold materialized tables", e.Path[0])
	}
	def.Options = merge(def.Options, c.ReplaceOptions())
	return tableText(e.Path, &def, stored.texts), nil
}

// unguarded is the Store without the check that keeps the tables of external catalogs out of it.
func (s *Session) unguarded() Store {
	if g, ok := s.store.(guardedStore); ok {
		return g.Store
	}
	return s.store
}

// withheldPrefix precedes the key of a materialized table whose definition a cluster does not show to this user. The
// text is the table's name.
const withheldPrefix = "withheld-"

// refuseOrphans returns an error if dropping or renaming an object would leave the job of a materialized table behind.
// path names a catalog, a database or a table.
func (s *Session) refuseOrphans(n ast.Node, path ...string) error {
	under := keyOf(ofTable, path...)
	withheld, err := s.store.Load(withheldPrefix + under)
	if err != nil {
		return err
	}
	var names []string
	for key, text := range withheld {
		if strings.HasPrefix(key+"\x00", withheldPrefix+under+"\x00") {
			names = append(names, text)
		}
	}
	all, err := s.store.Load(under)
	for key, text := range all {
		if strings.HasPrefix(key+"\x00", under+"\x00") {
			if e := cmp.Or(readMaterialized(key, text), Queued(key, text)); e != nil {
				names = append(names, e.Path[2])
			}
		}
	}
	if names != nil {
		return ast.Errorf(n, "this would remove the materialized table %s; write DROP MATERIALIZED TABLE first", slices.Min(names))
	}
	return err
}
