package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
)

// A row in memory is unsaved while the disk lacks its value: it is dirty, or a checkpoint is saving it. An incremental checkpoint has the table's runs and
// its unsaved rows. The disk takes these over when the checkpoint is written, and they stay in memory, clean.

// touch notes that row r may be changed.
func (t *shard) touch(r uint32) {
	if t.tracked {
		t.dirty.set(r)
	}
}

func (t *shard) unsaved(r uint32) bool { return t.dirty.has(r) || t.saving.has(r) }

// clean notes that the disk has row r as it is.
func (t *shard) clean(r uint32) {
	t.dirty.remove(r)
	t.saving.remove(r)
}

// beginSaving hands the dirty rows to a checkpoint, and returns how many they are. A shard that nothing has touched costs no time.
func (t *shard) beginSaving() (changed int) {
	if len(t.dirty) == 0 && len(t.saving) == 0 {
		return 0
	}
	saving := make(bitset, len(t.rows.live))
	for i, live := range t.rows.live {
		changed += bits.OnesCount64(t.dirty.word(i) & live)
		saving[i] = (t.dirty.word(i) | t.saving.word(i)) & live
	}
	t.saving, t.dirty = saving, t.dirty[:0]
	return changed
}

// savingRows is what has happened to a table since its rows were frozen for the checkpoint that is being written.
type savingRows struct {
	written bitset // shards with rows that went to the disk, and are newer than the checkpoint's
	// deleted has, by shard, the keys on the disk of the rows that the checkpoint has and the table has not.
	deleted map[int][][]byte
	// done is before which shard the disk has taken over all rows.
	done int
	// moved says that the disk has just taken over rows, whose hashes are from least to most.
	moved       bool
	least, most uint64
}

// current reports whether the disk may take over the checkpoint's rows of a shard.
func (s *savingRows) current(shard int) bool { return s != nil && !s.written.has(uint32(shard)) }

// installing is CurrentKeys for one table. The disk asks in the order of the shards.
func (c *coldRows) installing(first, last []byte) (some, all bool) {
	s, from, to := c.saving, binary.BigEndian.Uint64(first), binary.BigEndian.Uint64(last)
	if s == nil {
		return false, false
	}
	if !s.moved {
		s.moved, s.least, s.most = true, from, to
	}
	s.least, s.most, all = min(s.least, from), max(s.most, to), true
	for shard := c.keys.shardOf(from); shard <= c.keys.shardOf(to); shard++ {
		ok := s.current(shard)
		some, all = some || ok, all && ok
	}
	return some, all
}

// deleting is called before row r is deleted.
func (c *coldRows) deleting(shard int, r uint32) {
	t := &c.keys.shards[shard]
	if c.saving.current(shard) && t.saving.has(r) {
		k := c.keys.key(shard, r, c.keys.scratch)
		c.saving.deleted[shard] = append(c.saving.deleted[shard], c.keys.keyOn(nil, c.keys.keys.hash(k), k))
	}
	t.clean(r)
}

// installed is called when the disk has taken over some of the checkpoint's rows, or the last ones. No look-up may find a deleted row among them.
func (c *coldRows) installed(last bool) {
	s := c.saving
	if s == nil || !s.moved && !last {
		return
	}
	end := c.shards
	if !last {
		end = c.keys.shardOf(s.most) // the next rows may be of that shard too
	}
	for shard := s.done; shard <= end; shard++ {
		if !s.current(shard) {
			continue
		}
		for _, key := range s.deleted[shard] {
			if hash := binary.BigEndian.Uint64(key[hashAt:]); s.moved && s.least <= hash && hash <= s.most {
				mustDisk(c.disk.Delete(key))
			}
		}
		if shard < end {
			c.keys.shards[shard].saving = nil
		}
	}
	c.mirrored, s.done, s.moved = true, end, false
}

// leastShared is from which size on a table in memory is worth runs, in multiples of Cold.FileCost.
const leastShared = 4

// burstRows is the number of changed rows from which a table counts for Snapshot.Unsettled. A table of a few large rows would be
// written whole again after its next change.
const burstRows = 64

// shares reports whether snap keeps the table as runs. A table that is all in memory is written whole if it is small or much of it has changed,
// which is several times cheaper for each row.
func (c *coldRows) shares(snap *Snapshot) bool {
	if c == nil {
		return false
	}
	if c.snapshotted = true; snap.upload == nil || snap.alone && !c.spilled {
		return false
	}
	changed, rows := 0, c.keys.Len()
	for i := range c.keys.shards {
		changed += c.keys.shards[i].beginSaving()
	}
	if snap.alone { // the disk takes nothing over, and the rows stay unsaved
		return true
	}
	// The limits differ, so that a table near one of them does not go back and forth. The first checkpoint cannot know how much changes.
	calm := changed <= rows/8 || c.mirrored && changed <= rows/3 || c.shared == 1
	large := c.spilled || calm && c.staysLarge(rows) || c.measureLarge(rows)
	if c.spilled || calm && large {
		c.saving = &savingRows{deleted: map[int][][]byte{}}
		return true
	}
	snap.unsettled = snap.unsettled || large && changed >= burstRows
	if c.mirrored {
		c.dropDisk()
		for i := range c.keys.shards {
			c.keys.shards[i].saving = slices.Clone(c.keys.shards[i].rows.live)
		}
	}
	return false
}

// staysLarge reports whether a table that checkpoints keep as runs still has most of the rows with which it was found large. It is then
// not measured again, because that encodes some of its values, which may be huge and unchanged.
func (c *coldRows) staysLarge(rows int) bool {
	return c.mirrored && c.largeRows > 0 && rows > c.largeRows/2
}

// measureLarge reports whether a table in memory is worth runs.
func (c *coldRows) measureLarge(rows int) bool {
	c.largeRows = 0
	if rows > 0 && c.rows.memory() >= leastShared*c.FileCost {
		c.largeRows = rows
	}
	return c.largeRows > 0
}

// rowEncoder appends the value that the disk has for a row. ok is false if the row has nothing.
type rowEncoder func(buf []byte, shard int, r uint32) (value []byte, ok bool, err error)

// share adds the table to snap, for which shares was true. encoder makes what reads the frozen rows; whatever it freezes is held until they are read.
func (c *coldRows) share(snap *Snapshot, spec TableSpec, encoder func(keys *frozenRows) rowEncoder) {
	snap.addTable(c.account, spec)
	frozen := c.keys.freezeSaving(spec.MaxGroups)
	encode, prefix := encoder(frozen.rows), c.prefix
	snap.Add(func(w *SnapshotWriter) (err error) {
		defer func() {
			frozen.Release()
			encode = nil
		}()
		switch {
		case w.discards():
			return errDiscarded
		case frozen.held == nil:
			err = errReleased
		default:
			err = uploadRows(w, snap.upload, prefix, frozen.rows, encode)
		}
		if err != nil {
			return fmt.Errorf("state %q of operator %q: %w", spec.Sections[0].Name, spec.Sections[0].Operator, err)
		}
		return nil
	})
}

// freezeSaving is Freeze for the rows that a checkpoint is saving.
func (s *RawTable) freezeSaving(groups int) *Frozen {
	s.held.Add(1)
	f := s.freezeShards(groups, 0, 0)
	for i := range s.shards {
		if t := &s.shards[i]; len(t.saving) > 0 {
			f.shards[i] = t.freeze()
			copy(f.shards[i].live, t.saving)
		}
	}
	return &Frozen{rows: f, held: s.held}
}

// uploadRows hands frozen rows to the disk in the order of their hashes, so that its runs do not overlap.
func uploadRows(w *SnapshotWriter, to DiskUpload, prefix []byte, rows *frozenRows, encode rowEncoder) (err error) {
	key, scratch := bytes.Clone(prefix), rows.keys.newKey()
	var value []byte
	var order []uint64 // the upper half of a hash above the number of its row
	for shard := range rows.shards {
		hash := func(r uint32) uint64 { return rows.keys.hash(rows.key(shard, r, scratch)) }
		order = order[:0]
		rows.shards[shard].live.all(func(r uint32) bool {
			order = append(order, hash(r)&^math.MaxUint32|uint64(r))
			return true
		})
		sortByHash(order, hash)
		for i, x := range order {
			w.Row(i)
			if i+2*rowsAhead < len(order) {
				prefetch.Bytes(rows.at(shard, uint32(order[i+2*rowsAhead])), rows.row.Size)
				rows.prefetch(shard, uint32(order[i+rowsAhead]))
			}
			r, ok := uint32(x), false
			if key, err = rows.appendKey(appendHash(key[:hashAt], hash(r)), shard, r); err == nil {
				value, ok, err = encode(value[:0], shard, r)
			}
			if err == nil {
				err = to.Add(key, value, !ok)
			}
			if err != nil {
				return err
			}
		}
		rows.shards[shard] = frozenShard{} // the table may have dropped or copied its blocks
	}
	return nil
}

// sortByHash sorts words that have the upper half of a row's hash above the row's number. It may overwrite those halves. All pages of a
// large key share the upper half, and their runs would overlap, and be compacted, unless the lower half ordered them.
func sortByHash(order []uint64, hash func(r uint32) uint64) {
	slices.Sort(order)
	for len(order) > 0 {
		n := 1
		for n < len(order) && order[n]>>32 == order[0]>>32 {
			n++
		}
		if ties := order[:n]; n > 1 {
			for i, x := range ties {
				ties[i] = hash(uint32(x))<<32 | x&math.MaxUint32
			}
			slices.Sort(ties)
		}
		order = order[n:]
	}
}

// adoptRows takes the subtask's key groups of tables.
func (c *coldRows) adoptRows(tables []*StoredTable) error {
	for _, t := range tables {
		if err := c.adoptGroups(t, c.keys.groups); err != nil {
			return err
		}
		c.spilled, c.mirrored = true, true
	}
	return nil
}

// RowsSpec describes what SnapshotBehind keeps as runs, for Cold.Adoptable. The Head of each table is the head that it was given.
func RowsSpec(sec Section, groups flow.KeyGroupRange, max int) TableSpec {
	sec.Kind = Keyed
	return TableSpec{Form: rowsForm, Sections: []Section{sec}, Groups: groups, MaxGroups: max}
}

// ValuesSpec is RowsSpec for a table that SnapshotValues writes, unless Share does.
func (s *RawTable) ValuesSpec(sec Section, layout string) TableSpec {
	spec := RowsSpec(sec, s.groups, int(s.max))
	spec.Form, spec.Layout = valuesForm, layout
	return spec
}

// Share keeps the table as runs in an incremental or native checkpoint. It does nothing and reports false if the table is to be written whole.
func (s *RawTable) Share(snap *Snapshot, spec TableSpec, head []byte) bool {
	if !s.cold.shares(snap) {
		return false
	}
	spec.Head = head
	s.cold.share(snap, spec, func(rows *frozenRows) rowEncoder {
		return func(buf []byte, shard int, r uint32) ([]byte, bool, error) {
			buf, err := rows.value.append(buf, rows.at(shard, r))
			return buf, true, err
		}
	})
	return true
}

// Adopt gives the table its key groups of what Cold.Adoptable has listed, in that order. Nothing else may have been added before.
func (s *RawTable) Adopt(tables ...*StoredTable) error { return s.cold.adoptRows(tables) }
