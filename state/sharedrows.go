package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/weirstream/weir/flow"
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

// beginSaving hands the dirty rows to a checkpoint, and returns how many they are.
func (t *shard) beginSaving() (changed int) {
	saving := make(bitset, len(t.rows.live))
	for i, live := range t.rows.live {
		changed += bits.OnesCount64(t.dirty.word(i) & live)
		saving[i] = (t.dirty.word(i) | t.saving.word(i)) & live
	}
	t.saving = saving
	clear(t.dirty)
	return changed
}

// savingRows is what has happened to a table since its rows were frozen for the checkpoint that is being written.
type savingRows struct {
	written bitset // shards with rows that went to the disk, and are newer than the checkpoint's
	deleted []deletedRow
}

// deletedRow is a row that the checkpoint has and the table has not.
type deletedRow struct {
	shard int
	key   []byte // on the disk
}

// current reports whether the disk may take over the checkpoint's rows of a shard.
func (s *savingRows) current(shard int) bool { return s != nil && !s.written.has(uint32(shard)) }

// current is CurrentKeys for one table.
func (c *coldRows) current(first, last []byte) (some, all bool) {
	all = true
	for shard := c.keys.shardOf(binary.BigEndian.Uint64(first)); shard <= c.keys.shardOf(binary.BigEndian.Uint64(last)); shard++ {
		ok := c.saving.current(shard)
		some, all = some || ok, all && ok
	}
	return some, all
}

// deleting is called before row r is deleted.
func (c *coldRows) deleting(shard int, r uint32) {
	t := &c.keys.shards[shard]
	if c.saving.current(shard) && t.saving.has(r) {
		k := c.keys.key(shard, r, c.keys.scratch)
		c.saving.deleted = append(c.saving.deleted, deletedRow{shard, c.keys.keyOn(nil, c.keys.keys.hash(k), k)})
	}
	t.clean(r)
}

// saved is called when the disk has taken over the checkpoint's rows.
func (c *coldRows) saved() {
	if c.saving == nil {
		return
	}
	c.mirrored = true
	for _, d := range c.saving.deleted {
		if c.saving.current(d.shard) {
			mustDisk(c.disk.Delete(d.key))
		}
	}
	for i := range c.keys.shards {
		if c.saving.current(i) {
			c.keys.shards[i].saving = nil
		}
	}
}

// leastShared is from which size on a table in memory is worth runs, in multiples of Cold.FileCost.
const leastShared = 4

// shares reports whether snap keeps the table as runs. A table that is all in memory is written whole if it is small or much of it has changed,
// which is several times cheaper for each row.
func (c *coldRows) shares(snap *Snapshot) bool {
	if c == nil {
		return false
	}
	if c.snapshotted = true; !snap.Shared() {
		return false
	}
	changed, rows := 0, c.keys.Len()
	for i := range c.keys.shards {
		changed += c.keys.shards[i].beginSaving()
	}
	// The limits differ, so that a table near one of them does not go back and forth. The first checkpoint cannot know how much changes.
	calm := changed <= rows/8 || c.mirrored && changed <= rows/3 || c.shared == 1
	if c.spilled || calm && rows > 0 && c.rows.memory() >= leastShared*c.FileCost {
		c.saving = new(savingRows)
		return true
	}
	if c.mirrored {
		c.dropDisk()
		for i := range c.keys.shards {
			copy(c.keys.shards[i].saving, c.keys.shards[i].rows.live)
		}
	}
	return false
}

// rowEncoder appends the value that the disk has for a row. ok is false if the row has nothing.
type rowEncoder func(buf []byte, shard int, r uint32) (value []byte, ok bool, err error)

// share adds the table to snap, for which shares was true. encoder makes what reads the frozen rows; whatever it freezes is held until they are read.
func (c *coldRows) share(snap *Snapshot, spec TableSpec, encoder func(keys *frozenRows) rowEncoder) {
	snap.addTable(c.account, spec)
	frozen := c.keys.Freeze(spec.MaxGroups)
	for i := range frozen.rows.shards {
		copy(frozen.rows.shards[i].live, c.keys.shards[i].saving)
	}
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
		slices.Sort(order)
		for i, x := range order {
			w.Row(i)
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

// Share keeps the table as runs in an incremental checkpoint. It does nothing and reports false if the table is to be written whole.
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
