package sqlapi

import (
	"context"
	"sync"

	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// queryAccess is the view of one user on the node's queries. It implements pgwire.Activity.
type queryAccess struct {
	supervisor *queries.Supervisor
	guard      *security.Guard // nil without users
	user       security.User
}

func (a *Cluster) queryAccess(ctx context.Context) queryAccess {
	u, _ := security.UserOf(ctx)
	return queryAccess{a.Queries, a.Access.Guard, u}
}

// supervise begins a query of this user within the node's budget, for session.Config.Supervise. It may wait for memory.
func (a queryAccess) supervise(ctx context.Context, text string, work session.Work) (session.Supervision, error) {
	st := queries.StatementOf(ctx, text)
	st.User, st.Subscription, st.Plan = a.user.Name, work == session.Subscribing, work == session.PlanningJob
	q, err := a.supervisor.Begin(ctx, st)
	if err != nil {
		return nil, err
	}
	return q, nil
}

// Queries implements pgwire.Activity.
func (a queryAccess) Queries() []*queries.Query { return a.supervisor.List() }

// Controls implements pgwire.Activity.
func (a queryAccess) Controls(owner string) bool { return web.ControlsQueries(a.guard, a.user, owner) }

// SeesOthers implements pgwire.Activity.
func (a queryAccess) SeesOthers() bool {
	return a.guard == nil || a.guard.Authorize(a.user, security.Permission{Action: security.View, Kind: security.Cluster}, nil) == nil
}

// InterruptBy implements session.Interruptible.
func (o *sqlOutput) InterruptBy(ctx context.Context) { o.query = ctx }

// sendRows runs send on another goroutine, and waits until it returns or the query is canceled. So a canceled query releases its memory
// even if the client reads nothing. send may then still be running, so the handler must call sending.Wait before it returns.
func sendRows(query context.Context, sending *sync.WaitGroup, send func()) error {
	if query.Err() != nil {
		return query.Err()
	}
	sent := make(chan struct{})
	sending.Go(func() { // ends with the write, which has a deadline
		defer close(sent)
		send()
	})
	select {
	case <-sent:
		return nil
	case <-query.Done():
		return query.Err()
	}
}
