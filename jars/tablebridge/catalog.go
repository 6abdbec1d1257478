package tablebridge

import (
	"errors"
	"fmt"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/connector"
)

// jarCatalog is one of Flink's catalogs. SqlCatalogs.java is the other side.
type jarCatalog struct {
	bridge  *bridge
	name    string
	options map[string]string
}

var _ interface {
	connector.EditableCatalog
	catalog.ExpressionCatalog
} = jarCatalog{}

func (b *bridge) Catalog(name string, given []ast.Option) (connector.Catalog, error) {
	if !b.hasJars() {
		return nil, nil
	}
	options, err := optionsOf(given)
	if err != nil {
		return nil, err
	}
	c := jarCatalog{b, name, options}
	if _, err := c.DefaultDatabase(); err != nil {
		return nil, fmt.Errorf("the catalog type '%s' (built in are %s): %w", options["type"], strings.Join(connector.CatalogTypes(), ", "), err)
	}
	b.catalogs[name] = options
	return c, nil
}

func (c jarCatalog) ask(method string, q question, answer any) error {
	q["op"], q["method"], q["name"], q["catalog"] = "catalog", method, c.name, c.options
	return c.bridge.ask(q, answer)
}

// DefaultDatabase returns the database that USE CATALOG selects.
func (c jarCatalog) DefaultDatabase() (name string, err error) {
	err = c.ask("getDefaultDatabase", question{}, &name)
	return name, err
}

func (c jarCatalog) Databases() (names []string, err error) {
	err = c.ask("listDatabases", question{}, &names)
	return names, err
}

func (c jarCatalog) Tables(database string) (names []string, err error) {
	err = c.ask("listTables", question{"database": database}, &names)
	return names, err
}

func (c jarCatalog) Table(database, name string) (text string, err error) {
	err = c.ask("getTable", question{"database": database, "object": name}, &text)
	return text, err
}

func (c jarCatalog) CreateDatabase(name string, d *ast.CreateDatabase) error {
	options, err := optionsOf(d.Options)
	if err != nil {
		return err
	}
	return c.ask("createDatabase", question{"database": name, "options": options, "comment": d.Comment}, nil)
}

func (c jarCatalog) DropDatabase(name string) error {
	return c.ask("dropDatabase", question{"database": name}, nil)
}

func (c jarCatalog) CreateTable(database, name string, t *ast.CreateTable) error {
	return c.CreateTableWith(database, name, t, nil)
}

func (c jarCatalog) CreateTableWith(database, name string, t *ast.CreateTable, texts map[string]string) error {
	def, err := c.define(database, name, t, func(column string) string { return texts[column] })
	if err != nil {
		return err
	}
	return c.ask("createTable", question{"database": database, "object": name, "table": def}, nil)
}

// define includes the computed columns and the watermark. text is catalog.Entry.ExprText.
func (c jarCatalog) define(database, name string, t *ast.CreateTable, text func(column string) string) (*definition, error) {
	path, typed := []string{c.name, database, name}, map[string]field{}
	columns, err := c.bridge.env.Columns(path, t)
	if err != nil {
		return nil, err
	}
	for _, f := range columns {
		typed[f.Name] = field{Name: f.Name, Type: f.Type.String(), Expression: text(f.Name)}
	}
	def, err := c.bridge.define(path, t, typed)
	if w := t.Watermark; w != nil && err == nil {
		def.Watermark = &field{Name: w.Column.Last(), Type: typed[w.Column.Last()].Type, Expression: text("")}
	}
	return def, err
}

func (c jarCatalog) DropTable(database, name string) error {
	return c.ask("dropTable", question{"database": database, "object": name}, nil)
}

func (c jarCatalog) RenameTable(database, name, toDatabase, toName string) error {
	if toDatabase != database {
		return errors.New("a table cannot move to another database")
	}
	return c.ask("renameTable", question{"database": database, "object": name, "to": toName}, nil)
}

func (c jarCatalog) SetOptions(database, name string, set []ast.Option, reset []string) error {
	options, err := optionsOf(set)
	if err != nil {
		return err
	}
	e, err := c.bridge.env.Find(ast.Name{Parts: []string{c.name, database, name}})
	if err != nil {
		return err
	}
	def, err := c.define(database, name, e.Table, e.ExprText)
	if err != nil {
		return err
	}
	return c.ask("alterTable", question{"database": database, "object": name, "table": def, "options": options, "reset": reset}, nil)
}
