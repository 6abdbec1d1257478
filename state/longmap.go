package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unsafe"
)

// A large map keeps its older entries on the disk, in a front like that of a long list (longlist.go). Each entry is a chunk of its own,
// numbered in the order of insertion, so snapshots treat both kinds of front alike. An index maps the entry's key to that number.
// The newer entries stay in memory, and there is always at least one: snapshots find a front through it.

// index is the key of the index entry for an encoded map key. It sorts after all chunks of f.
func (f *listFront) index(key []byte) []byte {
	return append(append(binary.BigEndian.AppendUint64(appendHash(nil, f.hash), f.id), 0xff), key...)
}

// longOf returns the fronts of st, or nil if it cannot have any.
func longOf(st declared) *longLists {
	switch st := st.(type) {
	case *lists:
		return st.long
	case *maps:
		return st.long
	}
	return nil
}

func (m *maps) hasFronts() bool { return m.long != nil && len(m.long.fronts) > 0 }

// encode is the key of fronts for k. It is valid until the next call.
func (m *maps) encode(k unsafe.Pointer) []byte {
	var err error
	m.long.key, err = m.b.keys.rows.keys.codec.append(m.long.key[:0], k)
	mustDisk(err)
	return m.long.key
}

// front is that of the current key's map.
func (m *maps) front(s *Scope) listFront {
	if !m.hasFronts() {
		return listFront{}
	}
	return m.long.fronts[string(m.encode(s.key))]
}

// setFront records a change of the current key's front.
func (m *maps) setFront(s *Scope, f listFront) {
	if m.edits++; f.n == 0 {
		delete(m.long.fronts, string(m.encode(s.key)))
	} else {
		m.long.fronts[string(m.encode(s.key))] = f
	}
}

// probeIndex is the key of the index entry for the map key in the probe.
func (m *maps) probeIndex(f *listFront) []byte {
	var err error
	m.long.buf, err = m.key.append(m.long.buf[:0], unsafe.Add(m.probe, m.own))
	mustDisk(err)
	return f.index(m.long.buf)
}

// locate looks for the map key in the probe in the current key's front, and returns the number of its chunk.
func (m *maps) locate(s *Scope) (f listFront, at uint64, ok bool) {
	if f = m.front(s); f.n == 0 {
		return f, 0, false
	}
	ok = m.long.chunks.Get(m.probeIndex(&f), func(value []byte) error {
		if len(value) != 8 {
			return fmt.Errorf("%w: the index of a map", ErrDamaged)
		}
		at = binary.BigEndian.Uint64(value)
		return nil
	})
	return f, at, ok
}

// readEntry decodes a chunk: its key into the probe, and its value into new memory. Both may refer to chunk.
func (m *maps) readEntry(chunk []byte) unsafe.Pointer {
	v := m.value.New()
	_, rest, err := readLength(chunk)
	if err == nil {
		rest, err = m.key.read(rest, unsafe.Add(m.probe, m.own))
	}
	if err == nil {
		_, err = m.codec.read(rest, v)
	}
	if err != nil {
		mustDisk(fmt.Errorf("state %q of operator %q: an entry: %w", m.id, m.b.operator, CodecError(err)))
	}
	return v
}

// fetch returns a copy of a chunk of f, or nil if it was deleted.
func (m *maps) fetch(f *listFront, at uint64) (chunk []byte) {
	m.long.chunks.Get(f.chunk(at), func(value []byte) error { chunk = bytes.Clone(value); return nil })
	return chunk
}

// getFront is the value of the map key in the probe, or nil if the front does not have it.
func (m *maps) getFront(s *Scope) unsafe.Pointer {
	f, at, ok := m.locate(s)
	if !ok {
		return nil
	}
	return m.readEntry(m.fetch(&f, at))
}

// putChunk writes the entry with key k and value v as a chunk of f. It returns the encoded key, which is valid until the next call.
func (m *maps) putChunk(f *listFront, at uint64, k, v unsafe.Pointer) (key []byte) {
	buf, err := m.key.append(append(m.long.buf[:0], 1), k)
	mustDisk(err)
	end := len(buf)
	m.long.buf, err = m.codec.append(buf, v)
	mustDisk(err)
	m.long.chunks.Put(f.chunk(at), m.long.buf)
	f.bytes += len(m.long.buf)
	return m.long.buf[1:end]
}

// putFront replaces the value of an entry that locate has found.
func (m *maps) putFront(s *Scope, f listFront, at uint64, v unsafe.Pointer) {
	m.putChunk(&f, at, unsafe.Add(m.probe, m.own), v)
	m.setFront(s, f)
}

// deleteFront deletes the map key in the probe from the front, and reports whether it was there.
func (m *maps) deleteFront(s *Scope) bool {
	f, at, ok := m.locate(s)
	if ok {
		m.deleteChunk(s, f, at)
	}
	return ok
}

// deleteChunk deletes the entry whose key is in the probe.
func (m *maps) deleteChunk(s *Scope, f listFront, at uint64) {
	m.long.chunks.Delete(m.probeIndex(&f))
	m.long.chunks.Delete(f.chunk(at))
	if f.n--; at == f.from { // a map that is used as a queue does not scan its own tombstones
		f.from++
	}
	m.setFront(s, f)
}

// refill is called before an entry in memory is deleted. If that is the only one, the last entry of the front takes its place.
func (m *maps) refill(s *Scope) {
	f := m.front(s)
	if f.n == 0 || m.head(s).n > 1 {
		return
	}
	var chunk []byte
	for ; chunk == nil && f.to > f.from; f.to-- {
		chunk = m.fetch(&f, f.to-1)
	}
	v := m.readEntry(chunk)
	m.deleteChunk(s, f, f.to)
	m.value.Copy(unsafe.Add(m.rows.write(s.shard, m.insert(s.shard, s.row)), m.val), v)
	m.refills++
}

// dropFront deletes the current key's front.
func (m *maps) dropFront(s *Scope) {
	if f := m.front(s); f.n > 0 {
		next := listFront{hash: f.hash, id: f.id + 1}
		m.long.chunks.Drop(f.chunk(0), next.chunk(0))
		m.setFront(s, listFront{})
	}
}

// allOfFront yields the entries of the current key's front, and reports whether the loop goes on. It has one piece in memory at a time.
func (m *maps) allOfFront(s *Scope, yield func(k, v unsafe.Pointer) bool) bool {
	type numbered struct {
		at    uint64
		chunk []byte
	}
	var piece []numbered
	f, refills := m.front(s), m.refills
	for from := f.from; from < f.to; {
		size, end, edits := 0, f.chunk(f.to), m.edits
		piece = piece[:0]
		m.long.chunks.Scan(f.chunk(from), func(key, chunk []byte) (bool, error) {
			if bytes.Compare(key, end) >= 0 {
				return false, nil
			}
			piece, size = append(piece, numbered{binary.BigEndian.Uint64(key[len(end)-8:]), bytes.Clone(chunk)}), size+len(chunk)
			return size < m.long.chunks.Piece(), nil
		})
		if len(piece) == 0 {
			break
		}
		for _, e := range piece {
			if m.edits != edits { // the loop's body has changed the front
				e.chunk = m.fetch(&f, e.at)
			}
			if e.chunk != nil && (!yield(unsafe.Add(m.probe, m.own), m.readEntry(e.chunk)) || m.refills != refills) {
				return false
			}
		}
		from = piece[len(piece)-1].at + 1
	}
	return true
}

// shedIfDue is called after each insertion, because one call of a function may insert more than there is memory for.
func (m *maps) shedIfDue(shard int, owner uint32) {
	c := m.b.cold
	if c.news++; m.long.loops > 0 || !c.measureIfDue() {
		return
	}
	if c.short() {
		m.shed(shard, owner, m.long.chunks.Piece())
	} else {
		m.shed(shard, owner, maxPayload/4)
	}
}

// shedShard sheds the large maps of a shard that is about to be written to the disk.
func (m *maps) shedShard(shard int) {
	if m.long != nil {
		m.heads[shard].has.all(func(owner uint32) bool {
			m.shed(shard, owner, m.long.chunks.Piece())
			return true
		})
	}
}

// shed moves all entries of a map but the last to its front, if it has one already, or if they have about least bytes.
func (m *maps) shed(shard int, owner uint32, least int) {
	long, rows := m.long, m.b.keys.rows
	head := *(*mapHead)(m.heads[shard].get(owner))
	if head.n < 2 {
		return
	}
	keyOf := func(r uint32) unsafe.Pointer { return unsafe.Add(m.rows.key(shard, r, m.probe), m.own) }
	k := rows.key(shard, owner, rows.scratch)
	f := long.fronts[string(m.encode(k))]
	if f.n == 0 {
		sample, err := m.key.append(long.buf[:0], keyOf(head.first))
		mustDisk(err)
		long.buf, err = m.codec.append(sample, m.valueAt(shard, head.first))
		if mustDisk(err); int(head.n)*len(long.buf) < least {
			return
		}
		long.lastID++
		f = listFront{hash: rows.keys.hash(k), id: long.lastID}
	}
	for r := head.first; r != head.last; f.to, f.n = f.to+1, f.n+1 {
		key, next := m.putChunk(&f, f.to, keyOf(r), m.valueAt(shard, r)), m.links(shard, r).next
		long.chunks.Put(f.index(key), binary.BigEndian.AppendUint64(nil, f.to))
		m.remove(shard, owner, r)
		r = next
	}
	long.fronts[string(long.key)], m.b.cold.spilled, m.b.cold.mirrored = f, true, true
	rows.shards[shard].touch(owner)
}

// loadLarge is Backend.loadBody for a section of maps that is not read at once.
func (m *maps) loadLarge(in *sectionReader, shard int, changed Hashes, now moment) error {
	in.reuse = m.value.PointerFree() // keys are copied into their rows before more is parsed
	v := m.value.New()
	return m.b.loadLarge(in, shard, changed, now, m.heads, func(f flags, n uint64, owner uint32) {
		for ; n > 0 && in.err == nil; n-- {
			in.parse(func(buf []byte) (rest []byte, err error) {
				if _, rest, err = f.readStamp(buf, 0); err == nil {
					rest, err = m.key.read(rest, unsafe.Add(m.probe, m.own))
				}
				if m.value.Clear(v); err == nil {
					rest, err = m.codec.read(rest, v)
				}
				return rest, err
			})
			switch {
			case in.err != nil || owner == none:
			case m.rows.find(shard, m.aim(owner), m.probe) != none:
				in.err = fmt.Errorf("%w: a key of a map: %w", ErrDamaged, errTwice)
			default:
				m.value.Copy(unsafe.Add(m.rows.write(shard, m.insert(shard, owner)), m.val), v)
				m.shedIfDue(shard, owner)
			}
		}
	})
}
