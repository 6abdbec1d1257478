package sqlapi

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// The leader does two things for continuous tables that no client may be there to do. It restarts a job without the table
// whose query has failed or is too slow, and it switches queries to the new rows of a table that was filled again.

// detachPatience is how long after the failure of a job the leader tries to restart it.
const detachPatience = 2 * time.Minute

// keeper is the state of that work.
type keeper struct {
	entries map[string]keptEntry // by key; only the steps of the service use it
	busy    sync.Map             // the ids of the jobs that are being worked on
	shared  sync.Map             // the ids of the jobs of several tables; the value says that the leader may still restart one
	seen    sync.Map             // the ids of the jobs in the catalog; the value says that two steps have found one
	idle    sync.Map             // by the id of a job, how often in a row its sources were found without a backlog
	frozen  sync.Map             // by the id of a job, when its tables were first found to wait for a switch
	looked  sync.Map             // by the id of a job, when detachSlow was last called
	slow    sync.Map             // by the id of a job, its slowTables

	latencies  sync.Map     // by the id of a job, its last *latencyRead
	leadsSince atomic.Int64 // the last time at which this node was found not to lead, in milliseconds since 1970
}

// keptEntry is an object of the catalog. table is nil unless it is a continuous materialized table.
type keptEntry struct {
	key, text string
	table     *catalog.Entry
}

// group are the tables of a dataflow in its order, or one table that is in none.
type group []keptEntry

func (g group) flow() *catalog.Dataflow { return g[0].table.Materialized.Dataflow }

// attached are the tables that the job refreshes.
func (g group) attached() group {
	return slices.DeleteFunc(slices.Clone(g), func(e keptEntry) bool { return !e.table.IsAttached() })
}

func (a *Cluster) keeperService() actors.Service {
	return actors.Service{Name: "table-keeper", Every: scheduleTick, Start: func(spawn func(func())) func() {
		return func() { a.keepTables(spawn) }
	}}
}

func (a *Cluster) keepTables(spawn func(func())) {
	var objects map[string]string
	if a.Leading() == nil {
		objects, _ = a.Objects(a.Ctx) // every SQL statement reports that failure
	}
	k, current, attached := &a.keeper, map[any]bool{}, map[any]bool{}
	if objects == nil || k.leadsSince.Load() == 0 {
		k.leadsSince.Store(time.Now().UnixMilli())
		k.slow.Clear()
	}
	for _, g := range k.groups(objects) {
		tables := g.attached()
		job := tables[0].table.Materialized.Job()
		var mayRestart any = false
		if len(tables) > 1 || slices.ContainsFunc(tables[0].table.Materialized.Inputs, func(in catalog.Input) bool { return in.Attached }) {
			mayRestart, _ = k.shared.LoadOrStore(job, true)
		}
		work := a.switchRows
		if mayRestart == true && a.hasFailed(job) {
			work = a.detachFailed
		} else if mayRestart == true && k.lookIsDue(job) {
			k.looked.Delete(job)
			work = a.detachSlow
		} else if !g.awaitsSwitch() {
			continue
		}
		if _, busy := k.busy.LoadOrStore(job, true); busy {
			continue
		}
		spawn(func() {
			defer k.busy.Delete(job)
			if err := work(g, job); err != nil && a.Ctx.Err() == nil {
				a.Log.Debug("cannot change the materialized tables of a job yet", "job", job, "error", secret.Scrub(err.Error()))
			}
		})
	}
	for _, e := range k.entries {
		if e.table != nil {
			job := e.table.Materialized.Job()
			current[job], attached[job] = true, attached[job] || e.table.IsAttached()
		}
	}
	for job := range current { // the first step may meet a statement that has written only some entries
		_, before := k.seen.Load(job)
		k.seen.Store(job, before)
	}
	for byJob, kept := range map[*sync.Map]map[any]bool{
		&k.shared: attached, &k.seen: current, &k.idle: attached, &k.frozen: attached, &k.looked: attached, &k.slow: attached,
		&k.latencies: attached,
	} {
		for job := range byJob.Range {
			if !kept[job] && objects != nil {
				byJob.Delete(job)
			}
		}
	}
}

// age returns the time since the entry of a job, which it adds if there is none.
func age(times *sync.Map, job string) time.Duration {
	since, _ := times.LoadOrStore(job, time.Now())
	return time.Since(since.(time.Time))
}

// groups returns those that have a job. It parses only what has changed, and omits a dataflow whose entries disagree.
func (k *keeper) groups(objects map[string]string) (all []group) {
	entries, byName := map[string]keptEntry{}, map[string]keptEntry{}
	for key, text := range objects {
		e := k.entries[key]
		if e.text != text {
			e = keptEntry{key, text, catalog.Continuous(key, text)}
		}
		entries[key] = e
		if e.table != nil {
			byName[e.table.Name()] = e
		}
	}
	k.entries = entries
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		g := group{byName[name]}
		if d := g.flow(); d != nil {
			g = membersOf(name, d, byName)
		}
		if len(g.attached()) > 0 {
			all = append(all, g)
		}
	}
	return all
}

// membersOf returns nil unless name is the first member of d, and all members have its generation.
func membersOf(name string, d *catalog.Dataflow, byName map[string]keptEntry) (g group) {
	if len(d.Members) == 0 || d.Members[0].Name != name {
		return nil
	}
	for _, m := range d.Members {
		e := byName[m.Name]
		if e.table == nil {
			return nil
		} else if own := e.table.Materialized.Dataflow; own == nil || own.ID != d.ID || own.Generation != d.Generation {
			return nil
		}
		g = append(g, e)
	}
	return g
}

func (a *Cluster) hasFailed(job string) bool {
	_, state, err := a.LatestCheckpoint(job)
	if errors.As(err, new(*web.NotFound)) || err == nil && state == "" { // it is forgotten, and asking again would read the store
		a.keeper.shared.Store(job, false)
	}
	return state == "FAILED"
}

// isRecovering reports whether a job that has failed may be about to be restarted without one of its tables.
func (a *Cluster) isRecovering(job string) bool {
	mayRestart, _ := a.keeper.shared.Load(job)
	seen, _ := a.keeper.seen.Load(job)
	return mayRestart == true || seen != true
}

// detachFailed restarts a failed job without the table that has failed, with the rights of the job's owner.
func (a *Cluster) detachFailed(g group, job string) error {
	j, err := a.Job(a.Ctx, job)
	if err != nil {
		return err
	}
	err = a.restartWithout(g, j)
	if err != nil && !errors.Is(err, session.ErrNotDetachable) && time.Since(j.Ended.Std()) < detachPatience {
		return err
	}
	a.keeper.shared.Store(job, false)
	if err != nil {
		a.Log.Warn("the materialized tables of a failed job stay stopped", "job", job, "error", secret.Scrub(err.Error()))
	}
	return nil
}

func (a *Cluster) restartWithout(g group, j web.Job) error {
	i := slices.IndexFunc(j.Failures, func(f web.Failure) bool { return f.Task != "" && strings.Contains(j.Reason, f.Cause) })
	// An earlier leader may have seen the failure. The job is then restarted as it is, and this one sees the next.
	var failure web.Failure
	if i >= 0 {
		failure = j.Failures[i]
	} else if int64(j.Started) >= a.keeper.leadsSince.Load() || time.Since(j.Ended.Std()) > detachPatience {
		return errors.Join(session.ErrNotDetachable, errors.New("this leader has not seen one of its subtasks fail"))
	}
	ctx, s, err := a.ownersSession(g, j)
	if err != nil {
		return err
	}
	cause := strings.ToValidUTF8(secret.Scrub(failure.Cause), "?") // it may quote a row, and the catalog is sent as JSON
	return s.DetachFailed(ctx, g[0].table.Name(), j.ID, failure.Task, cause)
}

// ownersSession returns a session that can restart the job of a group, with the rights of the user who has started it.
func (a *Cluster) ownersSession(g group, j web.Job) (context.Context, *session.Session, error) {
	own, err := a.self()
	if err != nil {
		return nil, nil, err
	}
	ctx, check := a.Ctx, func(string, string) error { return nil }
	if a.Access.Guard != nil {
		token, others, err := a.Access.Credentials.HTTPTokens()
		if err != nil {
			return nil, nil, err
		}
		u, _ := authorOf(append(others, token), g[0].key, g[0].text) // check refuses a text that is not signed
		ctx, check = security.WithUser(ctx, u), func(key, text string) error {
			if author, ok := authorOf(append(others, token), key, text); !ok || author.Name != u.Name || u.Name != cmp.Or(j.Author, j.Owner) {
				return errors.Join(session.ErrNotDetachable, errors.New("its owner has not written the definitions of all its tables"))
			}
			return nil
		}
		if err := check(g[0].key, g[0].text); err != nil {
			return nil, nil, err
		}
	}
	cfg := a.sqlSession(ctx, own)
	cfg.Store = checkedStore{cfg.Store, g.flow(), check}
	if a.Access.Guard != nil {
		cfg.Engine = repeatingEngine{cfg.Engine.(*sqlengine.Cluster), j.Config.Params}
	}
	return ctx, session.New(cfg), nil
}

// checkedStore is a catalog that fails if check refuses a member of a dataflow.
type checkedStore struct {
	catalog.Store
	dataflow *catalog.Dataflow
	check    func(key, text string) error
}

func (c checkedStore) Load(under string) (map[string]string, error) {
	all, err := c.Store.Load(under)
	for key, text := range all {
		// The name decides, as the text is what is in doubt.
		name, isTable := strings.CutPrefix(strings.ReplaceAll(key, "\x00", "."), "table.")
		if isTable && c.dataflow.Member(name) != nil {
			err = cmp.Or(err, c.check(key, text))
		}
	}
	if err != nil {
		return nil, err
	}
	return all, nil
}

// rewrite stores a table with another description, and returns it as stored.
func (a *Cluster) rewrite(ctx context.Context, e keptEntry, m catalog.Materialized) (keptEntry, error) {
	next, err := a.rewritten(e, m)
	if err != nil {
		return next, err
	}
	return next, a.API.PutObject(ctx, web.ObjectChange{Key: e.key, Old: e.text, Text: next.text})
}

// rewritten returns a table with another description. It keeps its author, if it has one.
func (a *Cluster) rewritten(e keptEntry, m catalog.Materialized) (keptEntry, error) {
	next := keptEntry{key: e.key, table: e.table.With(m)}
	next.text = next.table.Text
	if strings.HasPrefix(e.text, authorPrefix) {
		token, others, err := a.Access.Credentials.HTTPTokens()
		if err != nil {
			return next, err
		} else if u, ok := authorOf(append(others, token), e.key, e.text); ok {
			next.text = sign(token, u, e.key, next.text)
		}
	}
	return next, nil
}
