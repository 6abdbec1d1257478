package state

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
)

// snapshotCold is Snapshot for a table that is partly on the disk. The sections have the same form; a key group may have several.
func (s *RawTable) snapshotCold(snap *Snapshot, sec Section, head []byte) {
	view := s.cold.view()
	f, groups := s.Freeze(int(s.max)), s.groups
	snap.Add(func(w *SnapshotWriter) error {
		defer f.Release()
		defer view.Close() // each read returns its own error
		if f.held == nil {
			return fmt.Errorf("%v: %w", sec, errReleased)
		}
		f.rows.writer = w
		for i := range groups.Len() {
			sec.KeyGroup = groups.From + i
			if err := s.writeColdGroup(w, sec, head, f.rows, view, i); err != nil {
				return fmt.Errorf("%v: %w", sec, err)
			}
		}
		return nil
	})
}

// writeColdGroup runs on the goroutine of the upload: of s it reads only what never changes.
func (s *RawTable) writeColdGroup(w *SnapshotWriter, sec Section, head []byte, rows *frozenRows, view DiskView, shard int) (err error) {
	body := newBodies(w, sec, head)
	defer func() { w.Recycle(body.buf) }()
	inMemory := func(r uint32) (err error) {
		if body.buf, err = rows.appendEntry(body.buf, shard, r); err == nil {
			err = body.added()
		}
		return err
	}
	onDisk := func(key, value []byte) error {
		body.buf = append(append(body.buf, key[keyAt:]...), value...)
		return body.added()
	}
	if err := s.eachFrozen(rows, view, shard, inMemory, onDisk); err != nil {
		return err
	}
	return body.flush()
}

// eachFrozen visits what a key group had: rows in memory, then entries on the disk. Of what is there twice it takes the row.
func (s *RawTable) eachFrozen(rows *frozenRows, view DiskView, shard int, inMemory func(r uint32) error, onDisk func(key, value []byte) error) error {
	defer func() { rows.shards[shard] = frozenShard{} }() // the table may have written it to the disk meanwhile, and counts it as free
	newer := newerRows{rows: rows, shard: shard}
	scratch := rows.keys.newKey()
	var err error
	rows.shards[shard].live.all(func(r uint32) bool {
		newer.add(rows.keys.hash(rows.key(shard, r, scratch)), r)
		err = inMemory(r)
		return err == nil
	})
	if err != nil {
		return err
	}
	older := func(key, value []byte) error {
		if newer.hide(key) {
			return nil
		}
		return onDisk(key, value)
	}
	from, to := s.groupRange(s.groups.From + shard)
	return view.Scan(from, to, older)
}

// newerRows is frozen rows of one shard, which hide what the disk has of their keys.
type newerRows struct {
	rows   *frozenRows
	shard  int
	list   []hashedRow
	sorted bool
	key    []byte
}

type hashedRow struct {
	hash uint64
	row  uint32
}

func (n *newerRows) add(hash uint64, r uint32) { n.list = append(n.list, hashedRow{hash, r}) }

// hide reports whether there is a row for a key of the disk. It is asked in the order of the keys, when all rows were added.
func (n *newerRows) hide(key []byte) bool {
	if !n.sorted {
		slices.SortFunc(n.list, func(a, b hashedRow) int { return cmp.Compare(a.hash, b.hash) })
		n.sorted = true
	}
	hash := binary.BigEndian.Uint64(key[hashAt:])
	for len(n.list) > 0 && n.list[0].hash < hash {
		n.list = n.list[1:]
	}
	for i := 0; i < len(n.list) && n.list[i].hash == hash; i++ {
		var err error // a key that cannot be encoded is not on the disk
		if n.key, err = n.rows.appendKey(n.key[:0], n.shard, n.list[i].row); err == nil && bytes.Equal(n.key, key[keyAt:]) {
			return true
		}
	}
	return false
}

// SnapshotValues freezes a table with a disk now, and has its values written: sections with head in front of as many values as there are, without keys.
func (s *RawTable) SnapshotValues(snap *Snapshot, sec Section, head []byte) {
	if s.Len() == 0 && !s.cold.spilled {
		return
	}
	view, f, groups := s.cold.view(), s.Freeze(int(s.max)), s.groups
	sec.Kind = Keyed
	snap.Add(func(w *SnapshotWriter) error {
		defer f.Release()
		defer view.Close() // each read returns its own error
		if f.held == nil {
			return fmt.Errorf("%v: %w", sec, errReleased)
		}
		for i := range groups.Len() {
			sec.KeyGroup = groups.From + i
			if err := s.writeValues(w, sec, head, f.rows, view, i); err != nil {
				return fmt.Errorf("%v: %w", sec, err)
			}
		}
		return nil
	})
}

func (s *RawTable) writeValues(w *SnapshotWriter, sec Section, head []byte, rows *frozenRows, view DiskView, shard int) error {
	buf, n := append(w.Buffer(), head...), 0
	defer func() { w.Recycle(buf) }()
	flush := func(least int) (err error) {
		if n++; len(buf) > least {
			w.Row(n)
			err = w.Write(sec, buf)
			buf = buf[:len(head)]
		}
		return err
	}
	err := s.eachFrozen(rows, view, shard, func(r uint32) (err error) {
		if buf, err = rows.value.append(buf, rows.at(shard, r)); err != nil {
			return err
		}
		return flush(coldBody)
	}, func(_, value []byte) error {
		buf = append(buf, value...)
		return flush(coldBody)
	})
	if err != nil {
		return err
	}
	return flush(len(head))
}

// bodies cuts the entries of a key group into sections.
type bodies struct {
	w    *SnapshotWriter
	sec  Section
	buf  []byte
	head int // how many bytes are in front of the entries: the last four are the number of entries
	most int // about the most bytes of a section
	n    uint32
}

func newBodies(w *SnapshotWriter, sec Section, head []byte) bodies {
	return bodies{w: w, sec: sec, buf: append(append(w.Buffer(), head...), 0, 0, 0, 0), head: len(head) + 4, most: coldBody}
}

func (b *bodies) added() error {
	b.n++
	b.w.Row(int(b.n))
	if len(b.buf) < b.most {
		return nil
	}
	return b.flush()
}

func (b *bodies) flush() error {
	if b.n == 0 {
		return nil
	}
	binary.LittleEndian.PutUint32(b.buf[b.head-4:], b.n)
	err := b.w.Write(b.sec, b.buf)
	b.buf, b.n = b.buf[:b.head], 0
	return err
}
