package jdbc

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/dbtypes"
	"github.com/weirstream/weir/internal/sqltext"
)

// catalogPatience is how long a Catalog retries an unreachable server. It is short because a user waits for the answer.
const catalogPatience = 2 * time.Second

// Connect returns the database for the requests of a catalog. It connects on first use, and retries only briefly.
func (c *Config) Connect() (*database.DB, error) {
	s, err := c.server()
	if err != nil {
		return nil, err
	}
	s.GiveUp = catalogPatience
	return s.Open()
}

// Catalog presents the databases of a server as a SQL catalog, whose tables use the connector 'jdbc'. A table of
// PostgreSQL is named "schema.table", where "public." may be left out. Each call opens its own connection.
type Catalog struct {
	// BaseURL is a JDBC URL without a database, or with DefaultDatabase.
	BaseURL         string
	DefaultDatabase string
	User, Password  string
}

// Check validates the URL without connecting.
func (c *Catalog) Check() error {
	if _, named, _ := splitURL(c.BaseURL); named != "" && named != url.PathEscape(c.DefaultDatabase) {
		return fmt.Errorf("'base-url' names the database %s, but 'default-database' is %s: remove it from the URL", named, c.DefaultDatabase)
	}
	config := c.config(c.DefaultDatabase)
	config.Table = "any"
	return config.Check()
}

// splitURL splits a JDBC URL into the part up to the port, the database, and the parameters with their question mark.
func splitURL(text string) (server, name, parameters string) {
	if i := strings.Index(text, "?"); i >= 0 {
		text, parameters = text[:i], text[i:]
	}
	scheme, rest, _ := strings.Cut(text, "://")
	host, name, _ := strings.Cut(rest, "/")
	return scheme + "://" + host, name, parameters
}

func (c *Catalog) config(name string) Config {
	server, _, parameters := splitURL(c.BaseURL)
	return Config{URL: server + "/" + url.PathEscape(name) + parameters, User: c.User, Password: c.Password}
}

// inDatabase calls ask with a connection to a database, if that exists.
func inDatabase[T any](c *Catalog, name string, ask func(db *database.DB) (T, error)) (none T, _ error) {
	if name != c.DefaultDatabase {
		if all, err := c.Databases(); err != nil || !slices.Contains(all, name) {
			return none, err
		}
	}
	config := c.config(name)
	db, err := config.Connect()
	if err != nil {
		return none, err
	}
	defer db.Close() // it has only read
	return ask(db)
}

// Databases returns the names of the server's databases.
func (c *Catalog) Databases() ([]string, error) {
	return inDatabase(c, c.DefaultDatabase, func(db *database.DB) ([]string, error) { return db.Databases(context.Background()) })
}

// Tables returns the names of a database's tables and views.
func (c *Catalog) Tables(name string) ([]string, error) {
	return inDatabase(c, name, func(db *database.DB) (names []string, _ error) {
		tables, err := db.Tables(context.Background())
		for _, t := range tables {
			if t.Schema != "" {
				t.Name = t.Schema + "." + t.Name
			}
			names = append(names, t.Name)
		}
		return names, err
	})
}

// Table returns the columns and options of a table as in CREATE TABLE; "" if there is no such table.
func (c *Catalog) Table(databaseName, name string) (string, error) {
	return inDatabase(c, databaseName, func(db *database.DB) (string, error) {
		candidates := []database.TableName{{Name: name}}
		if !db.IsMySQL() {
			candidates = nil
			for i, r := range name { // the names of schemas and tables may have dots too
				if r == '.' {
					candidates = append(candidates, database.TableName{Schema: name[:i], Name: name[i+1:]})
				}
			}
			candidates = append(candidates, database.TableName{Schema: "public", Name: name})
		}
		for _, t := range candidates {
			columns, err := db.Describe(context.Background(), t)
			if err != nil {
				return "", err
			}
			if len(columns) > 0 {
				return c.definition(db, databaseName, t, columns), nil
			}
		}
		return "", nil
	})
}

var plainName = regexp.MustCompile(`^\w*$`)

func (c *Catalog) definition(db *database.DB, databaseName string, t database.TableName, columns []database.ColumnInfo) string {
	config := c.config(databaseName)
	mapper := dbtypes.Mapper{Booleans: !strings.EqualFold(config.parameters().Get("tinyInt1isBit"), "false")}
	typeOf := mapper.Postgres
	if db.IsMySQL() {
		typeOf = mapper.MySQL
	}
	var parts, key []string
	for _, column := range columns {
		part := sqltext.Identifier(column.Name) + " " + typeOf(column.Type).String()
		if column.NotNull {
			part += " NOT NULL"
		}
		if column.Comment != "" {
			part += " COMMENT " + sqltext.Literal(column.Comment)
		}
		parts = append(parts, part)
	}
	slices.SortFunc(columns, func(a, b database.ColumnInfo) int { return cmp.Compare(a.KeyPosition, b.KeyPosition) })
	for _, column := range columns {
		if column.KeyPosition > 0 {
			key = append(key, sqltext.Identifier(column.Name))
		}
	}
	if len(key) > 0 {
		parts = append(parts, "PRIMARY KEY ("+strings.Join(key, ", ")+") NOT ENFORCED")
	}
	var path []string
	for _, name := range []string{t.Schema, t.Name} {
		if !plainName.MatchString(name) {
			name = db.Names(name)
		}
		if name != "" {
			path = append(path, name)
		}
	}
	options := "'connector' = 'jdbc', 'url' = " + sqltext.Literal(config.URL) + ", 'table-name' = " + sqltext.Literal(strings.Join(path, "."))
	if c.User != "" {
		options += ", 'username' = " + sqltext.Literal(c.User)
	}
	if c.Password != "" {
		options += ", 'password' = " + sqltext.Literal(c.Password)
	}
	return "(" + strings.Join(parts, ", ") + ") WITH (" + options + ")"
}
