package database

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// maxArguments bounds the arguments of a statement: PostgreSQL and MySQL take 65,535.
const maxArguments = 60_000

// maxStatementRows bounds the rows of a statement: PostgreSQL runs out of stack on some thousand keys of two columns.
const maxStatementRows = 1000

// maxStatementBytes bounds the strings of a statement with several rows. It is below every default of MySQL's max_allowed_packet.
const maxStatementBytes = 1 << 20

// table is the destination of a batch.
type table struct {
	clockChanges map[int64]bool // by the start of a day: see nearClockChange

	syntax  syntax
	name    string
	columns []string
	keys    []int    // of columns; none for rows that are only added
	indexes *indexes // nil before the first write

	only, overriding bool // see Batch.SetClauses
}

// row is an upsert, or a delete of its key.
type row struct {
	values []any
	delete bool
	key    string
}

// batch buffers rows in order.
type batch struct {
	table *table
	rows  []row
}

func (b *batch) add(r row) {
	var key strings.Builder
	for _, k := range b.table.keys {
		key.WriteString(strconv.Quote(keyText(r.values[k])))
	}
	r.key = key.String()
	b.rows = append(b.rows, r)
}

func (b *batch) clear() {
	clear(b.rows)
	b.rows = b.rows[:0]
}

// compacted has the last row of each key. Deletes go first: a new row may take over a unique value of a deleted one.
func (b *batch) compacted() [][]row {
	if len(b.table.keys) == 0 {
		return [][]row{b.rows}
	}
	last := make(map[string]int, len(b.rows))
	for i, r := range b.rows {
		last[r.key] = i
	}
	var deletes []row
	sets := make([]row, 0, len(last))
	for i, r := range b.rows {
		switch {
		case last[r.key] != i:
		case r.delete:
			deletes = append(deletes, r)
		default:
			sets = append(sets, r)
		}
	}
	return [][]row{deletes, sets}
}

// inOrder has all rows, in runs of one kind in which no key repeats.
func (b *batch) inOrder() (runs [][]row) {
	from, seen := 0, map[string]bool{}
	for i, r := range b.rows {
		if seen[r.key] || r.delete != b.rows[from].delete {
			runs, from, seen = append(runs, b.rows[from:i]), i, map[string]bool{}
		}
		seen[r.key] = true
	}
	return append(runs, b.rows[from:])
}

// write writes runs of deletes, and runs of other rows.
func (t *table) write(ctx context.Context, tx *sql.Conn, runs [][]row) error {
	for _, rows := range runs {
		for len(rows) > 0 {
			statement, width := t.upsert, len(t.columns)
			if rows[0].delete {
				statement, width = t.remove, 2*len(t.keys)
			}
			n := statementRows(rows, width)
			text, args := statement(rows[:n])
			if _, err := tx.ExecContext(ctx, text, t.syntax.uncached(args)...); err != nil {
				return t.withCure(err)
			}
			rows = rows[n:]
		}
	}
	return nil
}

// commit writes the rows in a transaction of their own. begin, if not nil, runs first in it, and says whether they are to be written.
//
// Rows that exchange the values of a second unique key need the versions in between, which compacted leaves out. So after such a conflict
// all versions are written. The same holds for rows that refer to each other.
func (b *batch) commit(ctx context.Context, db *sql.DB, begin func(tx *sql.Conn) (bool, error)) error {
	if t := b.table; t.indexes == nil && len(t.keys) > 0 {
		var err error
		if t.indexes, err = t.syntax.uniqueIndexes(ctx, db, t); err != nil {
			return err
		}
	}
	try := func(runs func() [][]row) error {
		return inTransaction(ctx, db, func(tx *sql.Conn) error {
			if begin != nil {
				if proceed, err := begin(tx); err != nil || !proceed {
					return err
				}
			}
			return b.table.writeInstants(ctx, tx, runs())
		})
	}
	err := try(b.compacted)
	if len(b.table.keys) == 0 || !violatesUnique(err) && !needsOrder(err) {
		return err
	}
	if err = try(b.inOrder); violatesUnique(err) {
		return fmt.Errorf("two rows conflict in a unique index other than the key %q: drop that index, or, if the conflict is only between old "+
			"and new versions of rows, write exactly once and with a parallelism of 1: %w", b.table.keyNames(), err)
	}
	return err
}

// keyText is equal for values that the driver sends alike, wherever they point to and whatever their zone is.
func keyText(v any) string {
	if n, ok := v.(int64); ok {
		return "int64 " + strconv.FormatInt(n, 10)
	}
	// A type that only the driver knows is printed as it is.
	if plain, err := driver.DefaultParameterConverter.ConvertValue(v); err == nil {
		v = plain
	}
	if t, ok := v.(time.Time); ok {
		v = t.UTC()
	}
	return fmt.Sprintf("%T %[1]v", v)
}

// statementRows returns how many of the rows fit into one statement, at least one. Each has width arguments.
func statementRows(rows []row, width int) int {
	most, size := min(len(rows), maxArguments/max(width, 1), maxStatementRows), 0
	for n, r := range rows[:most] {
		for _, v := range r.values {
			if v := reflect.Indirect(reflect.ValueOf(v)); v.Kind() == reflect.String || v.Kind() == reflect.Slice {
				size += v.Len()
			}
		}
		if size > maxStatementBytes {
			return max(n, 1)
		}
	}
	return most
}

// upsert is a statement that writes rows, in place of those with the same key.
func (t *table) upsert(rows []row) (string, []any) {
	var s strings.Builder
	const placeBytes = len("$12345, ")
	args := make([]any, 0, len(rows)*len(t.columns))
	s.Grow(cap(args) * placeBytes)
	fmt.Fprintf(&s, "INSERT INTO %s (%s) ", t.syntax.quote(t.name), t.syntax.names(t.columns))
	if t.overriding {
		s.WriteString("OVERRIDING SYSTEM VALUE ")
	}
	s.WriteString("VALUES ")
	for i, r := range rows {
		if i > 0 {
			s.WriteString(", ")
		}
		args = t.tuple(&s, args, r.values)
	}
	if len(t.keys) > 0 {
		s.WriteString(" " + t.syntax.onConflict(t))
	}
	return s.String(), args
}

// assignments formats the quoted name of each column that is not part of the key.
func (t *table) assignments(format string) (sets []string) {
	for i, name := range t.columns {
		if !slices.Contains(t.keys, i) {
			sets = append(sets, fmt.Sprintf(format, t.syntax.names([]string{name})))
		}
	}
	return sets
}

// remove is a statement that deletes rows by their keys.
func (t *table) remove(rows []row) (string, []any) {
	var s strings.Builder
	var args []any
	in := func(columns string) {
		fmt.Fprintf(&s, "(%s) IN (", columns)
		for i, r := range rows {
			if i > 0 {
				s.WriteString(", ")
			}
			var key []any
			for _, k := range t.keys {
				key = append(key, r.values[k])
			}
			args = t.tuple(&s, args, key)
		}
		s.WriteString(")")
	}
	s.WriteString("DELETE FROM ")
	if t.only {
		s.WriteString("ONLY ")
	}
	s.WriteString(t.syntax.quote(t.name) + " WHERE ")
	in(t.syntax.names(t.keyNames()))
	if exact := t.exactKey(); exact != "" {
		s.WriteString(" AND ")
		in(exact)
	}
	return s.String(), args
}

func (t *table) tuple(s *strings.Builder, args, values []any) []any {
	s.WriteString("(")
	for i, v := range values {
		if i > 0 {
			s.WriteString(", ")
		}
		place, arg := t.syntax.argument(len(args)+1, v)
		args = append(args, arg)
		s.WriteString(place)
	}
	s.WriteString(")")
	return args
}

func (t *table) keyNames() []string {
	names := make([]string, len(t.keys))
	for i, k := range t.keys {
		names[i] = t.columns[k]
	}
	return names
}

// inTransaction does not use sql.Tx: in the driver of MySQL, Commit and Rollback wait for a silent server whatever ctx says.
func inTransaction(ctx context.Context, db *sql.DB, work func(tx *sql.Conn) error) error {
	tx, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer tx.Close()
	if _, err = tx.ExecContext(ctx, "START TRANSACTION"); err == nil {
		err = work(tx)
	}
	if err == nil {
		_, err = tx.ExecContext(ctx, "COMMIT")
	}
	if err == nil {
		return nil
	}
	if _, failed := tx.ExecContext(ctx, "ROLLBACK"); failed != nil || dbserver.ReadOnly(err) {
		// This closes the connection. Its transaction may be open, or the server's address may lead to a new primary by now.
		_ = tx.Raw(func(any) error { return driver.ErrBadConn })
	}
	return err
}
