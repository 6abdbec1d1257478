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
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// The leader adds the tables that CREATE statements have queued to their jobs (sql/session/queue.go). The catalog is the queue, so any
// leader continues the work. A batch is the queued tables of one dataflow and one author, with whose rights they are added.

const (
	queueService = "table-queue"
	// A batch starts when it has not grown for queueQuiet, when it is maxQueueAge old, or when somebody waits for it.
	queueQuiet, maxQueueAge = 500 * time.Millisecond, 15 * time.Second
	// A batch fails after queueAttempts. The pause between two doubles, so the last one comes after 15 s, while its readers still wait.
	queueAttempts, firstQueuePause = 5, time.Second
	// overdueAge is when a queued table is reported as stale. An attempt that meets another change is no failure, so it may wait for ever.
	overdueAge = 2 * time.Minute
)

// tableQueue is the state of that work.
type tableQueue struct {
	entries atomic.Pointer[map[string]seenEntry] // by key; each step of the service replaces the map

	wanted  sync.Map // the IDs of the dataflows whose queued tables were asked for since the last step
	busy    sync.Map // the IDs of the dataflows that get a batch now
	failing sync.Map // by batchID, its failures
}

// failures counts the attempts of a batch that have failed, and has the time of the next one.
type failures struct {
	count int
	retry time.Time
}

// seenEntry is an object of the catalog, and when a step has first found its text. Its table is nil unless it is queued.
type seenEntry struct {
	keptEntry
	seen time.Time
}

// batchID has the ID of a dataflow, and the encoded author.
type batchID struct{ dataflow, author string }

type batch []seenEntry

func (b batch) isDue(now time.Time) bool {
	old := func(e seenEntry) bool { return now.Sub(e.seen) >= maxQueueAge }
	recent := func(e seenEntry) bool { return now.Sub(e.seen) < queueQuiet }
	return slices.ContainsFunc(b, old) || !slices.ContainsFunc(b, recent)
}

func (a *Cluster) queueService() actors.Service {
	return actors.Service{Name: queueService, Every: scheduleTick, Start: func(spawn func(func())) func() {
		return func() { a.startBatches(spawn) }
	}}
}

// hurryQueue has the queued tables of a dataflow added now.
func (a *Cluster) hurryQueue(dataflow string) {
	if _, busy := a.queue.busy.Load(dataflow); !busy {
		a.queue.wanted.Store(dataflow, true)
		a.Wake(queueService)
	}
}

// queuePatience is how long AwaitQueued waits. A request has 30 s.
const queuePatience = 20 * time.Second

// AwaitQueued implements web.TableQueue.
func (a *Cluster) AwaitQueued(ctx context.Context) {
	objects, _ := a.Objects(a.Ctx) // the request then reports that failure
	queued := map[string]*catalog.Entry{}
	for key, text := range objects {
		if e := catalog.Queued(key, text); e != nil && e.Materialized.Failure == "" {
			queued[key] = e
		}
	}
	ctx, cancel := context.WithTimeout(ctx, queuePatience)
	defer cancel()
	_ = a.Poll(ctx, func() (bool, error) { // after that time, the client does without those tables
		objects, err := a.Objects(a.Ctx)
		maps.DeleteFunc(queued, func(key string, e *catalog.Entry) bool { return objects[key] != e.Text })
		for _, e := range queued {
			a.hurryQueue(e.Materialized.Queued)
		}
		return len(queued) == 0, err
	})
}

func (a *Cluster) startBatches(spawn func(func())) {
	var objects map[string]string
	if a.Leading() == nil {
		objects, _ = a.Objects(a.Ctx) // every SQL statement reports that failure
	}
	q, now := &a.queue, time.Now()
	batches := q.batches(objects, now)
	for id, b := range batches {
		if _, wanted := q.wanted.Load(id.dataflow); !wanted && !b.isDue(now) || now.Before(q.failuresOf(id).retry) {
			continue
		}
		if _, busy := q.busy.LoadOrStore(id.dataflow, true); busy {
			continue
		}
		spawn(func() {
			defer q.busy.Delete(id.dataflow)
			a.startBatch(id, b)
		})
	}
	q.wanted.Clear()
	for id := range q.failing.Range {
		if batches[id.(batchID)] == nil {
			q.failing.Delete(id)
		}
	}
}

// batches divides the queued tables that have not failed. It parses only what has changed.
func (q *tableQueue) batches(objects map[string]string, now time.Time) map[batchID]batch {
	seen, entries, batches := q.seen(), map[string]seenEntry{}, map[batchID]batch{}
	for key, text := range objects {
		e := seen[key]
		if e.text != text {
			e = seenEntry{keptEntry{key, text, catalog.Queued(key, text)}, now}
		}
		entries[key] = e
		if e.table == nil || e.table.Materialized.Failure != "" {
			continue
		}
		id := batchID{dataflow: e.table.Materialized.Queued}
		if signed, ok := strings.CutPrefix(text, authorPrefix); ok {
			id.author, _, _ = strings.Cut(signed, " ")
		}
		batches[id] = append(batches[id], e)
	}
	q.entries.Store(&entries)
	return batches
}

// seen returns the objects of the last step. The caller must not change the map.
func (q *tableQueue) seen() map[string]seenEntry {
	if entries := q.entries.Load(); entries != nil {
		return *entries
	}
	return nil
}

// startBatch makes one attempt. If that was the last, it stores the failures, also after a panic.
func (a *Cluster) startBatch(id batchID, b batch) {
	var failed map[string]error
	err := errors.New("it has panicked")
	defer func() {
		if !a.queue.givesUp(id, cmp.Or(err, errors.Join(slices.Collect(maps.Values(failed))...))) || a.Ctx.Err() != nil {
			return
		}
		a.queue.failing.Delete(id) // a table that is queued next has all attempts
		for _, e := range b {
			if cause := cmp.Or(failed[e.table.Name()], err); cause != nil {
				a.failQueued(e.keptEntry, cause)
			}
		}
	}()
	slices.SortFunc(b, func(x, y seenEntry) int { return cmp.Compare(x.key, y.key) })
	failed, err = a.startAsAuthor(b)
}

// givesUp notes the outcome of an attempt, and reports whether it is a final failure. No client is there to repeat a statement, so even a
// change that was rolled back is tried again.
func (q *tableQueue) givesUp(id batchID, err error) bool {
	if err == nil {
		q.failing.Delete(id)
	}
	if err == nil || errors.Is(err, session.ErrOutdated) || errors.Is(err, session.ErrPending) {
		return false
	}
	f := q.failuresOf(id)
	q.failing.Store(id, failures{f.count + 1, time.Now().Add(firstQueuePause << f.count)})
	return f.count+1 >= queueAttempts || errors.Is(err, session.ErrNotPermitted)
}

func (q *tableQueue) failuresOf(id batchID) failures {
	stored, _ := q.failing.Load(id)
	f, _ := stored.(failures)
	return f
}

func (a *Cluster) startAsAuthor(queued batch) (failed map[string]error, _ error) {
	own, err := a.self()
	if err != nil {
		return nil, err
	}
	ctx, tables := a.Ctx, []*catalog.Entry{}
	for _, e := range queued {
		ctx, err = a.asAuthor(e.key, e.text) // each signature is checked, and all name one user
		if err != nil {
			return nil, err
		}
		tables = append(tables, e.table)
	}
	cfg := a.sqlSession(ctx, own)
	cfg.Unused = func(text string) { a.Log.Debug("a warning about queued tables", "warning", secret.Scrub(text)) } // CREATE has given it
	return session.New(cfg).StartQueued(ctx, tables)
}

// failQueued stores why a table has not joined its job.
func (a *Cluster) failQueued(e keptEntry, cause error) {
	m := *e.table.Materialized
	m.Failure = "it could not be added to its job: " + strings.ToValidUTF8(secret.Scrub(cause.Error()), "?")
	if _, err := a.rewrite(a.Ctx, e, m); err == nil { // otherwise the entry has changed, or the next attempt fails too
		a.Log.Warn("a queued materialized table has failed", "table", e.table.Name(), "error", m.Failure)
	}
}

// The sizes in bytes by which checkQueueRoom estimates a member's place in the list of each entry, beside its name, and what else its own
// entry gains.
const listedBytes, startedBytes = 34, 1000

// checkQueueRoom refuses to queue a table if one command may not hold the entries of its dataflow afterwards, or one job its script. The
// statement then asks for a change of its own, which finds out.
func (a *Cluster) checkQueueRoom(ctx context.Context, e *catalog.Entry) error {
	objects, err := a.Objects(ctx)
	if err != nil {
		return err
	}
	objects[e.Key()] = e.Text
	size, tables, queued, queuedList, list := 0, 0, 0, 0, 0
	for key, text := range objects {
		if !strings.Contains(text, e.Materialized.Queued) {
			continue
		}
		size, tables, list = size+len(text), tables+1, list+len(key)+listedBytes
		if catalog.MayBeQueued(text) {
			queued, queuedList = queued+1, queuedList+len(key)+listedBytes
		}
	}
	script := size - (tables-queued)*(list-queuedList) // an entry has about the same definitions as its part of the job's script
	size += queued*(list+startedBytes) + (tables-queued)*queuedList
	if a.Storage.Keys != nil { // base64
		size += size / 3
	}
	// The entry of a large query gains more, and other statements may take room meanwhile.
	if size > leader.MaxWrites*9/10 || script > leader.MaxParamBytes*9/10 {
		return web.Invalidf("the job of %s has too many tables to queue another", e.Path[2])
	}
	return nil
}

// facts describes the queued tables among the objects of the catalog.
func (q *tableQueue) facts(objects map[string]string) (all []web.TableFacts) {
	seen := q.seen()
	for key, text := range objects {
		if e := catalog.Queued(key, text); e != nil {
			t := factsOf(e, surveyedTable{TableStatus: session.QueuedStatus})
			t.Overdue = e.Materialized.Failure == "" && seen[key].text == text && time.Since(seen[key].seen) > overdueAge
			all = append(all, t)
		}
	}
	return all
}
