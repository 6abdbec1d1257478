package opstate

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// PackedKey is the key codec of all keyed state of SQL operators. A key is a packed row of the key columns.
var PackedKey = func() codec.Key[string] {
	k, err := codec.KeyFor[string]()
	if err != nil {
		panic(err)
	}
	return k
}()

// Table is the keyed state of an operator: one V for each packed key, in insertion order.
type Table[V any] struct {
	*state.Table[string, V]
	Name string
	// Prefetch prefetches what a value points to, some keys before FireTimers visits it. PrefetchMore is called a little
	// later, and can follow the pointers in that memory. Both may be nil.
	Prefetch, PrefetchMore func(v *V)

	// The arguments and the result of the last call of GetOrCreateAll.
	keys      []string
	hashes    []uint64
	values    []*V
	emptyKeys []int // scratch memory of RemoveEmpty
}

// OpenTable opens a table, with its restored entries.
func OpenTable[V any](ctx *operators.Context, name string, c flow.Codec[V]) (*Table[V], error) {
	t, err := keyed.OpenTable(ctx.State(), name, PackedKey, c)
	return &Table[V]{Table: t, Name: name}, err
}

// GetOrCreate returns the value of a key. If there is none, it inserts the zero V under a copy of key, and sets fresh.
func (t *Table[V]) GetOrCreate(key string) (v *V, fresh bool) {
	h := flow.HashString(key)
	return t.Upsert(h, &key)
}

// Find returns the value of a key for reading, or nil.
func (t *Table[V]) Find(key string) *V { return t.Get(flow.HashString(key), &key) }

// Remove deletes a key.
func (t *Table[V]) Remove(key string) { t.Delete(flow.HashString(key), &key) }

// ForEach visits all entries, for reading.
func (t *Table[V]) ForEach(visit func(key string, v *V)) {
	const entriesPerRead = 1 << 16
	for at, done := 0, false; !done; {
		at, done = t.Read(at, entriesPerRead, func(k *string, v *V) bool { visit(*k, v); return true })
	}
}

// GetOrCreateAll is GetOrCreate for many keys. The values may be modified until the next call on the table.
func (t *Table[V]) GetOrCreateAll(keys []string, hashes []uint64) []*V {
	t.keys, t.hashes, t.values = keys, hashes, rowdata.Resize(t.values, len(keys))
	t.UpsertBatch(hashes, keys, t.values)
	const cacheLine = 64
	if unsafe.Sizeof(*t.values[0]) > cacheLine { // the table has loaded only both ends of a value
		for _, v := range t.values {
			prefetch.Value(v)
		}
	}
	return t.values
}

// ReadAhead starts to load the entries for the rows of b from disk, for the calls of GetOrCreate that follow. columns
// are the key columns, and form has their physical types.
func (t *Table[V]) ReadAhead(b *column.Batch, form rowdata.Form, columns []int) {
	if rows := rowdata.RowsOf(b); len(rows) > 1 {
		state.ReadAhead(t.Rows, len(rows), func(i int) string { return string(form.Append(nil, b, columns, int(rows[i]))) })
	}
}

// RemoveEmpty removes those keys of the last call of GetOrCreateAll whose values are now empty.
func (t *Table[V]) RemoveEmpty(empty func(v *V) bool) {
	t.emptyKeys = t.emptyKeys[:0]
	for k, v := range t.values {
		if empty(v) {
			t.emptyKeys = append(t.emptyKeys, k)
		}
	}
	clear(t.values)
	for _, k := range t.emptyKeys {
		t.Delete(t.hashes[k], &t.keys[k])
	}
}

// FireTimers calls visit for each timer that is due at now, unless the value of its key is empty. It removes the keys
// that are empty afterwards. It returns false if it has paused before the last timer, and must then be called again.
func (t *Table[V]) FireTimers(
	ctx *operators.Context, timers *Timers, now flow.Time, empty func(v *V) bool, visit func(at flow.Time, key string, v *V),
) (done bool) {
	visited := 0
	for timers.takeDue(now) { // puts the next due keys in timers.keys, with their hashes and times
		// Timers cannot be deleted, so a key may be gone. It is then created empty, skipped, and removed again below.
		values := t.GetOrCreateAll(timers.keys, timers.hashes)
		for k := -2 * prefetchDistance; k < 0; k++ {
			t.prefetchAfter(k)
		}
		timers.visiting = timers.Lookahead > 0
		for k := 0; k < len(values); k++ {
			t.prefetchAfter(k)
			if !empty(values[k]) {
				visit(timers.times[k], timers.keys[k], values[k])
			}
			if len(timers.early) > 0 {
				values = t.insertEarly(timers, k)
			}
		}
		timers.visiting = false
		visited += len(timers.keys)
		t.RemoveEmpty(empty)
		if shouldPause(ctx, visited) {
			return false
		}
	}
	return true
}

// prefetchDistance is how many visits take about as long as a cache miss.
const prefetchDistance = 4

// prefetchAfter prefetches for the keys that are visited soon after key k, so that their memory arrives during visits.
func (t *Table[V]) prefetchAfter(k int) {
	if i := k + 2*prefetchDistance; t.Prefetch != nil && i < len(t.values) {
		t.Prefetch(t.values[i])
	}
	if i := k + prefetchDistance; t.PrefetchMore != nil && i >= 0 && i < len(t.values) {
		t.PrefetchMore(t.values[i])
	}
}

// insertEarly adds the timers that the visit of key k has set to the keys that are still to be visited, after those
// with the same time. It returns the values of all keys.
func (t *Table[V]) insertEarly(timers *Timers, k int) []*V {
	for _, due := range timers.early {
		at := k + 1
		for at < len(timers.times) && timers.times[at] <= due {
			at++
		}
		timers.times = slices.Insert(timers.times, at, due)
		timers.keys = slices.Insert(timers.keys, at, timers.keys[k])
		timers.hashes = slices.Insert(timers.hashes, at, timers.hashes[k])
		t.values = slices.Insert(t.values, at, t.values[k])
	}
	timers.early, t.keys, t.hashes = timers.early[:0], timers.keys, timers.hashes
	return t.values
}

// shouldPause reports whether an operator that has visited this many keys in one call should return, because its
// outputs are full or its state must be trimmed.
func shouldPause(ctx *operators.Context, visited int) bool {
	return ctx.Task.Full() || ctx.State().NeedsTrim(visited)
}

// AddToSnapshot adds all keyed state of the operator to a snapshot. It also adds out.Description, which names the
// columns of that state so that tools can print it without the query.
func (t *Table[V]) AddToSnapshot(s *state.Snapshot, ctx *operators.Context, out *exec.Out) error {
	if out.Description != nil && ctx.State().MayHaveKeys(t.Rows) {
		s.AddBytes(ctx.Section(exec.DescriptionState, state.Task, exec.DescriptionFormat), out.Description)
	}
	return ctx.State().Snapshot(s)
}

// Codec is a flow.Codec made of two functions.
type Codec[V any] struct {
	// Name is the fingerprint. A restore refuses state that was written under another one.
	Name   string
	Encode func(buf []byte, v *V) []byte
	Decode func(d *rowdata.Decoder, v *V)
}

// Append implements flow.Codec.
func (c Codec[V]) Append(buf []byte, v *V) ([]byte, error) { return c.Encode(buf, v), nil }

// Read implements flow.Codec.
func (c Codec[V]) Read(buf []byte, v *V) ([]byte, error) {
	d := rowdata.Decoder{Buf: buf}
	c.Decode(&d, v)
	if d.Damaged {
		return buf, state.ErrDamaged
	}
	return d.Buf, nil
}

// Fingerprint implements flow.Codec.
func (c Codec[V]) Fingerprint() string { return c.Name }
