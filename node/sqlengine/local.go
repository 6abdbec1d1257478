package sqlengine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/node/internal/localconfig"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/stream"
)

// Local runs the jobs of SQL statements in this process.
type Local struct {
	// Progress is told how far a bounded job is while Wait waits for it, and nil at the end. It may be nil.
	Progress func(p *actors.Progress)
	// Warnings receives the warnings of change data capture, one per line. They are dropped if it is nil.
	Warnings io.Writer
	// EncryptTemporaryFiles is local.Config.EncryptTemporaryFiles for all jobs.
	EncryptTemporaryFiles bool

	mu     sync.Mutex // guards what follows
	number int        // of the newest job
	jobs   []*localJob
}

// maxEnded is how many jobs that have ended are remembered.
const maxEnded = 50

// localJob is a statement's job in this process.
type localJob struct {
	*local.Execution
	name    string
	begun   time.Time
	query   bool
	bounded bool
	engine  *Local
	// note is session.Job.Dropped. dropped reports the rejected and the late rows to it, once.
	note    func(text string)
	dropped func()
}

// localSettings reads the state backend, the restart strategy, and the settings of nodes that a local job takes. It returns the keys
// that were given. Only a job with checkpoints takes a restart strategy: another would start from scratch, and emit its rows twice.
func localSettings(s sql.Settings, checkpoints bool) (set *settings.Settings, given []string, err error) {
	own, _ := jobSettings(s)
	restarts := own[restartKey] != "" && checkpoints
	var define []string
	for _, key := range slices.Sorted(maps.Keys(own)) {
		if key == backendKey && own[key] != "" || localconfig.IsBufferTimeout(key) ||
			restarts && strings.HasPrefix(key, jobconfig.RestartPrefix) {
			given, define = append(given, key), append(define, key+"="+own[key])
		}
	}
	for _, k := range settings.Keys() {
		if value, found := s[k.Name]; found && localconfig.OfNode(k.Name) {
			given, define = append(given, k.Name), append(define, k.Name+"="+value)
		}
	}
	if define != nil {
		set, err = settings.Read(settings.Sources{Define: define})
	}
	return set, given, err
}

// config is the configuration of a job's run.
func (l *Local) config(j sql.Job) (local.Config, error) {
	cfg := local.Config{Log: connectorWarnings(l.Warnings), EncryptTemporaryFiles: l.EncryptTemporaryFiles}
	var err error
	if cfg.Parallelism, err = j.Settings.Parallelism(); err != nil {
		return cfg, err
	}
	if !j.Query {
		if cfg.CheckpointInterval, err = jobconfig.DurationOf(j.Settings, intervalKey); err != nil {
			return cfg, err
		}
		cfg.Restore, cfg.AllowNonRestoredState = savepointOf(j.Settings)
	}
	if cfg.Restore != "" && !strings.Contains(cfg.Restore, ":/") {
		if cfg.Restore, err = filepath.Abs(cfg.Restore); err != nil {
			return cfg, err
		}
	}
	set, given, err := localSettings(j.Settings, cfg.CheckpointInterval > 0)
	if err != nil {
		return cfg, err
	}
	return localconfig.New(cfg, set, given), nil
}

// Start implements sql.Engine.
func (l *Local) Start(ctx context.Context, j sql.Job) (sql.Execution, error) {
	cfg, err := l.config(j)
	if err != nil {
		return nil, err
	}
	if cfg.Restore != "" && j.Jar == nil {
		j.Graph = planFor(j, cfg.Restore)
		j.Graph.Graph().Name = registry.SQL // a cluster makes the savepoints of all SQL jobs under this name
	}
	warnOfSettings(j, true)
	x, err := startRun(queries.Of(ctx), j.Graph, cfg)
	if err != nil {
		return nil, err
	}
	job := &localJob{Execution: x, begun: time.Now(), query: j.Query, bounded: j.Bounded, engine: l}
	job.note, job.dropped = j.Dropped, sync.OnceFunc(job.reportDropped)
	l.add(job, j.Name, queries.Of(ctx) == nil)
	return job, nil
}

// ChoosesPlan implements sql.PlanChooser.
func (*Local) ChoosesPlan() bool { return true }

// planFor returns the plan of a job that a savepoint needs. One that cannot be read is left to the restore to report.
func planFor(j sql.Job, savepoint string) *stream.Job {
	if j.Older == nil {
		return j.Graph
	}
	store := checkpoint.NewPlaces(checkpoint.NewMemory(nil), "", func(string) (checkpoint.Store, error) { return nil, errors.ErrUnsupported })
	found, err := checkpoint.FindRestore(store, savepoint, checkpoint.Expect{Job: registry.SQL})
	best := j.Graph
	for _, older := range append([]*stream.Job{j.Older}, j.Oldest...) {
		if err == nil && sql.NeedsOlder(best, older, func(uid string) bool { return found.Manifest.Operator(uid) != nil }) {
			best = older
		}
	}
	return best
}

// add gives a job a name of its own, and forgets the oldest of those that have ended. A node's queries are not listed, since
// their plans would stay in memory.
func (l *Local) add(job *localJob, name string, listed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.number++
	job.name = fmt.Sprintf("%s-%d", name, l.number)
	if listed {
		l.jobs = append(l.jobs, job)
	}
	over := -maxEnded
	for _, j := range l.jobs {
		if j.ended() {
			over++
		}
	}
	l.jobs = slices.DeleteFunc(l.jobs, func(j *localJob) bool {
		forget := over > 0 && j.ended()
		if forget {
			over--
		}
		return forget
	})
}

func (j *localJob) ended() bool {
	select {
	case <-j.Done():
		return true
	default:
		return false
	}
}

// ID tells the jobs of one process apart.
func (j *localJob) ID() string { return j.name }

func (j *localJob) Wait(ctx context.Context) error {
	defer j.Close()
	defer j.dropped()
	defer j.watchLate()()
	defer j.engine.watchProgress(ctx, func(context.Context) (actors.Progress, bool) { return j.Progress() })()
	select {
	case <-j.Done():
	case <-ctx.Done():
		if j.query {
			return ctx.Err()
		}
		j.Stop()
	}
	_, err := j.Execution.Wait()
	return err
}

// Jobs implements sql.Engine.
func (l *Local) Jobs(context.Context) ([][]string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var rows [][]string
	for _, j := range l.jobs {
		rows = append(rows, []string{j.name, j.name, j.Status().State.String(), j.begun.UTC().Format("2006-01-02T15:04:05.000")})
	}
	return rows, nil
}

// Stop implements sql.Engine.
func (l *Local) Stop(_ context.Context, id string, savepoint, _ bool) (string, error) {
	if savepoint {
		return "", errors.New("savepoints need a cluster: omit --local")
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, j := range l.jobs {
		if j.name == id {
			j.Execution.Stop()
			return "", nil
		}
	}
	return "", fmt.Errorf("there is no job %s; SHOW JOBS lists all", id)
}
