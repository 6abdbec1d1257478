package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// The log has no values of generated columns. They are read from the table, and computed here for a row that is gone by
// then, such as one that is inserted into an outbox and deleted in the same transaction.

// pgDefinitionsQuery returns the name, the type and the collation of each column, and its expression if it is
// generated.
const pgDefinitionsQuery = `SELECT attname, format_type(atttypid, atttypmod),
		COALESCE((SELECT format(' COLLATE %s.%I', collnamespace::regnamespace, collname) FROM pg_collation c WHERE c.oid = attcollation), ''),
		(SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = attrelid AND adnum = attnum AND to_jsonb(a) ->> 'attgenerated' <> '')
	FROM pg_attribute a WHERE attrelid = $1::oid AND attnum > 0 AND NOT attisdropped`

// pgDefinition is a column as pgDefinitionsQuery describes it.
type pgDefinition struct {
	typeName, collation string
	expression          *string // nil unless the column is generated
}

// definitions returns the columns of a table by name. They are read once in a session.
func (f *follower) definitions(ctx context.Context, t *pgTable) (map[string]pgDefinition, error) {
	if t.definitions != nil {
		return t.definitions, nil
	}
	rows, err := f.query(ctx, pgDefinitionsQuery, fmt.Sprint(t.OID))
	if err != nil {
		return nil, err
	}
	t.definitions = map[string]pgDefinition{}
	for _, row := range rows {
		t.definitions[*row[0]] = pgDefinition{*row[1], *row[2], row[3]}
	}
	return t.definitions, nil
}

// generate has the server compute the omitted values of row from its tuple in the log. It reports false if one of them
// is not generated, or depends on a value that the tuple lacks.
func (f *follower) generate(ctx context.Context, r *pgRelation, tuple message, row []*string) (done bool, _ error) {
	defined, err := f.definitions(ctx, r.table)
	if err != nil {
		return false, err
	}
	var outputs, inputs, args []string
	for i, v := range row {
		if d := defined[r.table.Of.Columns[i]]; v == capture.Omitted && d.expression == nil {
			return false, nil
		} else if v == capture.Omitted {
			outputs = append(outputs, fmt.Sprintf("(%s)::%s", *d.expression, d.typeName))
		}
	}
	for i, v := range tuple.tuple(tuplePlaces(r.names, r.names), &f.slab) {
		d, exists := defined[r.names[i]]
		if !exists || v == capture.Omitted {
			continue
		}
		value := "NULL"
		if v != nil {
			args = append(args, *v)
			value = fmt.Sprint("$", len(args))
		}
		inputs = append(inputs, fmt.Sprintf("%s::%s%s AS %s", value, d.typeName, d.collation, dbserver.Enclose(`"`, r.names[i])))
	}
	rows, err := f.query(ctx, "SELECT "+strings.Join(outputs, ", ")+" FROM (SELECT "+strings.Join(inputs, ", ")+") logged", args...)
	if errors.As(err, new(*pgconn.PgError)) && !dbserver.Temporary(err) {
		if !r.table.warnedOfGenerated {
			f.Context.Log.Warn("cannot compute the generated columns of a row that was deleted since: only its delete is emitted",
				"table", r.table.String(), "reason", err)
		}
		r.table.warnedOfGenerated = true
		return false, nil
	} else if err != nil {
		return false, err
	}
	for _, v := range rows[0] {
		row[slices.Index(row, capture.Omitted)] = v
	}
	return true, nil
}
