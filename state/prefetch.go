package state

import "unsafe"

// Prefetch loads the rows that probably have these hashes into the processor's cache, for look-ups that follow one by one. Its cache
// misses overlap, and theirs would not. It changes no row, and does not read the disk.
func (s *RawTable) Prefetch(hashes []uint64) {
	if s.hashed != nil {
		return
	}
	var home [probeKeys]*bucket
	var rows [probeKeys]unsafe.Pointer
	for len(hashes) > 0 {
		part, found := hashes[:min(len(hashes), probeKeys)], 0
		for i, h := range part {
			seg := s.pick(h).index.segment(h & tagMask)
			home[i] = seg.bucket(seg.home(h & tagMask))
		}
		sink := touch(home[:len(part)])
		for i, h := range part {
			if slots := home[i].slots(markOf(h & tagMask)); slots != 0 {
				rows[found] = s.pick(h).rows.At(*home[i].row(slotOf(slots)))
				found++
			}
		}
		for _, row := range rows[:found] {
			sink += uint64(*(*byte)(row)) + uint64(*(*byte)(unsafe.Add(row, s.row.Size-1)))
		}
		s.batch.sink += sink
		hashes = hashes[len(part):]
	}
}

// FindLikely is Prefetch for keys of one word. It also sets out[i] to the value of keys[i] if that is at the first place to look. Otherwise
// out[i] is nil, and only Get can tell. The values are valid until the next call on the table, and not to be written through.
func FindLikely[V any](t *Table[uint64, V], hashes, keys []uint64, out []*V) {
	t.Rows.findLikely(hashes, keys, unsafe.Slice((*unsafe.Pointer)(unsafe.Pointer(unsafe.SliceData(out))), len(out)))
}

func (s *RawTable) findLikely(hashes, keys []uint64, out []unsafe.Pointer) {
	if s.hashed != nil || !s.keys.word {
		clear(out)
		return
	}
	var l wordRound
	for at := 0; at < len(keys); at += probeKeys {
		part := keys[at:min(at+probeKeys, len(keys))]
		s.likelyRows(hashes[at:at+len(part)], &l)
		key, last, sink, found := s.row.key, s.row.Size-1, uint64(0), int64(0)
		for _, e := range l.row[:len(part)] {
			sink += uint64(*(*byte)(e)) + uint64(*(*byte)(unsafe.Add(e, last)))
		}
		s.batch.sink += sink
		for i, k := range part {
			e := l.row[i]
			if *(*uint64)(unsafe.Add(e, key))^k|uint64(l.none[i]) != 0 {
				e = nil
			} else {
				found++
			}
			out[at+i], l.none[i] = e, 0
		}
		if s.cold != nil {
			s.cold.reading.Lookups += found
		}
	}
}
