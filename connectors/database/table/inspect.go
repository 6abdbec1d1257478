package table

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// This file compares the declaration of a table with its database. It does not check the tables of a pattern.

var _ plan.Inspector = (*changesTable)(nil)

// impatient returns a server that is hardly retried, because a user waits for its answer.
func impatient(s database.Server) database.Server {
	s.GiveUp = time.Millisecond
	return s
}

// ask returns the rows of a query, on a connection of its own.
func ask(ctx context.Context, server database.Server, query string, args ...any) (all [][]sql.NullString, _ error) {
	db, err := server.Open()
	if err != nil {
		return nil, err
	}
	defer db.Close() // it has only read
	rows, err := db.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	names, err := rows.Columns()
	for err == nil && rows.Next() {
		row, targets := make([]sql.NullString, len(names)), make([]any, len(names))
		for i := range row {
			targets[i] = &row[i]
		}
		all, err = append(all, row), rows.Scan(targets...)
	}
	return all, errors.Join(err, rows.Err())
}

func (p *changesTable) isMySQL() bool { return p.pgName == "" }

func (p *changesTable) tableName() database.TableName {
	schema, name, _ := strings.Cut(p.config.Table, ".")
	return database.TableName{Schema: schema, Name: name}
}

func (p *changesTable) sameName(a, b string) bool {
	return a == b || p.isMySQL() && strings.EqualFold(a, b)
}

// These queries return each column with its base type, the kind of that type, and a collation under which different texts are equal.
// PostgreSQL's follows domains and arrays to their elements.
const (
	postgresTypes = `WITH RECURSIVE c (name, type, coll) AS (
			SELECT attname, atttypid, attcollation FROM pg_attribute JOIN pg_class r ON r.oid = attrelid
			JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = $1 AND relname = $2 AND attnum > 0 AND NOT attisdropped
			UNION ALL SELECT name, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, coll FROM c JOIN pg_type t ON t.oid = type
			WHERE typtype = 'd' OR typcategory = 'A')
		SELECT name, typname, typtype::text,
			(SELECT collname FROM pg_collation k WHERE k.oid = coll AND to_jsonb(k) ->> 'collisdeterministic' = 'false')
		FROM c JOIN pg_type t ON t.oid = type WHERE typtype <> 'd' AND typcategory <> 'A'`
	mysqlTypes = `SELECT column_name, data_type, '', IF(collation_name REGEXP '(0900|nopad)_bin$', NULL, collation_name)
		FROM information_schema.columns WHERE table_schema = ? AND table_name = ?`
)

// SourceTypes implements plan.Inspector.
func (p *changesTable) SourceTypes(ctx context.Context) (map[string]*plan.SourceType, error) {
	if p.config.Table == "" || !slices.ContainsFunc(p.columns, func(c ast.ColumnDef) bool { return hasText(c.Type) }) {
		return nil, nil
	}
	query, table := postgresTypes, p.tableName()
	if p.isMySQL() {
		query = mysqlTypes
	}
	rows, err := ask(ctx, p.config.Server, query, table.Schema, table.Name)
	found := map[string]*plan.SourceType{}
	for _, c := range p.columns {
		i := slices.IndexFunc(rows, func(row []sql.NullString) bool { return p.sameName(row[0].String, c.Name) })
		if i < 0 || !hasText(c.Type) {
			continue
		}
		t := &plan.SourceType{Name: rows[i][1].String, Class: p.classOf(rows[i][1].String, rows[i][2].String == "e")}
		t.Native = t.Class == plan.PaddedClass && c.Type.Kind == types.Char || t.Class == plan.JSONClass && c.Type.Mark() != ""
		if rows[i][3].Valid {
			t.Name, t.Class = t.Name+" COLLATE "+rows[i][3].String, plan.OpaqueClass
		}
		if t.Class != "" {
			found[c.Name] = t
		}
	}
	return found, err
}

func hasText(t types.Type) bool { return t.IsText() || t.Kind == types.Array && hasText(*t.Elem) }

// classOf returns "" for a type that is text.
func (p *changesTable) classOf(name string, isEnum bool) plan.TypeClass {
	is := func(list string) bool { return slices.Contains(strings.Fields(list), name) }
	switch {
	case isEnum || p.isMySQL() && name == "enum":
		return plan.EnumClass
	case is("text varchar name char tinytext mediumtext longtext"):
		return ""
	case name == "uuid" && !p.isMySQL(): // MariaDB sorts its parts in another order
		return plan.UUIDClass
	case is("json jsonb"):
		return plan.JSONClass
	case name == "bpchar":
		return plan.PaddedClass
	case is("uuid inet inet4 inet6 cidr macaddr macaddr8 bit varbit money oid pg_lsn int2 int4 int8 bool date daterange int4range int8range"):
		return plan.CanonicalClass
	}
	return plan.OpaqueClass
}

// Problems implements plan.Inspector.
func (p *changesTable) Problems(ctx context.Context, columns []string) ([]error, error) {
	if p.config.Table == "" {
		return nil, nil
	}
	read := slices.DeleteFunc(slices.Clone(p.columns), func(c ast.ColumnDef) bool {
		return columns != nil && !slices.Contains(columns, c.Name) || p.skipped[c.Name]
	})
	described, err := database.DescribeCapture(ctx, database.CaptureConfig{
		Server: impatient(p.config.Server), Slot: p.config.Slot, Publication: p.config.Publication, Tables: []database.TableName{p.tableName()},
		SkipSnapshot: p.config.SkipSnapshot, SnapshotOnly: p.config.SnapshotOnly,
		Reads: func(t *database.TableSchema) (reads []bool) {
			for _, own := range t.Columns {
				reads = append(reads, slices.ContainsFunc(read, func(c ast.ColumnDef) bool { return p.sameName(c.Name, own.Name) }))
			}
			return reads
		},
	})
	problems := slices.DeleteFunc(described.Problems, func(err error) bool { return errors.As(err, new(database.SlotInUseError)) })
	if err != nil {
		return nil, err
	} else if len(problems) > 0 || len(described.Tables) == 0 {
		return problems, nil
	}
	t := described.Tables[0]
	_, problem := (&capture.Selection{Key: p.config.Key}).KeyOrder(capture.QualifiedName(t.TableName), capture.KeyNames(t), p.sameName)
	for i := 0; problem == nil && err == nil && i < len(read); i++ {
		problem, err = p.columnProblem(ctx, t, read[i])
	}
	if problem == nil {
		return nil, err
	}
	return []error{problem}, nil
}

// columnProblem says why a declared column cannot be read. Any type will do that has its values, so it tries some of those.
func (p *changesTable) columnProblem(ctx context.Context, t *database.TableSchema, c ast.ColumnDef) (problem, _ error) {
	i := slices.IndexFunc(t.Columns, func(own database.ColumnSchema) bool { return p.sameName(own.Name, c.Name) })
	if i < 0 {
		return fmt.Errorf("%s has no column %s: correct the name, or remove the column", p.config.Table, c.Name), nil
	}
	own := t.Columns[i].Type
	mapped := typeOf(own, p.isMySQL())
	isBinary := c.Type.IsBytes() || mapped.IsBytes() || strings.HasPrefix(own, "bit")
	if p.onError.Skips() || mapped.Kind == c.Type.Kind && mapped.Kind != types.Array || c.Type.IsText() || isBinary {
		return nil, nil
	}
	quote, encoding := `"`, (*database.Encoding)(nil)
	if p.isMySQL() {
		quote, encoding = "`", &database.Encoding{}
	}
	rows, err := ask(ctx, p.config.Server, fmt.Sprintf("SELECT concat(v) FROM (SELECT %s AS v FROM %s LIMIT 100) sample WHERE v IS NOT NULL",
		dbserver.Enclose(quote, c.Name), capture.QualifiedName(t.TableName).Quoted(quote)))
	for _, row := range rows {
		_, unfit := p.value(c.Type, row[0].String, encoding)
		if unfit != nil {
			return fmt.Errorf("column %s is %s at the source, and has values that are no %v: declare it as %v", c.Name, own, c.Type.Nullable(),
				mapped), nil
		}
	}
	return nil, err
}
