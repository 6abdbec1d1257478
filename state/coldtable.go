package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math"
	"unsafe"
)

// coldRows is the disk below a RawTable or a Backend. A key is in memory, where its row counts, or on the disk, which may also have an older
// value of a key that is in memory.
type coldRows struct {
	*Cold
	*account
	rows        warmRows  // what it is below
	keys        *RawTable // of those rows
	shards      int
	next        []byte                   // the key on the disk that Read goes on with
	pinned      bool                     // Read has not come to its end: rows stay where they are
	spilled     bool                     // the disk may have keys that memory has not
	mirrored    bool                     // the disk may have entries
	snapshotted bool                     // a snapshot was taken
	squeezed    bool                     // and rows were evicted after that, or while one was expected
	loading     bool                     // a snapshot is being read: its keys are all different, so that none is looked for
	hand        int                      // the shard to be evicted next
	cursor      uint32                   // the row of it to be written next
	rowsSeen    int                      // in memory at the last evictAhead; math.MaxInt if they were not counted
	largeRows   int                      // in memory when a checkpoint last measured the table, or 0 if that found it small
	news        int                      // rows that came since the budget was told
	every       int                      // so many may come before it is told again
	measured    int64                    // how many look-ups there had been then
	input       int64                    // the bytes that the subtask has got since then
	huge        int                      // the shard of the latest huge value that was read
	until       int64                    // up to which look-up that shard stays in memory
	into        unsafe.Pointer           // where read puts a value
	read        func(value []byte) error // made once, so that a look-up allocates nothing
	size        int                      // of the value that was read
	key         []byte
	value       []byte
	saving      *savingRows // nil unless a checkpoint with its rows is being written
}

// asked counts a look-up.
func (c *coldRows) asked() {
	if !c.loading {
		c.reading.Lookups++
	}
}

// warmRows is what a coldRows is below: rows in shards, of which any can be written to the disk.
type warmRows interface {
	// encoder encodes the rows of a shard, until the next change. anew says that the first of them are about to be written.
	encoder(shard int, anew bool) rowEncoder
	// drop takes all rows of a shard out of memory.
	drop(shard int)
	// memory is what all rows take, with what they point to.
	memory() int64
}

const (
	// measureRows is after how many new rows a table measures itself at the latest. That goes through all its shards.
	measureRows = 4096
	// measureLookups is the same for look-ups: values may grow.
	measureLookups = 1 << 16
	// sampledRows is of how many rows the memory is estimated that they point to.
	sampledRows = 16
	// sampledBytes ends the sample of a RawTable earlier, because each row is encoded for it.
	sampledBytes = 64 << 20
	// minMeasuredInput is the fewest bytes of input that make tables measure themselves.
	minMeasuredInput = 1 << 20
	// coldBody is about the most bytes of a section of a snapshot: what is written and read at once.
	coldBody = 1 << 20
)

// Cool gives an empty keyed table a disk, which it needs before it is restored. nil leaves all in memory. Rows are written there, a whole
// shard at a time, when the budget is used up.
func (s *RawTable) Cool(c *Cold) {
	if c == nil {
		return
	}
	s.cold = &coldRows{Cold: c, rows: s, keys: s, rowsSeen: math.MaxInt, shards: len(s.shards), account: c.newAccount()}
	s.cold.read = func(value []byte) error {
		s.cold.size = len(value)
		return s.readCold(value, s.cold.into)
	}
	for i := range s.shards {
		s.shards[i].tracked = true
	}
	c.tables = append(c.tables, s.cold)
}

// Trim is Cold.MakeRoom for this table alone: pointers to the rows of other tables stay valid.
func (s *RawTable) Trim() {
	if s.cold != nil {
		s.cold.makeRoom()
		mustDisk(s.cold.disk.Work())
	}
}

// Name says what Cold.Readings calls the table. Restore does so, too.
func (s *RawTable) Name(operator, name string) {
	if s.cold != nil {
		s.cold.name(operator, name)
	}
}

// keep has a shard stay in memory for a while if the value of size bytes that it has just read is huge.
func (c *coldRows) keep(shard, size int) {
	if until := c.stay(size); until > 0 {
		c.huge, c.until = shard, until
	}
}

// keyOn is k as the disk has it: the table, the hash, and the key by its codec. So key groups lie one behind the other.
func (s *RawTable) keyOn(buf []byte, hash uint64, k unsafe.Pointer) []byte {
	buf = appendHash(append(buf[:0], s.cold.prefix...), hash)
	buf, err := s.keys.codec.append(buf, k)
	mustDisk(err)
	return buf
}

func appendHash(key []byte, hash uint64) []byte { return binary.BigEndian.AppendUint64(key, hash) }

// hashAt is where the hash begins in a key on the disk, and keyAt the key itself.
const hashAt, keyAt = 2, 2 + 8

// view is what the disk has now.
func (c *coldRows) view() DiskView {
	if !c.spilled {
		return nothing{}
	}
	view, err := c.disk.View()
	mustDisk(err)
	return view
}

// nothing is the view of a disk that was not needed yet.
type nothing struct{}

func (nothing) Scan(_, _ []byte, _ func(key, value []byte) error) error        { return nil }
func (nothing) Find(_ iter.Seq[[]byte], _ func(key, value []byte) error) error { return nil }
func (nothing) Close() error                                                   { return nil }

// fetch reads the value of k into v, if the disk has it.
func (s *RawTable) fetch(hash uint64, k, v unsafe.Pointer) bool {
	c := s.cold
	if !c.spilled || c.loading {
		return false
	}
	c.key = s.keyOn(c.key, hash, k)
	c.into, c.size = v, 0
	ok := c.get(c.key, c.read)
	c.keep(s.shardOf(hash), c.size)
	return ok
}

func (s *RawTable) readCold(value []byte, v unsafe.Pointer) error {
	if s.value.cells.Type != nil {
		value = append([]byte(nil), value...) // what is read may refer to it
	}
	rest, err := s.value.codec.read(value, v)
	if err == nil && len(rest) > 0 {
		err = fmt.Errorf("%w: %d extra bytes after a value", ErrDamaged, len(rest))
	}
	return err
}

// loadCold puts the value at the front of buf straight on the disk: a restore has filled memory already. scratch is memory for a value.
func (s *RawTable) loadCold(hash uint64, k, scratch unsafe.Pointer, buf []byte) (rest []byte, err error) {
	s.value.Clear(scratch)
	if rest, err = s.value.codec.read(buf, scratch); err != nil {
		return rest, err
	}
	c := s.cold
	c.key = s.keyOn(c.key, hash, k)
	c.value, err = s.value.codec.append(c.value[:0], scratch) // not the bytes that were read: they may be of an older form
	mustDisk(err)
	mustDisk(c.disk.Put(c.key, c.value))
	return rest, nil
}

// warm brings the row of a key into memory that is only on the disk, and returns it; nil if there is none.
func (s *RawTable) warm(hash uint64, k unsafe.Pointer) unsafe.Pointer {
	if !s.cold.spilled {
		return nil
	}
	t, enc := s.pick(hash), s.enc(k)
	r, v := t.add(hash, k, enc)
	if !s.fetch(hash, k, v) {
		t.remove(hash, r)
		return nil
	}
	t.clean(r)
	s.cold.news++
	return v
}

// forget deletes k on the disk, and reports whether it was there. r is its row, which is about to be deleted, or none.
func (s *RawTable) forget(hash uint64, k unsafe.Pointer, r uint32) bool {
	c := s.cold
	if r != none {
		c.deleting(s.shardOf(hash), r)
	}
	if !c.mirrored {
		return false
	}
	c.key = s.keyOn(c.key, hash, k)
	return c.forget()
}

// measure tells the budget what the rows take now.
func (c *coldRows) measure() {
	c.takes(c.rows.memory())
	c.news, c.measured, c.input = 0, c.reading.Lookups, 0
}

// noteInput makes a measurement due. A measurement encodes a sample of the rows, so a table of a few large values waits for more
// input, but at most for a small share of the budget, which all subtasks have in common.
func (c *coldRows) noteInput(bytes int64) {
	const inputPerSampledByte, budgetShare = 4, 32
	sampled := c.reading.Memory * sampledRows / int64(max(c.keys.Len(), sampledRows))
	c.input += bytes
	if c.input >= min(inputPerSampledByte*sampled, c.budget.limit.Load()/budgetShare) {
		c.every = 0
	}
}

// measureIfDue measures whenever the table may have grown by a piece of the budget, at the pace at which it grew last.
func (c *coldRows) measureIfDue() (measured bool) {
	if c.news < c.every && c.reading.Lookups-c.measured < measureLookups {
		return false
	}
	before, news := c.reading.Memory, int64(c.news)
	c.measure()
	c.every = int(min(measureRows, 2*news+1, (news+1)*c.budget.piece()/max(c.reading.Memory-before, 1)))
	return true
}

func (s *RawTable) rowsOf(shard int) int { return s.shards[shard].rows.n }

func (s *RawTable) memory() int64 {
	return s.Bytes() + s.value.referred(s.cold.hand, len(s.shards), s.live, s.at)
}

// referred estimates what values refer to, by the length of what is written of a few. Those are taken from shard from on.
func (f *ValueLayout) referred(from, shards int, live func(shard int) bitset, at func(shard int, r uint32) unsafe.Pointer) int64 {
	if f.cells.Type == nil {
		return 0
	}
	var buf []byte
	n, sampled, bytes := 0, 0, 0
	for i := range shards {
		shard := (from + i) % shards
		rows := live(shard)
		n += rows.count()
		if sampled == sampledRows || bytes >= sampledBytes {
			continue
		}
		rows.all(func(r uint32) bool {
			var err error
			buf, err = f.codec.append(buf[:0], at(shard, r))
			mustDisk(err)
			sampled, bytes = sampled+1, bytes+heapBytes(len(buf))
			return sampled < sampledRows && bytes < sampledBytes
		})
	}
	return int64(n) * int64(bytes/max(sampled, 1))
}

// heapBytes estimates what a value refers to whose encoding has n bytes. Numbers are wider in memory, and allocations are rounded up.
func heapBytes(n int) int {
	const small = 48
	return n + n/8 + min(n, small)
}

// encoder implements warmRows.
func (s *RawTable) encoder(int, bool) rowEncoder {
	return func(buf []byte, shard int, r uint32) ([]byte, bool, error) {
		buf, err := s.value.codec.append(buf, s.at(shard, r))
		return buf, true, err
	}
}

// drop implements warmRows.
func (s *RawTable) drop(shard int) { s.shards[shard].drop() }

// groupRange is where the keys of a key group begin on the disk, and where those of the next one do.
func (s *RawTable) groupRange(group int) (from, to []byte) {
	return s.cold.bounds(firstOf(group, int(s.max)), firstOf(group+1, int(s.max)))
}

// upsertCold is UpsertBatch for a table with a disk, where it looks for the keys that memory does not have.
func (s *RawTable) upsertCold(hashes []uint64, keys unsafe.Pointer, out []unsafe.Pointer) (fresh []int32) {
	s.cold.reading.Lookups += int64(len(out))
	fresh = s.upsertAll(hashes, keys, out)
	s.cold.news += len(fresh)
	if !s.cold.spilled {
		return fresh
	}
	absent, size := fresh[:0], s.keys.size()
	missed := fresh // not the result itself, which would move to the heap for tables in memory, too
	s.cold.readAhead(len(missed), func(n int) []byte {
		s.cold.key = s.keyOn(s.cold.key, hashes[missed[n]], unsafe.Add(keys, uintptr(missed[n])*size))
		return s.cold.key
	})
	for _, i := range fresh {
		if !s.fetch(hashes[i], unsafe.Add(keys, uintptr(i)*size), out[i]) {
			absent = append(absent, i)
		}
	}
	return absent
}

// ReadAhead says that n keys are about to be looked up one by one, so that the disk can read for all of them at once.
// key may be called for some of them, or for none. Each is valid until the next call.
func (s *RawTable) ReadAhead(n int, key func(i int) unsafe.Pointer) {
	c := s.cold
	if !s.Spilled() {
		return
	}
	c.readAhead(n, func(i int) []byte {
		k := key(i)
		hash := s.keys.hash(k)
		if s.find(s.shardOf(hash), hash, k) != none {
			return nil
		}
		c.key = s.keyOn(c.key, hash, k)
		return c.key
	})
}

// ReadAhead is RawTable.ReadAhead with types.
func ReadAhead[K comparable](t *RawTable, n int, key func(i int) K) {
	k := new(K)
	t.ReadAhead(n, func(i int) unsafe.Pointer { *k = key(i); return unsafe.Pointer(k) })
}

// Spilled reports whether some keys are only on the disk.
func (s *RawTable) Spilled() bool { return s.cold != nil && s.cold.spilled }

// scanCold visits the rows in memory, then those on the disk. visit must not look up keys of the table: what comes into memory meanwhile is
// missed.
func (s *RawTable) scanCold(from, budget int, write bool, visit func(k, v unsafe.Pointer) bool) (next int, done bool) {
	if write {
		panic("state: a table with a disk can be read by a scan, but not changed")
	}
	if from == 0 {
		s.cold.next = nil
	}
	if from < coldFrom {
		if next, done = s.scanShards(from, budget, false, visit); !done {
			return next, false
		}
		return coldFrom, false
	}
	return coldFrom, s.readDisk(budget, visit)
}

// coldFrom is the position of Read from which on it reads the disk, where coldRows.next says.
const coldFrom = 1 << 62

// readDisk goes on with Read behind what is in memory, for about budget rows. It reports whether it has come to the end.
func (s *RawTable) readDisk(budget int, visit func(k, v unsafe.Pointer) bool) (done bool) {
	c := s.cold
	from := c.prefix
	if c.next != nil {
		from = c.next
	}
	entry := s.coldEntry()
	err := c.disk.Scan(from, c.end, func(key, value []byte) error {
		if budget--; budget < 0 {
			c.next = append([]byte(nil), key...)
			return errStopped
		}
		k, v, err := entry(key, value)
		if err == nil && k != nil && !visit(k, v) {
			c.next = append(append([]byte(nil), key...), 0) // the least key behind it
			return errStopped
		}
		return err
	})
	if errors.Is(err, errStopped) {
		return false
	}
	mustDisk(err)
	return true
}

// coldEntry reads entries of the disk, into memory that the next one takes again. k is nil where memory has a newer value.
func (s *RawTable) coldEntry() func(key, value []byte) (k, v unsafe.Pointer, err error) {
	k, v := s.keys.newKey(), s.value.New()
	return func(key, value []byte) (_, _ unsafe.Pointer, err error) {
		hash := binary.BigEndian.Uint64(key[hashAt:])
		if key = key[keyAt:]; !s.keys.inline {
			key = bytes.Clone(key) // what is read may refer to it
		}
		if _, err := s.keys.codec.read(key, k); err != nil {
			return nil, nil, err
		}
		if s.pick(hash).find(hash, k, s.enc(k)) != none {
			return nil, nil, nil
		}
		s.value.Clear(v)
		return k, v, s.readCold(value, v)
	}
}

// ReadGroup visits all rows of one key group of a keyed table: those in memory, then those on the disk. k and v are valid during the visit, which must not use the table.
func (s *RawTable) ReadGroup(group int, visit func(k, v unsafe.Pointer)) {
	t := &s.shards[group-s.groups.From]
	t.scan(0, math.MaxInt, false, func(k, v unsafe.Pointer) bool { visit(k, v); return true })
	if s.cold == nil || !s.cold.spilled {
		return
	}
	entry := s.coldEntry()
	from, to := s.groupRange(group)
	mustDisk(s.cold.disk.Scan(from, to, func(key, value []byte) error {
		k, v, err := entry(key, value)
		if err == nil && k != nil {
			visit(k, v)
		}
		return err
	}))
}

var errStopped = errors.New("the visitor has seen enough")

// resetCold is what Reset does on the disk.
func (s *RawTable) resetCold() {
	c := s.cold
	c.dropDisk()
	c.pinned = false
	c.measure()
}

// Count is the number of keys, wherever they are. Those on the disk have to be read for it.
func (s *RawTable) Count() int {
	if s.cold == nil || !s.cold.spilled {
		return s.Len()
	}
	n := 0
	for at, done := 0, false; !done; {
		at, done = s.scan(at, countedRows, false, func(_, _ unsafe.Pointer) bool { n++; return true })
	}
	return n
}

// countedRows is how many rows Count looks at in one go.
const countedRows = 1 << 16
