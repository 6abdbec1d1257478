package tables

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/web"
)

// Records are the replicated metadata.
type Records interface {
	// ConfirmRecords fails unless this node leads. It returns a number that changes with the records.
	ConfirmRecords(ctx context.Context) (index uint64, err error)
	Objects(ctx context.Context) (map[string]string, error)
	LatestCheckpoint(job string) (place string, state web.JobState, err error)
	// ReplacedSince returns when a change has begun that will replace a job; zero if there is none.
	ReplacedSince(job string) time.Time
	HoldCheckpoint(ctx context.Context, place, why string) (release func(), _ error)
}

// Host is implemented by the Records of a node that also runs jobs.
type Host interface {
	// NoteLookup asks the jobs to leave CPU time for further lookups.
	NoteLookup()
}

// Reader reads the materialized tables of a cluster.
type Reader struct {
	records         Records
	store           checkpoint.Store
	scans, lookups  chan struct{} // a token for each read
	questions       questions
	filled          filledTables
	definitions     definitions
	latestManifests sync.Map // by their locations, since the records have changed; the tables of a job share one

	mu       sync.Mutex // guards what follows
	index    uint64     // of the records that versions are from
	versions map[string]*version
	previous map[string]*version // the last one with previous rows, by table
	followed map[string]*version // the last one that another leader has named, by table
	open     map[string]*openTable
	bad      map[string]badReads // by table
}

// NewReader returns a Reader. Call its Run.
func NewReader(records Records, store checkpoint.Store) *Reader {
	return &Reader{
		records: records, store: store, scans: make(chan struct{}, maxScans), lookups: make(chan struct{}, maxLookups),
		versions: map[string]*version{}, open: map[string]*openTable{}, bad: map[string]badReads{},
		previous: map[string]*version{}, followed: map[string]*version{}, questions: questions{next: map[question]*answer{}},
	}
}

// latest returns the current version of a table, or that of the checkpoint at unless that is empty.
func (r *Reader) latest(ctx context.Context, table, id, at string) (*version, error) {
	index, err := r.records.ConfirmRecords(ctx)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	if index > r.index {
		r.index, r.versions = index, map[string]*version{}
		r.latestManifests.Clear()
	}
	versions := r.versions
	v := versions[table]
	if old := r.previous[table]; old != nil && at == old.Location && id == old.id {
		v = old
	}
	r.mu.Unlock()
	if v != nil && v.id == id && (at == "" || at == v.Location) {
		return v, nil
	}
	if v, err = r.load(ctx, index, table, id, at); err != nil {
		r.definitions.expire() // the cause may pass without a change of the records
		// Either way an error is returned.
		if now, _ := r.records.ConfirmRecords(ctx); now != index && !errors.As(err, new(*web.Conflict)) &&
			!errors.As(err, new(QueuedError)) {
			err = web.Unavailablef("%v: ask again", err) // the checkpoint, or the job, may just have been replaced
		}
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if at != "" {
		return v, nil
	}
	if v.next != nil && v.Filling == "" {
		r.previous[table] = v
	}
	versions[table] = v // if the records have changed since index, no later read sees this map
	return v, nil
}

// Find returns an error unless a checkpoint keeps a table, in any scope.
func (r *Reader) Find(place, job, table string) error {
	m, err := checkpoint.LoadAt(r.store, place)
	if err != nil {
		return err
	}
	keeps := func(uid string) bool { return strings.HasSuffix(uid, matview.StoreUID(table)) }
	if !slices.ContainsFunc(m.Vertices, func(v checkpoint.VertexState) bool { return slices.ContainsFunc(v.UIDs, keeps) }) {
		return errNotKept(job, table)
	}
	return nil
}

func errNotKept(job, table string) error {
	return web.Invalidf("job %s does not keep the materialized table %.256s", job, table)
}

// Read is web.TableReader's ReadTable on the leader.
func (r *Reader) Read(ctx context.Context, q web.TableQuery, send func(web.TableMessage) error) error {
	err := r.read(ctx, q, send)
	if lost, ok := errors.AsType[*lostRows](err); ok {
		return r.doubt(lost)
	}
	return err
}

// filterOf checks a query. It returns nil if that has no filter, or has keys.
func filterOf(q web.TableQuery) (filter *matview.StoreFilter, _ error) {
	if (q.Keys != nil || q.HasFilter()) && q.After != "" {
		return nil, web.Invalidf("the changes after a position cannot be selected by a filter or by keys")
	}
	filter, _ = q.Decoded.(*matview.StoreFilter)
	if filter == nil && q.Keys == nil && q.Filter != "" {
		filter = new(matview.StoreFilter)
		if err := json.Unmarshal([]byte(q.Filter), filter); err != nil {
			return nil, web.Invalidf("filter: %v", err)
		}
	}
	return filter, nil
}

// sendRows answers a query from a complete version.
func (r reading) sendRows(ctx context.Context, v *version, q web.TableQuery, filter *matview.StoreFilter,
	send func(web.TableMessage) error) error {
	if q.Log {
		if err := r.readChanges(ctx, v, q.After, send); err != nil {
			return err
		}
	}
	switch {
	case q.Keys != nil:
		return r.lookUp(v, q.Keys, send)
	case filter == nil:
		return nil
	case filter.Index != nil:
		return r.readIndex(ctx, v, *filter, send)
	}
	return r.scan(ctx, v, *filter, send)
}

func (r *Reader) read(ctx context.Context, q web.TableQuery, send func(web.TableMessage) error) error {
	filter, err := filterOf(q)
	if err != nil {
		return err
	}
	v, err := r.latest(ctx, q.Table, q.ID, q.At)
	if err != nil {
		return err
	}
	at := v.status(time.Now())
	if q.Keys == nil && filter == nil && !q.Log {
		at.Layout = v.layout()
		return send(web.TableMessage{Checkpoint: at})
	}
	own := reading{r, func() (func(), error) { return r.Hold(ctx, q.Table, v.Location) }}
	release, err := own.enterFor(v, filter)
	if err != nil {
		return err
	}
	defer release()
	if err := send(web.TableMessage{Checkpoint: at}); err != nil || v.Location == "" {
		return err
	}
	if v.Filling != "" { // also a client of an earlier release then waits, and never sees a part of the table
		return web.Unavailablef("it is not complete: %s", v.Filling)
	} else if v.vertex == nil {
		return nil
	}
	if err = own.sendRows(ctx, v, q, filter, v.narrowed(send)); err == nil || ctx.Err() != nil || errors.As(err, new(*web.Invalid)) {
		return err
	}
	if now, unknown := r.latest(ctx, q.Table, q.ID, ""); unknown != nil || now.Location != v.Location {
		return web.Unavailablef("its checkpoint was replaced while it was read (%v): raise execution.checkpointing.num-retained, "+
			"or its FRESHNESS", err)
	}
	return v.lost(err)
}

// Hold keeps a checkpoint of a table from being deleted, until release is called. Leader only.
func (r *Reader) Hold(ctx context.Context, table, location string) (release func(), _ error) {
	return r.records.HoldCheckpoint(ctx, location, "a query reads the materialized table "+table)
}

// openState opens the files of a subtask, and checks the format of their rows.
func (r *Reader) openState(v *version, t checkpoint.SubtaskState) (*checkpoint.StateFiles, error) {
	f, err := checkpoint.OpenState(r.store, checkpoint.Locate(v.Location, t.File))
	if err != nil {
		return nil, err
	}
	for _, s := range f.Sections() {
		_, values, _ := strings.Cut(s.Format, ",")
		hasRows := s.Name == matview.StoreState || matview.IsPagesFormat(values)
		if s.Operator == v.uid && hasRows && !strings.Contains(s.Format, ","+v.format+")") {
			_ = f.Close() // it was only read
			return nil, web.Invalidf("the catalog's definition of %s does not match the rows that job %s keeps", v.table, v.Job)
		}
	}
	return f, nil
}

// idleTime is how long the files of a table stay open without a lookup, at least. They may be deleted already.
const idleTime = 30 * time.Second

// Run closes the files of idle tables, and all of them when ctx ends.
func (r *Reader) Run(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(idleTime):
		}
		var idle []*openTable
		r.mu.Lock()
		clear(r.followed)
		for name, t := range r.open {
			if !t.used || ctx.Err() != nil {
				idle = append(idle, t)
				delete(r.open, name)
			}
			t.used = false
		}
		r.mu.Unlock()
		for _, t := range idle {
			t.retire()
		}
	}
}

// checkComplete refuses a checkpoint whose state is not the table at one point of its input. The job of a table takes
// none, unless somebody has changed its settings.
func checkComplete(m *checkpoint.Manifest) error {
	if m.Kind == flow.Commit {
		return web.Invalidf("the job has ended without keeping its state")
	}
	for _, v := range m.Vertices {
		if slices.ContainsFunc(v.Subtasks, func(t checkpoint.SubtaskState) bool { return t.InFlight > 0 }) {
			return web.Invalidf("materialized tables do not support unaligned checkpoints: turn them off for this job")
		}
	}
	return nil
}
