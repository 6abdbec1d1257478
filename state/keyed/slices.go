package keyed

import (
	"fmt"
	"iter"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// SlicesSpec describes Slices. In a snapshot each table has a header, which says what slice it is.
type SlicesSpec struct {
	Name, Format string
	Keys         *state.KeyLayout
	Value        state.ValueLayout
	HeaderBytes  int
	// Live lists the tables in use with their headers, for a snapshot.
	Live iter.Seq2[[]byte, *state.RawTable]
	// Restored returns the table for a header that some key groups have in the restored snapshot. It may call Slices.New.
	Restored func(header []byte, groups flow.KeyGroupRange) (*state.RawTable, error)
}

// Slices is one state that consists of a table for each slice of time. Tables are freed as a whole, and used again.
type Slices struct {
	store *Store
	spec  SlicesSpec
	free  []*state.RawTable

	// How far Merge has come.
	merged *state.RawTable // the values of one key group
	group  int             // its number among those of the subtask
	ready  bool            // merged is complete
}

// keptTables is how many empty tables are kept for slices and windows to come. In the steady state one comes for one that goes.
const keptTables = 4

// reuses reports whether an empty table is kept beside free others. A table on the disk is always kept, because its number there is never given back.
func (s *Store) reuses(free int) bool { return free < keptTables || s.cfg.Cold != nil }

// Open opens the slices in a Store. They must not be copied afterwards.
func (c *Slices) Open(s *Store, spec SlicesSpec) error {
	*c = Slices{store: s, spec: spec}
	cfg, sec := &s.cfg, s.section(spec.Name, state.Keyed, spec.Format)
	s.OnSnapshot(func(snap *state.Snapshot) {
		for header, t := range spec.Live {
			t.SnapshotBehind(snap, sec, header, cfg.MaxGroups)
		}
	})
	stored, rest := cfg.Cold.Adoptable(cfg.Restore, state.RowsSpec(sec, cfg.Groups, cfg.MaxGroups))
	for _, runs := range stored {
		t, err := c.restored(runs.Head, runs.Groups)
		if err == nil {
			err = t.Adopt(runs)
		}
		if err != nil {
			return err
		}
	}
	return rest.Keyed(cfg.Operator, spec.Name, spec.Format, cfg.Groups, func(group int, body []byte) error {
		t, err := c.restored(body, flow.KeyGroupRange{From: group, To: group + 1})
		if err != nil {
			return err
		}
		return t.Load(body[spec.HeaderBytes:])
	})
}

func (c *Slices) restored(body []byte, groups flow.KeyGroupRange) (*state.RawTable, error) {
	if len(body) < c.spec.HeaderBytes {
		return nil, fmt.Errorf("%w: %d bytes are too short for a slice", state.ErrDamaged, len(body))
	}
	return c.spec.Restored(body[:c.spec.HeaderBytes], groups)
}

// New returns an empty table, whose scans have no fixed order. It is expected to get as many keys as like, which may be nil.
func (c *Slices) New(like *state.RawTable) (t *state.RawTable) {
	if n := len(c.free); n > 0 {
		t, c.free = c.free[n-1], c.free[:n-1]
		return t
	}
	if c.store.cfg.Cold != nil {
		return c.store.newRows(c.spec.Name, c.spec.Keys, c.spec.Value)
	}
	if t = state.NewLooseRawTable(c.spec.Keys, c.spec.Value); like != nil {
		t.Reserve(like.Len())
	}
	return t
}

// Free deletes all keys of a table, and takes it back.
func (c *Slices) Free(t *state.RawTable) {
	if t.Reset(); c.store.reuses(len(c.free)) {
		c.free = append(c.free, t)
	}
}

// Merge merges tables by key with the memory of one key group. It is for a Store that is Budgeted, whose tables are cut into key groups.
//
// merge takes v into acc, which is zero if first. visit is given the result for one key group after the other. If it returns false, so does
// Merge, and the next call goes on with the same result.
func (c *Slices) Merge(tables iter.Seq[*state.RawTable], merge func(acc, v unsafe.Pointer, first bool), visit func(merged *state.RawTable) bool) (done bool) {
	if c.merged == nil {
		c.merged = state.NewRawTable(c.spec.Keys, c.spec.Value)
	}
	take := func(k, v unsafe.Pointer) {
		acc, first := c.merged.Upsert(c.spec.Keys.Hash(k), k)
		merge(acc, v, first)
	}
	for groups := c.store.cfg.Groups; c.group < groups.Len(); c.group++ {
		if !c.ready {
			for t := range tables {
				t.ReadGroup(groups.From+c.group, take)
			}
			c.ready = true
		}
		if !visit(c.merged) {
			return false
		}
		c.merged.Reset()
		c.ready = false
	}
	c.group = 0
	return true
}
