package database

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// maxArguments bounds the arguments of a statement: PostgreSQL and MySQL take 65,535.
const maxArguments = 60_000

// maxStatementRows bounds the rows of a statement: PostgreSQL runs out of stack on some thousand keys of two columns.
const maxStatementRows = 1000

// table is where rows go.
type table struct {
	dialect dialect
	name    string
	columns []string
	keys    []int // of columns; none for rows that are only added
}

// row is one to be written, or the key of one to be deleted.
type row struct {
	values []any
	delete bool
}

// batch gathers rows. Of several with one key the last counts.
type batch struct {
	table *table
	rows  []row
	byKey map[string]int
}

func (b *batch) add(r row) {
	if len(b.table.keys) == 0 {
		b.rows = append(b.rows, r)
		return
	}
	var key strings.Builder
	for _, k := range b.table.keys {
		key.WriteString(strconv.Quote(keyText(r.values[k])))
	}
	if b.byKey == nil {
		b.byKey = map[string]int{}
	}
	if at, ok := b.byKey[key.String()]; ok {
		b.rows[at] = r
		return
	}
	b.byKey[key.String()] = len(b.rows)
	b.rows = append(b.rows, r)
}

func (b *batch) clear() {
	b.rows = b.rows[:0]
	clear(b.byKey)
}

// write writes the rows within a transaction.
func (b *batch) write(ctx context.Context, tx *sql.Conn) error {
	var sets, deletes []row
	for _, r := range b.rows {
		if r.delete {
			deletes = append(deletes, r)
		} else {
			sets = append(sets, r)
		}
	}
	t := b.table
	// Deletes go first: a new row may take over a unique value of a deleted one, or its key in another case.
	if err := inParts(deletes, len(t.keys), func(rows []row) error {
		text, args := t.remove(rows)
		_, err := tx.ExecContext(ctx, text, args...)
		return err
	}); err != nil {
		return err
	}
	return inParts(sets, len(t.columns), func(rows []row) error {
		text, args := t.upsert(rows)
		_, err := tx.ExecContext(ctx, text, args...)
		return err
	})
}

// commit writes the rows in a transaction of their own.
func (b *batch) commit(ctx context.Context, s *Server, db *sql.DB) error {
	return s.inTime(ctx, len(b.rows), func(ctx context.Context) error {
		return inTransaction(ctx, db, func(tx *sql.Conn) error { return b.write(ctx, tx) })
	})
}

// keyText is equal for values that the driver sends alike, wherever they point to and whatever their zone is.
func keyText(v any) string {
	if plain, err := driver.DefaultParameterConverter.ConvertValue(v); err == nil {
		v = plain
	}
	if t, ok := v.(time.Time); ok {
		v = t.UTC()
	}
	return fmt.Sprintf("%T %[1]v", v)
}

func inParts(rows []row, width int, do func([]row) error) error {
	most := min(maxArguments/max(width, 1), maxStatementRows)
	for len(rows) > 0 {
		n := min(most, len(rows))
		if err := do(rows[:n]); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

// upsert is a statement that writes rows, in place of those with the same key.
func (t *table) upsert(rows []row) (string, []any) {
	var s strings.Builder
	var args []any
	fmt.Fprintf(&s, "INSERT INTO %s (%s) VALUES ", t.dialect.quote(t.name), t.dialect.names(t.columns))
	for i, r := range rows {
		if i > 0 {
			s.WriteString(", ")
		}
		args = t.tuple(&s, args, r.values)
	}
	if len(t.keys) == 0 {
		return s.String(), args
	}
	var sets []string
	for i, name := range t.columns {
		if t.isKey(i) {
			continue
		}
		c := t.dialect.names([]string{name})
		if t.dialect.mysql {
			sets = append(sets, fmt.Sprintf("%s = VALUES(%[1]s)", c))
		} else {
			sets = append(sets, fmt.Sprintf("%s = EXCLUDED.%[1]s", c))
		}
	}
	key := t.dialect.names(t.keyNames())
	switch {
	case t.dialect.mysql && len(sets) == 0:
		first := t.dialect.names([]string{t.columns[t.keys[0]]})
		fmt.Fprintf(&s, " ON DUPLICATE KEY UPDATE %s = %[1]s", first)
	case t.dialect.mysql:
		s.WriteString(" ON DUPLICATE KEY UPDATE " + strings.Join(sets, ", "))
	case len(sets) == 0:
		fmt.Fprintf(&s, " ON CONFLICT (%s) DO NOTHING", key)
	default:
		fmt.Fprintf(&s, " ON CONFLICT (%s) DO UPDATE SET %s", key, strings.Join(sets, ", "))
	}
	return s.String(), args
}

// remove is a statement that deletes rows by their keys.
func (t *table) remove(rows []row) (string, []any) {
	var s strings.Builder
	var args []any
	fmt.Fprintf(&s, "DELETE FROM %s WHERE (%s) IN (", t.dialect.quote(t.name), t.dialect.names(t.keyNames()))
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
	return s.String(), args
}

func (t *table) tuple(s *strings.Builder, args, values []any) []any {
	s.WriteString("(")
	for i, v := range values {
		if i > 0 {
			s.WriteString(", ")
		}
		args = append(args, v)
		s.WriteString(t.dialect.holder(len(args)))
	}
	s.WriteString(")")
	return args
}

func (t *table) isKey(column int) bool {
	for _, k := range t.keys {
		if k == column {
			return true
		}
	}
	return false
}

func (t *table) keyNames() []string {
	names := make([]string, len(t.keys))
	for i, k := range t.keys {
		names[i] = t.columns[k]
	}
	return names
}
