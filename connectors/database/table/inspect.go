package table

import (
	"cmp"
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
func ask(ctx context.Context, server database.Server, query string, args ...any) ([][]sql.NullString, error) {
	db, err := server.Open()
	if err != nil {
		return nil, err
	}
	defer db.Close() // it has only read
	return queryRows(ctx, db, query, args...)
}

func queryRows(ctx context.Context, db *database.DB, query string, args ...any) (all [][]sql.NullString, _ error) {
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
	return database.TableName{Schema: p.config.Schema, Name: strings.TrimPrefix(p.config.Table, p.config.Schema+".")}
}

func (p *changesTable) sameName(a, b string) bool {
	return a == b || p.isMySQL() && strings.EqualFold(a, b)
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
	problem, err := p.keyProblem(ctx, t)
	if problem == nil && err == nil {
		problem, err = p.childProblem(ctx)
	}
	for i := 0; problem == nil && err == nil && i < len(read); i++ {
		problem, err = p.columnProblem(ctx, t, read[i])
	}
	if problem != nil {
		return []error{problem}, nil
	} else if err != nil {
		return nil, err
	}
	if p.refusesCascades && len(described.Warnings) > 0 { // MySQL has no other warnings
		return []error{errors.New(described.Warnings[0] + ". To accept that, set the option 'scan.cascades' = 'warn'")}, nil
	}
	for _, text := range described.Warnings {
		problems = append(problems, plan.SourceWarning(text))
	}
	hidden, err := p.hiddenTruncates(ctx)
	return append(problems, hidden...), err
}

// keyProblem says why the declared key does not identify the rows of a table.
func (p *changesTable) keyProblem(ctx context.Context, t *database.TableSchema) (problem, _ error) {
	name, declared := capture.QualifiedName(t.TableName), capture.Selection{Key: p.config.Key, Keyless: p.config.Keyless}
	_, problem = declared.KeyOrder(name, capture.KeyNames(t), p.sameName)
	if problem == nil || len(t.Key) > 0 || p.isMySQL() {
		return problem, nil
	}
	const query = "SELECT 1 FROM pg_index WHERE indrelid = to_regclass($1) AND indisprimary AND NOT indimmediate"
	rows, err := ask(ctx, p.config.Server, query, name.Quoted(`"`))
	if len(rows) > 0 {
		problem = capture.ErrDeferrableKey(name)
	}
	return problem, err
}

// childProblem refuses a table from which another inherits. Its rows include those of the child, but its changes do not.
func (p *changesTable) childProblem(ctx context.Context) (problem, _ error) {
	if p.isMySQL() {
		return nil, nil
	}
	const query = `SELECT inhrelid::regclass::text FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
		WHERE inhparent = to_regclass($1) AND NOT relispartition ORDER BY 1 LIMIT 1`
	rows, err := ask(ctx, p.config.Server, query, capture.QualifiedName(p.tableName()).Quoted(`"`))
	if len(rows) > 0 {
		problem = fmt.Errorf("the table %s inherits from %s, and its changes are logged separately: make it a partition, "+
			"or detach it with NO INHERIT", rows[0][0].String, p.config.Table)
	}
	return problem, err
}

// hiddenTruncates warns of a publication that leaves out the TRUNCATE of the table or of a partition.
func (p *changesTable) hiddenTruncates(ctx context.Context) (warnings []error, _ error) {
	if p.isMySQL() {
		return nil, nil
	}
	const query = `SELECT quote_ident(pubname), cure FROM pg_publication p, pg_class c, LATERAL (VALUES
			(NOT pubtruncate, $$publish = 'insert, update, delete, truncate'$$),
			(relkind = 'p' AND to_jsonb(p) ->> 'pubviaroot' = 'true', 'publish_via_partition_root = false')) v (hides, cure)
		WHERE pubname = $1 AND c.oid = to_regclass($2) AND hides`
	table := capture.QualifiedName(p.tableName()).Quoted(`"`)
	rows, err := ask(ctx, p.config.Server, query, cmp.Or(p.config.Publication, p.config.Slot), table)
	effect := "may stay"
	if p.attached {
		effect = "stay for some seconds, until the table is copied again"
	}
	for _, row := range rows {
		warnings = append(warnings, plan.SourceWarning(fmt.Sprintf("the publication does not report each TRUNCATE of %s, so truncated rows %s: "+
			"run ALTER PUBLICATION %s SET (%s)", p.config.Table, effect, row[0].String, row[1].String)))
	}
	return warnings, err
}

// columnProblem says why a declared column cannot be read. The declared type may differ from the source's as long as the values fit, so
// it tries to convert the values of up to 100 rows. The second result is the failure of that query.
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

// checkType implements ChangesConfig.CheckType for a table of a catalog. It fails if own, the column's type in the database, no longer
// maps to the declared type. Even if all values still fit, queries would compute with the wrong type.
func (p *changesTable) checkType(column, own string) error {
	i := slices.IndexFunc(p.columns, func(c ast.ColumnDef) bool { return p.sameName(c.Name, column) && !p.skipped[c.Name] })
	if i < 0 || typeOf(own, p.isMySQL()).Nullable().String() == p.columns[i].Type.Nullable().String() {
		return nil
	}
	return fmt.Errorf("column %s of %s is now %s, and was copied as %v: compute its readers again with ALTER MATERIALIZED TABLE … AS",
		column, p.config.Table, own, p.columns[i].Type.Nullable())
}
