package exec

import (
	"encoding/binary"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// textKey is the key of all keyed state here: the packed key columns.
var textKey = func() codec.Key[string] {
	k, err := codec.KeyFor[string]()
	if err != nil {
		panic(err)
	}
	return k
}()

// table is keyed state of an operator: one V for each packed key, in the order in which keys came.
type table[V any] struct {
	*state.Table[string, V]
	name string
	// prefetch, if it is set, reads the memory that some values point to before due visits them, so that the cache misses overlap.
	prefetch func(values []*V)

	// Of the last call of all.
	keys   []string
	hashes []uint64
	values []*V
	unused []int
}

// openTable makes a table, with what was restored.
func openTable[V any](ctx *operators.Context, name string, c flow.Codec[V]) (*table[V], error) {
	t, err := keyed.OpenTable(ctx.State(), name, textKey, c)
	return &table[V]{Table: t, name: name}, err
}

// at is the value of a key, made if it is not there. key is copied then.
func (t *table[V]) at(key string) (v *V, fresh bool) {
	h := flow.HashString(key)
	return t.Upsert(h, &key)
}

// all are the values of many keys, made where they are not there. They may be written to until the next call on the table.
func (t *table[V]) all(keys []string, hashes []uint64) []*V {
	t.keys, t.hashes, t.values = keys, hashes, sized(t.values, len(keys))
	t.UpsertBatch(hashes, keys, t.values)
	return t.values
}

// readAhead prepares a call of at for each row of b. The keys are the given columns, in a form.
func (t *table[V]) readAhead(b *column.Batch, form Form, columns []int) {
	if rows := rowsOf(b); len(rows) > 1 {
		state.ReadAhead(t.Rows, len(rows), func(i int) string { return string(form.Append(nil, b, columns, int(rows[i]))) })
	}
}

// sweep deletes those keys of the last call of all whose values are empty now.
func (t *table[V]) sweep(empty func(v *V) bool) {
	t.unused = t.unused[:0]
	for k, v := range t.values {
		if empty(v) {
			t.unused = append(t.unused, k)
		}
	}
	clear(t.values)
	for _, k := range t.unused {
		t.Delete(t.hashes[k], &t.keys[k])
	}
}

// due visits the keys of an agenda whose time has come by now, but for those that are empty, and deletes those that are empty afterwards.
// It returns false when it pauses.
func (t *table[V]) due(ctx *operators.Context, a *agenda, now flow.Time, empty func(v *V) bool, visit func(at flow.Time, key string, v *V)) (done bool) {
	visited := 0
	for a.take(now) {
		values := t.all(a.keys, a.hashes)
		if t.prefetch != nil {
			t.prefetch(values)
		}
		for k, v := range values {
			if !empty(v) {
				visit(a.times[k], a.keys[k], v)
			}
		}
		visited += len(a.keys)
		if t.sweep(empty); pauses(ctx, visited) {
			return false
		}
	}
	return true
}

// pauses reports whether an operator that has visited so many keys in one call should return: its outputs are full, or state has to be trimmed.
func pauses(ctx *operators.Context, visited int) bool {
	return ctx.Task.Full() || ctx.State().NeedsTrim(visited)
}

// find is the value of a key to read, nil for none.
func (t *table[V]) find(key string) *V { return t.Get(flow.HashString(key), &key) }

func (t *table[V]) drop(key string) { t.Delete(flow.HashString(key), &key) }

// each visits all.
func (t *table[V]) each(visit func(key string, v *V)) {
	for at, done := 0, false; !done; {
		at, done = t.Read(at, 1<<16, func(k *string, v *V) bool { visit(*k, v); return true })
	}
}

// snapshot adds the state of the operator to a snapshot, with the description that the operator's output was given.
func (t *table[V]) snapshot(s *state.Snapshot, ctx *operators.Context, out *Out) error {
	if out.description != nil && ctx.State().MayHaveKeys(t.Rows) {
		s.AddBytes(ctx.Section(descriptionState, state.Task, descriptionFormat), out.description)
	}
	return ctx.State().Snapshot(s)
}

// coding writes and reads values by two functions.
type coding[V any] struct {
	name   string
	append func(buf []byte, v *V) []byte
	read   func(d *decoder, v *V)
}

// Append implements flow.Codec.
func (c coding[V]) Append(buf []byte, v *V) ([]byte, error) { return c.append(buf, v), nil }

// Read implements flow.Codec.
func (c coding[V]) Read(buf []byte, v *V) ([]byte, error) {
	d := decoder{buf: buf}
	c.read(&d, v)
	if d.bad {
		return buf, state.ErrDamaged
	}
	return d.buf, nil
}

// Fingerprint implements flow.Codec.
func (c coding[V]) Fingerprint() string { return c.name }

// decoder reads what the append functions below have written. bad is set when something does not parse; what is read then is zero.
type decoder struct {
	buf []byte
	bad bool
}

func (d *decoder) int() int64 {
	v, w := binary.Varint(d.buf)
	if w <= 0 {
		d.bad, d.buf = true, nil
		return 0
	}
	d.buf = d.buf[w:]
	return v
}

// count reads the number of things that take a byte at least.
func (d *decoder) count() int {
	n := d.int()
	if n < 0 || n > int64(len(d.buf)) {
		d.bad, d.buf = true, nil
		return 0
	}
	return int(n)
}

func (d *decoder) text() string { return string(d.bytes()) }

func (d *decoder) bytes() []byte {
	n := d.count()
	b := d.buf[:n:n]
	d.buf = d.buf[n:]
	return b
}

func appendInt(buf []byte, v int64) []byte { return binary.AppendVarint(buf, v) }

func appendText(buf []byte, s string) []byte {
	return append(binary.AppendVarint(buf, int64(len(s))), s...)
}

// rest is what was not read, or an error.
func (d *decoder) rest() ([]byte, error) {
	if d.bad {
		return nil, state.ErrDamaged
	}
	return d.buf, nil
}
