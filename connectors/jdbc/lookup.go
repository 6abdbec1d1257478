package jdbc

import (
	"cmp"
	"context"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// Lookup finds rows of a table by their keys.
type Lookup struct {
	Config
	Columns []types.Field
	Keys    []int // in Columns
	// CacheRows is the number of cached keys, and CacheFor how long each is cached. 0 rows disable the cache.
	CacheRows int
	CacheFor  time.Duration
	// CacheIdle expires a key that was not used for that long; 0 for no limit. With it, a CacheFor of 0 is no limit either.
	CacheIdle time.Duration
	// RetryMissing keeps keys without rows out of the cache.
	RetryMissing bool
	Now          func() time.Time
}

// Conn is an open Lookup. It is not safe for concurrent use.
type Conn struct {
	lookup *Lookup
	finder database.Finder[column.Batch]
	keys   []types.Type
	none   column.Batch // the result for a key without rows
	cache  database.Cache[string, column.Batch]
}

// Open returns a Conn, which connects when the first key is looked up.
func (l *Lookup) Open() (*Conn, error) {
	db, err := l.open()
	if err != nil {
		return nil, err
	}
	c := &Conn{lookup: l, none: formats.NewRows(typesOf(l.Columns)).Take()}
	if l.CacheFor > 0 || l.CacheIdle > 0 {
		c.cache = database.Cache[string, column.Batch]{Size: l.CacheRows, AfterWrite: l.CacheFor, AfterAccess: l.CacheIdle}
	}
	for _, k := range l.Keys {
		c.keys = append(c.keys, l.Columns[k].Type)
	}
	c.finder = database.Finder[column.Batch]{
		DB: db, Table: l.Table,
		Select: func() (_ string, keys []string) {
			for _, k := range l.Keys {
				keys = append(keys, db.Names(l.Columns[k].Name))
			}
			return selected(db, l.Columns), keys
		},
		NewDecoder: func() database.Decoder[column.Batch] { return newDecoder(l.Columns, nil) },
	}
	return c, nil
}

// Close closes the connection.
func (c *Conn) Close() error { return c.finder.DB.Close() }

// Find calls found with the matching rows for each selected row of keys, in order.
func (c *Conn) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	places := make([]int, len(c.keys))
	for i := range places {
		places[i] = i
	}
	now, answers := c.lookup.Now(), map[string]column.Batch{}
	var names, missing []string
	var asked [][]any
	for _, i := range keys.Selected() {
		name := string(keys.AppendKey(nil, c.keys, places, int(i)))
		names = append(names, name)
		if _, seen := answers[name]; seen {
			continue
		}
		var ok bool
		if answers[name], ok = c.cache.Get(name, now); !ok {
			missing, asked = append(missing, name), append(asked, c.lookup.arguments(c.keys, keys.Values(c.keys, int(i))))
		}
	}
	batches, err := c.finder.Find(context.Background(), asked)
	if err != nil {
		return err
	}
	now = c.lookup.Now()
	for i, b := range batches {
		if answers[missing[i]] = *cmp.Or(b, &c.none); b != nil || !c.lookup.RetryMissing {
			c.cache.Put(missing[i], answers[missing[i]], now)
		}
	}
	for n, i := range keys.Selected() {
		found(int(i), new(answers[names[n]]))
	}
	return nil
}
