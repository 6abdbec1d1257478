package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/worker"
)

// Materializer is an Engine for materialized tables: its jobs outlive the session, and their checkpoints can be read.
type Materializer interface {
	// MayMaterialize returns nil if the engine really starts the jobs that it is given.
	MayMaterialize() error
	TableReader
	// ChangeTables carries out a change, or undoes it, and waits for that. It returns the id of the new job, if there is one.
	ChangeTables(ctx context.Context, c TableChange) (job string, warnings []string, err error)
	// CheckpointTable has the job complete a checkpoint now.
	CheckpointTable(ctx context.Context, t TableJob) error
	// SuspendTable ends the job, if it runs, and waits for that. Its checkpoints stay.
	SuspendTable(ctx context.Context, t TableJob) error
	// TableStatus says how current a table is. id is catalog.Materialized.ID.
	TableStatus(ctx context.Context, table, id string) (TableStatus, error)
	// DeleteTable deletes the checkpoints of a job that has ended.
	DeleteTable(ctx context.Context, t TableJob) error
}

// TableJob is a materialized table, as catalog.database.table, and the id of a job that refreshes it.
type TableJob struct{ Table, Job string }

// JobName is the name of the jobs of the table.
func (t TableJob) JobName() string { return JobName("materialized-table_" + t.Table) }

// jobOf is the job of a table, as the table that it is named after.
func jobOf(e *catalog.Entry) TableJob {
	if d := e.Materialized.Dataflow; d != nil {
		return TableJob{d.Head, e.Materialized.Job()}
	}
	return TableJob{cmp.Or(e.Materialized.Head, e.Name()), e.Materialized.Job()}
}

// Flink's defaults: the freshness in each mode, and the one from which the mode is FULL.
const defaultFreshness, defaultFullFreshness, fullThreshold = 3 * time.Minute, time.Hour, 30 * time.Minute

// refreshSettings are those that the guarantees of a materialized table depend on.
var refreshSettings = Settings{
	keyMode: "streaming",
	jobconfig.CheckpointPrefix + "unaligned.enabled":                 "false", // a checkpoint would have half of an update
	jobconfig.CheckpointPrefix + "on-damage":                         "fail",  // the previous checkpoint is back in time
	jobconfig.CheckpointPrefix + "externalized-checkpoint-retention": "RETAIN_ON_CANCELLATION",
	jobconfig.CheckpointPrefix + "interval-during-idle":              "10 s", // only a checkpoint shows that a source is stalled
}

// refreshDefaults hold unless the session has other values. A read starts again if its checkpoint is deleted.
var refreshDefaults = Settings{
	"state.backend.type":                        "runs", // a checkpoint of the heap has all rows, and no index
	jobconfig.CheckpointPrefix + "incremental":  "true",
	jobconfig.CheckpointPrefix + "num-retained": "3",
	jobconfig.CheckpointPrefix + "min-pause":    "0 ms",

	jobconfig.CheckpointPrefix + "interval-during-backlog": "10 s", // filling takes far longer with frequent checkpoints
}

func (s *Session) materializer() (Materializer, error) {
	m, ok := s.config.Engine.(Materializer)
	if !ok || s.config.Into != nil {
		return nil, errors.New("materialized tables need a SQL session on a cluster; they are not supported with --local, or in a program")
	}
	return m, nil
}

// refresher is the engine for a statement that starts or ends the job of a materialized table.
func (s *Session) refresher(at ast.Node) (Materializer, error) {
	m, err := s.materializer()
	if err == nil {
		err = m.MayMaterialize()
	}
	if err != nil {
		return nil, ast.Errorf(at, "%s", err)
	}
	return m, nil
}

// withSettings calls f while the session has other settings.
func (s *Session) withSettings(other Settings, f func() error) error {
	own := s.Settings
	defer func() { s.Settings = own }()
	s.Settings = other
	return f()
}

// settingsOf are the settings of the job of a table.
func settingsOf(m *catalog.Materialized, name string) Settings {
	if m.External && m.Full {
		set := Settings(maps.Clone(m.Settings))
		set[keyName], set[keyMode] = name, "batch"
		return set
	}
	set := maps.Clone(refreshDefaults)
	maps.Copy(set, m.Settings)
	maps.Copy(set, refreshSettings)
	set[keyName], set[jobconfig.CheckpointInterval] = name, fmt.Sprintf("%d ms", m.Freshness.Milliseconds())
	return set
}

func (s *Session) createMaterialized(ctx context.Context, st *ast.CreateMaterializedTable, script string) error {
	engine, err := s.refresher(st)
	if err != nil {
		return err
	}
	if jobconfig.Value(s.Settings, jobconfig.RestorePath) != "" {
		return ast.Errorf(st, "a materialized table cannot be created from a savepoint: RESET '%s'", jobconfig.RestorePath)
	}
	m := catalog.Materialized{Freshness: cmp.Or(st.Freshness, defaultFreshness), Settings: jobconfig.Normalize(s.Settings)}
	maps.DeleteFunc(m.Settings, func(key, _ string) bool {
		known := jobconfig.Lookup(key)
		return !Reads(key) && !worker.Reads(key) && !known.In(jobconfig.Job) && known.Refusal == ""
	})
	path, err := s.Catalog.Path(st.Table.Name)
	if err != nil {
		return err
	}
	if failed := s.failedInQueue(st.Table.Name); failed != nil && st.OrAlter {
		return s.alterAsCreated(ctx, engine, failed, st, script)
	} else if st.OrAlter {
		if old, err := s.Catalog.Materialized(path); err != nil {
			return err
		} else if old != nil {
			return s.alterAsCreated(ctx, engine, old, st, script)
		}
	}
	m.Full, m.External = st.Mode == "FULL", s.Catalog.StoresTables(path[0])
	if m.Full && st.Freshness == 0 {
		m.Freshness = defaultFullFreshness
	}
	if m.Start, err = catalog.StartOf(st, time.Now()); err != nil {
		return err
	}
	q, err := s.planFollowingClock(&m, st.Table.As)
	if err != nil {
		return err
	}
	m.Key, m.Full = q.Key(), m.Full || st.Mode == "" && m.Freshness >= fullThreshold && q.Bounded()
	if err := s.checkMaintained(q, m.Full, st.Table.As); err != nil {
		return err
	}
	pinNewestPlan(&m, q)
	e, err := s.Catalog.NewMaterialized(st.Table, script, storedFields(q.Columns), m)
	if err != nil {
		return err
	}
	name := "materialized table " + st.Table.Name.Last()
	if e == nil {
		s.config.Notes(madeNote(false, name))
		return nil
	}
	if err := s.Catalog.MayAlter(e.Path, ""); err != nil {
		return err
	}
	if st.StartMode != "" && m.Start == nil {
		if err := s.Catalog.CheckStartsAtBeginning(e); err != nil {
			return err
		}
	}
	if m.External {
		if err := s.Catalog.CreateStorage(e, st.Table); err != nil {
			return err
		}
	}
	id, err := s.startNew(ctx, engine, e)
	switch {
	case errors.Is(err, errQueued):
		s.config.Notes(madeNote(true, name) + "; it is queued, and joins its job together with the tables that follow")
		return nil
	case err != nil && m.External && !errors.Is(err, ErrPending) && !errors.Is(err, ErrRolledBack):
		return errors.Join(err, s.Catalog.DropStorage(e.Path))
	case err == nil && m.Full:
		s.config.Notes(fmt.Sprintf("%s; it is computed again every %v", madeNote(true, name), m.Freshness))
	case err == nil && id == "":
		s.config.Notes(madeNote(true, name) + "; it is filled when the tables that it reads are resumed")
	case err == nil:
		s.config.Notes(madeNote(true, name) + "; job " + id + " refreshes it")
	}
	return err
}

// startNew starts to refresh a new table, and stores it. It returns the id of its job, unless that is suspended.
func (s *Session) startNew(ctx context.Context, engine Materializer, e *catalog.Entry) (string, error) {
	analyzed, shares, err := s.analyzed(e)
	if err != nil {
		return "", err
	} else if shares {
		return s.join(ctx, engine, analyzed, "")
	}
	job, err := s.ownJob(analyzed)
	if err != nil {
		return "", err
	} else if e.Materialized.Full {
		return s.changeTables(ctx, engine, recomputation(nil, analyzed, &job))
	}
	return s.changeTables(ctx, engine, ownJobChange(nil, analyzed, &job))
}

// ownJob plans the first job of a table that is in no dataflow.
func (s *Session) ownJob(e *catalog.Entry) (Job, error) {
	if err := s.awaitInputs(e); err != nil {
		return Job{}, err
	}
	all, err := s.Catalog.MaterializedTables()
	if err == nil {
		_, err = s.slotOwner(e, all)
	}
	if err != nil {
		return Job{}, err
	}
	s.warnOfMirrors(e, all.ByName)
	return s.refreshJob(e, "")
}

// planRefreshed plans the query of a table as its job does.
func (s *Session) planRefreshed(m *catalog.Materialized, query *ast.Query) (q *plan.Query, err error) {
	how := inStream
	if m.External && m.Full {
		how = inBatch
	}
	defer s.readAs(how)()
	err = s.withSettings(settingsOf(m, ""), func() (err error) { q, err = s.planned(query); return err })
	return q, err
}

// refreshJob plans the job of e. It starts from a checkpoint, unless that is empty.
func (s *Session) refreshJob(e *catalog.Entry, checkpoint string) (job Job, err error) {
	set := settingsOf(e.Materialized, TableJob{Table: strings.Join(e.Path, ".")}.JobName())
	if checkpoint != "" {
		set[jobconfig.RestorePath] = checkpoint
	}
	if e.Materialized.Full { // the leader plans its next jobs, without the client's temporary tables and functions
		statement := s.statement
		s = New(s.config)
		s.statement = statement
	}
	s.refreshes = true
	err = s.Catalog.PlanRefresh(e, func(i *ast.Insert) error {
		return s.withSettings(set, func() error {
			return s.planTablesJob(func() (err error) { job, err = s.inserts(e.Text, []*ast.Insert{i}); return err })
		})
	})
	if err == nil {
		err = s.refuseJars(job, "a materialized table")
	}
	if s.refreshes = false; err == nil && e.Materialized.Full && !job.Bounded {
		err = errors.New("REFRESH_MODE = FULL needs input that ends: bound the tables of the query, or write CONTINUOUS")
	}
	return job, err
}

// cleanupTime is how long a statement that was canceled may take to record or remove its job.
const cleanupTime = 10 * time.Second

// uninterrupted returns a context that outlives that of a statement by cleanupTime: a job without its table must not be left behind.
func uninterrupted(statement context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(statement))
	stop := context.AfterFunc(statement, func() { time.AfterFunc(cleanupTime, cancel) })
	return ctx, func() { stop(); cancel() }
}

// recompute replaces the rows of a table by those of a bounded job. Readers see the old rows until that has finished.
func (s *Session) recompute(ctx context.Context, engine Materializer, old *catalog.Entry, job Job) error {
	e, _, err := s.analyzed(old)
	if err != nil {
		return err
	}
	_, err = s.changeTables(ctx, engine, recomputation(old, e, &job))
	return err
}

// findMaterialized finds a materialized table, and its job.
func (s *Session) findMaterialized(name ast.Name) (*catalog.Entry, TableJob, error) {
	path, err := s.Catalog.Path(name)
	if err != nil {
		return nil, TableJob{}, err
	}
	e, err := s.Catalog.Materialized(path)
	if e == nil {
		_, missing := s.Catalog.Find(name)
		return nil, TableJob{}, cmp.Or[error](err, missing, ast.Errorf(name, "%s is not a materialized table", name.Last()))
	}
	return e, jobOf(e), nil
}

// isAbsent reports whether there is surely no table or view with a name.
func (s *Session) isAbsent(name ast.Name) bool {
	path, err := s.Catalog.Path(name)
	if err != nil {
		return false
	}
	e, err := s.Catalog.Entry(path)
	return e == nil && err == nil
}

func (s *Session) alterMaterialized(ctx context.Context, st *ast.AlterMaterializedTable, script string) error {
	engine, err := s.refresher(st)
	if err != nil {
		return err
	}
	if failed := s.failedInQueue(st.Name); failed != nil && (st.Action == "RESUME" || st.Query != nil) {
		note, err := s.alterFailedInQueue(ctx, engine, s.withErrorPolicy(failed), st.Query, script)
		if err == nil {
			s.config.Notes("materialized table " + st.Name.Last() + " " + note)
		}
		return err
	}
	e, t, err := s.findMaterialized(st.Name)
	if err != nil && st.IfExists && s.isAbsent(st.Name) {
		s.config.Notes("there is no materialized table " + st.Name.Last())
		return nil
	} else if err != nil {
		return err
	}
	if e.Materialized.Dataflow == nil { // the others are checked together with their dataflow
		if err := s.Catalog.MayAlter(e.Path, e.Text); err != nil {
			return err
		}
	}
	if st.Action != "SUSPEND" {
		e = s.withErrorPolicy(e)
	}
	var note string
	switch m := *e.Materialized; {
	case m.Full && (st.Action == "SUSPEND" || st.Action == "RESUME"):
		if note, m.Suspended = "is resumed", st.Action == "SUSPEND"; m.Suspended {
			note = "is suspended"
		}
		err = s.Catalog.PutMaterialized(e, e.Text, m)
	case st.Action == "SUSPEND" && m.Dataflow != nil:
		note, err = "is suspended", s.suspendMember(ctx, engine, e.Name())
	case st.Action == "SUSPEND":
		note, err = "is suspended", suspendMaterialized(ctx, engine, e)
	case st.Action == "RESUME":
		note, err = s.resumeMaterialized(ctx, engine, e)
	case st.Other != nil:
		note, err = "is now called "+st.Other.Last(), s.renameMaterialized(ctx, engine, st)
	case st.Action == "REFRESH":
		note, err = "is refreshed", s.refreshMaterialized(ctx, engine, e, t)
	default:
		note, err = s.redefineMaterialized(ctx, engine, e, st.Query, script)
	}
	if err == nil {
		s.config.Notes("materialized table " + st.Name.Last() + " " + note)
	}
	return err
}

// suspendMaterialized returns once readers see that the job has ended.
func suspendMaterialized(ctx context.Context, engine Materializer, e *catalog.Entry) error {
	if err := engine.SuspendTable(ctx, jobOf(e)); err != nil {
		return err
	}
	_, _ = awaitEnd(ctx, engine, e, cleanupTime) // the job has ended, whatever readers see
	return nil
}

// endLag is how long RESUME waits for the end of a job that the user may already have seen fail.
const endLag = 2 * time.Second

// awaitEnd is TableStatus, which it repeats while the job runs. The leader records an end after it reports it.
func awaitEnd(ctx context.Context, engine Materializer, e *catalog.Entry, patience time.Duration) (TableStatus, error) {
	const pause = 20 * time.Millisecond
	for began := time.Now(); ; time.Sleep(pause) {
		status, err := engine.TableStatus(ctx, e.Name(), e.Materialized.ID)
		if err != nil || !status.Running || time.Since(began) >= patience {
			return status, err
		}
	}
}

func (s *Session) resumeMaterialized(ctx context.Context, engine Materializer, e *catalog.Entry) (note string, err error) {
	defer s.rescaling()()
	resume := s.resumeAlone
	if e.Materialized.Dataflow != nil {
		resume = s.resumeMember
	}
	id, err := resume(ctx, engine, e)
	if err == nil {
		s.awaitSwitch(ctx, engine, e.Path)
	}
	return "is resumed; job " + id + " refreshes it", err
}

// resumeAlone restarts the job of a table that is in no dataflow.
func (s *Session) resumeAlone(ctx context.Context, engine Materializer, e *catalog.Entry) (id string, err error) {
	status, err := awaitEnd(ctx, engine, e, endLag)
	if err != nil {
		return "", err
	} else if status.Failing {
		s.warnOfFailingRows(e)
	} else if status.Running {
		return "", fmt.Errorf("materialized table %s is not suspended: job %s refreshes it", e.Name(), status.Job)
	}
	return s.restartAlone(ctx, engine, e, e, status.Location)
}

// restartAlone replaces old, which is in no dataflow, by a definition e with the same state. checkpoint is its latest.
func (s *Session) restartAlone(ctx context.Context, engine Materializer, old, e *catalog.Entry, checkpoint string) (id string, err error) {
	if m := *e.Materialized; m.Inputs == nil { // from now on it keeps its definitions
		if m.Inputs, err = s.Catalog.Inputs(e); err != nil {
			return "", err
		}
		if slices.ContainsFunc(m.Inputs, func(in catalog.Input) bool { return in.Kind == catalog.InputView }) {
			s.warn("an earlier release has created materialized table " + e.Path[2] + ", and has not kept its views. If one has changed " +
				"since, its rows are wrong: compute it again with ALTER MATERIALIZED TABLE … AS")
		}
		e = new(*e)
		e.Materialized = &m
	}
	job, err := s.resumedJob(e, checkpoint, nil)
	if err != nil { // release 0.4 may have accepted a query that is now refused
		m, refused := *e.Materialized, err
		m.Settings = map[string]string{keyLegacyPlan: "true"}
		maps.Copy(m.Settings, e.Materialized.Settings)
		older := *e
		older.Materialized = &m
		job, err = s.resumedJob(&older, checkpoint, nil)
		if err != nil {
			return "", refused
		}
	}
	return s.changeTables(ctx, engine, ownJobChange(old, e, &job))
}

// refreshMaterialized computes a table of bounded input again. The job of another table takes a checkpoint.
func (s *Session) refreshMaterialized(ctx context.Context, engine Materializer, e *catalog.Entry, t TableJob) error {
	if e.Materialized.Dataflow == nil {
		job, err := s.refreshJob(e, "")
		if err != nil {
			return err
		}
		if job.Bounded {
			return s.recompute(ctx, engine, e, job)
		}
	}
	if status, err := engine.TableStatus(ctx, e.Name(), e.Materialized.ID); err != nil {
		return err
	} else if !status.Running {
		return fmt.Errorf("materialized table %s is suspended, and its input has no end: RESUME it", e.Name())
	}
	return engine.CheckpointTable(ctx, t)
}

// replaceQuery computes a table again by the definition e, and waits some time for its new rows. resumed is e with the start of
// old, or nil if the table must not keep its state.
func (s *Session) replaceQuery(ctx context.Context, engine Materializer, old, e, resumed *catalog.Entry, shares bool) (
	note string, err error) {
	if old.IsQueued() {
		return s.startInPlaceOf(ctx, engine, old, e)
	}
	defer func() {
		if err == nil {
			s.awaitSwitch(ctx, engine, e.Path)
		}
	}()
	if err := s.Catalog.AwaitQueue(old); err != nil {
		return "", err
	}
	all, err := s.Catalog.MaterializedTables()
	if err == nil {
		err = checkReaders(old, e, all)
	}
	if err != nil {
		return "", err
	}
	if shares && resumed != nil && mayRevise(old, resumed) {
		if note, err = s.reviseMember(ctx, engine, old, resumed); !errors.Is(err, errOtherState) {
			return note, err
		}
	}
	if old.Materialized.Dataflow != nil {
		if note, err = s.redefineMember(ctx, engine, old, e, shares, all); !errors.Is(err, errAlone) {
			return note, err
		}
	}
	id, err := s.redefineAlone(ctx, engine, old, e, shares)
	if id == "" {
		return "is changed; it is filled when the tables that it reads are resumed", err
	}
	return "is changed; job " + id + " computes it from scratch", err
}

// redefineAlone replaces the job of old, which refreshes no other table.
func (s *Session) redefineAlone(ctx context.Context, engine Materializer, old, e *catalog.Entry, shares bool) (id string, _ error) {
	if shares {
		return s.join(ctx, engine, e, old.Text)
	}
	job, err := s.ownJob(e)
	if err == nil {
		err = s.Catalog.MayAlter(old.Path, old.Text)
	}
	if err != nil {
		return "", err
	}
	return s.changeTables(ctx, engine, recomputation(old, e, &job))
}
