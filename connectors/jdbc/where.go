package jdbc

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/types"
)

// Condition compares a column with a constant. Compare makes one.
type Condition struct {
	Column string `json:"Column"`
	// Test is the operator and the constant, in SQL.
	Test string `json:"Test"`
	// Class is that of the constant: a key of columnTypes.
	Class string `json:"Class"`
}

// columnTypes are the types of databases that compare with each class of constants as Weir does, or pass more rows.
var columnTypes = map[string][]string{
	"whole": {"INT2", "INT4", "INT8", "TINYINT", "SMALLINT", "MEDIUMINT", "INT", "BIGINT", "UNSIGNED INT", "UNSIGNED BIGINT"},
	"text":  {"TEXT", "VARCHAR"},
	"date":  {"DATE"},
}

// plainText matches texts that need no escape and are in every character set.
var plainText = regexp.MustCompile(`^[\w .,:/@+-]*$`)

// Compare returns the Condition for a comparison of a column with a value. op is =, <>, <, <=, > or >=. ok is false if
// a database might evaluate it differently. Strings are compared only with =, because their order depends on the
// collation.
func Compare(of types.Field, op string, value types.Value) (c Condition, ok bool) {
	if !slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, op) {
		return c, false
	}
	switch v := value.(type) {
	case int64:
		if of.Type.Kind == types.Date {
			day := types.DateText(v)
			return Condition{of.Name, op + " '" + day + "'", "date"}, day >= "1000"
		}
		return Condition{of.Name, fmt.Sprint(op, " ", v), "whole"}, of.Type.IsWhole()
	case string:
		return Condition{of.Name, "= '" + v + "'", "text"}, op == "=" && plainText.MatchString(v)
	}
	return c, false
}

// adopt sets a split's conditions. A split that has started keeps its own, because its position counts the rows that
// passed them.
func (p *part) adopt(now []Condition) error {
	if p.Read == 0 {
		p.Where = now
	}
	for _, c := range p.Where {
		if !slices.Contains(now, c) {
			return connectors.Permanent(fmt.Errorf("the table was partly read under the condition %s %s, which the query does not have any more: "+
				"let the old query finish the scan first, or start without its state", c.Column, c.Test))
		}
	}
	return nil
}

// where returns the SQL of the conditions whose columns have a matching type in the database.
func (r *reader) where(ctx context.Context, db *sql.Conn, conditions []Condition) (clauses []string, err error) {
	if len(conditions) == 0 {
		return nil, nil
	}
	var names []string
	for _, c := range conditions {
		names = append(names, c.Column)
	}
	rows, err := db.QueryContext(ctx, "SELECT "+r.db.Names(names...)+" FROM "+r.db.Table(r.source.Table)+" WHERE 1 = 0")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	found, err := rows.ColumnTypes()
	for i, t := range found {
		if c := conditions[i]; slices.Contains(columnTypes[c.Class], t.DatabaseTypeName()) {
			clauses = append(clauses, r.db.Names(c.Column)+" "+c.Test)
		}
	}
	return clauses, errors.Join(err, rows.Err())
}
