package table

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/internal/sqltext"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	connector.RegisterCatalog(connector.CatalogSpec{
		Type: "iceberg", New: newCatalog,
		Description: "The tables of an Apache Iceberg catalog. See [Iceberg](connectors/iceberg.md).",
		Options:     ownOptions,
	})
}

// ownOptions are those of the catalog type.
var ownOptions = append([]option{
	{Key: "default-database", Default: "default", Description: "The database that `USE CATALOG` selects."}, otherOptions,
}, catalogOptions...)

type catalog struct {
	iceberg.Catalog
	name, first string
	// options are those that each of its tables gets.
	options map[string]string
}

var _ connector.EditableCatalog = (*catalog)(nil)

func newCatalog(name string, o *connector.Options) (connector.Catalog, error) {
	c := &catalog{Catalog: catalogOf(name, o), name: name, first: o.String("default-database"), options: o.WithPrefix("")}
	delete(c.options, "type")
	delete(c.options, "default-database")
	keys := slices.Sorted(maps.Keys(c.options))
	checkOthers(o, ownOptions, keys)
	for _, key := range keys { // its tables get the options, and would apply these
		declares := func(d option) bool { return !d.Ignored && matches(d.Key, key) }
		if key == "connector" || slices.ContainsFunc(tableOptions, declares) && !slices.ContainsFunc(ownOptions, declares) {
			o.Failf("'%s' is an option of a table, not of a catalog", key)
		}
	}
	if o.Failed() {
		return c, nil // connector.NewCatalog reports the mistakes
	}
	return c, c.Check()
}

// Configured is for package pipeline. It returns the catalog, and why each option that has no effect has none.
func (c *catalog) Configured() (_ iceberg.Catalog, ignored map[string]string) {
	ignored = map[string]string{}
	for key := range c.options {
		declared := otherOptions
		for _, d := range ownOptions {
			if matches(d.Key, key) && (d.Key == key || len(d.Key) > len(declared.Key) && declared.Key != key) {
				declared = d
			}
		}
		if declared.Ignored {
			ignored[key] = declared.Description
		}
	}
	return c.Catalog, ignored
}

func (c *catalog) table(database, name string) iceberg.Table {
	return iceberg.Table{Catalog: c.Catalog, Database: database, Name: name}
}

// Databases includes the default database, which its first table creates.
func (c *catalog) Databases() ([]string, error) {
	names, err := c.Catalog.Databases(context.Background())
	return append(names, c.first), err
}

func (c *catalog) Tables(database string) ([]string, error) {
	return c.Catalog.Tables(context.Background(), database)
}

func quoteNames(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = sqltext.Identifier(name)
	}
	return strings.Join(quoted, ", ")
}

func (c *catalog) Table(database, name string) (string, error) {
	d, err := c.table(database, name).Describe(context.Background())
	if errors.Is(err, iceberg.ErrNotExist) && strings.Contains(name, "$") {
		return "", errors.New("Iceberg's metadata tables are not supported")
	} else if errors.Is(err, iceberg.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	var parts []string
	for _, f := range d.Columns {
		part := sqltext.Identifier(f.Name) + " " + f.Type.Full()
		if f.Comment != "" {
			part += " COMMENT " + sqltext.Literal(f.Comment)
		}
		parts = append(parts, part)
	}
	if len(d.Key) > 0 {
		parts = append(parts, "PRIMARY KEY ("+quoteNames(d.Key)+") NOT ENFORCED")
	}
	text := "(" + strings.Join(parts, ", ") + ")"
	if comment := d.Properties["comment"]; comment != "" {
		text += " COMMENT " + sqltext.Literal(comment)
	}
	options := map[string]string{"connector": "iceberg", "catalog-name": c.name, "catalog-database": database, "catalog-table": name}
	maps.Copy(options, c.options)
	if slices.ContainsFunc(d.Partitioning, func(term string) bool { return connector.IndexOf(d.Columns, term) < 0 }) {
		options["partitioning"] = strings.Join(d.Partitioning, ", ")
	} else if len(d.Partitioning) > 0 {
		text += " PARTITIONED BY (" + quoteNames(d.Partitioning) + ")"
	}
	for key, value := range d.Properties {
		if key != "location" && slices.Contains(storable, key) || strings.HasPrefix(key, "write.") || strings.HasPrefix(key, "commit.") {
			options[key] = value
		}
	}
	parts = nil
	for _, key := range slices.Sorted(maps.Keys(options)) {
		parts = append(parts, sqltext.Literal(key)+" = "+sqltext.Literal(options[key]))
	}
	return text + " WITH (" + strings.Join(parts, ", ") + ")", nil
}

func propertiesOf(options []ast.Option, comment string) map[string]string {
	properties := map[string]string{}
	for _, o := range options {
		properties[o.Key] = o.Value
	}
	if comment != "" {
		properties["comment"] = comment
	}
	return properties
}

func (c *catalog) CreateDatabase(name string, d *ast.CreateDatabase) error {
	return c.Catalog.CreateDatabase(context.Background(), name, propertiesOf(d.Options, d.Comment))
}

func (c *catalog) DropDatabase(name string) error {
	if err := c.Catalog.DropDatabase(context.Background(), name); name != c.first || !errors.Is(err, iceberg.ErrNotExist) {
		return err
	}
	return nil
}

func (c *catalog) CreateTable(database, name string, t *ast.CreateTable) error {
	d := iceberg.Definition{Properties: propertiesOf(t.Options, t.Comment)}
	if kind, named := d.Properties["connector"]; named {
		if kind != "iceberg" || d.Properties["catalog-name"] != c.name { // LIKE copies the options of this catalog's tables
			return fmt.Errorf("its tables take no 'connector'; write CREATE TEMPORARY TABLE for a table of the connector '%s'", kind)
		}
		for _, key := range append(slices.Collect(maps.Keys(c.options)), "connector", "catalog-name", "catalog-database", "catalog-table") {
			delete(d.Properties, key)
		}
	}
	for _, col := range t.Columns {
		if col.As != nil || col.Metadata || t.Watermark != nil {
			return fmt.Errorf("an Iceberg table has no watermark, and no computed or metadata columns; create it without them, and add them "+
				"with CREATE TEMPORARY TABLE … (…) LIKE %s", name)
		}
		d.Columns = append(d.Columns, types.Field{Name: col.Name, Type: col.Type, Comment: col.Comment})
	}
	if t.Distribution != nil {
		return errors.New("DISTRIBUTED BY is not supported; write WITH ('partitioning' = 'bucket(n, column)')")
	}
	if t.PrimaryKey != nil {
		d.Key = t.PrimaryKey.Columns
	}
	d.Partitioning = slices.Concat(t.PartitionedBy, terms(d.Properties["partitioning"]))
	delete(d.Properties, "partitioning")
	for _, alias := range writeAliases { // as properties they would have no effect
		if value, ok := d.Properties[alias[0]]; ok {
			d.Properties[alias[1]] = value
			delete(d.Properties, alias[0])
		}
	}
	if err := checkStorable(d.Properties); err != nil {
		return err
	}
	return c.table(database, name).Create(context.Background(), d)
}

// storable are the options of a job that also work as table properties.
var storable = []string{"format-version", "location", watermarkColumn, watermarkUnit}

// checkStorable refuses the options of a job as table properties, where they would have no effect.
func checkStorable(properties map[string]string) error {
	for _, o := range slices.Concat(readOptions, writeOptions, catalogOptions) {
		if _, given := properties[o.Key]; given && !slices.Contains(storable, o.Key) {
			return fmt.Errorf("'%s' is not a table property; give it to a query with /*+ OPTIONS('%[1]s' = '…') */", o.Key)
		}
	}
	return nil
}

func (c *catalog) DropTable(database, name string) error {
	return c.table(database, name).Drop(context.Background())
}

func (c *catalog) RenameTable(database, name, toDatabase, toName string) error {
	return c.table(database, name).Rename(context.Background(), toDatabase, toName)
}

func (c *catalog) SetOptions(database, name string, set []ast.Option, reset []string) error {
	properties := propertiesOf(set, "")
	if _, given := properties["partitioning"]; given {
		return errors.New("changing the partitioning is not supported")
	}
	if err := checkStorable(properties); err != nil {
		return err
	}
	return c.table(database, name).SetProperties(context.Background(), properties, reset...)
}

// EditColumns is ALTER TABLE with ADD, MODIFY, DROP, or RENAME of a column.
func (c *catalog) EditColumns(database, name string, a *ast.AlterTable) error {
	var changes []iceberg.ColumnChange
	hasKey, isStored := a.AddKey != nil || a.DropKey, a.Watermark == nil && !a.DropWatermark
	for i, col := range slices.Concat(a.Add, a.Modify) {
		hasKey, isStored = hasKey || col.PrimaryKey != nil, isStored && col.As == nil && !col.Metadata
		change := iceberg.ColumnChange{To: types.Field{Name: col.Name, Type: col.Type, Comment: col.Comment}, First: col.First, After: col.After}
		if i >= len(a.Add) {
			change.Name, change.To.Name = col.Name, ""
		}
		changes = append(changes, change)
	}
	for _, column := range a.DropColumns {
		changes = append(changes, iceberg.ColumnChange{Name: column, Drop: true})
	}
	if r := a.RenameColumn; r != nil {
		changes = append(changes, iceberg.ColumnChange{Name: r[0], To: types.Field{Name: r[1]}})
	}
	switch {
	case hasKey:
		return errors.New("changing the primary key of an Iceberg table is not supported")
	case !isStored:
		return fmt.Errorf("an Iceberg table has no watermark, and no computed or metadata columns; add them with CREATE TEMPORARY TABLE … "+
			"(…) LIKE %s", name)
	}
	return c.table(database, name).AlterColumns(context.Background(), changes...)
}
