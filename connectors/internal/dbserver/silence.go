package dbserver

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/internal/backoff"
)

// A connection that a firewall has forgotten, or whose proxy hangs, stays open and passes nothing. A query that sorts a
// large table or waits for a lock looks the same to its client. So a watchdog asks the server, over a new connection,
// whether it is working on the query.

// ErrSilent is a temporary error: Temporary takes it for a timeout of the network.
var ErrSilent = fmt.Errorf("the connection is silent: %w", os.ErrDeadlineExceeded)

const (
	// SilentChecks is how many checks in a row must find a connection silent. They are a third of Server.SilenceLimit
	// apart.
	SilentChecks = 2
	// maxDoublings is how often in a row a watchdog doubles its patience, from a minute to about four hours. The server
	// that answers it may be another one than that of the query, as behind a load balancer.
	maxDoublings = 8
)

// The queries count the sessions that work on a statement with a tag. One that waits for its client does not.
const (
	PostgresBusy    = "(state = 'disabled' OR state = 'active' AND COALESCE(wait_event_type, '') NOT IN ('Client', 'Activity'))"
	postgresWorking = "SELECT count(*) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND usename = session_user " +
		"AND (state = 'disabled' OR query LIKE '%s%%') AND " + PostgresBusy
	mysqlWorking = "SELECT count(*) FROM information_schema.processlist WHERE id <> CONNECTION_ID() AND info LIKE '%s%%' " +
		"AND IFNULL(state, '') NOT IN ('Writing to net', 'Sending to client')"
)

// The values of Watchdog.state.
const (
	stateWaiting int32 = iota // nothing has arrived since the last check
	stateHeard
	statePaused // the client is not reading
)

// Watchdog cancels queries whose connection has fallen silent, and lets slow ones run. It watches one query at a time.
type Watchdog struct {
	server *Server
	// Tag is a comment that must begin the text of each query that may be slow.
	Tag   string
	state atomic.Int32
	// Doublings counts the queries in a row that were cancelled although the server was reachable.
	Doublings int
}

func NewWatchdog(s *Server) *Watchdog {
	return &Watchdog{server: s, Tag: "/* weir " + rand.Text() + " */ "}
}

// SilenceLimit is how long a server may take to answer.
func (s *Server) SilenceLimit() time.Duration {
	return max(cmp.Or(s.GiveUp, DefaultGiveUp), LeastSilence)
}

// Heard notes that a row has arrived. It also ends a pause.
func (w *Watchdog) Heard() {
	if w.state.Load() != stateHeard {
		w.state.Store(stateHeard)
	}
}

// Pause notes that the client stops reading, as under backpressure.
func (w *Watchdog) Pause() { w.state.Store(statePaused) }

// Run calls work. The error is ErrSilent if the watchdog has cancelled it.
func (w *Watchdog) Run(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w.state.Store(stateWaiting)
	period := (w.server.SilenceLimit() / 3) << w.Doublings
	var silent, reachable bool
	// watching has the goroutine, which ends with ctx.
	var watching sync.WaitGroup
	watching.Go(func() {
		silent, reachable = w.awaitSilence(ctx, period)
		cancel()
	})
	err := work(ctx)
	cancel()
	watching.Wait()
	if err == nil || !silent {
		w.Doublings = 0
		return err
	}
	if reachable && w.Doublings < maxDoublings {
		w.Doublings++
	} else {
		w.Doublings = 0
	}
	return fmt.Errorf("%v has not answered within %v: %w", w.server, SilentChecks*period, ErrSilent)
}

// MorePatient reports whether the last query was cancelled, and the next one gets more time.
func (w *Watchdog) MorePatient() bool { return w.Doublings > 0 }

// awaitSilence returns when the connection is silent or ctx ends. reachable says that a new connection has worked.
func (w *Watchdog) awaitSilence(ctx context.Context, period time.Duration) (silent, reachable bool) {
	active := func() bool { return w.state.CompareAndSwap(stateHeard, stateWaiting) || w.state.Load() != stateWaiting }
	for checks := 0; backoff.Sleep(ctx, period); {
		if active() {
			checks = 0
			continue
		}
		working, err := w.serverWorks(ctx)
		if working || active() {
			checks = 0
			continue
		}
		checks++
		if checks == SilentChecks {
			return ctx.Err() == nil, err == nil
		}
	}
	return false, false
}

// serverWorks reports whether the server is working on a tagged query. If it refuses to tell, it is assumed to be.
func (w *Watchdog) serverWorks(ctx context.Context) (bool, error) {
	db, err := w.server.Open()
	if err != nil {
		return false, err
	}
	defer db.Close()
	ctx, cancel := context.WithTimeout(ctx, w.server.SilenceLimit()/3)
	defer cancel()
	text := postgresWorking
	if w.server.IsMySQL() {
		text = mysqlWorking
	}
	var sessions int
	err = db.QueryRowContext(ctx, fmt.Sprintf(text, w.Tag)).Scan(&sessions)
	refused := errors.As(err, new(*pgconn.PgError)) || errors.As(err, new(*mysql.MySQLError))
	return sessions > 0 || refused, err
}
