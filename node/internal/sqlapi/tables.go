package sqlapi

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/node/internal/tables"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// headStart is how long a new job may work before a reader has it take a checkpoint. Small inputs are read by then.
const headStart = time.Second

// readAsLeader is ReadTable on the leader, which also holds checkpoints and asks jobs for new ones.
func (a *Cluster) readAsLeader(ctx context.Context, q web.TableQuery, send func(web.TableMessage) error) error {
	release := func() {}
	defer func() { release() }()
	err := a.tables.Read(ctx, q, func(m web.TableMessage) error {
		switch at := m.Checkpoint; {
		case at == nil:
		case at.State == "FAILED" && a.isRecovering(at.Job):
			at.Replacing = true
			if at.Next != nil {
				at.Next.Replacing = true
			}
		case at.Filling != "" && !at.Failing && at.State == "RUNNING":
			a.hurry(at.Job, headStart)
		case at.LSN != 0 && at.LSN < q.LSN && at.State == "RUNNING":
			a.hurry(at.Job, 0)
		case at.Location != "" && (q.Hold || q.At != ""):
			done, err := a.holds.use(at.Location, func() (func(), error) { return a.tables.Hold(ctx, q.Table, at.Location) })
			if err != nil {
				return err
			}
			release = done
		}
		return send(m)
	})
	if queued, ok := errors.AsType[tables.QueuedError](err); ok {
		a.hurryQueue(queued.Dataflow)
	}
	return err
}

// hurry triggers a checkpoint of a table's job after a delay, so that its readers need not wait for its FRESHNESS.
func (a *Cluster) hurry(job string, delay time.Duration) {
	own, err := a.self()
	if _, asked := a.hurried.LoadOrStore(job, true); asked || err != nil {
		return
	}
	time.AfterFunc(delay, func() {
		defer a.hurried.Delete(job)
		// After an error, the next reader tries again.
		if j, err := a.API.Job(a.Ctx, job); err == nil && j.State == "RUNNING" && strings.HasPrefix(j.Name, web.TableJobPrefix) {
			_ = own.Checkpoint(a.Ctx, job) // the next reader tries again
		}
	})
}

// planJob is the registry.PartsPlanner of this node. The right of a job to read its tables was checked when it was submitted.
func (a *Cluster) planJob(pool *scratch.Pool, name, script, parts string, names map[string]string) (*stream.Job, error) {
	return session.ReplayParts(&sqlengine.Cluster{Read: a.tableReader(a.Ctx, security.Use)}, pool, name, script, parts, names)
}

// DeleteTable implements web.TableReader. It deletes no checkpoints of other jobs, which only an administrator may.
func (a *Cluster) DeleteTable(ctx context.Context, job, table string) error {
	if err := checkpoint.CheckName(job); err != nil || strings.Contains(job, "/") {
		return web.Invalidf("%.80q is not a job id", job)
	}
	ids, err := checkpoint.Latest(a.Storage.Store, job)
	if err != nil || len(ids) == 0 {
		return err
	}
	if err := a.findRows(ctx, checkpoint.Directory(job, ids[0]), job, table); err != nil {
		// The job of a table in an external catalog keeps no rows.
		if j, unknown := a.Job(ctx, job); unknown != nil || j.Name != (session.TableJob{Table: table}).JobName() {
			return err
		}
	}
	a.holds.releaseJob(job)
	// A client that has lost the answer to its change of the catalog takes its new job for unused. The table then keeps it.
	return a.DiscardKept(ctx, job)
}
