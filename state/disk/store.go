package disk

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/cryptfs"
	"github.com/weirstream/weir/timeservice"
)

// How the memory of a Store is shared out.
const (
	// livePercent is for rows, timers, indexes and filters. The rest is for write buffers, and for garbage that waits to be collected.
	livePercent = 70
	// bufferShare is which part the write buffers of all subtasks take.
	bufferShare = 24
	// minBuffers and maxBuffers bound the bytes in the write buffers of one subtask. A whole checkpoint waits until they are written.
	minBuffers, maxBuffers = 64 << 10, 16 << 20
)

// MinBudget is the least memory that a Store works with, in bytes.
const MinBudget = 4 << 20

// Store is the state on disk of one process. Any goroutine may use it.
type Store struct {
	fs      vfs.FS
	dir     string
	lock    io.Closer // of a temporary directory; else nil
	memory  atomic.Int64
	budget  *state.Budget
	release func() // ends the hold on Go's memory limit
	sizes   sizes
	clock   timeservice.Clock // times reads; no result depends on it

	encrypted bool
	eager     bool
	diskLimit atomic.Int64

	pebble     Engine // nil until a subtask needs it
	openPebble sync.Once

	suspects sync.Map // paths of linked files that had a wrong checksum or could not be read
	lastFile atomic.Int64
	writers  atomic.Int64 // areas that have written anything
	indexes  atomic.Int64 // bytes of memory that all runs take
}

// sizes are in bytes. Tests make them small.
type sizes struct {
	page      int   // what a look-up reads
	minFlush  int   // a write buffer of this size is worth a run
	partition int   // a merge cuts what it writes into partitions of this size, which bounds the next merge to a few milliseconds
	segment   int64 // the least size at which a file is full
}

var defaultSizes = sizes{page: 1 << 10, minFlush: 32 << 10, partition: 256 << 10, segment: 4 << 20}

// tinySizes are so small that a few hundred entries need many pages, partitions and files.
var tinySizes = sizes{page: 64, minFlush: 128, partition: 512, segment: 2048}

// InMemory makes the disk of one subtask for a test. Its files are tiny and lie in memory.
func InMemory(b *state.Budget) *state.Cold {
	s := &Store{fs: vfs.NewMem(), budget: state.NewBudget(0), sizes: tinySizes, clock: timeservice.Wall{}}
	s.SetMemory(MinBudget)
	return state.NewCold(newArea(s), b)
}

// Open makes an empty store in dir, which is deleted first and belongs to the store. memory is what the store and the tables above it may
// take together, in bytes. In a node, Go's memory limit holds that.
func Open(dir string, memory int64) (*Store, error) { return openOn(vfs.Default, dir, memory) }

func openOn(fs vfs.FS, dir string, memory int64) (*Store, error) {
	if memory < MinBudget {
		return nil, fmt.Errorf("state on disk: %d bytes of memory: give it %d at least", memory, MinBudget)
	}
	if err := errors.Join(fs.RemoveAll(dir), fs.MkdirAll(dir, 0o700)); err != nil {
		return nil, &state.DiskError{Err: err}
	}
	s := &Store{fs: fs, dir: dir, budget: state.NewBudget(0), sizes: defaultSizes, clock: timeservice.Wall{}}
	s.SetMemory(memory)
	s.release = heapgoal.Hold(s.memory.Load, s.budget.Used)
	return s, nil
}

// SetMemory changes what Open was given. Less than MinBudget counts as that.
func (s *Store) SetMemory(memory int64) {
	memory = max(memory, MinBudget)
	s.memory.Store(memory)
	s.budget.SetLimit(memory / 100 * livePercent)
}

// SetDiskLimit bounds the bytes that the backend pebble keeps locally, as far as checkpoints have them too. 0 leaves only the bound of
// the file system's free space.
func (s *Store) SetDiskLimit(bytes int64) { s.diskLimit.Store(bytes) }

// SetEagerRestore sets Resources.EagerRestore. Call it before the first subtask.
func (s *Store) SetEagerRestore(eager bool) { s.eager = eager }

// Encrypt makes the store encrypt the files of all backends. Call it before the first subtask. A restore then copies
// the files of a checkpoint instead of linking them.
func (s *Store) Encrypt() { s.fs, s.encrypted = cryptfs.Wrap(s.fs), true }

// Budget is the memory of the tables.
func (s *Store) Budget() *state.Budget { return s.budget }

// Subtask makes an empty place for the tables of one subtask, with the backend runs.
func (s *Store) Subtask() *state.Cold { return state.NewCold(newArea(s), s.budget) }

// Close deletes the store. All subtasks must have closed theirs.
func (s *Store) Close() (err error) {
	s.release()
	if s.pebble != nil {
		s.pebble.Close()
	}
	if s.lock != nil {
		err = s.lock.Close()
	}
	if err = errors.Join(err, s.fs.RemoveAll(s.dir)); err != nil {
		return fmt.Errorf("state on disk: close %s: %w", s.dir, err)
	}
	return nil
}

// bufferLimit is how many bytes the write buffers of one area may take.
func (s *Store) bufferLimit() int {
	return int(min(max(s.memory.Load()/bufferShare/max(s.writers.Load(), 1), minBuffers), maxBuffers))
}

// layout says how a run is written.
type layout struct {
	page, partition int // bytes
	filter          bool
}

// layout trades speed for memory as the state grows, so that indexes and filters stay within the budget. The oldest run of a partition is the
// first to lose its filter: it has most keys, and only look-ups of absent keys gain from that filter.
func (s *Store) layout(oldest bool) layout {
	z := s.sizes
	switch percent := 100 * s.indexes.Load() / s.memory.Load(); {
	case percent < 15:
		return layout{z.page, z.partition, true}
	case percent < 30:
		return layout{z.page, z.partition, !oldest}
	case percent < 40:
		return layout{4 * z.page, 4 * z.partition, !oldest}
	}
	return layout{32 * z.page, 32 * z.partition, false}
}
