package opstate

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// PackedKey is the key of all keyed state here: the packed key columns.
var PackedKey = func() codec.Key[string] {
	k, err := codec.KeyFor[string]()
	if err != nil {
		panic(err)
	}
	return k
}()

// Table is keyed state of an operator: one V for each packed key, in the order in which keys came.
type Table[V any] struct {
	*state.Table[string, V]
	Name string
	// Prefetch, if it is set, reads the memory that some values point to before due visits them, so that the cache misses overlap.
	Prefetch func(values []*V)

	// Of the last call of all.
	keys   []string
	hashes []uint64
	values []*V
	unused []int
}

// OpenTable makes a table, with what was restored.
func OpenTable[V any](ctx *operators.Context, name string, c flow.Codec[V]) (*Table[V], error) {
	t, err := keyed.OpenTable(ctx.State(), name, PackedKey, c)
	return &Table[V]{Table: t, Name: name}, err
}

// GetOrCreate is the value of a key, made if it is not there. key is copied then.
func (t *Table[V]) GetOrCreate(key string) (v *V, fresh bool) {
	h := flow.HashString(key)
	return t.Upsert(h, &key)
}

// GetOrCreateAll are the values of many keys, made where they are not there. They may be written to until the next call on the table.
func (t *Table[V]) GetOrCreateAll(keys []string, hashes []uint64) []*V {
	t.keys, t.hashes, t.values = keys, hashes, rowdata.Resize(t.values, len(keys))
	t.UpsertBatch(hashes, keys, t.values)
	return t.values
}

// ReadAhead prepares a call of at for each row of b. The keys are the given columns, in a form.
func (t *Table[V]) ReadAhead(b *column.Batch, form rowdata.Form, columns []int) {
	if rows := rowdata.RowsOf(b); len(rows) > 1 {
		state.ReadAhead(t.Rows, len(rows), func(i int) string { return string(form.Append(nil, b, columns, int(rows[i]))) })
	}
}

// RemoveEmpty deletes those keys of the last call of all whose values are empty now.
func (t *Table[V]) RemoveEmpty(empty func(v *V) bool) {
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

// FireTimers visits the keys of an agenda whose time has come by now, but for those that are empty, and deletes those that are empty afterwards.
// It returns false when it pauses.
func (t *Table[V]) FireTimers(ctx *operators.Context, a *Timers, now flow.Time, empty func(v *V) bool, visit func(at flow.Time, key string, v *V)) (done bool) {
	visited := 0
	for a.takeDue(now) {
		values := t.GetOrCreateAll(a.keys, a.hashes)
		if t.Prefetch != nil {
			t.Prefetch(values)
		}
		for k, v := range values {
			if !empty(v) {
				visit(a.times[k], a.keys[k], v)
			}
		}
		visited += len(a.keys)
		t.RemoveEmpty(empty)
		if shouldPause(ctx, visited) {
			return false
		}
	}
	return true
}

// shouldPause reports whether an operator that has visited so many keys in one call should return: its outputs are full, or state has to be trimmed.
func shouldPause(ctx *operators.Context, visited int) bool {
	return ctx.Task.Full() || ctx.State().NeedsTrim(visited)
}

// Find is the value of a key to read, nil for none.
func (t *Table[V]) Find(key string) *V { return t.Get(flow.HashString(key), &key) }

func (t *Table[V]) Remove(key string) { t.Delete(flow.HashString(key), &key) }

// ForEach visits all.
func (t *Table[V]) ForEach(visit func(key string, v *V)) {
	for at, done := 0, false; !done; {
		at, done = t.Read(at, 1<<16, func(k *string, v *V) bool { visit(*k, v); return true })
	}
}

// AddToSnapshot adds the state of the operator to a snapshot, with the description that the operator's output was given.
func (t *Table[V]) AddToSnapshot(s *state.Snapshot, ctx *operators.Context, out *exec.Out) error {
	if out.Description != nil && ctx.State().MayHaveKeys(t.Rows) {
		s.AddBytes(ctx.Section(exec.DescriptionState, state.Task, exec.DescriptionFormat), out.Description)
	}
	return ctx.State().Snapshot(s)
}

// Codec writes and reads values by two functions.
type Codec[V any] struct {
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
