package jdbc

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/sql/types"
)

// This file guards a target whose key takes different strings for equal, such as 'a' and 'A'. That is harmless until the source has two
// such keys. Only the server knows its collations, so the sink compares the keys that it has before and after each write.

// lookupKeys is the most keys in one query.
const lookupKeys = 500

// foldedKey describes a column of the key that equates different strings. It is empty if there is none.
func (s *store) foldedKey(ctx context.Context, step *journal.Step, declared map[string]string) (string, error) {
	text := `SELECT collname::text FROM pg_attribute JOIN pg_collation c ON c.oid = attcollation
		WHERE attrelid = to_regclass(format('%I.%I', $1::text, $2::text)) AND attname = $3 AND to_jsonb(c) ->> 'collisdeterministic' = 'false'`
	if s.db.IsMySQL() {
		text = `SELECT collation_name FROM information_schema.columns
			WHERE table_schema = ? AND table_name = ? AND column_name = ? AND collation_name NOT REGEXP '_(nopad|0900)_bin$'`
	}
	for _, at := range step.Key {
		f, rule := step.Fields[at], ""
		if !journal.IsText(f.Type) {
			continue
		}
		if strings.HasSuffix(declared[f.Name], "citext") {
			rule = "citext"
		} else if err := s.queryValue(ctx, &rule, text, step.Table.Database, step.Table.Table, f.Name); err != nil {
			return "", err
		}
		if rule != "" {
			return "the key column " + f.Name + " is compared by " + rule, nil
		}
	}
	return "", nil
}

// guardFolded calls write, and refuses the step if one of its rows has replaced or deleted a row with another key.
func (s *store) guardFolded(ctx context.Context, step *journal.Step, b *batch, write func() error) error {
	if b.folded == "" {
		return write()
	}
	fields := pick(step.Fields, step.Key)
	want, err := s.storedKeys(ctx, step, b)
	if err != nil {
		return err
	}
	for _, row := range step.Rows {
		if key := keyText(fields, pick(row.Values, step.Key)); row.Deletes {
			delete(want, key)
		} else {
			want[key] = true
		}
	}
	const cardinalityViolation = "21000" // PostgreSQL finds two such keys within one statement
	var state interface{ SQLState() string }
	if err := write(); errors.As(err, &state) && state.SQLState() == cardinalityViolation {
		return b.errFolded("a key")
	} else if err != nil {
		return err
	}
	got, err := s.storedKeys(ctx, step, b)
	if err != nil {
		return err
	}
	maps.DeleteFunc(want, func(key string, _ bool) bool { return got[key] })
	if len(want) == 0 {
		return nil
	}
	return b.errFolded(fmt.Sprintf("the key (%.200s)", slices.Min(slices.Collect(maps.Keys(want)))))
}

func (b *batch) errFolded(key string) error {
	return journal.Refusef("%s, so %s equals another that differs in case, accents or trailing spaces; give the column a binary "+
		"collation without padding, or drop the table so that the sink creates it. If the source has only changed the key's spelling "+
		"during its snapshot, a new copy is enough", b.folded, key)
}

// storedKeys returns the keyText of the rows that the server finds by the keys of a step.
func (s *store) storedKeys(ctx context.Context, step *journal.Step, b *batch) (map[string]bool, error) {
	fields, found := pick(step.Fields, step.Key), map[string]bool{}
	for rows := range slices.Chunk(step.Rows, lookupKeys) {
		var tuples []string
		var args []any
		for _, row := range rows {
			places := make([]string, len(fields))
			for i, at := range step.Key {
				arg, err := s.argument(&fields[i], row.Values[at])
				if err != nil {
					return nil, err
				}
				args, places[i] = append(args, arg), s.place(len(args)+1, b.declared[fields[i].Name])
			}
			tuples = append(tuples, "("+strings.Join(places, ", ")+")")
		}
		where := "(" + s.db.Names(step.KeyNames()...) + ") IN (" + strings.Join(tuples, ", ") + ")"
		if err := s.db.InTime(ctx, len(rows), func(ctx context.Context) error {
			return s.readWhere(ctx, s.tx, step.Table, fields, where, args, func(key []types.Value) error {
				found[keyText(fields, key)] = true
				return nil
			})
		}); err != nil {
			return nil, err
		}
	}
	return found, nil
}

func pick[T any](all []T, indexes []int) []T {
	picked := make([]T, len(indexes))
	for i, at := range indexes {
		picked[i] = all[at]
	}
	return picked
}

func keyText(fields []types.Field, key []types.Value) string {
	parts := make([]string, len(key))
	for i, v := range key {
		parts[i] = strconv.Quote(journal.Text(fields[i].Type, v))
	}
	return strings.Join(parts, ", ")
}
