package state

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file reads the incremental checkpoints of the first kind, which are not written any more. Their file has, for each state, the entries that had
// changed, and sections of kind Changed: the hashes of all keys that were changed or deleted. Of older files these keys do not count.

// Hashes are those of some keys, ascending.
type Hashes []uint64

// Has reports whether hash is among h.
func (h Hashes) Has(hash uint64) bool {
	if len(h) == 0 {
		return false
	}
	_, ok := slices.BinarySearch(h, hash)
	return ok
}

// of is the part of h in a key group, of max.
func (h Hashes) of(group, max int) Hashes {
	from := func(g int) int {
		i, _ := slices.BinarySearchFunc(h, g, func(hash uint64, g int) int { return cmp.Compare(flow.KeyGroup(hash, max), g) })
		return i
	}
	return h[from(group):from(group+1)]
}

// with is h and other together.
func (h Hashes) with(other Hashes) Hashes {
	if len(h) == 0 || len(other) == 0 {
		return append(h[:len(h):len(h)], other...)
	}
	all := make(Hashes, 0, len(h)+len(other))
	for len(h) > 0 && len(other) > 0 {
		next := min(h[0], other[0])
		all = append(all, next)
		if h[0] == next {
			h = h[1:]
		}
		if other[0] == next {
			other = other[1:]
		}
	}
	return append(append(all, h...), other...)
}

// Entries is Each for the entries of a keyed state, which are partly in older files. Of a body those entries do not count whose keys have hashes in
// changed: a newer file has them, or they were deleted.
func (f *SnapshotFile) Entries(operator, name string, want func(group int) bool, read func(s Section, body []byte, changed Hashes) error) error {
	return f.layers(operator, name, want, func(f *SnapshotFile, changed Hashes) error {
		return f.Each(operator, name, func(s Section) bool { return s.Kind == Keyed && want(s.KeyGroup) },
			func(s Section, body []byte) error { return read(s, body, changed) })
	})
}

// layers visits the files that have entries of a state, the newest first, each with the hashes of the keys that do not count in it.
func (f *SnapshotFile) layers(operator, name string, want func(group int) bool, visit func(f *SnapshotFile, changed Hashes) error) error {
	var changed Hashes
	for older := f.older; ; older = older[1:] {
		err := visit(f, changed)
		if err != nil || !f.Builds(operator, name) {
			return err
		}
		if len(older) == 0 {
			return f.damaged("it has only the changes of state %q, and refers to no older file", name)
		}
		newer, err := f.changed(operator, name, want)
		if err != nil {
			return err
		}
		changed, f = changed.with(newer), older[0]
	}
}

// Builds reports whether a state has sections in older files.
func (f *SnapshotFile) Builds(operator, name string) bool {
	return slices.ContainsFunc(f.index, func(e entry) bool { return e.Kind == Changed && e.Operator == operator && e.Name == name })
}

// Holds reports whether f has a section of a state that is of such a kind.
func (f *SnapshotFile) Holds(operator, name string, kind func(Kind) bool) bool {
	return slices.ContainsFunc(f.Sections(), func(s Section) bool { return s.Operator == operator && s.Name == name && kind(s.Kind) })
}

func (f *SnapshotFile) changed(operator, name string, want func(group int) bool) (all Hashes, err error) {
	err = f.Each(operator, name, func(s Section) bool { return s.Kind == Changed && want(s.KeyGroup) }, func(s Section, body []byte) error {
		for ; len(body) >= 8; body = body[8:] {
			hash := binary.LittleEndian.Uint64(body)
			if len(all) > 0 && hash <= all[len(all)-1] {
				return fmt.Errorf("%w: the changed keys are not in order", ErrDamaged)
			}
			all = append(all, hash)
		}
		if len(body) > 0 {
			return fmt.Errorf("%w: %d extra bytes after the last changed key", ErrDamaged, len(body))
		}
		return nil
	})
	return all, err
}

// entries is Keyed for states of which later snapshots may keep only what has changed.
func (r *Restore) entries(operator, name, format string, groups flow.KeyGroupRange, read func(group int, body []byte, changed Hashes) error) error {
	for _, f := range r.filesFor(name, format) {
		if r.Kept && f != r.Own {
			continue
		}
		err := f.Entries(operator, name, groups.Contains, func(s Section, b []byte, changed Hashes) error {
			b, err := r.inFormat(format, f, s, b)
			if err != nil {
				return err
			}
			return asDamage(read(s.KeyGroup, b, changed))
		})
		if err != nil {
			return err
		}
	}
	return nil
}
