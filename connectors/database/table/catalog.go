package table

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/dbtypes"
	"github.com/weirstream/weir/internal/sqltext"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

// This file has the catalogs postgres-cdc and mysql-cdc. They generate each table's declaration from the database when it is looked up.
// Such a table is called attached, and has the option scan.attached.

func init() {
	connector.RegisterCatalog(connector.CatalogSpec{
		Type: "postgres-cdc", New: newPostgresCatalog,
		Description: "The schemas and tables of a PostgreSQL database, for materialized tables. All are read through one replication slot.",
		Options: append(catalogOptions(postgresOptions),
			connector.Option{Key: "database-name", Required: true, Description: "The database."},
			connector.Option{Key: "slot.name", Description: "The replication slot. The default is `weir_` and the name of the catalog."},
			connector.Option{
				Key: "numeric.decimals", Choices: []string{"unknown", "fixed"}, Default: "unknown",
				Description: "With `fixed`, a `numeric` without a precision counts as a `numeric(38, 18)`, also in text and quotients.",
			}),
	})
	connector.RegisterCatalog(connector.CatalogSpec{
		Type: "mysql-cdc", New: newMySQLCatalog, Options: catalogOptions(mysqlOptions),
		Description: "The databases and tables of a MySQL or MariaDB server, for materialized tables. All are read through one connection.",
	})
}

// catalogOptions returns the options of a connector that its catalog passes on to each table.
func catalogOptions(own []connector.Option) []connector.Option {
	return slices.DeleteFunc(slices.Concat(serverOptions, own), func(o connector.Option) bool {
		login := slices.Contains([]string{"hostname", "port", "username", "password", "debezium.*", "jdbc.properties.*"}, o.Key)
		scan := strings.HasPrefix(o.Key, "scan.snapshot.") ||
			slices.Contains([]string{"scan.excess-digits", "scan.cascades", "scan.indirect-writes"}, o.Key)
		return o.Ignored || !login && !scan
	})
}

// catalogTimeout bounds each request of a sourceCatalog.
const catalogTimeout = 30 * time.Second

// sourceCatalog implements connector.SourceCatalog. Its databases are the schemas of PostgreSQL, or the databases of MySQL.
type sourceCatalog struct {
	server      database.Server
	mysql       bool
	fixesScale  bool // the option numeric.decimals is fixed
	publication string
	first       string            // the database that USE CATALOG selects
	options     map[string]string // of all tables
}

func newSourceCatalog(o *connector.Options, name string, own []connector.Option) *sourceCatalog {
	c := &sourceCatalog{options: map[string]string{"connector": name, "scan.attached": "true"}, first: o.String("default-database")}
	for _, declared := range catalogOptions(own) {
		prefix, isFamily := strings.CutSuffix(declared.Key, "*")
		if isFamily {
			for key, value := range o.WithPrefix(prefix) {
				c.options[prefix+key] = value
			}
		} else if o.Has(declared.Key) {
			c.options[declared.Key] = o.Peek(declared.Key)
		}
	}
	return c
}

var slotName = regexp.MustCompile(`^[a-z0-9_]{1,63}$`)

func newPostgresCatalog(name string, o *connector.Options) (connector.Catalog, error) {
	c, db := newSourceCatalog(o, "postgres-cdc", postgresOptions), o.Require("database-name")
	slot := cmp.Or(o.String("slot.name"), c.options["debezium.slot.name"], "weir_"+name)
	if !slotName.MatchString(slot) {
		return nil, fmt.Errorf("%q cannot be the name of a replication slot: set 'slot.name' to lower-case letters, digits and underscores", slot)
	}
	c.options["database-name"], c.options["slot.name"], c.options["slot.reserved"] = db, slot, slot
	c.server, c.first = postgresServer(o, db, false), cmp.Or(c.first, "public")
	c.publication = cmp.Or(c.options["debezium.publication.name"], slot)
	c.fixesScale = o.String("numeric.decimals") == "fixed"
	return c, nil
}

func newMySQLCatalog(name string, o *connector.Options) (connector.Catalog, error) {
	c := newSourceCatalog(o, "mysql-cdc", mysqlOptions)
	c.options["binlog.name"] = name
	c.server, c.mysql = mysqlServer(o, ""), true
	return c, nil
}

func (c *sourceCatalog) DefaultDatabase() (string, error) { return c.first, nil }

func (c *sourceCatalog) Databases() ([]string, error) {
	return c.names(`SELECT nspname FROM pg_namespace WHERE nspname <> 'information_schema' AND nspname !~ '^pg_'`,
		`SELECT schema_name FROM information_schema.schemata
			WHERE schema_name NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')`)
}

func (c *sourceCatalog) Tables(schema string) ([]string, error) {
	return c.names(`SELECT relname FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
			WHERE nspname = $1 AND relkind IN ('r', 'p') AND NOT relispartition`,
		`SELECT table_name FROM information_schema.tables WHERE table_schema = ? AND table_type = 'BASE TABLE'`, schema)
}

// names returns the only column of a query, which it takes in both dialects.
func (c *sourceCatalog) names(query, forMySQL string, args ...any) (names []string, _ error) {
	ctx, cancel := context.WithTimeout(context.Background(), catalogTimeout)
	defer cancel()
	if c.mysql {
		query = forMySQL
	}
	rows, err := ask(ctx, c.server, query, args...)
	for _, row := range rows {
		names = append(names, row[0].String)
	}
	return names, err
}

func (c *sourceCatalog) Table(schema, name string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), catalogTimeout)
	defer cancel()
	plan, err := database.DescribeCapture(ctx, database.CaptureConfig{
		Server: impatient(c.server), Publication: c.publication, Tables: []database.TableName{{Schema: schema, Name: name}}, SnapshotOnly: true,
	})
	if err != nil || len(plan.Tables) == 0 {
		return "", err
	}
	t := plan.Tables[0]
	var parts, key []string
	for _, column := range t.Columns {
		parts = append(parts, sqltext.Identifier(column.Name)+" "+c.typeText(column.Type)) // a migration may drop NOT NULL
	}
	for _, at := range t.Key {
		key = append(key, sqltext.Identifier(t.Columns[at].Name))
	}
	if key != nil {
		parts = append(parts, "PRIMARY KEY ("+strings.Join(key, ", ")+") NOT ENFORCED")
	}
	return "(" + strings.Join(parts, ", ") + ") " + c.Options(schema, name), nil
}

func (c *sourceCatalog) Options(schema, name string) string {
	options, schemaKey := maps.Clone(c.options), "schema-name"
	if c.mysql {
		schemaKey = "database-name"
	}
	options[schemaKey], options["table-name"] = schema, name
	var list []string
	for _, key := range slices.Sorted(maps.Keys(options)) {
		list = append(list, sqltext.Literal(key)+" = "+sqltext.Literal(options[key]))
	}
	return "WITH (" + strings.Join(list, ", ") + ")"
}

// intervalName matches PostgreSQL's type interval, with any fields and precision.
var intervalName = regexp.MustCompile(`^interval\b[a-z0-9() ]*$`)

// typeText is the type of a column in a declaration.
func (c *sourceCatalog) typeText(own string) string {
	text := typeOf(own, c.mysql).String()
	if !c.mysql && !c.fixesScale && strings.TrimRight(own, "[]") == "numeric" {
		return strings.Replace(text, "DECIMAL", "PG_NUMERIC", 1)
	}
	return text
}

// maxWideScale is the most decimals with which a numeric of more than 38 digits is a DECIMAL. That leaves 20 digits before the point, as in
// a numeric without a precision. One without decimals stays text, because it is declared for large integers.
const maxWideScale = 18

// typeOf maps the type of a column. Strings have no length, which a migration may raise.
func typeOf(own string, mysql bool) types.Type {
	t := dbtypes.Mapper{}.Postgres(own)
	if mysql {
		t = dbtypes.Mapper{Pipeline: true}.MySQL(own)
	}
	mark := map[string]string{"json": types.PostgresJSON, "jsonb": types.PostgresJSONB}[own]
	if intervalName.MatchString(own) {
		mark = types.PostgresInterval
	}
	if mark != "" && !mysql {
		return types.Marked(mark)
	}
	var precision, scale int
	_, err := fmt.Sscanf(own+";", "numeric(%d,%d);", &precision, &scale) // it fails for other types
	if err == nil && precision > types.MaxDigits && scale > 0 && scale <= maxWideScale {
		return types.DecimalOf(types.MaxDigits, scale)
	}
	if t.Kind == types.Varchar || t.Kind == types.Char && mysql { // MySQL removes the padding
		return types.Of(types.Varchar)
	}
	element := &t
	for element.Kind == types.Array {
		element = element.Elem
	}
	if element.Kind == types.Time { // as the parser does
		element.Precision = min(element.Precision, types.MaxTimePrecision)
	}
	return t
}
