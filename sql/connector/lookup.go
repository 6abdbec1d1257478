package connector

import (
	"slices"
	"time"

	"github.com/weirstream/weir/internal/keycache"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// LookupOptions are the options that Options.LookupCache reads.
var LookupOptions = []Option{
	{Key: "lookup.cache", Choices: []string{"NONE", "PARTIAL"}, Default: "NONE", Description: "Whether lookup joins cache rows."},
	{Key: "lookup.partial-cache.max-rows", Type: Int, Min: 1, Default: "10000", Description: "Size of the cache."},
	{Key: "lookup.partial-cache.expire-after-write", Type: Duration, Default: "1 min", Description: "How long a row is cached."},
	{Key: "lookup.partial-cache.expire-after-access", Type: Duration, Description: "How long an unused row is cached."},
	{Key: "lookup.partial-cache.cache-missing-key", Type: Bool, Default: "true", Description: "Whether a key without rows is cached."},
	{Key: "lookup.cache.caching-missing-key", Type: Bool, Default: "true", Description: "The same, as before Flink 1.16."},
	{Key: "lookup.cache.max-rows", Type: Int, Min: -1, Description: "Size of the cache, as before Flink 1.16."},
	{Key: "lookup.cache.ttl", Type: Duration, Default: "1 min", Description: "How long a row is cached, as before Flink 1.16."},
}

// LookupCache configures the cache of a lookup join.
type LookupCache struct {
	// Keys is the size of the cache; 0 or less disables it.
	Keys int
	// AfterWrite and AfterAccess expire a key that long after it was fetched, and after its last use. 0 is no limit, but
	// nothing is cached if both are 0.
	AfterWrite, AfterAccess time.Duration
	// RetryMissing keeps keys without rows out of the cache.
	RetryMissing bool
}

// LookupCache reads LookupOptions.
func (o *Options) LookupCache() LookupCache {
	c := LookupCache{RetryMissing: !o.Bool(o.Either("lookup.partial-cache.cache-missing-key", "lookup.cache.caching-missing-key"))}
	if o.String("lookup.cache") != "PARTIAL" { // the options of Flink before 1.16
		c.Keys, c.AfterWrite = int(o.Int("lookup.cache.max-rows")), o.Duration("lookup.cache.ttl")
		return c
	}
	c.Keys, c.AfterWrite = int(o.Int("lookup.partial-cache.max-rows")), o.Duration("lookup.partial-cache.expire-after-write")
	c.AfterAccess = o.Duration("lookup.partial-cache.expire-after-access")
	if c.AfterAccess > 0 && !o.Has("lookup.partial-cache.expire-after-write") {
		c.AfterWrite = 0
	}
	return c
}

// keysPerFetch is the most keys in one call of Fetcher.Fetch.
const keysPerFetch = 512

// Fetcher reads rows by key for one subtask.
type Fetcher interface {
	// Fetch appends the rows of some distinct keys to rows, in any order and each once. A key has a value for each key
	// column, and none is NULL. Rows that match no key are dropped, so Fetch may use just a part of the key.
	Fetch(keys [][]types.Value, rows *formats.Rows) error
	Close() error
}

// Lookup is a result for Scan.Lookup. It caches rows, and fetches the keys of a batch together.
type Lookup struct {
	// Columns and Keys are the arguments of Scan.Lookup.
	Columns []Column
	Keys    []int
	Cache   LookupCache
	// Connect is called once by each subtask.
	Connect func() (Fetcher, error)
}

// Open implements plan.Lookup.
func (l Lookup) Open() (plan.LookupConn, error) {
	fetcher, err := l.Connect()
	if err != nil {
		return nil, err
	}
	c := &lookupConn{Fetcher: fetcher, spec: l, rows: formats.NewRows(ColumnTypes(l.Columns))}
	c.forms, c.none = column.Forms(c.rows.Types), c.rows.Take()
	for i, k := range l.Keys {
		c.keyTypes, c.places = append(c.keyTypes, l.Columns[k].Type), append(c.places, i)
	}
	if l.Cache.AfterWrite > 0 || l.Cache.AfterAccess > 0 {
		c.cache = keycache.Cache[string, *column.Batch]{Size: l.Cache.Keys, AfterWrite: l.Cache.AfterWrite, AfterAccess: l.Cache.AfterAccess}
	}
	return c, nil
}

type lookupConn struct {
	Fetcher
	spec     Lookup
	keyTypes []types.Type
	places   []int // of the key's columns in a batch of keys
	forms    []types.Physical
	rows     *formats.Rows
	none     column.Batch // the result for a key without rows
	cache    keycache.Cache[string, *column.Batch]
	buf      []byte
}

func (c *lookupConn) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	for some := range slices.Chunk(keys.Selected(), keysPerFetch) {
		now, answers := time.Now(), make([]*column.Batch, len(some))
		missing := make(map[string]*column.Batch, len(some))
		var asked [][]types.Value
		for n, i := range some {
			c.buf = keys.AppendKey(c.buf[:0], c.keyTypes, c.places, int(i))
			name, ok := string(c.buf), false
			if answers[n], ok = c.cache.Get(name, now); ok {
				continue
			}
			if answers[n], ok = missing[name]; ok {
				continue
			}
			answers[n] = new(c.none)
			if values := keys.Values(c.keyTypes, int(i)); !slices.Contains(values, nil) {
				missing[name], asked = answers[n], append(asked, values)
			}
		}
		if err := c.fetch(asked, missing); err != nil {
			return err
		}
		for n, i := range some {
			found(int(i), answers[n])
		}
	}
	return nil
}

// fetch fills in the batch of each missing key, and caches it.
func (c *lookupConn) fetch(keys [][]types.Value, missing map[string]*column.Batch) error {
	if len(keys) == 0 {
		return nil
	}
	err := c.Fetch(keys, c.rows)
	all := c.rows.Take()
	if err != nil {
		return err
	}
	for i := range all.N {
		c.buf = all.AppendKey(c.buf[:0], c.rows.Types, c.spec.Keys, i)
		if b := missing[string(c.buf)]; b != nil {
			b.Columns, b.N, b.Rows = all.Columns, all.N, append(b.Rows, int32(i))
		}
	}
	if c.cache.Size <= 0 {
		return nil
	}
	now := time.Now()
	for name, b := range missing {
		if b.N > 0 {
			own := new(column.Batch) // so that the cache does not keep the rows of other keys alive
			own.Gather(c.forms, &all, b.Rows)
			c.cache.Put(name, own, now)
		} else if !c.spec.Cache.RetryMissing {
			c.cache.Put(name, b, now)
		}
	}
	return nil
}
