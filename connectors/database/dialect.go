package database

import (
	"context"
	"database/sql"
	"regexp"
	"strings"
)

// dialect is what differs between the databases in reading and writing. Two types implement it.
type dialect interface {
	// identifier quotes one name.
	identifier(name string) string
	// holder returns the placeholder of argument n, counted from 1.
	holder(n int) string
	// argument returns the expression for argument n, and what the driver gets for the value v.
	argument(n int, v any) (place string, arg any)
	// uncached prepares the arguments of a statement that must see the current column types.
	uncached(args []any) []any
	// stabilize makes a query without ORDER BY return an unchanged table in the same order each time.
	stabilize(ctx context.Context, c *sql.Conn) error
	// foldsNames reports whether unquoted names become lower case while quoted ones are case-sensitive.
	foldsNames() bool
	// uniqueIndexes returns what an upsert into t must know about its indexes.
	uniqueIndexes(ctx context.Context, db *sql.DB, t *table) (*indexes, error)
	// exact returns an expression for a quoted column that compares case-sensitively.
	exact(column string) string
	// onConflict returns the clause that turns an INSERT into t into an upsert.
	onConflict(t *table) string
	// insertIfAbsent returns an INSERT that skips existing keys. into is the text after INSERT INTO.
	insertIfAbsent(into string) string
	// catalogQueries returns the queries for databases, tables and columns.
	catalogQueries() catalogQueries
}

// syntax writes the names in statements for one dialect.
type syntax struct {
	dialect
	spelling *spelling // nil where names are exact
}

// The syntax of each database, with exact names.
var (
	postgresSQL = syntax{dialect: postgresDialect{}}
	mysqlSQL    = syntax{dialect: mysqlDialect{}}
)

// quote quotes a name whose parts are separated by dots. Parts that are quoted already stay as they are, as does a subquery.
func (d syntax) quote(name string) string {
	if known := d.spelling.names().table; known != "" && name == d.spelling.table {
		return known
	}
	if isSubquery(name) {
		return name
	}
	var parts []string
	for mark := d.identifier("")[:1]; ; {
		part, _, _ := strings.Cut(name, ".")
		if quoted := quotedPart.FindStringSubmatch(name); quoted != nil && strings.HasPrefix(name, mark) {
			part = quoted[1]
			parts = append(parts, part)
		} else {
			parts = append(parts, d.identifier(part))
		}
		if len(part) == len(name) {
			return strings.Join(parts, ".")
		}
		name = name[len(part)+1:]
	}
}

var (
	quotedPart = regexp.MustCompile(`^("(?:[^"]|"")+"|` + "`(?:[^`]|``)+`" + `)(?:\.|$)`)
	isSubquery = regexp.MustCompile(`(?i)^\s*\(\s*(SELECT|WITH)\s`).MatchString
)

func (d syntax) quoteAll(names []string) string {
	quoted := make([]string, len(names))
	for i, n := range names {
		quoted[i] = d.quote(n)
	}
	return strings.Join(quoted, ", ")
}

// names quotes a list of columns. A dot is part of a column's name.
func (d syntax) names(columns []string) string {
	quoted := make([]string, len(columns))
	for i, n := range columns {
		quoted[i] = d.identifier(d.spelling.names().column(n))
	}
	return strings.Join(quoted, ", ")
}
