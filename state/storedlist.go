package state

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// loadRuns reads the lists that r has in runs, and returns r without its tables. A section would have each list as a whole, which may be larger than memory.
// If the type has changed, loadRuns reads nothing and returns r.
func (l *lists) loadRuns(r *Restore, now moment) (rest *Restore, err error) {
	b, sec := l.b, l.b.section(l.b.operator, l)
	tables := r.tables(b.operator, statesForm, b.groups)
	if len(tables) == 0 || slices.ContainsFunc(tables, func(t *StoredTable) bool { return !slices.Contains(t.Sections, sec) || t.MaxGroups != b.max }) {
		return r, nil
	}
	for _, t := range tables {
		if err := l.loadTable(t, slices.Index(t.Sections, sec), now); err != nil {
			return nil, fmt.Errorf("%s: state %q of operator %q: %w", t.file.name, sec.Name, sec.Operator, err)
		}
	}
	return r.withoutTables(), nil
}

// loadTable reads the subtask's key groups of one state of t.
func (l *lists) loadTable(t *StoredTable, state int, now moment) error {
	scan, err := t.open()
	if err != nil {
		return err
	}
	fronts, scanChunks, err := t.openFronts(state)
	if err != nil {
		return err
	}
	b, stored := l.b, flags(t.Head[2*state])
	b.cutoff = storedCutoff{l, t.cutoff(state)}
	defer func() { b.cutoff = storedCutoff{} }()
	loadKey := func(shard int, key, tail []byte) error {
		b.cold.news++
		b.cold.makeRoom()
		hash, _, err := b.keys.read(shard, bytes.Clone(key))
		if err != nil {
			return fmt.Errorf("%w: a key: %w", ErrDamaged, err)
		}
		row := b.rowOfKey(shard, hash, now)
		defer b.keys.tidy(shard, row)
		if f, long := fronts[string(key)]; long {
			err := scanChunks(f.chunk(f.from), f.chunk(f.to), func(_, chunk []byte) error { return l.loadChunk(shard, row, stored, chunk, now.of(l)) })
			if err != nil {
				return err
			}
		}
		return l.loadChunk(shard, row, stored, tail, now.of(l))
	}
	for g := max(b.groups.From, t.Groups.From); g < min(b.groups.To, t.Groups.To) && err == nil; g++ {
		err = scan(firstOf(g, b.max), firstOf(g+1, b.max), func(key, entry []byte) error {
			if len(key) < hashBytes {
				return errStoredEntry
			}
			return eachPart(entry, func(i int, payload []byte) error {
				if i != state {
					return nil
				}
				return loadKey(g-b.groups.From, key[hashBytes:], payload)
			})
		})
	}
	return err
}

// loadChunk moves what the list of row r has so far to its front, and appends the elements of a payload.
func (l *lists) loadChunk(shard int, r uint32, f flags, payload []byte, now flow.Time) error {
	if l.heads[shard].has.has(r) {
		l.shed(shard, r)
	}
	n, rest, err := readLength(bytes.Clone(payload)) // the elements may refer to it
	if err != nil {
		return err
	}
	for v := l.value.New(); n > 0; n-- {
		var stamp flow.Time
		if stamp, rest, err = l.readElement(f, rest, v, now); err != nil {
			return fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		if l.b.cold.news++; !l.b.outlived(l, stamp, now) {
			l.value.Copy(l.push(shard, r, stamp), v)
		}
	}
	if len(rest) > 0 {
		return errStoredEntry
	}
	return nil
}
