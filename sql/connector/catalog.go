package connector

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/weirstream/weir/internal/plugins"
	"github.com/weirstream/weir/sql/ast"
)

// Catalog is a catalog whose tables are defined in another system. SQL can read and write these tables. To create
// or drop them it needs an EditableCatalog. A job keeps the definitions that it was submitted with, so nodes do not ask the catalog.
//
// One goroutine uses a Catalog at a time. Nobody closes it, so it should hold no connection between calls.
type Catalog interface {
	// Databases returns the names of the databases.
	Databases() ([]string, error)
	// Tables returns the names of a database's tables; none for a database that does not exist.
	Tables(database string) ([]string, error)
	// Table returns what follows the table's name in CREATE TABLE, such as "(id INT) WITH ('connector' = '…')", or ""
	// if there is no such table.
	Table(database, name string) (definition string, err error)
}

// CatalogSpec declares a type of catalog.
type CatalogSpec struct {
	// Type is the value of the option 'type' of CREATE CATALOG.
	Type        string
	Description string
	Options     []Option
	// New makes a catalog, without a request. It returns nil for one whose tables the cluster keeps itself.
	New func(name string, o *Options) (Catalog, error)
}

var catalogSpecs = plugins.Set[CatalogSpec]{Kind: "types of catalogs"}

// RegisterCatalog adds a type of catalog. The rules are those of Register.
func RegisterCatalog(s CatalogSpec) {
	mustDeclare("catalog", s.Type, s.New != nil, s.Options)
	catalogSpecs.Add(s.Type, s)
}

// CatalogTypes returns the registered types of catalogs, sorted.
func CatalogTypes() []string { return catalogSpecs.Names() }

// NewCatalog makes the catalog that the options of CREATE CATALOG describe. See CatalogSpec.New for a nil result.
func NewCatalog(name string, options []ast.Option) (Catalog, error) {
	values := valuesOf(options)
	kind := values["type"]
	spec, found, err := catalogSpecs.Get(kind)
	if all := catalogSpecs.Names(); !found && len(all) == 1 {
		err = fmt.Errorf("catalogs of type %s are not supported: there is only %s, whose tables are defined by CREATE TABLE", kind, all[0])
	} else if !found {
		err = fmt.Errorf("catalogs of type %s are not supported: there are %s", kind, strings.Join(all, ", "))
	}
	if err != nil {
		return nil, err
	}
	o := newOptions(fmt.Sprintf("the catalog type '%s'", kind), values)
	o.Declare(spec.Options...)
	o.Declare(Option{Key: "type"}, Option{Key: "default-database"})
	c, err := spec.New(name, o)
	if err = cmp.Or(o.finish(), err); err != nil {
		return nil, err
	}
	return c, nil
}

// EditableCatalog is a Catalog in which SQL can also create and drop databases and tables. The session has checked that the objects
// exist, or do not, but another client may have been faster.
type EditableCatalog interface {
	Catalog
	CreateDatabase(name string, d *ast.CreateDatabase) error
	// DropDatabase drops an empty database.
	DropDatabase(name string) error
	// CreateTable gets a definition whose LIKE and AS are resolved.
	CreateTable(database, name string, t *ast.CreateTable) error
	DropTable(database, name string) error
	RenameTable(database, name, toDatabase, toName string) error
	// SetOptions is ALTER TABLE with SET or RESET.
	SetOptions(database, name string, set []ast.Option, reset []string) error
}

// MaterializingCatalog is an EditableCatalog whose tables can hold the rows of materialized tables.
type MaterializingCatalog interface {
	EditableCatalog
	// ReplaceOptions are the options with which a job that restores no state replaces a table's rows at its first commit.
	ReplaceOptions() []ast.Option
}

// SourceCatalog is a Catalog of the tables that are captured from one database. Materialized tables read them through one source.
type SourceCatalog interface {
	Catalog
	// Options returns the clause WITH of Table, without a request.
	Options(database, name string) string
}
