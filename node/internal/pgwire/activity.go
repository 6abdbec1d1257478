package pgwire

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/sql/session"
)

// This file provides the rows of pg_stat_activity, and carries out pg_cancel_backend and pg_terminate_backend. PostgreSQL has a process, or
// backend, for each connection. Here each connection and each query over HTTP appears as a backend with a made-up process id.

// Activity is the part of an Engine that shows a node's queries, with the rights of the session's user.
type Activity interface {
	// Queries lists those of all users.
	Queries() []*queries.Query
	// Controls reports whether the user may read and end the statements of owner.
	Controls(owner string) bool
	// SeesOthers reports whether the user may know of other users' sessions.
	SeesOthers() bool
}

// firstPID is the least process id of a connection. A query from another port has a lower one, made from its number.
const firstPID = 1 << 30

func (c *conn) pid() int { return int(binary.BigEndian.Uint32([]byte(c.key))) }

// activity is the status of a connection in pg_stat_activity.
type activity struct {
	mu sync.Mutex // guards row
	// row has the text of the statement with its secrets. Masking them here would slow look-ups.
	row pgcatalog.Backend
}

// shownText is the text of a statement that changes nothing. Of others it is the first words, since they may define passwords.
func (s *statement) shownText() string {
	if s.isQuery() || s.fetch != nil || s.template != nil && returnsRows(s.template.Statement) {
		return s.text
	}
	return s.tag
}

func (c *conn) showActive(s *statement) {
	a, now := &c.activity, time.Now()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.row.State, a.row.Query, a.row.QueryStart, a.row.StateChange = "active", s.shownText(), now, now
	if a.row.TransactionStart.IsZero() {
		a.row.TransactionStart = now
	}
}

func (c *conn) showIdle() {
	a := &c.activity
	a.mu.Lock()
	defer a.mu.Unlock()
	a.row.Application, a.row.StateChange = c.settings["application_name"], time.Now()
	switch c.status {
	case inTransaction:
		a.row.State = "idle in transaction"
	case failedTransaction:
		a.row.State = "idle in transaction (aborted)"
	default:
		a.row.State, a.row.TransactionStart = "idle", time.Time{}
	}
}

// supervised returns the context for a statement that is more than a look-up. It ends with the connection, but for a statement that
// writes only while that waits for memory: its client may have given up, and repeat it.
func (c *conn) supervised(ctx context.Context, s *statement) context.Context {
	if s.template == nil || !writes(s.template.Statement) {
		c.input.watch(c.hangUp)
	} else {
		ctx = queries.WhileWaiting(ctx, func() (end func()) {
			c.input.watch(c.hangUp)
			return c.input.unwatch
		})
	}
	return queries.WithConnection(ctx, c.pid(), s.shownText())
}

// backend is a connection, or a query from another port.
type backend struct {
	pgcatalog.Backend
	cancel, terminate func()
}

// allBackends returns the backends of all users, by process id. The secrets in their statements are not masked yet.
func (c *conn) allBackends() map[int]*backend {
	all := map[int]*backend{}
	for _, value := range c.conns.Range {
		other := value.(*conn)
		other.activity.mu.Lock()
		b := &backend{other.activity.row, func() { c.cancel(other.key) }, other.terminate}
		other.activity.mu.Unlock()
		all[b.PID] = b
	}
	for _, q := range c.engine().Queries() {
		i := q.Info()
		if i.Connection == 0 {
			cancel := func() { q.Cancel("user " + c.user + " has asked for that") }
			i.Connection = int(i.ID % firstPID)
			all[i.Connection] = &backend{pgcatalog.Backend{
				PID: i.Connection, User: i.User, Type: "http query", State: "active", Query: i.Text,
				Start: i.Began, QueryStart: i.Began, StateChange: i.Began,
			}, cancel, cancel}
		}
		if b := all[i.Connection]; b != nil {
			b.Memory, b.Disk, b.Waits = b.Memory+i.Memory, b.Disk+i.Disk, b.Waits || i.State == queries.Waiting
		}
	}
	return all
}

// backends returns the rows of pg_stat_activity that the connection's user may see, with secrets masked.
func (c *conn) backends() (rows []pgcatalog.Backend) {
	for _, b := range c.allBackends() {
		switch {
		case c.engine().Controls(b.User):
			b.Query = queries.ShownText(b.Query)
		case c.engine().SeesOthers():
			b.Query, b.Client = "<insufficient privilege>", ""
		default:
			continue
		}
		rows = append(rows, b.Backend)
	}
	slices.SortFunc(rows, func(a, b pgcatalog.Backend) int { return cmp.Compare(a.PID, b.PID) })
	return rows
}

// signal cancels the statement of a backend, or with terminate closes its connection, if the user may control that backend.
func (c *conn) signal(pid int, terminate bool) (found bool, _ error) {
	b := c.allBackends()[pid]
	switch {
	case b == nil:
		c.report("WARNING", "01000", "this node has no such process: pg_stat_activity lists them")
		return false, nil
	case !c.engine().Controls(b.User):
		return false, errorf("42501", "permission denied: process %d belongs to another user, so this needs the role admin", pid)
	case terminate:
		b.terminate()
	default:
		b.cancel()
	}
	c.log.Info("a user has ended a statement or a connection", "user", c.user, "owner", b.User, "pid", pid, "connection", terminate)
	return true, nil
}

// terminate closes the connection. Any goroutine may call it.
func (c *conn) terminate() {
	const patience = time.Second // with a client that reads nothing
	defer time.AfterFunc(patience, c.hangUp).Stop()
	c.fail("FATAL", "57P01", errors.New("terminating connection due to administrator command"))
	c.hangUp()
}

// InterruptBy implements session.Interruptible.
func (o *output) InterruptBy(ctx context.Context) { o.ctx = ctx }

// systemQuery puts a query of the system catalogs under supervision once it has grown. It never waits, so
// pg_stat_activity and pg_cancel_backend work on a node whose budget is exhausted.
type systemQuery struct {
	conn        *conn
	portal      *portal
	supervision session.Supervision
	hold        func(bytes int64) error
}

// grow counts the query's memory, now bytes in all, against the node's budget. The first call begins the supervision. It serves as
// pgcatalog.Database.Grow.
func (q *systemQuery) grow(bytes int64) (err error) {
	c, p := q.conn, q.portal
	if c.config.Supervise == nil {
		return nil
	}
	if q.supervision == nil {
		q.supervision, err = c.config.Supervise(queries.AsSystem(c.supervised(p.ctx, p.statement)), "", session.Querying)
		if err != nil {
			return errorf(sqlState(err), "%v", err)
		}
		q.hold = q.supervision.Pool().Holder()
	}
	return q.hold(bytes)
}

func (q *systemQuery) end(err error) error {
	if q.supervision == nil {
		return err
	}
	return q.supervision.End(err)
}
