package state

import "unsafe"

// wordRound is one round of probeWords.
type wordRound struct {
	home   [probeKeys]*bucket
	row    [probeKeys]unsafe.Pointer // the likely row, or any
	number [probeKeys]uint32         // of that row, or none; only RawTable.likelyRows sets it
	none   [probeKeys]uint8          // 1: there is no likely row
	missed [probeKeys]uint8          // the keys whose row is another
}

// probeWords is probeInline for keys of one word, as most are. None of its loops has a branch that depends on what it reads, so a core
// never guesses wrong and goes on to the next keys while it waits for one. What is not where it was likely to be is listed, and
// looked for afterwards.
func (s *RawTable) probeWords(hashes, keys []uint64, out []unsafe.Pointer, at int) {
	var l wordRound
	if len(s.shards) == 1 && s.cold == nil {
		s.shards[0].locate(hashes, &l, &s.batch.sink)
	} else {
		s.locate(hashes, &l)
	}
	key, last, sink := s.row.key, s.row.Size-1, uint64(0)
	for _, e := range l.row[:min(len(hashes), probeKeys)] {
		sink += uint64(*(*byte)(e)) + uint64(*(*byte)(unsafe.Add(e, last)))
	}
	s.batch.sink += sink
	n, found := 0, out[at:at+len(keys)]
	for i, k := range keys[:min(len(keys), probeKeys)] {
		e := l.row[i]
		found[i] = e
		l.missed[n&(probeKeys-1)] = uint8(i)
		if *(*uint64)(unsafe.Add(e, key))^k|uint64(l.none[i]) != 0 {
			n++
		}
	}
	for _, i := range l.missed[:n] {
		s.upsertLane(hashes[i], unsafe.Pointer(&keys[i]), nil, out, at+int(i))
	}
}

// locate finds the likely rows of hashes by their marks alone.
func (t *shard) locate(hashes []uint64, l *wordRound, sink *uint64) {
	dir, shift := t.index.dir, t.index.shift&63
	for i, h := range hashes[:min(len(hashes), probeKeys)] {
		tag := h & tagMask
		seg := &dir[tag>>shift]
		l.home[i] = seg.bucket(seg.home(tag))
	}
	*sink += touch(l.home[:min(len(hashes), probeKeys)])
	if t.rows.n == 0 { // there is no row to look at
		for i := range hashes[:min(len(hashes), probeKeys)] {
			l.row[i], l.none[i] = t.empty, 1
		}
		return
	}
	base, mask, size := t.rows.Base, t.rows.Mask, t.row.Size
	block := t.rows.Shift & 31
	for i, h := range hashes[:min(len(hashes), probeKeys)] {
		b := l.home[i]
		slots := b.slots(markOf(h & tagMask))
		r := *b.row(slotOf(slots)) // of a free slot this is 0
		l.row[i] = unsafe.Add(base[r>>block], uintptr(r&mask)*size)
		l.none[i] = uint8((slots - 1) >> 63)
	}
}

// locate is shard.locate for many shards.
func (s *RawTable) locate(hashes []uint64, l *wordRound) {
	s.likelyRows(hashes, l)
	if s.cold != nil {
		s.touchRows(hashes, &l.number)
	}
}

// likelyRows is locate for rows that are only read.
func (s *RawTable) likelyRows(hashes []uint64, l *wordRound) {
	hashes = hashes[:min(len(hashes), probeKeys)]
	var shards [probeKeys]*shard
	all, groups, from := s.shards, s.max, uint64(s.groups.From)
	for i, h := range hashes {
		t := &all[(h>>32)*groups>>32-from] // pick, with its fields in registers
		seg := t.index.segment(h & tagMask)
		shards[i], l.home[i] = t, seg.bucket(seg.home(h&tagMask))
	}
	s.batch.sink += touch(l.home[:len(hashes)])
	rows := &l.number
	for i, h := range hashes {
		b := l.home[i]
		slots := b.slots(markOf(h & tagMask))
		rows[i] = *b.row(slotOf(slots)) | uint32(int64(slots-1)>>63) // none, if no mark matches
	}
	mask, block, size := all[0].rows.Mask, all[0].rows.Shift&31, s.row.Size // the same in all shards
	for i, r := range rows[:len(hashes)] {
		if r != none {
			l.row[i] = unsafe.Add(shards[i].rows.Base[r>>block], uintptr(r&mask)*size)
		} else {
			l.row[i], l.none[i] = all[0].empty, 1
		}
	}
}

// touch reads something of each bucket, so that all are fetched at once.
func touch(home []*bucket) (sink uint64) {
	for _, b := range home {
		sink += b.low
	}
	return sink
}
