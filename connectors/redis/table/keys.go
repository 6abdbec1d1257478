package table

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/redis"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// keysTable has a key for each row. That holds a string with a format, and otherwise a hash.
type keysTable struct {
	sink        redis.SinkConfig[redis.Write]
	columns     []connector.Column // the physical ones, which both lookups and writes have in this order
	key, value  []int              // in columns
	prefix      string
	delimiter   byte
	format      *formats.Format
	schema      formats.Schema // of value
	cache       connector.LookupCache
	parallelism int
}

func newKeysTable(t *connector.Table, sink redis.SinkConfig[redis.Write]) (_ connector.Connector, err error) {
	o, fields := t.Options, t.Physical()
	k := &keysTable{
		sink: sink, prefix: o.String("key-prefix"), delimiter: o.Char("key-delimiter"), cache: o.LookupCache(),
		parallelism: int(o.Int(connector.Parallelism.Key)), value: allBut(len(fields), nil),
	}
	exceptKey := o.String("value.fields-include") == "EXCEPT_KEY"
	if o.Has("format") {
		if k.format, err = t.Format("format", ""); err != nil {
			return nil, err
		}
	}
	switch {
	case t.Def.PrimaryKey == nil:
		return nil, errors.New("the keys in Redis are made of the primary key: declare PRIMARY KEY (…) NOT ENFORCED, or set 'stream'")
	case k.delimiter == '\\':
		return nil, errors.New("'key-delimiter' must not be the backslash, which escapes it")
	case k.format != nil && (k.format.Changes || k.format.Decoder == nil || k.format.Encoder == nil):
		return nil, fmt.Errorf("the format '%s' is not for the values of keys; use one such as 'json'", k.format.Name)
	}
	for _, f := range fields {
		k.columns = append(k.columns, connector.Column{Name: f.Name, Type: f.Type})
	}
	for _, name := range t.Def.PrimaryKey.Columns {
		at := connector.IndexOf(fields, name)
		if at < 0 || fields[at].Type.IsFloating() { // 0.0 and -0.0 are equal, but differ as text
			return nil, fmt.Errorf("the primary key has %s, but takes neither computed nor floating-point columns", name)
		}
		if k.key, err = append(k.key, at), checkFields(k.columns[at:at+1]); err != nil {
			return nil, err
		}
	}
	if exceptKey {
		k.value = allBut(len(fields), k.key)
	}
	for _, i := range k.value {
		k.schema.Fields = append(k.schema.Fields, fields[i])
	}
	if k.format == nil {
		return k, checkFields(k.columns)
	}
	return k, nil
}

// appendKey appends part i of a key. Escaping keeps ('a:b', 'c') and ('a', 'b:c') apart; the last part needs none.
func (k *keysTable) appendKey(key []byte, i int, part string) []byte {
	if i == len(k.key)-1 {
		return append(key, part...)
	}
	for _, c := range []byte(part) {
		if c == k.delimiter || c == '\\' {
			key = append(key, '\\')
		}
		key = append(key, c)
	}
	return append(key, k.delimiter)
}

func (k *keysTable) Scan() (*connector.Scan, error) {
	return &connector.Scan{Lookup: k.lookup, Source: func([]connector.Column) (connectors.Source[column.Batch], error) {
		return nil, errors.New("the keys of Redis are not scanned: look them up with JOIN … FOR SYSTEM_TIME AS OF a processing time")
	}}, nil
}

func (k *keysTable) lookup(columns []connector.Column, keys []int) (plan.Lookup, error) {
	var parts []int // the place of each column of the primary key in keys
	for _, at := range k.key {
		if parts = append(parts, slices.Index(keys, at)); !slices.Contains(keys, at) {
			return nil, fmt.Errorf("a lookup in Redis needs the whole primary key: add a condition for %s", k.columns[at].Name)
		}
	}
	connect := func() (_ connector.Fetcher, err error) {
		f := &fetcher{table: k, parts: parts, fields: newFieldReader(columns, k.key)}
		if k.format != nil {
			f.values = formats.NewRows(connector.TypesOf(k.schema.Fields))
			if f.decode, err = k.format.Decoder(k.schema); err != nil {
				return nil, err
			}
		}
		f.Lookup, err = redis.NewLookup(redis.LookupConfig[redis.Stored]{
			Server: k.sink.Server, Prefix: k.prefix, Hashes: k.format == nil, Decode: func(s, v *redis.Stored) error { *v = *s; return nil },
		})
		return f, err
	}
	return connector.Lookup{Columns: columns, Keys: keys, Cache: k.cache, Connect: connect}, nil
}

type fetcher struct {
	*redis.Lookup[redis.Stored]
	table  *keysTable
	parts  []int
	fields fieldReader
	decode formats.Decoder // nil for hashes
	values *formats.Rows
}

func (f *fetcher) Fetch(keys [][]types.Value, rows *formats.Rows) error {
	var names []string
	var asked [][]types.Value
	var name []byte
	seen := map[string]bool{} // keys may differ only in columns outside of the primary key
	for _, key := range keys {
		name = name[:0]
		for i, at := range f.table.key {
			name = f.table.appendKey(name, i, text(&rows.Types[at], key[f.parts[i]]))
		}
		if s := string(name); !seen[s] {
			seen[s], names, asked = true, append(names, s), append(asked, key)
		}
	}
	found, err := f.FindAll(context.Background(), names)
	for i, stored := range found {
		if stored == nil {
			continue
		}
		if err := f.add(rows, asked[i], stored); format.IsUnavailable(err) {
			return err
		} else if err != nil {
			return connectors.Permanent(fmt.Errorf("redis: the value of %.200q: %w", stored.Key, err))
		}
	}
	return err
}

// add appends the row of a key. The columns of the primary key are those of the key, whatever the value has.
func (f *fetcher) add(rows *formats.Rows, key []types.Value, stored *redis.Stored) error {
	rows.Begin(operators.Insert)
	for i, at := range f.table.key {
		rows.SetValue(at, key[f.parts[i]])
	}
	if f.decode == nil {
		return f.fields.read(rows, stored.Fields)
	}
	f.values.Undo(0)
	if err := f.decode(append([]byte{}, stored.Value...), f.values); err != nil {
		return err
	} else if f.values.Len() != 1 {
		return fmt.Errorf("it holds %d rows, not one", f.values.Len())
	}
	for i, at := range f.table.value {
		if !slices.Contains(f.table.key, at) {
			rows.SetFrom(at, &f.values.Batch.Columns[i], 0)
		}
	}
	return f.fields.read(rows, nil)
}

func (k *keysTable) Write(w connector.Write) (*connector.Sink, error) {
	if _, err := connector.FieldsOf(w.Columns); err != nil {
		return nil, err
	}
	if w.Overwrite {
		return nil, errors.New("keys are replaced one by one; write INSERT INTO")
	}
	if _, err := k.encoder(connectors.WriterContext{}); err != nil {
		return nil, err
	}
	sink := connector.Scatter(redis.Sink(k.sink), k.encoder)
	return &connector.Sink{Sink: sink, Changelog: plan.Upserts, KeyDeletes: true, Parallelism: k.parallelism}, nil
}

func (k *keysTable) encoder(connectors.WriterContext) (_ connector.RowEncoder[redis.Write], err error) {
	var encode formats.Encoder
	if k.format != nil {
		encode, err = k.format.Encoder(k.schema)
	}
	var key []byte
	var narrow column.Batch
	room := make([]column.Column, len(k.value))
	return func(b *column.Batch, row int, w *redis.Write) (err error) {
		key = append(key[:0], k.prefix...)
		for i, at := range k.key {
			key = k.appendKey(key, i, columnText(&k.columns[at].Type, &b.Columns[at], row))
		}
		w.Key, w.Value, w.Fields, w.Unset = string(key), w.Value[:0], w.Fields[:0], w.Unset[:0]
		switch op := b.Op(row); {
		case op == operators.Delete || op == operators.UpdateBefore:
			w.Action = redis.Delete
		case encode == nil:
			w.Action = redis.SetFields
			writeFields(w, k.columns, k.value, b, row)
		case k.format.NilIsNull && b.Columns[k.value[0]].Null(row): // the format has no bytes for NULL
			w.Action = redis.Delete
		default:
			w.Action, narrow = redis.Set, *b
			connector.Narrow(&narrow, k.value, room)
			w.Value, err = encode(w.Value, &narrow, row)
		}
		return err
	}, err
}
