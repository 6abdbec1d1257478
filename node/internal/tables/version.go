package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/web"
)

// refreshGrace is how long after two periods the rows of a table count as overdue.
const refreshGrace = time.Minute

// version is a table as of one checkpoint. It does not change.
type version struct {
	web.TableCheckpoint
	table, id   string
	uid, format string
	checkpoint  flow.CheckpointID
	types       []types.Type
	columns     int                     // that a reader of an earlier id knows; 0 for all
	full        bool                    // REFRESH_MODE = FULL
	vertex      *checkpoint.VertexState // nil before the table's first checkpoint, and in an external catalog
	locked      time.Time               // until when a statement may be replacing the job, which has ended
	deadlines   []deadline              // of the table and of those beneath it
	next        *version                // of the job's own checkpoint, if this one has previous rows or waits for the switch
	// slots has the positions of the PostgreSQL sources that the table follows, by their UIDs. One in another job is 0.
	slots map[string]uint64
}

// deadline is a reason why a table is stale from some time on.
type deadline struct {
	from     time.Time
	why, job string
	errorOf  string // the table whose error why includes
}

// status is the checkpoint as a reader sees it at some time.
func (v *version) status(now time.Time) *web.TableCheckpoint {
	at := v.TableCheckpoint
	at.Replacing = now.Before(v.locked)
	if v.next != nil {
		at.Next = v.next.status(now)
	}
	if i := slices.IndexFunc(v.deadlines, func(d deadline) bool { return !now.Before(d.from) }); i >= 0 {
		at.Stale, at.StaleJob, at.ErrorOf = v.deadlines[i].why, v.deadlines[i].job, v.deadlines[i].errorOf
	}
	return &at
}

// narrowed is send for the columns that the reader knows.
func (v *version) narrowed(send func(web.TableMessage) error) func(web.TableMessage) error {
	if v.columns == 0 {
		return send
	}
	return func(m web.TableMessage) error {
		m.Rows = matview.FirstColumns(m.Rows, v.types, v.columns)
		return send(m)
	}
}

// loader makes the version of a table, and for that those of the tables beneath it.
type loader struct {
	*Reader
	tables    *catalog.Parsed
	manifests *sync.Map           // of *loadedManifest, by their locations
	beneath   map[string]*version // by table and location; nil for one that cannot be loaded, or is being loaded
}

func (r *Reader) load(ctx context.Context, index uint64, table, id, at string) (*version, error) {
	tables, err := r.definitions.asOf(ctx, r.records, index)
	if err != nil {
		return nil, err
	}
	e := tables.Find(table, func(m *catalog.Materialized) bool { return m.Serves(id) || m.Previous != nil })
	if e == nil {
		return nil, cmp.Or(errUnreadable(tables.Objects, table), errQueued(tables.Queued(table), id), errNoTable(table, id))
	}
	if job, _, _ := strings.Cut(at, "/"); at != "" && (path.Clean(at) != at || !slices.Contains(e.Materialized.Held(), job)) {
		return nil, web.Unavailablef("its job was replaced during the query: run that again") // or its entry is about to name the job
	}
	l := loader{r, tables, &r.latestManifests, map[string]*version{}}
	if at != "" { // it may have been deleted
		l.manifests = new(sync.Map)
	}
	v, err := l.served(l.thawed(e), id, at)
	if at != "" && errors.As(err, new(*lostRows)) {
		return nil, web.Invalidf("the checkpoint of the query was deleted before all its tables were read: run it again, or raise " +
			"execution.checkpointing.num-retained")
	} else if err != nil {
		return nil, err
	}
	v.id = id
	return v, nil
}

// QueuedError says that a table has not joined the job of its dataflow yet. Its readers ask again.
type QueuedError struct {
	error
	Dataflow string
}

// Unwrap returns a web.Unavailable.
func (e QueuedError) Unwrap() error { return e.error }

// errQueued returns nil unless e is the queued table with an id. It omits the cause of a failure, which a reader may not see.
func errQueued(e *catalog.Entry, id string) error {
	switch {
	case e == nil || !e.Materialized.Serves(id):
		return nil
	case e.Materialized.Failure != "":
		return web.Invalidf("it could not be added to its job: see SHOW MATERIALIZED TABLES")
	}
	return QueuedError{web.Unavailablef("materialized table %s is about to join its job: ask again", e.Path[2]), e.Materialized.Queued}
}

// errUnreadable returns nil unless the definition of a table cannot be decrypted. Its readers must not take it for dropped.
func errUnreadable(objects map[string]string, table string) error {
	for key, why := range objects {
		if strings.ReplaceAll(key, "\x00", ".") == catalog.RefusedPrefix+"table."+table {
			return errors.New(why)
		}
	}
	return nil
}

// version loads a table from the checkpoint at, or from the latest if that is empty.
func (l *loader) version(e *catalog.Entry, at string) (_ *version, err error) {
	m := e.Materialized
	member := cmp.Or(m.Dataflow.Member(e.Name()), &catalog.Member{})
	v := &version{table: e.Name(), full: m.Full, slots: map[string]uint64{}}
	v.describe(e, member.RowsScope())
	v.Job = m.Job()
	v.Location, v.State, err = l.records.LatestCheckpoint(v.Job)
	if errors.As(err, new(*web.NotFound)) && !m.External {
		return nil, &lostRows{v, err}
	} else if err != nil {
		return nil, err
	}
	v.Location = cmp.Or(at, v.Location)
	var manifest *checkpoint.Manifest
	var progress [][]cdcprogress.Progress
	if v.Location != "" && !m.External {
		loaded, err := l.open(v, m)
		if err != nil {
			return nil, err
		}
		manifest, progress = loaded.Manifest, loaded.progress
	}
	l.noteJob(v, e, manifest)
	if !m.External {
		v.noteSources(e, member, manifest, progress)
	}
	if err := l.noteBackfills(v, e, member, manifest); err != nil {
		return nil, err
	}
	l.noteInputs(v, e, member)
	if err := l.noteFailedRows(v, member.Scope, manifest); err != nil {
		return nil, err
	}
	if len(v.slots) == 1 {
		v.LSN = slices.Collect(maps.Values(v.slots))[0]
	}
	return v, nil
}

// describe says under which UID, and in which form, the rows of e are stored.
func (v *version) describe(e *catalog.Entry, scope string) {
	v.uid, v.types = scope+matview.StoreUID(e.StoredName()), nil // I2
	for _, c := range e.Table.Columns {
		v.types = append(v.types, c.Type)
	}
	v.format = matview.StoreFormat(v.types, e.Materialized.Key)
}

// sizeOf adds up the files of a vertex, which may be nil.
func sizeOf(v *checkpoint.VertexState) (size int64) {
	if v == nil {
		return 0
	}
	older := map[string]bool{} // subtasks may share them
	for _, t := range v.Subtasks {
		size += t.Size
		for _, f := range t.Older {
			if !older[f.File] {
				older[f.File], size = true, size+f.Size
			}
		}
	}
	return size
}

// loadedManifest is a parsed checkpoint, which all tables of its job share.
type loadedManifest struct {
	*checkpoint.Manifest
	progress [][]cdcprogress.Progress // of the splits of each of its Sources
}

// open finds the vertex of a table in its checkpoint.
func (l *loader) open(v *version, m *catalog.Materialized) (manifest *loadedManifest, err error) {
	known, _ := l.manifests.Load(v.Location)
	manifest, _ = known.(*loadedManifest)
	if manifest == nil {
		manifest = new(loadedManifest)
		if manifest.Manifest, err = checkpoint.LoadAt(l.store, v.Location); err != nil {
			return nil, v.lost(err)
		}
		for _, s := range manifest.Sources {
			manifest.progress = append(manifest.progress, progressOf(s))
		}
		l.manifests.Store(v.Location, manifest)
	}
	v.Completed, v.checkpoint = int64(manifest.Completed), manifest.ID
	v.vertex = manifest.Operator(v.uid)
	v.Size = sizeOf(v.vertex)
	if v.vertex == nil && m.Dataflow == nil {
		return nil, errNotKept(v.Job, v.table)
	}
	return manifest, checkComplete(manifest.Manifest)
}

// noteJob adds the deadlines that follow from the state of a table's job. manifest may be nil.
func (l *loader) noteJob(v *version, e *catalog.Entry, manifest *checkpoint.Manifest) {
	m := e.Materialized
	final := manifest != nil && manifest.Kind == flow.Final
	switch {
	case m.Full:
		from := m.Refreshed.Add(2*m.Freshness + refreshGrace)
		if m.Suspended {
			from = m.Refreshed
		}
		v.Expires, v.deadlines = from.UnixMilli(), []deadline{{from: from, why: "its schedule is suspended, or its refresh is overdue"}}
	case m.Failure != "":
		v.deadlines = []deadline{{why: m.Failure, errorOf: v.table}}
	case v.State == "FINISHED" || v.State == "" && final:
	case v.State == "" || v.State.Terminal():
		since := l.records.ReplacedSince(v.Job)
		if e.IsAttached() && !since.IsZero() {
			v.locked = since.Add(refreshGrace)
		} else if e.IsAttached() {
			v.locked = m.Dataflow.LockedUntil(l.tables.Objects)
		}
		v.deadlines = []deadline{{from: v.locked, why: fmt.Sprintf("job %s is %s", v.Job, cmp.Or(v.State, "over")), job: v.Job}}
	case manifest != nil:
		completed := time.UnixMilli(v.Completed).UTC()
		why := fmt.Sprintf("job %s has completed no checkpoint since %s", v.Job, completed.Format(time.RFC3339))
		v.deadlines = []deadline{{from: completed.Add(2*m.Freshness + refreshGrace), why: why, job: v.Job}}
	}
}

// noteSources says whether the table is complete in a checkpoint, which may be nil, and whether a source is stalled (I3).
func (v *version) noteSources(e *catalog.Entry, member *catalog.Member, manifest *checkpoint.Manifest, progress [][]cdcprogress.Progress) {
	switch {
	case v.vertex == nil:
		v.Filling = fmt.Sprintf("job %s has not completed a checkpoint with its rows", v.Job)
		return
	case e.Materialized.Bounded && manifest.Kind != flow.Final:
		why := fmt.Sprintf("job %s has not read all of its input", v.Job)
		if slices.ContainsFunc(e.Materialized.Inputs, func(in catalog.Input) bool { return in.Generated }) {
			v.deadlines = append(v.deadlines, deadline{why: why}) // users watch such a table grow
		} else {
			v.Filling = why
		}
	}
	for i, s := range manifest.Sources {
		scope := scopeOf(s.UID)
		captured := slices.ContainsFunc(e.Materialized.Inputs, func(in catalog.Input) bool { return in.Capture != "" && in.Capture == scope })
		if !captured && scope != member.Scope {
			continue
		}
		splits := progress[i]
		if len(splits) == 0 && (captured || slices.Contains(undiscovered, string(s.Enumerator))) {
			v.Filling = "its source has not started"
		}
		for _, p := range splits {
			v.noteProgress(p, captured && member.Filled)
			if p.LSN != 0 {
				v.slots[s.UID] = p.LSN
			}
			v.Lag = max(v.Lag, lagOf(p, manifest))
		}
	}
}

// undiscovered are the states of connectors.Fixed and kit.DiscoverOnce before they have returned their splits.
var undiscovered = []string{"\x00", "false"}

// noteProgress takes the progress of one source. filled says that the table was complete when the source got a further table,
// whose snapshot must not make it unreadable. The progress does not tell that snapshot from a later one of its own inputs.
func (v *version) noteProgress(p cdcprogress.Progress, filled bool) {
	snapshot := fmt.Sprintf("its source is reading a snapshot of %s, and has %d of about %d rows", strings.Join(p.Pending, ", "), p.Rows,
		max(p.Rows, p.EstimatedRows))
	if p.Stalled != "" {
		v.deadlines = append(v.deadlines, deadline{why: "its source cannot be read: " + p.Stalled, errorOf: v.table})
	}
	if filled && p.Filling {
		why := "its source has not caught up after a snapshot"
		if len(p.Pending) > 0 {
			why = snapshot
		}
		v.deadlines = append(v.deadlines, deadline{why: why + "; if it reads the table of that snapshot, its rows may be incomplete"})
	}
	switch {
	case p.InTransaction:
		v.Filling = "its source is in the middle of a large transaction"
	case !p.Filling || filled:
	case len(p.Pending) > 0:
		v.Filling = snapshot
	default:
		v.Filling = "its source has not caught up"
	}
}

// noteSlots takes the positions and the lag of a table that v reads, in the same job if connected.
func (v *version) noteSlots(under *version, connected bool) {
	for uid, lsn := range under.slots {
		if connected {
			v.slots[uid], v.Lag = lsn, max(v.Lag, under.Lag)
		} else {
			v.slots[under.Job+"/"+uid] = 0
		}
	}
}

// noteInputs passes the state of the tables beneath e upwards. One in the same job is judged by the same checkpoint.
func (l *loader) noteInputs(v *version, e *catalog.Entry, member *catalog.Member) {
	var failing *version
	for _, in := range l.tables.Inputs(e) {
		at := ""
		connected := slices.ContainsFunc(e.Materialized.Inputs, func(i catalog.Input) bool { return i.From == in.Name() })
		if connected && member.Detached {
			continue // its own job has ended, which says enough
		} else if connected {
			at = v.Location
		}
		key := in.Name() + "\x00" + at
		under, known := l.beneath[key]
		if !known {
			l.beneath[key] = nil
			under, _ = l.version(in, at) // a query of that table reports the error
			l.beneath[key] = under
		}
		if under != nil {
			v.noteSlots(under, connected)
		}
		beneath := "it reads " + in.Path[2] + ", where "
		switch {
		case under == nil:
			why := "it reads " + in.Path[2] + ", which cannot be read"
			v.deadlines = append(v.deadlines, deadline{why: why})
			if connected { // it may be in the middle of a backfill
				v.Filling = cmp.Or(v.Filling, why)
			}
			continue
		case under.Failing && connected:
			failing = cmp.Or(failing, under)
			continue
		case under.Filling != "" && connected && v.vertex != nil:
			v.Filling = cmp.Or(v.Filling, beneath+under.Filling)
		case under.Filling != "" && !connected:
			v.deadlines = append(v.deadlines, deadline{why: beneath + under.Filling})
		}
		for _, d := range under.deadlines {
			if !slices.ContainsFunc(v.deadlines, func(own deadline) bool { return own.from.Equal(d.from) && own.job == d.job }) {
				v.deadlines = append(v.deadlines, deadline{d.from, beneath + d.why, d.job, d.errorOf})
			}
		}
	}
	if failing != nil && v.Filling == "" {
		beneath, cause := "it reads "+web.Unqualified(failing.table)+", where ", failing.deadlines[0]
		v.fail(beneath+failing.Filling, deadline{why: beneath + cause.why, errorOf: cause.errorOf})
	}
}
