package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Disk keeps entries that memory has no room for. The subtask's goroutine makes every call. Keys are found by their bytes and kept
// in their order. The first two bytes of a key are the number of its table, big-endian; a range of keys stays within one table.
type Disk interface {
	// Get calls found with the value of key and returns true, or returns false. value is valid during the call.
	Get(key []byte, found func(value []byte) error) (bool, error)
	Put(key, value []byte) error
	Delete(key []byte) error
	// Drop deletes all entries with from ≤ key < to.
	Drop(from, to []byte) error
	// Scan visits the entries with from ≤ key < to in the order of their keys. visit may write to other tables.
	Scan(from, to []byte, visit func(key, value []byte) error) error
	// Work does a few milliseconds of the work that writes have left, if there is any.
	Work() error
	// Usage is how many bytes of a table are in files, and how many wait to be written.
	Usage(table int) (stored, pending int64)
	// View is the entries as they are now.
	View() (DiskView, error)
	// Close forgets all entries, and ends the views that are still open.
	Close() error
}

// ReadAheadDisk is a Disk that can read for many look-ups at once.
type ReadAheadDisk interface {
	// ReadAhead says that n keys are about to be looked up. Each key is valid until it asks for the next. A nil key is in memory.
	ReadAhead(n int, key func(i int) []byte)
}

// EvictionDisk is a Disk that wants to know where evictions end. It can then cut its files so that they do not overlap.
type EvictionDisk interface {
	// Evicted says that the writes of one key group are complete.
	Evicted()
}

// PacedDisk is a Disk whose Work pauses while background work is behind.
type PacedDisk interface {
	// Paused reports whether Work has paused since the last call, and allows it the next pause.
	Paused() bool
}

// LazyDisk is a Disk that works only when it is called. What a burst of writes has left undone would fall to the next small changes.
type LazyDisk interface {
	// CatchUp is Work. It reports whether there was any.
	CatchUp() (worked bool, err error)
	// Unsaved reports whether it has much that the next checkpoint must upload, although the subtask changes nothing.
	Unsaved() bool
}

// DiskView is what a Disk had at some moment. Any one goroutine may use it.
type DiskView interface {
	// Scan visits the entries with from ≤ key < to in the order of their keys.
	Scan(from, to []byte, visit func(key, value []byte) error) error
	// Find visits the entries whose keys begin with one of the prefixes, which ascend and are valid until the next one.
	Find(prefixes iter.Seq[[]byte], visit func(key, value []byte) error) error
	Close() error
}

// DiskError is what a table panics with when the disk below it fails, as its calls return no errors. The subtask fails with it.
type DiskError struct{ Err error }

func (e *DiskError) Error() string { return "state on disk: " + e.Err.Error() }
func (e *DiskError) Unwrap() error { return e.Err }

func mustDisk(err error) {
	if err != nil {
		panic(&DiskError{err})
	}
}

// Cold is where the tables of one subtask put what is not in use, once memory is short.
type Cold struct {
	disk     Disk
	budget   *Budget
	accounts []*account // of tables and spaces, by their numbers on the disk
	tables   []*coldRows
	spaces   []*Space
	// FileCost is how many bytes more a snapshot may have if it spares a file that others build on.
	FileCost int64
	// Periodic says that snapshots are taken all along. Tables then leave room for the copies of the first one too.
	Periodic bool
	written  map[flow.CheckpointID][]SharedFile // what checkpoints consist of that others may build on

	upload      StepwiseUpload // of checkpoint uploading, until its rows are installed; else nil
	uploading   flow.CheckpointID
	installing  bool // that checkpoint is written
	shared      int  // how many incremental checkpoints were begun
	replaced    bool // Replaces was called
	adopted     int
	evictedIdle bool  // CatchUp has evicted rows, and has not yet said so
	input       int64 // bytes of records since the tables were last made to measure
}

// NewCold makes a Cold for the tables of one subtask.
func NewCold(d Disk, b *Budget) *Cold { return &Cold{disk: d, budget: b, FileCost: fileCost} }

// MakeRoom writes rows to the disk while memory is short. Pointers to rows of any table are not valid any more. The subtask calls it between
// calls of operators: so these need not care.
func (c *Cold) MakeRoom() {
	if c.installing {
		c.install()
	}
	for _, s := range c.spaces {
		s.MakeRoom()
	}
	for _, t := range c.tables {
		t.makeRoom()
		t.evictAhead()
	}
	mustDisk(c.disk.Work())
}

// CatchUp does a few milliseconds of the work that writes and checkpoints have left, and reports whether to call it again. unsaved says
// that the result is worth a checkpoint. The subtask calls it like MakeRoom, but after a checkpoint and while it has no input.
func (c *Cold) CatchUp() (more, unsaved bool) {
	if c.installing {
		c.install()
		return true, false
	}
	// Each checkpoint has all unsaved rows of a shard again, for as long as its eviction lasts.
	if slices.ContainsFunc(c.tables, (*coldRows).evictAhead) {
		more, c.evictedIdle = true, true
	}
	d, isLazy := c.disk.(LazyDisk)
	if isLazy {
		worked, err := d.CatchUp()
		mustDisk(err)
		more = more || worked
	}
	if more {
		return true, false
	}
	unsaved, c.evictedIdle = c.evictedIdle || isLazy && d.Unsaved(), false
	return false, unsaved
}

// NoteInput tells about how many bytes of records the subtask has got. Tables otherwise measure themselves by the number of rows and
// look-ups, and a few large records can fill the memory.
func (c *Cold) NoteInput(bytes int64) {
	c.input += bytes
	if c.input < minMeasuredInput || c.input < c.budget.piece() {
		return
	}
	for _, t := range c.tables {
		t.noteInput(c.input)
	}
	c.input = 0
}

// Paused reports whether the disk has made the subtask pause since the last call. The subtask should then end its turn.
func (c *Cold) Paused() bool {
	d, ok := c.disk.(PacedDisk)
	return ok && d.Paused()
}

func (c *Cold) readAhead(n int, key func(i int) []byte) {
	if d, ok := c.disk.(ReadAheadDisk); ok {
		d.ReadAhead(n, key)
	}
}

// Close gives memory and disk back. The tables must not be used any more.
func (c *Cold) Close() error {
	for _, a := range c.accounts {
		a.takes(0)
	}
	c.abandonUpload()
	c.accounts, c.tables, c.spaces = nil, nil, nil
	return c.disk.Close()
}

// Reading is the figures of one state of a subtask. It is a part of the released protocol between nodes, so its fields are fixed.
type Reading struct {
	Operator, State string // the operator's UID, and the name of the state
	// Memory, Disk and Pending are bytes: in memory as the budget counts them, in local files, and waiting to be written to files.
	Memory, Disk, Pending int64
	// Lookups is how often a key was asked for. DiskReads is how often it was found on the disk and not in memory.
	Lookups, DiskReads int64
}

// Add adds the figures of o to r.
func (r *Reading) Add(o Reading) {
	r.Memory, r.Disk, r.Pending = r.Memory+o.Memory, r.Disk+o.Disk, r.Pending+o.Pending
	r.Lookups, r.DiskReads = r.Lookups+o.Lookups, r.DiskReads+o.DiskReads
}

// Readings lists the states that have been used, in the order in which they were made. WithRemote interprets them.
func (c *Cold) Readings() (all []Reading) {
	add := func(r Reading) {
		if i := slices.IndexFunc(all, func(o Reading) bool { return o.Operator == r.Operator && o.State == r.State }); i >= 0 {
			all[i].Add(r)
		} else {
			all = append(all, r)
		}
	}
	for number, a := range c.accounts {
		r := a.reading
		if r.Disk, r.Pending = c.disk.Usage(number); r.Memory+r.Disk+r.Pending+r.Lookups == 0 || r.State == "" {
			continue
		}
		remote := min(c.remoteBytes(number), r.Disk)
		r.Disk -= remote
		if add(r); remote > 0 {
			add(Reading{Operator: r.Operator, State: r.State + remoteSuffix, Disk: remote})
		}
	}
	return all
}

// account is what one table or Space has of the disk and of the budget.
type account struct {
	cold        *Cold
	number      int    // of its table on the disk
	prefix, end []byte // its keys on the disk begin with prefix, and are less than end
	reading     Reading
}

var errTooManyTables = errors.New("a subtask has more than 65,534 tables, of which each open slice of a window is one: use a larger slide")

func (c *Cold) newAccount() *account {
	n := len(c.accounts)
	if n >= math.MaxUint16-1 {
		mustDisk(errTooManyTables)
	}
	number := func(n int) []byte { return slices.Clip(binary.BigEndian.AppendUint16(nil, uint16(n))) }
	c.accounts = append(c.accounts, &account{cold: c, number: n, prefix: number(n), end: number(n + 1)})
	return c.accounts[n]
}

func (a *account) name(operator, state string) { a.reading.Operator, a.reading.State = operator, state }

// bounds is a range as the disk has it. A nil to is the end.
func (a *account) bounds(from, to []byte) (_, _ []byte) {
	if to == nil {
		return append(a.prefix, from...), a.end
	}
	return append(a.prefix, from...), append(a.prefix, to...)
}

// takes tells the budget how many bytes of memory are taken now.
func (a *account) takes(bytes int64) {
	a.cold.budget.update(a.reading.Memory, bytes)
	a.reading.Memory = bytes
}

// short reports whether memory has to be given up.
func (a *account) short() bool { return a.cold.budget.short(a.reading.Memory) }

// get is Disk.Get for a key that memory does not have.
func (a *account) get(key []byte, found func(value []byte) error) bool {
	ok, err := a.cold.disk.Get(key, found)
	if err != nil {
		mustDisk(fmt.Errorf("state %q of operator %q: %w", a.reading.State, a.reading.Operator, err))
	}
	if ok {
		a.reading.DiskReads++
	}
	return ok
}

// A key whose value is huge is needed as a whole, and might go to the disk and come back for each record. So it stays in memory for a while.
const (
	// A value is huge from minHuge bytes on, if it also takes a hugeShare of the budget.
	minHuge, hugeShare = 256 << 10, 64
	// bytesPerLookup of a huge value keep it in memory for one look-up of its table. They bound what it adds to the cost of a look-up.
	bytesPerLookup = 64
)

// HugeValue is the size in bytes from which a value is huge.
func (c *Cold) HugeValue() int { return int(max(minHuge, c.budget.limit.Load()/hugeShare)) }

func (a *account) isHuge(size int) bool { return size >= a.cold.HugeValue() }

// stay is up to which look-up a value of size bytes stays in memory that was read just now; 0 unless it is huge.
func (a *account) stay(size int) int64 {
	if !a.isHuge(size) {
		return 0
	}
	return a.reading.Lookups + int64(size/bytesPerLookup)
}
