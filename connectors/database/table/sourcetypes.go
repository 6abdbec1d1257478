package table

import (
	"context"
	"database/sql"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/collation"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// Weir carries many of a database's types as strings, although the database compares them differently. For example, an enum sorts by the
// order of its labels, and a collation may ignore case. This file describes such columns to the planner.

// These queries take a schema and a table, and return one row for each column:
//
//  1. The column's name.
//  2. Its base type. PostgreSQL's query follows domains and arrays to their elements.
//  3. The labels of an enum, or NULL. PostgreSQL gives a JSON array, and MySQL a type such as enum('a','b').
//  4. The collation, if different strings can be equal under it, or else NULL.
//  5. The locale by which PostgreSQL sorts the column, or NULL. It affects only the order. For MySQL it is always NULL.
const (
	postgresTypes = `WITH RECURSIVE c (name, type, coll) AS (
			SELECT attname, atttypid, attcollation FROM pg_attribute JOIN pg_class r ON r.oid = attrelid
			JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = $1 AND relname = $2 AND attnum > 0 AND NOT attisdropped
			UNION ALL SELECT name, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, coll FROM c JOIN pg_type t ON t.oid = type
			WHERE typtype = 'd' OR typcategory = 'A')
		SELECT name, typname, (SELECT json_agg(enumlabel ORDER BY enumsortorder)::text FROM pg_enum WHERE enumtypid = type),
			CASE WHEN to_jsonb(k) ->> 'collisdeterministic' = 'false' THEN collname END,
			CASE collprovider WHEN 'c' THEN collcollate::text WHEN 'i' THEN collname::text
				WHEN 'd' THEN (SELECT COALESCE(d ->> 'datlocale', d ->> 'daticulocale', d ->> 'datcollate')
					FROM pg_database b, to_jsonb(b) d WHERE datname = current_database()) END
		FROM c JOIN pg_type t ON t.oid = type LEFT JOIN pg_collation k ON k.oid = coll WHERE typtype <> 'd' AND typcategory <> 'A'`
	mysqlTypes = `SELECT column_name, data_type, IF(data_type = 'enum', column_type, NULL),
			IF(collation_name REGEXP '(0900|nopad)_bin$', NULL, collation_name), NULL
		FROM information_schema.columns WHERE table_schema = ? AND table_name = ?`
)

// byteOrder matches the locales that sort by code points.
var byteOrder = regexp.MustCompile(`^(C|POSIX|C\..*|PG_UNICODE_FAST)$`)

// SourceTypes implements plan.Inspector. It leaves out the columns of plain text, which the database compares as Weir
// does.
func (p *changesTable) SourceTypes(ctx context.Context) (map[string]*plan.SourceType, error) {
	if p.config.Table == "" || !slices.ContainsFunc(p.columns, func(c ast.ColumnDef) bool { return hasText(c.Type) }) {
		return nil, nil
	}
	db, err := p.config.Server.Open()
	if err != nil {
		return nil, err
	}
	defer db.Close() // it has only read
	found, err := p.textTypes(ctx, db)
	maps.DeleteFunc(found, func(_ string, t *plan.SourceType) bool {
		return t.Class == plan.TextClass && t.Locale == "" && !t.Varchar
	})
	return found, err
}

// Enums returns the enums of a name, in all schemas.
func (p *changesTable) Enums(ctx context.Context, name string) (enums []*plan.SourceType, _ error) {
	if p.isMySQL() {
		return nil, nil
	}
	db, err := p.config.Server.Open()
	if err != nil {
		return nil, err
	}
	defer db.Close() // it has only read
	rows, err := queryRows(ctx, db, `SELECT json_agg(enumlabel ORDER BY enumsortorder)::text
		FROM pg_enum JOIN pg_type t ON t.oid = enumtypid WHERE typname = $1 GROUP BY t.oid`, name)
	for i := 0; i < len(rows) && err == nil; i++ {
		enums = append(enums, &plan.SourceType{Name: name, Class: plan.EnumClass})
		err = json.Unmarshal([]byte(rows[i][0].String), &enums[i].Labels)
	}
	return enums, err
}

// textTypes returns the type of each column that is carried as text, and still exists.
func (p *changesTable) textTypes(ctx context.Context, db *database.DB) (map[string]*plan.SourceType, error) {
	query, table := postgresTypes, p.tableName()
	if p.isMySQL() {
		query = mysqlTypes
	}
	rows, err := queryRows(ctx, db, query, table.Schema, table.Name)
	found := map[string]*plan.SourceType{}
	for _, c := range p.columns {
		i := slices.IndexFunc(rows, func(row []sql.NullString) bool { return p.sameName(row[0].String, c.Name) })
		if i < 0 || !hasText(c.Type) || err != nil { // the first error is returned
			continue
		}
		found[c.Name], err = p.sourceType(ctx, db, c, rows[i])
	}
	return found, err
}

// sourceType describes how the database compares the column c. row is the column's row of postgresTypes or mysqlTypes.
func (p *changesTable) sourceType(ctx context.Context, db *database.DB, c ast.ColumnDef, row []sql.NullString) (
	t *plan.SourceType, err error) {
	labels, equality, locale := row[2], row[3], row[4]
	t = &plan.SourceType{Name: row[1].String, Class: p.classOf(row[1].String, labels.Valid)}
	t.Native = t.Class == plan.PaddedClass && c.Type.Kind == types.Char || t.Class == plan.JSONClass && c.Type.Mark() != "" ||
		t.Name == "interval" && c.Type.Mark() == types.PostgresInterval
	t.Varchar = p.attached && !p.isMySQL() && t.Name == "varchar" && !equality.Valid
	if locale.Valid && !byteOrder.MatchString(locale.String) {
		t.Locale = p.tableName().Name + "." + c.Name + " by the collation " + locale.String
	}
	switch {
	// The text does not decide equality, so the class is opaque. The planner can still compare the values if t.Collation
	// is set.
	case equality.Valid:
		if p.isMySQL() && (t.Class == plan.TextClass || t.Class == plan.EnumClass) {
			t.Collation = collation.OfMySQL(equality.String)
		}
		if t.Collation != "" && labels.Valid {
			t.Labels = mysqlLabels(labels.String)
		}
		t.Name, t.Class = t.Name+" COLLATE "+equality.String, plan.OpaqueClass
	case p.isMySQL():
	case labels.Valid:
		err = json.Unmarshal([]byte(labels.String), &t.Labels)
	case t.Name == "citext":
		t.Collation, t.Uncased, err = lowerCase(ctx, db)
	}
	return t, err
}

var (
	mysqlLabel   = regexp.MustCompile(`'((?:[^']|'')*)'`)
	labelEscapes = strings.NewReplacer("''", "'", `\\`, `\`, `\n`, "\n", `\r`, "\r", `\0`, "\x00")
)

// mysqlLabels reads a type such as enum('a','b'). The first label is the empty one that stands for an invalid value.
func mysqlLabels(definition string) []string {
	labels := []string{""}
	for _, m := range mysqlLabel.FindAllStringSubmatch(definition, -1) {
		labels = append(labels, labelEscapes.Replace(m[1]))
	}
	return labels
}

// lowerCase finds out how citext compares, which depends on the database's locale. It lets the server convert capital letters to lower
// case, and passes the answer to collation.OfLower. The results are empty unless the database uses UTF-8.
func lowerCase(ctx context.Context, db *database.DB) (name, uncased string, _ error) {
	const query = `SELECT lower(convert_from($1, 'UTF8') COLLATE "default") WHERE current_setting('server_encoding') = 'UTF8'`
	rows, err := queryRows(ctx, db, query, []byte(collation.Capitals()))
	if len(rows) > 0 {
		name, uncased = collation.OfLower(rows[0][0].String)
	}
	return name, uncased, err
}

func hasText(t types.Type) bool { return t.IsText() || t.Kind == types.Array && hasText(*t.Elem) }

// classOf returns the class of a base type, which tells the planner what it may conclude from the text of the values.
func (p *changesTable) classOf(name string, isEnum bool) plan.TypeClass {
	is := func(list string) bool { return slices.Contains(strings.Fields(list), name) }
	switch {
	case isEnum:
		return plan.EnumClass
	case is("text varchar name char tinytext mediumtext longtext"):
		return plan.TextClass
	case name == "uuid" && !p.isMySQL(): // MariaDB sorts its parts in another order
		return plan.UUIDClass
	case is("json jsonb"):
		return plan.JSONClass
	case name == "bpchar":
		return plan.PaddedClass
	case is("uuid inet inet4 inet6 cidr macaddr macaddr8 bit varbit money oid pg_lsn int2 int4 int8 bool date daterange int4range int8range"),
		is("ltree tsvector"):
		return plan.CanonicalClass
	}
	return plan.OpaqueClass
}
