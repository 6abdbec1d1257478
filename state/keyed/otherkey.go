package keyed

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// A snapshot has records without their keys, so a restore files them by the key function that the job has now. If that function has changed,
// a record may belong to another subtask, or lie in adopted runs under its old key. No look-up would find it, so the job fails instead.

var errOtherKey = fmt.Errorf("%w: the key function gives a stored record a different key from the one it was stored under\n"+
	"go back to the old function, or give the step another UID and drop its state with --allow-non-restored-state", state.ErrOtherType)

// noteRestored is told the hash of the key of each record that a restore decodes.
func (s *Store) noteRestored(hash uint64) {
	s.stray = s.stray || !s.cfg.Groups.Contains(flow.KeyGroup(hash, s.cfg.MaxGroups))
}

// strayError reports whether a restored record has the key of another subtask.
func (s *Store) strayError() error {
	if s.stray {
		return fmt.Errorf("operator %q: %w", s.cfg.Operator, errOtherKey)
	}
	return nil
}

// adopt takes the subtask's key groups of a stored table.
func (c *recordTable[K]) adopt(runs *state.StoredTable) error {
	c.adopted = true
	return c.space.Adopt(runs, c.store.cfg.Groups)
}

// checkAdopted loads some keys of adopted runs, once, before the first look-up. Keys are in the order of their hashes, so the first ones are a random sample.
// The others are checked when they are loaded.
func (c *recordTable[K]) checkAdopted() {
	if !c.adopted || c.checked {
		return
	}
	const sampleBytes = 16 << 10 // some hundred small records
	c.checked = true
	size := 0
	c.space.Scan(nil, func(key, value []byte) (bool, error) {
		var e Entry
		c.must(c.load(&e, binary.BigEndian.Uint64(key), bytes.Clone(value)))
		for i, s := range c.sides {
			s.RemoveAll(e.side(i))
		}
		size += len(key) + len(value)
		return size < sampleBytes, nil
	})
}

// hashOf is the hash of k. It allocates nothing.
func (c *recordTable[K]) hashOf(k K) uint64 {
	c.hashed = k
	return c.typ.Hash(&c.hashed)
}
