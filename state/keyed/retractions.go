package keyed

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// Retractions keeps retractions that came before their record. The two cancel each other. The changes of a record come in order unless the
// job has spread them otherwise, so there are few or none, and they stay in memory.
type Retractions[T any] struct {
	n    int
	rows map[uint64][]earlyRow[T] // by the hash of their key
}

type earlyRow[T any] struct {
	val  T
	time flow.Time
}

// OpenRetractions opens the early retractions of a side, which must be open in Records.
func (s *Side[K, T]) OpenRetractions() (*Retractions[T], error) {
	e, name := new(Retractions[T]), s.Name+".early"
	store, hash := s.records.index.store, s.hasher(s.records.index.typ)
	store.parts = append(store.parts, func(snap *state.Snapshot) error { return e.write(snap, store, name, s.Codec) })
	return e, readRecords(store, store.cfg.Restore, name, s.Codec, func(v *T, t flow.Time) { e.Add(hash(v), v, t) })
}

// Add keeps a copy of a retraction. hash is that of its key.
func (e *Retractions[T]) Add(hash uint64, v *T, t flow.Time) {
	if e.rows == nil {
		e.rows = map[uint64][]earlyRow[T]{}
	}
	e.rows[hash] = append(e.rows[hash], earlyRow[T]{*v, t})
	e.n++
}

// Meets reports whether v was taken away before it came, and forgets that.
func (e *Retractions[T]) Meets(hash uint64, v *T, same func(a, b *T) bool) bool {
	if e.n == 0 {
		return false
	}
	rows := e.rows[hash]
	i := slices.IndexFunc(rows, func(r earlyRow[T]) bool { return same(&r.val, v) })
	if i < 0 {
		return false
	}
	e.n--
	if e.rows[hash] = slices.Delete(rows, i, i+1); len(rows) == 1 {
		delete(e.rows, hash)
	}
	return true
}

// write adds a section for each key group, as those of a pool.
func (e *Retractions[T]) write(s *state.Snapshot, store *Store, name string, c flow.Codec[T]) error {
	groups := map[int][]byte{}
	for _, hash := range slices.Sorted(maps.Keys(e.rows)) {
		g := flow.KeyGroup(hash, store.cfg.MaxGroups)
		for i := range e.rows[hash] {
			r := &e.rows[hash][i]
			b, err := c.Append(binary.AppendVarint(groups[g], int64(r.time)), &r.val)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			groups[g] = b
		}
	}
	for _, g := range slices.Sorted(maps.Keys(groups)) {
		sec := store.section(name, state.Keyed, recordFormat(c))
		sec.KeyGroup = g
		s.AddBytes(sec, groups[g])
	}
	return nil
}
