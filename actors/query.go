package actors

import (
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// queryPrefix begins the names of queries below the root.
const queryPrefix = "query/"

// Query is a statement that a node runs for a client. Its actor is a child of the root. It is never run again after a failure,
// because the client may have received some of its rows.
type Query struct {
	// Name is unique in the process.
	Name string
	// Watch is called by the actor, with a pause of Every before each call. It must not block.
	Watch func()
	Every time.Duration
	// Cancel ends the statement. It is called when the actor fails or stops, perhaps repeatedly, and must not block.
	Cancel func()
}

// endQuery says that the statement of a query has ended.
type endQuery struct{ name string }

// StartQuery starts the actor of a query, and returns the function that stops it. Neither waits for the root.
func (n *Node) StartQuery(q Query) (stop func()) {
	n.env.System.Root.Send(n.root, q)
	return func() { n.env.System.Root.Send(n.root, endQuery{q.Name}) }
}

// QueryName returns Query.Name for the actor with this id, or "" for another kind of actor.
func QueryName(id string) string {
	_, below, _ := strings.Cut(id, "/")
	if name, ok := strings.CutPrefix(below, queryPrefix); ok {
		return name
	}
	return ""
}

func (n *node) spawnQuery(c actor.Context, q Query) {
	if n.stopping {
		q.Cancel()
		return
	}
	props := n.env.props(func() actor.Actor { return &query{Query: q, env: n.env, life: newLifetime()} })
	if _, err := c.SpawnNamed(props, queryPrefix+q.Name); err != nil {
		n.env.Log.Error(fmt.Sprintf("cannot start the actor of query %s", q.Name), "error", err)
		q.Cancel()
	}
}

func (n *node) stopQuery(c actor.Context, name string) {
	c.Stop(actor.NewPID(c.Self().Address, c.Self().Id+"/"+queryPrefix+name))
}

// query is the actor of a Query. A failure cancels the statement, so a restarted actor only keeps the query visible until it has ended.
type query struct {
	Query
	env  *Env
	life *lifetime
}

// Receive implements actor.Actor.
func (q *query) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		q.watchLater(c.Self())
	case *actor.Stopping, *actor.Restarting:
		q.life.end()
		q.Cancel()
	case async:
		m.done()
	case Inject:
		q.env.inject(c.Self().Id, m, nil)
	}
}

func (q *query) watchLater(self *actor.PID) {
	q.env.later(self, q.life, q.Every, func() {
		q.Watch()
		q.watchLater(self)
	})
}
