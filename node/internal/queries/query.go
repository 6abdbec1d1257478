package queries

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/internal/secret"
)

// Query is one supervised statement.
type Query struct {
	supervisor *Supervisor
	id         int64
	statement  Statement
	shownText  func() string
	began      time.Time
	ctx        context.Context
	cancel     context.CancelCauseFunc
	admitted   chan struct{}
	stopActor  func()

	pool        *scratch.Pool
	heap        atomic.Pointer[actors.Heap] // of its job; nil before that runs
	stateDir    atomic.Pointer[string]      // nil unless it has a state backend on disk
	state       atomic.Int64                // bytes of its operators, as last sampled
	stateOnDisk atomic.Int64
	checks      atomic.Int64 // calls of check

	// Supervisor.mu guards these.
	waits     bool
	runsSince time.Time // zero while it is planned
}

type queryKey struct{}

func newQuery(ctx context.Context, s *Supervisor, st Statement) *Query {
	q := &Query{supervisor: s, statement: st, began: time.Now(), admitted: make(chan struct{}), waits: true}
	q.ctx, q.cancel = context.WithCancelCause(context.WithValue(ctx, queryKey{}, q))
	q.shownText, q.pool = sync.OnceValue(func() string { return ShownText(st.Text) }), s.pool.Share(q.check)
	return q
}

// Of returns the query whose Context ctx is derived from, or nil.
func Of(ctx context.Context) *Query {
	q, _ := ctx.Value(queryKey{}).(*Query)
	return q
}

// Context ends when the query must.
func (q *Query) Context() context.Context { return q.ctx }

// Pool is the query's share of the node's memory and temporary files.
func (q *Query) Pool() *scratch.Pool { return q.pool }

// Measure makes the query's actor sample the operators of its job.
func (q *Query) Measure(h *actors.Heap) {
	q.heap.Store(h)
	q.supervisor.mu.Lock()
	defer q.supervisor.mu.Unlock()
	q.runsSince = time.Now()
}

// StateDir returns a directory for a state backend on disk. Its files count against the budget, and End deletes it.
func (q *Query) StateDir() string {
	dir := filepath.Join(q.supervisor.cfg.Dir, fmt.Sprint("query-", q.id))
	q.stateDir.Store(&dir)
	return dir
}

func (q *Query) admit() {
	q.waits = false
	close(q.admitted)
}

// memory is not a sum, because the samples include most of what batch operators have counted.
func (q *Query) memory() int64 { return max(q.pool.Used(), q.state.Load()) }

func (q *Query) disk() int64 { return q.pool.OnDisk() + q.stateOnDisk.Load() }

// watch is the periodic work of the query's actor.
func (q *Query) watch() {
	if h := q.heap.Load(); h != nil {
		var bytes int64
		for _, j := range h.Jobs() {
			bytes += j.Bytes
		}
		q.state.Store(bytes)
		h.MeasureAll()
	}
	if dir := q.stateDir.Load(); dir != nil {
		q.stateOnDisk.Store(sizeOfDir(*dir))
	}
	q.supervisor.enforce()
}

func sizeOfDir(dir string) (bytes int64) {
	// The backend deletes files meanwhile, so errors are expected.
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}

// failure is why the node has ended a query.
type failure struct {
	id     int64
	kind   error
	detail string
}

func (f *failure) Error() string { return fmt.Sprintf("query %d: %v: %s", f.id, f.kind, f.detail) }
func (f *failure) Unwrap() error { return f.kind }

// fail has no effect on a query that is canceled already.
func (q *Query) fail(kind error, detail string) { q.cancel(&failure{q.id, kind, detail}) }

// Cancel ends the query with ErrCanceled. It does not wait.
func (q *Query) Cancel(reason string) { q.fail(ErrCanceled, reason) }

// End releases the query, whose statement has returned err. It returns the error for the client, which is the node's reason if
// the node has ended the query: that may have cut its result short.
func (q *Query) End(err error) error {
	s := q.supervisor
	q.cancel(nil)
	f, failed := errors.AsType[*failure](context.Cause(q.ctx))
	overBudget := failed && !errors.Is(f, ErrCanceled)
	if overBudget {
		s.cfg.Log.Warn("a query was ended to protect the node", "user", q.statement.User, "error", f)
	}
	if dir := q.stateDir.Load(); dir != nil {
		_ = os.RemoveAll(*dir) // the node's next start deletes what is left
	}
	q.heap.Store(nil)
	q.pool.ReleaseBuffers()
	q.stopActor()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = slices.DeleteFunc(s.all, func(other *Query) bool { return other == q })
	s.admit()
	if overBudget {
		s.totals.OverBudget++
	}
	if failed {
		return f
	}
	return err
}

// The states of a query.
const (
	Waiting   = "WAITING"
	Running   = "RUNNING"
	Canceling = "CANCELING"
)

// Info describes a query at one moment. Its Text is that of ShownText.
type Info struct {
	Statement
	ID           int64
	State        string
	Began        time.Time
	Memory, Disk int64 // in bytes
}

// Info describes the query.
func (q *Query) Info() Info {
	i := Info{Statement: q.statement, ID: q.id, State: Waiting, Began: q.began, Memory: q.memory(), Disk: q.disk()}
	i.Text = q.shownText()
	select {
	case <-q.admitted:
		i.State = Running
	default:
	}
	if q.ctx.Err() != nil {
		i.State = Canceling
	}
	return i
}

// maxShown is the most bytes of a statement that are shown.
const maxShown = 4 << 10

// ShownText masks the secrets of a statement, and then shortens it.
func ShownText(text string) string {
	text = secret.ScrubKnown(secret.Hide("", strings.TrimSpace(text)))
	if len(text) > maxShown {
		return strings.ToValidUTF8(text[:maxShown], "") + "…"
	}
	return text
}

type connectionKey struct{}

// WithConnection returns a context for a statement of a connection to PostgreSQL's port. text is as the client has sent it,
// without the values of its parameters.
func WithConnection(ctx context.Context, pid int, text string) context.Context {
	return context.WithValue(ctx, connectionKey{}, Statement{Connection: pid, Text: text})
}

type waitKey struct{}

// WhileWaiting returns a context for which Supervisor.Begin calls begin, and its result when the query no longer waits.
func WhileWaiting(ctx context.Context, begin func() (end func())) context.Context {
	return context.WithValue(ctx, waitKey{}, begin)
}

// AsSystem marks the statement of WithConnection as a query of the system catalogs.
func AsSystem(ctx context.Context) context.Context {
	st := StatementOf(ctx, "")
	st.System = true
	return context.WithValue(ctx, connectionKey{}, st)
}

// StatementOf describes the statement that runs in ctx. text counts unless WithConnection has given one.
func StatementOf(ctx context.Context, text string) Statement {
	if st, ok := ctx.Value(connectionKey{}).(Statement); ok {
		return st
	}
	return Statement{Text: text}
}
