package database

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

// indexes describes a table's unique indexes for a writer. It is empty unless the writer's key is one of them.
type indexes struct {
	// others says that there are more unique indexes. ON DUPLICATE KEY UPDATE would update the row that any of them finds.
	others bool
	// folded has the lower-case names of the key's columns whose collation equates different strings, such as 'A' and 'a'.
	folded []string
}

const uniqueIndexesQuery = `SELECT index_name, LOWER(column_name), IFNULL((SELECT collation_name NOT LIKE '%bin' FROM information_schema.columns c
	WHERE c.table_schema = IFNULL(?, DATABASE()) AND c.table_name = ? AND c.column_name = s.column_name), 0)
	FROM information_schema.statistics s
	WHERE table_schema = IFNULL(?, DATABASE()) AND table_name = ? AND non_unique = 0 AND column_name IS NOT NULL`

// quotedPair matches a table of MySQL that is quoted, as is its database.
var quotedPair = regexp.MustCompile("^`((?:[^`]|``)+)`\\.`((?:[^`]|``)+)`$")

func (mysqlDialect) uniqueIndexes(ctx context.Context, db *sql.DB, t *table) (*indexes, error) {
	var schema any
	name := t.name
	if m := quotedPair.FindStringSubmatch(name); m != nil {
		schema, name = strings.ReplaceAll(m[1], "``", "`"), strings.ReplaceAll(m[2], "``", "`")
	} else if before, after, ok := strings.Cut(name, "."); ok {
		schema, name = before, after
	}
	rows, err := db.QueryContext(ctx, uniqueIndexesQuery, schema, name, schema, name)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, folded := map[string][]string{}, map[string]bool{}
	for err == nil && rows.Next() {
		var index, column string
		var folds bool
		err = rows.Scan(&index, &column, &folds)
		columns[index], folded[column] = append(columns[index], column), folds
	}
	if err = cmp.Or(err, rows.Err()); err != nil {
		return nil, err
	}
	var key []string
	for _, name := range t.keyNames() {
		key = append(key, strings.ToLower(name))
	}
	slices.Sort(key)
	found := &indexes{}
	for _, index := range columns {
		if slices.Sort(index); slices.Equal(index, key) {
			found = &indexes{others: len(columns) > 1, folded: slices.DeleteFunc(index, func(c string) bool { return !folded[c] })}
		}
	}
	return found, nil
}

func (t *table) folds(column string) bool {
	return t.indexes != nil && slices.Contains(t.indexes.folded, strings.ToLower(column))
}

// exactKey is the key in a form that tells 'A' from 'a'; empty if the key itself does.
//
// When a key changes from 'A' to 'a', the delete and the insert may reach different writers. If the insert comes first, it takes over the
// row with its spelling, and the delete must leave that row alone.
func (t *table) exactKey() string {
	if !slices.ContainsFunc(t.keyNames(), t.folds) {
		return ""
	}
	var exact []string
	for _, name := range t.keyNames() {
		c := t.syntax.names([]string{name})
		if t.folds(name) {
			c = t.syntax.exact(c)
		}
		exact = append(exact, c)
	}
	return strings.Join(exact, ", ")
}

// keyAssignments begin an ON DUPLICATE KEY UPDATE. They set the spelling of the key, and fail with errOtherRow if the row that was found
// has another key.
func (t *table) keyAssignments() (sets []string) {
	var same []string
	for _, name := range t.keyNames() {
		same = append(same, fmt.Sprintf("%s <=> VALUES(%[1]s)", t.syntax.names([]string{name})))
	}
	for i, name := range t.keyNames() {
		switch c := t.syntax.names([]string{name}); {
		case i == 0 && t.indexes != nil && t.indexes.others:
			sets = append(sets, fmt.Sprintf("%s = IF(IF(%s, 1, (SELECT 1 UNION ALL SELECT 2)), VALUES(%[1]s), %[1]s)", c, strings.Join(same, " AND ")))
		case t.folds(name):
			sets = append(sets, fmt.Sprintf("%s = VALUES(%[1]s)", c))
		}
	}
	return sets
}

// Error numbers of MySQL. errOtherRow is "Subquery returns more than 1 row", which is how an expression can fail on purpose.
const errDuplicateEntry, errOtherRow = 1062, 1242

// needsOrder reports whether a foreign key or an exclusion constraint was violated, which the original order may avoid.
func needsOrder(err error) bool {
	const referenced, unreferenced = 1451, 1452
	var pg *pgconn.PgError
	var my *mysql.MySQLError
	return errors.As(err, &pg) && (pg.Code == "23503" || pg.Code == "23001" || pg.Code == "23P01") ||
		errors.As(err, &my) && (my.Number == referenced || my.Number == unreferenced)
}

func violatesUnique(err error) bool {
	var pg *pgconn.PgError
	var my *mysql.MySQLError
	return errors.As(err, &pg) && pg.Code == "23505" || errors.As(err, &my) && (my.Number == errDuplicateEntry || my.Number == errOtherRow)
}

// withCure adds what to do to errors of PostgreSQL that do not say so.
func (t *table) withCure(err error) error {
	var pg *pgconn.PgError
	switch {
	case !errors.As(err, &pg):
	case pg.Code == "42P10":
		return fmt.Errorf("%w; create a unique index on the key %q, or declare the table's own primary key", err, t.keyNames())
	case pg.Code == "22021" && strings.Contains(pg.Message, "0x00"):
		return fmt.Errorf("%w; PostgreSQL cannot store a zero byte in a string: remove it, in SQL with REPLACE(s, CHR(0), '')", err)
	}
	return err
}
