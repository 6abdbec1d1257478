package pgwire

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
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
			} else if current != "" {
				end, length := len(script)-len(after), len(t.Text)
				if t.Kind == pgcatalog.Quoted {
					length += strings.Count(t.Text, script[end-1:end]) + 2
				}
				b.WriteString(script[copied:end-length] + `"` + strings.ReplaceAll(current, `"`, `""`) + `"`)
				copied = end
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
	if !slices.ContainsFunc(databases, func(name string) bool { return strings.EqualFold(name, database) }) {
		return "", err
	}
	return current, nil
}
