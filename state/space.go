package state

import (
	"errors"

	"github.com/weirstream/weir/flow"
)

// Cache is state that has a form of its own in memory, and can be moved to a Space or into a table.
type Cache interface {
	// Memory is about how many bytes it takes. It is called often.
	Memory() int64
	// PutAway moves all or some of it out of memory, if nothing is under way.
	PutAway()
}

// Space is the part of a subtask's disk that belongs to one Cache: entries in the order of their keys. Its methods panic with a DiskError when the
// disk or a visitor fails. Keys and values that it hands out are valid during the call.
type Space struct {
	account  *account
	cache    Cache // nil: its owner's memory is counted elsewhere
	written  bool  // there may be entries
	key      []byte
	huge     string // the key of the latest huge value that was read
	until    int64  // up to which look-up that stays in memory
	asked    int64  // look-ups up to the last incremental checkpoint
	draining bool   // the Cache is put away though memory is not short
}

// NewSpace counts h among what takes memory, has it put away when that is short, and gives it a Space. operator and name are for Readings.
func (c *Cold) NewSpace(operator, name string, h Cache) *Space {
	s := &Space{account: c.newAccount(), cache: h}
	s.account.name(operator, name)
	if h != nil {
		c.spaces = append(c.spaces, s)
	}
	return s
}

// MakeRoom has the Cache put away while memory is short and that helps.
func (s *Space) MakeRoom() {
	a := s.account
	if s.draining {
		s.cache.PutAway()
		s.draining = s.cache.Memory() > leastShared*a.cold.FileCost
	}
	for a.takes(s.cache.Memory()); a.short(); {
		before := a.reading.Memory
		s.cache.PutAway()
		if a.takes(s.cache.Memory()); a.reading.Memory >= before {
			return
		}
	}
}

// planDrain is called at each incremental checkpoint, which writes a Cache whole. A Cache that is mostly idle goes to the disk instead, where it is written once.
// It stays if reading the keys in use back would slow the job: they are many, and memory has most of the state.
func (s *Space) planDrain() {
	const idleBytes, fewLookups = 512, 1 << 15 // bytes of the Cache for each look-up; look-ups that take a tenth of a second on the disk
	a := s.account
	memory, lookups := s.cache.Memory(), a.reading.Lookups-s.asked
	stored, _ := a.cold.disk.Usage(a.number)
	s.asked = a.reading.Lookups
	s.draining = memory > 4*leastShared*a.cold.FileCost && memory > idleBytes*lookups && (lookups <= fewLookups || stored > 2*memory)
}

// Share keeps the entries as runs in an incremental or native checkpoint. It does nothing and reports false for any other snapshot, and if the Space is Empty.
func (s *Space) Share(snap *Snapshot, spec TableSpec) bool {
	if snap.upload == nil || !s.written {
		return false
	}
	snap.addTable(s.account, spec)
	return true
}

// Adopt takes some key groups of a table that Cold.Adoptable has listed. Nothing but the tables before it may have been added.
func (s *Space) Adopt(t *StoredTable, groups flow.KeyGroupRange) error {
	s.written = true
	return s.account.adoptGroups(t, groups)
}

// Piece is about how many bytes should be moved between memory and disk at once. It may be 0.
func (s *Space) Piece() int { return int(min(s.account.cold.budget.piece(), maxPiece)) }

// maxPiece bytes are moved in about a millisecond.
const maxPiece = 64 << 10

// Asked counts n look-ups in the Cache.
func (s *Space) Asked(n int) { s.account.reading.Lookups += int64(n) }

// Empty reports whether nothing was put since the Space was made or dropped as a whole.
func (s *Space) Empty() bool { return !s.written }

func (s *Space) at(key []byte) []byte {
	s.key = append(append(s.key[:0], s.account.prefix...), key...)
	return s.key
}

// Get calls found with the value of key and returns true, or returns false.
func (s *Space) Get(key []byte, found func(value []byte) error) bool {
	return s.written && s.account.get(s.at(key), found)
}

// ReadAhead says that n keys are about to be looked up. Each is valid until the next is asked for.
func (s *Space) ReadAhead(n int, key func(i int) []byte) {
	s.account.cold.readAhead(n, func(i int) []byte { return s.at(key(i)) })
}

// Take deletes key and returns its value, which the caller may keep; nil if there is none.
func (s *Space) Take(key []byte) (value []byte) {
	if !s.Get(key, func(v []byte) error { value = append([]byte{}, v...); return nil }) {
		return nil
	}
	if until := s.account.stay(len(value)); until > 0 {
		s.huge, s.until = string(key), until
	}
	s.Delete(key)
	return value
}

// Stays reports whether key should stay in memory for now, because it was taken lately and is huge.
func (s *Space) Stays(key []byte) bool {
	return s.account.reading.Lookups < s.until && s.huge == string(key)
}

// Put sets the value of key, which may have 1 GiB.
func (s *Space) Put(key, value []byte) {
	if len(value) > maxPayload {
		mustDisk(errLargeState)
	}
	s.written = true
	mustDisk(s.account.cold.disk.Put(s.at(key), value))
}

// Delete removes key.
func (s *Space) Delete(key []byte) { mustDisk(s.account.cold.disk.Delete(s.at(key))) }

// Drop removes the entries with from ≤ key < to. A nil to is the end.
func (s *Space) Drop(from, to []byte) {
	if s.written {
		mustDisk(s.account.cold.disk.Drop(s.account.bounds(from, to)))
		s.written = from != nil || to != nil
	}
}

// Scan visits the entries from a key on while visit asks for more. visit must not write to the Space.
func (s *Space) Scan(from []byte, visit func(key, value []byte) (more bool, err error)) {
	if !s.written {
		return
	}
	from, to := s.account.bounds(from, nil)
	err := s.account.cold.disk.Scan(from, to, func(key, value []byte) error {
		more, err := visit(key[len(s.account.prefix):], value)
		if err == nil && !more {
			return errStopped
		}
		return err
	})
	if !errors.Is(err, errStopped) {
		mustDisk(err)
	}
}

// Freeze keeps the entries from a key on as they are now. Another goroutine may visit them with scan, and must call release.
func (s *Space) Freeze(from []byte) (scan func(visit func(key, value []byte) error) error, release func()) {
	view, err := s.account.cold.disk.View()
	mustDisk(err)
	from, to := s.account.bounds(from, nil)
	return func(visit func(key, value []byte) error) error {
		return view.Scan(from, to, func(key, value []byte) error { return visit(key[len(s.account.prefix):], value) })
	}, func() { _ = view.Close() } // what it holds goes with the subtask at the latest
}
