package observe

import (
	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/web"
)

// queryActor adds what the actor of a query shows. Package web hides the text from those who may not see it.
func (a *ActorTree) queryActor(v actors.View, w *web.Actor) {
	w.Name, w.State = "query "+w.Name, "FINISHED"
	if q := a.Queries.OfActor(v.ID); q != nil {
		i := q.Info()
		w.State = i.State
		w.Query = &web.RunningQuery{User: i.User, Text: i.Text, Started: flow.Time(i.Began.UnixMilli()), Memory: i.Memory, Disk: i.Disk}
	}
}

func (m *Metrics) addQueries(set *metrics.Set, node []metrics.Label) {
	t := m.engine.Queries.Totals()
	own(set, "", "queries_running", "Queries and subscriptions that run in the node, without look-ups.").Add(float64(t.Running), node)
	own(set, "", "queries_waiting", "Queries that wait for memory.").Add(float64(t.Waiting), node)
	own(set, "", "queries_started", "Queries and subscriptions since the node started.").Add(float64(t.Started), node)
	own(set, "", "queries_over_budget", "Queries that have failed for lack of memory or temporary disk.").Add(float64(t.OverBudget), node)
	own(set, "", "query_memory_bytes", "Memory that queries hold.").Add(float64(t.Memory), node)
	own(set, "", "query_memory_budget_bytes", "Memory that queries may hold together.").Add(float64(t.MemoryBudget), node)
	own(set, "", "query_disk_bytes", "Size of the temporary files of queries.").Add(float64(t.Disk), node)
	own(set, "", "query_disk_budget_bytes", "Size that the temporary files of queries may reach.").Add(float64(t.DiskBudget), node)
}

// FreeInDataDir returns the space that is available on the disk of the data directory. It serves as queries.Supervisor.FreeDisk.
func (w *DiskWatch) FreeInDataDir() (bytes int64, known bool) {
	if d := w.data.read(w.Scope, "data", w.Set.DataDir); d != nil {
		return d.Available, true
	}
	return 0, false
}
