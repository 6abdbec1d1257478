package catalog

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
)

// This file passes DDL on to the external catalogs that take it.

// editable returns a catalog that takes DDL itself, or nil.
func (s *Session) editable(name string) connector.EditableCatalog {
	m, _ := s.external(name) // the statement meets the error again
	c, _ := m.catalog.(connector.EditableCatalog)
	return c
}

// Editable reports whether a catalog takes DDL itself.
func (s *Session) Editable(catalog string) bool { return s.editable(catalog) != nil }

// edit makes a change in another system. destructive says that repeating it could do harm.
func (s *Session) edit(n ast.Node, catalog string, destructive bool, change func() error) error {
	if g, ok := s.store.(guardedStore); ok {
		if _, draft := g.Store.(*Draft); draft {
			return ast.Errorf(n, "a change to the catalog %s cannot be tried out or undone; run this statement on its own first", catalog)
		}
	}
	if destructive && s.Repeated {
		return ast.Errorf(n, "a program's statements run again on each node and at each restart, so they cannot drop or rename in the "+
			"catalog %s; use a SQL session", catalog)
	}
	if err := change(); err != nil {
		return ast.Errorf(n, "catalog %s: %s", catalog, err)
	}
	return nil
}

// MayAlter returns nil if the Store lets the user change a table, whose text there is still this one. It asks with a
// change that has no effect.
func (s *Session) MayAlter(path []string, text string) error {
	return s.unguarded().Put(keyOf(ofTable, path...), text, text)
}

// editTable is edit for a table, which the user must be allowed to alter. For the ordinary tables of an Iceberg
// catalog, the right to use the catalog is enough.
func (s *Session) editTable(n ast.Node, path []string, destructive bool, change func() error) error {
	return s.edit(n, path[0], destructive, func() error {
		if !s.StoresTables(path[0]) {
			if err := s.MayAlter(path, ""); err != nil {
				return err
			}
		}
		return change()
	})
}

// ExpressionCatalog is a catalog that also stores computed columns and watermarks.
type ExpressionCatalog interface {
	// CreateTableWith replaces CreateTable. texts has the SQL of each computed column, and of the watermark under "".
	CreateTableWith(database, name string, t *ast.CreateTable, texts map[string]string) error
}

func (s *Session) createExternal(
	c connector.EditableCatalog, t, def *ast.CreateTable, path []string, texts map[string]string,
) (made bool, err error) {
	if err := s.checkPlace(t.Name, path); err != nil {
		return false, err
	}
	// If the catalog cannot tell, creating the table reports the error.
	exists := func() bool { e, _ := externalEntry(mounted{catalog: c}, path); return e != nil }
	if !exists() {
		err = s.editTable(t.Name, path, false, func() error {
			if c, ok := c.(ExpressionCatalog); ok {
				return c.CreateTableWith(path[1], path[2], def, texts)
			}
			return c.CreateTable(path[1], path[2], def)
		})
		if err == nil || !exists() {
			return err == nil, err
		}
	}
	switch {
	case t.OrReplace:
		return false, ast.Errorf(t.Name, "the catalog %s cannot replace a table; DROP it first", path[0])
	case s.Repeated || s.Redefine: // the query of CREATE TABLE AS belongs to each run
		return t.As != nil && (s.Repeated || !t.IfNotExists), nil
	}
	return false, alreadyThere(t.Name, path, t.IfNotExists)
}

func (s *Session) createExternalDatabase(c connector.EditableCatalog, d *ast.CreateDatabase, path []string, exists bool) error {
	if !exists {
		err := s.edit(d, path[0], false, func() error { return c.CreateDatabase(path[1], d) })
		if err == nil {
			return nil
		}
		if now, _ := c.Databases(); !slices.Contains(now, path[1]) { // if it cannot tell, the first error stands
			return err
		}
	}
	return alreadyThere(d, path, d.IfNotExists || s.Repeated || s.Redefine)
}

// editableOf returns the catalog of an entry if it takes DDL, and the entry is not temporary.
func (s *Session) editableOf(e *Entry) connector.EditableCatalog {
	if s.temporary[keyOf(ofTable, e.Path...)] == e {
		return nil
	}
	return s.editable(e.Path[0])
}

// drop removes a table or a view from wherever it is kept.
func (s *Session) drop(n ast.Node, e *Entry) error {
	if c := s.editableOf(e); c != nil {
		if err := s.refuseOrphans(n, e.Path...); err != nil {
			return err
		}
		return s.editTable(n, e.Path, true, func() error { return c.DropTable(e.Path[1], e.Path[2]) })
	}
	return s.remove(e)
}

// columnEditor is a connector.EditableCatalog that takes ALTER TABLE with ADD, MODIFY, DROP and RENAME of a column.
type columnEditor interface {
	EditColumns(database, name string, a *ast.AlterTable) error
}

func (s *Session) alterExternal(c connector.EditableCatalog, a *ast.AlterTable, path []string) error {
	if a.RenameTo != nil {
		if err := cmp.Or(s.refuseOrphans(a.Name, path...), s.refuseRemoval(a.Name, ofTable, path...)); err != nil {
			return err
		}
	}
	return s.editTable(a.Name, path, a.RenameTo != nil, func() error {
		if a.RenameTo == nil {
			if editor, ok := c.(columnEditor); ok && len(a.Set)+len(a.Reset) == 0 {
				return editor.EditColumns(path[1], path[2], a)
			}
			if len(a.Set)+len(a.Reset) == 0 {
				return errors.New("ALTER TABLE supports only SET, RESET and RENAME TO here")
			}
			return c.SetOptions(path[1], path[2], a.Set, a.Reset)
		}
		to := append(slices.Clone(path[:max(0, len(path)-len(a.RenameTo.Parts))]), a.RenameTo.Parts...)
		if len(to) != len(path) || to[0] != path[0] {
			return errors.New(strings.Join(to, ".") + " is not in this catalog")
		}
		return c.RenameTable(path[1], path[2], to[1], to[2])
	})
}
