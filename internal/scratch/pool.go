package scratch

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"sync/atomic"
	"syscall"
)

// How a budget is divided. The rest is for garbage, since Go's heap grows to twice its live data.
const (
	// sharedPart is the divisor for the memory that spaces get in the order in which they ask.
	sharedPart = 2
	// logPart is the divisor for the memory in use above which logs spill. They need it less than hash tables do.
	logPart = 4
	// minimumPart is the divisor for the memory that is split evenly among the spaces, and granted even if the rest is taken.
	minimumPart = 8
)

// File is a temporary file. Close deletes it.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
}

// Pool is the memory budget and the spill directory of a process.
type Pool struct {
	dir     string
	create  func() (File, error)
	budget  atomic.Int64
	used    atomic.Int64
	peak    atomic.Int64
	spaces  atomic.Int64
	spilled atomic.Int64
	onDisk  atomic.Int64

	// Only a pool from Share has these.
	parent   *Pool
	watch    func(unallocated int64) error
	buffers  atomic.Int64 // the part of used that holders have
	released atomic.Bool  // see ReleaseBuffers
}

// NewPool returns a pool with a budget in bytes. It creates dir when it first spills; "" is the system's temporary directory.
func NewPool(dir string, budget int64) *Pool {
	if dir == "" {
		dir = os.TempDir()
	}
	return NewPoolOn(dir, budget, func() (File, error) { return createIn(dir) })
}

// NewPoolOn is NewPool with files that come from create. Errors name dir.
func NewPoolOn(dir string, budget int64, create func() (File, error)) *Pool {
	p := &Pool{dir: dir, create: create}
	p.SetBudget(budget)
	return p
}

// SetBudget changes the budget. It applies to the next requests for memory.
func (p *Pool) SetBudget(bytes int64) { p.budget.Store(bytes) }

// Used returns the bytes of memory that are reserved now.
func (p *Pool) Used() int64 { return p.used.Load() }

// Peak returns the most bytes of memory that were reserved at once.
func (p *Pool) Peak() int64 { return p.peak.Load() }

// Spilled returns the bytes that were written to files so far.
func (p *Pool) Spilled() int64 { return p.spilled.Load() }

func createIn(dir string) (File, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(dir, "weir-spill-")
	if err != nil {
		return nil, err
	}
	if os.Remove(f.Name()) != nil {
		return namedFile{f}, nil
	}
	return f, nil
}

// namedFile is a file that could not be deleted while it is open.
type namedFile struct{ *os.File }

func (f namedFile) Close() error { return errors.Join(f.File.Close(), os.Remove(f.Name())) }

// Error is a failure of the spill directory.
type Error struct {
	Dir string
	Err error
}

func (e *Error) Error() string {
	if e.Full() {
		return fmt.Sprintf("cannot spill to %s: %v: free some space there, or raise taskmanager.memory.managed.size", e.Dir, e.Err)
	}
	return fmt.Sprintf("cannot spill to %s: %v", e.Dir, e.Err)
}

func (e *Error) Unwrap() error { return e.Err }

// Full reports whether the disk or a quota is exhausted.
func (e *Error) Full() bool {
	return errors.Is(e.Err, syscall.ENOSPC) || errors.Is(e.Err, syscall.EDQUOT) || errors.Is(e.Err, syscall.EFBIG)
}

// ErrInterrupted ends the work of an operator whose subtask is being stopped.
var ErrInterrupted = errors.New("interrupted, because the subtask is being stopped")

// Space is the part of a Pool that one operator uses. Its methods return no errors: they call the function given to Open.
type Space struct {
	pool   *Pool
	fail   func(err error)
	stop   <-chan struct{}
	held   int64  // bytes of memory, including those of logs
	logs   []*Log // not freed
	file   File   // nil while no block is stored
	end    int64  // of the file
	stored int    // blocks in the file that belong to logs
	closed bool
}

// Open returns an empty Space. fail must not return. When stop is closed, long work fails with ErrInterrupted. A nil Pool has
// no limit.
func (p *Pool) Open(fail func(err error), stop <-chan struct{}) *Space {
	if p == nil {
		p = NewPool("", math.MaxInt64)
	}
	p.addSpaces(1)
	return &Space{pool: p, fail: fail, stop: stop}
}

// Check fails if the subtask is being stopped, or its query must end. Long loops call it about once for each batch.
func (s *Space) Check() {
	select {
	case <-s.stop:
		s.fail(ErrInterrupted)
	default:
		s.checkShare()
	}
}

// available returns the bytes that s may add while the pool stays within 1/part of its budget, or s within its minimum.
func (s *Space) available(part int64) int64 {
	bytes := int64(math.MaxInt64)
	for p := s.pool; p != nil; p = p.parent {
		budget := p.budget.Load()
		bytes = min(bytes, max(budget/part-p.used.Load(), budget/minimumPart/max(1, p.spaces.Load())-s.held))
	}
	return bytes
}

// Reserve asks for memory, and spills the logs of s if that makes enough room. It reports whether the memory was granted.
func (s *Space) Reserve(bytes int64) bool {
	missing := bytes - s.available(sharedPart)
	if missing > 0 {
		inLogs := int64(0)
		for _, l := range s.logs {
			inLogs += l.held
		}
		if missing > inLogs {
			return false
		}
		for _, l := range s.logs {
			if missing > 0 {
				missing -= l.held
				l.spill()
			}
		}
	}
	s.Take(bytes)
	return true
}

// Take counts memory without which the operator cannot make progress, whatever the budget says. It may fail a query.
func (s *Space) Take(bytes int64) {
	s.held += bytes
	s.pool.addUsed(bytes)
	if bytes > 0 {
		s.checkShare()
	}
}

// Release returns memory of Reserve or Take.
func (s *Space) Release(bytes int64) { s.Take(-bytes) }

// Close returns all memory and deletes the file. It may be called again, and on a nil Space.
func (s *Space) Close() error {
	if s == nil || s.closed {
		return nil
	}
	s.closed, s.logs = true, nil
	s.Release(s.held)
	s.pool.addSpaces(-1)
	return s.closeFile()
}

func (s *Space) closeFile() error {
	f := s.file
	s.pool.addOnDisk(-s.end)
	if s.file, s.end = nil, 0; f == nil {
		return nil
	}
	return f.Close()
}

func (s *Space) must(err error) {
	if err != nil {
		s.fail(&Error{Dir: s.pool.dir, Err: err})
	}
}
