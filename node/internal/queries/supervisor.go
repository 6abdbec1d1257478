package queries

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/internal/units"
)

// The reasons for which a node ends a query. The query's error wraps one of them.
var (
	ErrCanceled = errors.New("canceled")
	ErrMemory   = errors.New("out of memory")
	ErrDisk     = errors.New("out of temporary disk space")
)

// Config configures a Supervisor.
type Config struct {
	// Memory and Disk are the bytes that all queries may hold together.
	Memory, Disk int64
	// QueueTime is how long a query may wait for memory.
	QueueTime time.Duration
	// Dir is for temporary files, which are encrypted if Encrypt is set.
	Dir     string
	Encrypt bool
	// Fits reports whether queries may add so many bytes to the heap of the process.
	Fits func(bytes int64) bool
	// Spawn is actors.Node.StartQuery.
	Spawn func(actors.Query) (stop func())
	Log   *slog.Logger
}

// Supervisor has the queries of a node.
type Supervisor struct {
	// FreeDisk returns the free bytes in Config.Dir, if they are known. It may be set before the first query, and must not block.
	FreeDisk func() (bytes int64, known bool)

	cfg       Config
	pool      *scratch.Pool
	diskLimit atomic.Int64 // Config.Disk, or less on a disk that is nearly full

	mu     sync.Mutex      // guards all below, and the marked fields of each Query
	all    []*Query        // in the order of arrival
	plans  []*scratch.Pool // of the calls of PlanJob
	paused bool            // the memory guard is ending queries
	totals Totals          // only the counters
}

// New returns a Supervisor without queries.
func New(cfg Config) *Supervisor {
	s := &Supervisor{cfg: cfg, pool: scratch.NewPool(cfg.Dir, cfg.Memory), FreeDisk: func() (int64, bool) { return 0, false }}
	if cfg.Encrypt {
		s.pool.Encrypt()
	}
	s.diskLimit.Store(cfg.Disk)
	return s
}

// Statement describes a query that is about to begin.
type Statement struct {
	// User is empty on a node without an access file.
	User, Text string
	// Connection is the process id of a connection to PostgreSQL's port, or 0.
	Connection int
	// Subscription says that the statement has no operators, and so need not wait for memory.
	Subscription bool
	// System says that it reads the system catalogs. It does not wait, because users need it to find and end other queries.
	System bool
	// Plan says that it only plans a job. It does not wait either, and runs on a full heap unless it is large: the job may be the one
	// that continues without a dropped or failed table.
	Plan bool
}

// watchEvery is the time between two samples of a query's state, which grows by some tens of megabytes in it at most.
const watchEvery = 100 * time.Millisecond

// Begin starts the actor of a query, and waits until there is memory for it. Unless it fails, the caller must call Query.End.
func (s *Supervisor) Begin(ctx context.Context, st Statement) (*Query, error) {
	q := newQuery(ctx, s, st)
	s.mu.Lock()
	s.totals.Started++
	q.id = s.totals.Started
	s.all = append(s.all, q)
	s.admit()
	s.mu.Unlock()
	q.stopActor = s.cfg.Spawn(actors.Query{
		Name: strconv.FormatInt(q.id, 10), Every: watchEvery, Watch: q.watch, Cancel: func() { q.Cancel("its actor was killed") },
	})
	if begin, ok := ctx.Value(waitKey{}).(func() func()); ok {
		defer begin()()
	}
	timeout := time.NewTimer(s.cfg.QueueTime)
	defer timeout.Stop()
	select {
	case <-q.admitted:
		return q, nil
	case <-q.ctx.Done():
	case <-timeout.C:
		q.fail(ErrMemory, fmt.Sprintf("it has waited for %v while other queries held the node's %s for queries. Run it again, end one "+
			"of those that weir actors lists, or raise weir.query.memory.size", s.cfg.QueueTime, units.Size(s.cfg.Memory)))
	}
	return nil, q.End(q.ctx.Err())
}

// Admission uses these estimates for the memory that no operator counts. Sizes are in bytes.
const (
	// A query counts as at least startBytes until its job has run for startTime. That covers its plan and its first
	// batches.
	startBytes, startTime = 16 << 20, time.Second
	// Afterwards, idleBytes is added to its measured memory, for the batches between its operators. These additions count
	// for at most half of the budget in total.
	idleBytes = 2 << 20
	// minStarts is how many queries may start at once, however small the budget.
	minStarts = 4
)

// admit lets waiting queries run, in the order of their arrival, while the budget has room for one more to start. The
// caller holds mu.
//
// A new query has hardly any measured memory, so without the estimates a burst of queries would all be admitted at
// once. Subscriptions, plans and queries of the system catalogs are always admitted.
func (s *Supervisor) admit() {
	start, now := min(startBytes, s.cfg.Memory/minStarts), time.Now()
	used, idle := s.planned(start), int64(0)
	for _, q := range s.all {
		switch {
		case q.waits || q.statement.Subscription:
		case q.runsSince.IsZero() || now.Sub(q.runsSince) < startTime:
			used += max(q.memory(), start)
		default:
			used, idle = used+q.memory(), idle+idleBytes
		}
	}
	used += min(idle, s.cfg.Memory/2)
	for _, q := range s.all {
		switch {
		case !q.waits:
		case q.statement.Subscription || q.statement.System || q.statement.Plan:
			q.admit()
		case !s.paused && used+start <= s.cfg.Memory:
			q.admit()
			used += start
		}
	}
}

// List returns the queries in the order of their arrival.
func (s *Supervisor) List() []*Query {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.all)
}

// OfActor returns the query of the actor with this id, or nil. s may be nil.
func (s *Supervisor) OfActor(id string) *Query {
	number, err := strconv.ParseInt(actors.QueryName(id), 10, 64)
	if s == nil || err != nil { // another kind of actor has no number
		return nil
	}
	for _, q := range s.List() {
		if q.id == number {
			return q
		}
	}
	return nil
}

// Totals are the metrics of a node's queries. Sizes are in bytes.
type Totals struct {
	Running, Waiting         int64
	Started, OverBudget      int64
	Memory, Disk             int64
	MemoryBudget, DiskBudget int64
}

// Totals returns the current metrics.
func (s *Supervisor) Totals() Totals {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limitDisk()
	t := s.totals
	t.Memory, t.MemoryBudget, t.DiskBudget = s.planned(0), s.cfg.Memory, s.diskLimit.Load()
	for _, q := range s.all {
		t.Memory, t.Disk = t.Memory+q.memory(), t.Disk+q.disk()
		if q.waits {
			t.Waiting++
		} else {
			t.Running++
		}
	}
	return t
}
