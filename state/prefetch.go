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
