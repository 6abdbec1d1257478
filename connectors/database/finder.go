package database

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/keycache"
)

// keysPerQuery is the most keys in one query of Find.
const keysPerQuery = 64

// Finder describes a lookup of rows by key. Lookup and the SQL connector jdbc are built on it.
type Finder[V any] struct {
	DB    *DB
	Table string
	// Select returns the list of selected expressions, and the expression of each key column.
	Select func() (columns string, keys []string)
	// NewDecoder returns an empty Decoder. Its Size is not used: Find takes one record for each key.
	NewDecoder func() Decoder[V]
}

// Find returns the record of each key; nil for a key without rows. A key has one value for each key column.
func (f *Finder[V]) Find(ctx context.Context, keys [][]any) (found []*V, _ error) {
	for some := range slices.Chunk(keys, keysPerQuery) {
		var decoders []Decoder[V]
		if err := f.DB.Again(ctx, "look up in "+f.Table, func(ctx context.Context) error {
			return f.DB.InTime(ctx, len(some), func(ctx context.Context) (err error) {
				decoders, err = f.query(ctx, some)
				return err
			})
		}); err != nil {
			return nil, err
		}
		for _, d := range decoders {
			found = append(found, d.Take())
		}
	}
	return found, nil
}

// statement has one SELECT for each key, whose rows begin with the key's index. So the database decides which values are
// equal, as it must with a case-insensitive collation.
func (f *Finder[V]) statement(keys [][]any) (text string, args []any) {
	columns, names := f.Select()
	selects := make([]string, len(keys))
	for n, key := range keys {
		conditions := make([]string, len(key))
		for i, v := range key {
			place, arg := f.DB.syntax.argument(len(args)+1, v)
			args, conditions[i] = append(args, arg), names[i]+" = "+place
		}
		selects[n] = fmt.Sprintf("SELECT %d, %s FROM %s WHERE %s", n, columns, f.DB.Table(f.Table), strings.Join(conditions, " AND "))
	}
	return strings.Join(selects, " UNION ALL "), args
}

func (f *Finder[V]) query(ctx context.Context, keys [][]any) ([]Decoder[V], error) {
	text, args := f.statement(keys)
	rows, err := f.DB.QueryContext(ctx, text, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	types, err := rows.ColumnTypes()
	if err != nil {
		return nil, err
	}
	decoders := make([]Decoder[V], len(keys))
	for i := range decoders {
		decoders[i] = f.NewDecoder()
		if typed, ok := decoders[i].(TypedDecoder); ok {
			typed.SetColumnTypes(types[1:])
		}
	}
	var n int
	index := []any{&n}
	for range decoders[0].Targets() {
		index = append(index, skipped{})
	}
	for rows.Next() {
		if err := rows.Scan(index...); err != nil {
			return nil, err
		}
		if err := rows.Scan(append([]any{skipped{}}, decoders[n].Targets()...)...); err != nil {
			return nil, err
		}
		if err := decoders[n].Add(); err != nil {
			return nil, err
		}
	}
	return decoders, rows.Err()
}

// skipped is a sql.Scanner that drops the value.
type skipped struct{}

var _ sql.Scanner = skipped{}

func (skipped) Scan(any) error { return nil }

// Cache holds the results of lookups. It is not safe for concurrent use. Size is the most keys; 0 or less disables the
// cache. AfterWrite and AfterAccess expire a key that long after Put, and after the last Put or Get; 0 is no limit.
type Cache[K comparable, V any] keycache.Cache[K, V]

// Get returns the value of a key that has not expired.
func (c *Cache[K, V]) Get(key K, now time.Time) (v V, ok bool) {
	return (*keycache.Cache[K, V])(c).Get(key, now)
}

// Put stores a value. A full cache first drops its expired keys, and then arbitrary ones until a tenth of it is free.
func (c *Cache[K, V]) Put(key K, v V, now time.Time) { (*keycache.Cache[K, V])(c).Put(key, v, now) }
