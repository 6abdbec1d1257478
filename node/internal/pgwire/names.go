package pgwire

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/catalog"
)

// withCatalog replaces the name of the connection's database, in database.schema.table, by that of the current catalog.
// The system catalogs show that name, and what is stored must not depend on a connection. A catalog of that name wins.
func (c *conn) withCatalog(script string) (string, error) {
	if !strings.Contains(script, c.database) {
		return script, nil
	}
	var b strings.Builder
	var previous pgcatalog.Token
	copied := 0
	for rest := script; rest != ""; {
		t, after := pgcatalog.Next(rest)
		if schema, ok := qualifies(t, after); ok && t.Text == c.database && !previous.Is(".") {
			current, err := c.catalogWith(schema)
			if err != nil {
				return "", err
			} else if system := schema == "information_schema" || schema == "pg_catalog"; system || current != "" {
				end, length := len(script)-len(after), len(t.Text)
				if t.Kind == pgcatalog.Quoted {
					length += strings.Count(t.Text, script[end-1:end]) + 2
				}
				b.WriteString(script[copied : end-length])
				if system { // its name needs neither the database nor the dot
					_, after = pgcatalog.Next(after)
					b.WriteByte(' ')
				} else {
					b.WriteString(`"` + strings.ReplaceAll(current, `"`, `""`) + `"`)
				}
				copied = len(script) - len(after)
			}
		}
		previous, rest = t, after
	}
	return b.String() + script[copied:], nil
}

// qualifies returns the second part if t begins a name of at least three.
func qualifies(t pgcatalog.Token, rest string) (schema string, ok bool) {
	if t.Kind != pgcatalog.Word && t.Kind != pgcatalog.Quoted {
		return "", false
	}
	dot, rest := pgcatalog.Next(rest)
	if !dot.Is(".") {
		return "", false
	}
	second, rest := pgcatalog.Next(rest)
	dot, _ = pgcatalog.Next(rest)
	return second.Text, dot.Is(".")
}

// catalogWith returns the current catalog if it has a database, and if none has the name of the connection's database.
func (c *conn) catalogWith(database string) (string, error) {
	current, _ := c.session.Catalog.Current()
	catalogs, err := c.session.Catalog.Catalogs()
	if err != nil || slices.Contains(catalogs, c.database) {
		return "", err
	}
	databases, err := c.session.Catalog.Databases(current)
	if current == catalog.DefaultCatalog {
		databases = append(databases, catalog.PublicSchema)
	}
	if !slices.ContainsFunc(databases, func(name string) bool { return strings.EqualFold(name, database) }) {
		return "", err
	}
	return current, nil
}

// asksFor reports whether a query of the system catalogs selects by the name of a schema.
func asksFor(p *portal, schema string) bool {
	names := func(text string) bool {
		first, _, _ := strings.Cut(text, ".")
		return strings.Trim(first, `"`) == schema
	}
	tokens, _ := pgcatalog.Scan(nil, p.text)
	for i, t := range tokens {
		before := tokens[max(i-1, 0)]
		compared := before.Is("=") || before.Is("like") || before.Is("ilike")
		if t.Kind == pgcatalog.String && names(t.Text) && (compared || strings.Contains(t.Text, ".")) {
			return true
		}
	}
	return slices.ContainsFunc(p.arguments, func(a []byte) bool { return names(string(a)) })
}

// showAsPublic lists the default database as public if a query asks for that schema, and no database has that name.
func (c *conn) showAsPublic(p *portal, db *pgcatalog.Database) {
	if !c.hasDialect() || !asksFor(p, catalog.PublicSchema) || asksFor(p, catalog.DefaultDatabase) {
		return
	}
	rename := func(name *string) {
		if *name == catalog.DefaultDatabase {
			*name = catalog.PublicSchema
		}
	}
	load := db.Load
	db.Load = func() ([]string, []pgcatalog.Table, error) {
		schemas, tables, err := load()
		if !slices.Contains(schemas, catalog.PublicSchema) {
			rename(&db.Schema)
			for i := range schemas {
				rename(&schemas[i])
			}
			for i := range tables {
				rename(&tables[i].Schema)
			}
		}
		return schemas, tables, err
	}
}
