package operators

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// early is what took rows away that had not come yet. Such a row and what took it away come to nothing. The changes of a row come in
// order unless somebody has spread them otherwise, so that there is little in it, or nothing.
type early[T any] struct {
	n    int
	rows map[uint64][]earlyRow[T] // by the hash of their key
}

type earlyRow[T any] struct {
	val  T
	time flow.Time
}

// The sections in which they are kept.
const (
	leftEarly  = "left.early"
	rightEarly = "right.early"
)

func (e *early[T]) add(hash uint64, v *T, t flow.Time) {
	if e.rows == nil {
		e.rows = map[uint64][]earlyRow[T]{}
	}
	e.rows[hash] = append(e.rows[hash], earlyRow[T]{*v, t})
	e.n++
}

// meets reports whether v was taken away before it came, and forgets that.
func (e *early[T]) meets(hash uint64, v *T, same func(a, b *T) bool) bool {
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

// write adds a section for each key group, as those of a record store.
func (e *early[T]) write(s *state.Snapshot, ctx *Context, name string, c flow.Codec[T]) error {
	groups := map[int][]byte{}
	for _, hash := range slices.Sorted(maps.Keys(e.rows)) {
		g := flow.KeyGroup(hash, ctx.MaxParallelism)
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
		sec := ctx.Section(name, state.Keyed, recordFormat(c))
		sec.KeyGroup = g
		s.AddBytes(sec, groups[g])
	}
	return nil
}
