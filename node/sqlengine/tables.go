package sqlengine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/backoff"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

var _ interface {
	sql.Materializer
	sql.LSNWaiter
} = (*Cluster)(nil)

const (
	// tablePatience is how long a read is tried again after its first failure, which is several elections, and how long a
	// query waits for a table that is filling.
	tablePatience = 30 * time.Second
	// waitingEvery is how often a reader is told why it waits.
	waitingEvery = 5 * time.Second
	// The pause between two attempts doubles from the first to the last.
	firstTablePause, lastTablePause = 10 * time.Millisecond, 250 * time.Millisecond
)

// MayMaterialize implements sql.Materializer.
func (c *Cluster) MayMaterialize() error {
	if c.plan != nil {
		return errors.New("the script of a job cannot create, alter or drop a materialized table: run that statement in a SQL session")
	}
	return nil
}

// hasEnded reports whether the job of a checkpoint refreshes its table no more.
func hasEnded(at web.TableCheckpoint) bool { return at.State == "" || at.State.Terminal() }

func (c *Cluster) read(ctx context.Context, q web.TableQuery, rows func([]byte) error) (web.TableCheckpoint, error) {
	if c.Read != nil {
		return c.Read(ctx, q, rows)
	}
	return c.Client.ReadTable(ctx, q, rows)
}

// ReadTable implements sql.Materializer. It waits for an election, for a free place, and for a table that is filling.
func (c *Cluster) ReadTable(ctx context.Context, r sql.TableRead) (version, stale string, err error) {
	q := web.TableQuery{Table: r.Table, ID: r.ID, Keys: r.Keys, At: r.At, Hold: r.Again}
	if r.Keys == nil && !r.NoRows {
		q.Decoded = new(r.Filter)
	}
	if r.Log != nil {
		q.Log, q.After = true, r.Log.After
	}
	var first time.Time // of the attempts without a result
	told := time.Now()
	pauses := backoff.Exponential{First: firstTablePause, Longest: lastTablePause}
	for {
		r.Restart()
		var local error
		at, err := c.read(ctx, q, func(rows []byte) error { local = r.Add(rows); return local })
		switch {
		case err != nil || at.Location == "" || at.Filling != "":
		case r.At != "" && at.Location != r.At:
			return "", "", fmt.Errorf("the leader cannot read %s twice from one checkpoint: upgrade it", r.Table)
		default:
			if r.Log != nil {
				r.Log.Position, r.Log.Gap, r.Log.Traces = at.Log.Position, at.Log.Gap, at.Log.Traces
			}
			return at.Location, c.staleness(ctx, r.Table, at), nil
		}
		if first.IsZero() {
			first = time.Now()
		}
		status := client.StatusOf(err)
		again := local == nil && (status == 0 || status == http.StatusServiceUnavailable)
		switch {
		case status == http.StatusConflict:
			err = connectors.Permanent(sql.ErrTableChanged)
		case err != nil && at.Filling == "":
		case hasEnded(at) && !at.Replacing:
			again, err = false, fmt.Errorf("it is not complete, and is not being filled: %s", c.cause(ctx, at))
		case c.Client == nil && r.NoRows || q.After != "": // whoever follows the table waits as long as it takes
			first, err = time.Now(), errors.New(cmp.Or(at.Filling, "job "+at.Job+" has not completed a checkpoint"))
		case at.Failing:
			again, err = c.Client == nil && r.At == "", errors.New(at.Stale)
		default:
			again, err = r.At == "", fmt.Errorf("it is not complete yet: %s", c.fillingText(ctx, at))
		}
		if !again || time.Since(first) > tablePatience {
			return "", "", fmt.Errorf("cannot read the materialized table %s: %w", r.Table, err)
		}
		if r.Waiting != nil && time.Since(told) >= waitingEvery {
			r.Waiting(err.Error())
			told = time.Now()
		}
		if !pauses.Wait(ctx) {
			return "", "", ctx.Err()
		}
	}
}

// fillingText says why a table is not complete.
func (c *Cluster) fillingText(ctx context.Context, at web.TableCheckpoint) string {
	text := cmp.Or(at.Filling, "job "+at.Job+" has not completed a checkpoint") // a leader of an earlier release does not say it
	if at.Stale != "" {
		return text + "; " + c.cause(ctx, at)
	}
	last := c.lastReason.Load()
	if last == nil || last.job != at.Job || hasEnded(at) || time.Since(last.read) > reasonLife {
		last = &jobReason{at.Job, c.reasonOf(ctx, at.Job), time.Now()}
		c.lastReason.Store(last)
	}
	return text + last.reason
}

// jobReason caches reasonOf for reasonLife. The description of a job grows with its tables, and a listing needs it for each that fills.
type jobReason struct {
	job, reason string
	read        time.Time
}

const reasonLife = 200 * time.Millisecond

// cause says why a table is not being refreshed.
func (c *Cluster) cause(ctx context.Context, at web.TableCheckpoint) string {
	if at.Stale == "" {
		return fmt.Sprintf("job %s is %s%s", at.Job, cmp.Or(at.State, "over"), c.reasonOf(ctx, at.Job))
	}
	return at.Stale + c.reasonOf(ctx, at.StaleJob)
}

// reasonOf is a colon and the error for which a job waits or has failed, or else empty.
func (c *Cluster) reasonOf(ctx context.Context, job string) string {
	if c.Client == nil || job == "" {
		return ""
	}
	find := c.Job
	if find == nil {
		find = c.Client.Job
	}
	j, _ := find(ctx, job) // it has no reason for a user who may not see it
	if j.Reason == "" {
		return ""
	}
	return ": " + j.Reason
}

func isOverdue(at web.TableCheckpoint) bool {
	return at.Expires != 0 && time.Now().UnixMilli() >= at.Expires
}

// isStale reports whether rows lack input which has come since. A job that has finished has read all of it.
func isStale(at web.TableCheckpoint) bool {
	stopped := at.State.Terminal() && at.State != "FINISHED" && at.Expires == 0 && !at.Replacing // an earlier release has no Stale
	return at.Stale != "" || isOverdue(at) || stopped
}

// staleness is the warning for such rows.
func (c *Cluster) staleness(ctx context.Context, table string, at web.TableCheckpoint) string {
	if !isOverdue(at) && !isStale(at) {
		return ""
	}
	asOf := time.UnixMilli(at.Completed).UTC().Format(time.RFC3339)
	switch {
	case isOverdue(at):
		return fmt.Sprintf("materialized table %s is suspended or overdue, and its rows are as of %s: the leader logs failed refreshes", table,
			asOf)
	case hasEnded(at):
		return fmt.Sprintf("materialized table %s is not being refreshed, and its rows are as of %s: %s", table, asOf, c.cause(ctx, at))
	}
	return fmt.Sprintf("materialized table %s is stale: %s", table, c.cause(ctx, at))
}

// CheckpointTable implements sql.Materializer. It waits for a job that is starting.
func (c *Cluster) CheckpointTable(ctx context.Context, t sql.TableJob) error {
	for began := time.Now(); ; {
		failure := c.Client.Checkpoint(ctx, t.Job)
		if failure == nil || client.StatusOf(failure) == http.StatusForbidden || time.Since(began) > tablePatience {
			return failure
		}
		j, err := c.Client.Job(ctx, t.Job)
		if err != nil {
			return err
		} else if j.State.Terminal() {
			return failure
		}
		if !backoff.Sleep(ctx, lastTablePause) {
			return ctx.Err()
		}
	}
}

// SuspendTable implements sql.Materializer.
func (c *Cluster) SuspendTable(ctx context.Context, t sql.TableJob) error {
	j, err := c.Client.Job(ctx, t.Job)
	switch {
	case client.StatusOf(err) == http.StatusNotFound, err == nil && j.State.Terminal():
		return nil
	case err != nil:
		return err
	case j.Name != t.JobName(): // whoever may alter the catalog can write any id there
		return fmt.Errorf("job %s, which the catalog names, does not refresh the materialized table %s", t.Job, t.Table)
	}
	if err := c.Client.Cancel(ctx, t.Job); err != nil && client.StatusOf(err) != http.StatusConflict { // it may just have ended
		return err
	}
	_, err = c.Client.Await(ctx, t.Job, nil)
	return err
}

// TableStatus implements sql.Materializer.
func (c *Cluster) TableStatus(ctx context.Context, table, id string) (sql.TableStatus, error) {
	for began := time.Now(); ; {
		at, err := c.read(ctx, web.TableQuery{Table: table, ID: id}, func([]byte) error { return nil })
		if err == nil {
			return c.statusOf(ctx, at), nil
		} else if client.StatusOf(err) != http.StatusServiceUnavailable || time.Since(began) > tablePatience {
			return sql.TableStatus{}, err
		}
		if !backoff.Sleep(ctx, lastTablePause) {
			return sql.TableStatus{}, ctx.Err()
		}
	}
}

// HurryQueue has the leader add a queued table to its job now. It does not wait for that.
func (c *Cluster) HurryQueue(ctx context.Context, table, id string) {
	_, _ = c.read(ctx, web.TableQuery{Table: table, ID: id}, func([]byte) error { return nil }) // the leader does it soon anyway
}

func (c *Cluster) statusOf(ctx context.Context, at web.TableCheckpoint) sql.TableStatus {
	if at.Next != nil {
		t := c.statusOf(ctx, *at.Next)
		if t.Filling == "" {
			t.Stale = cmp.Or(t.Stale, at.Stale, at.Filling)
		}
		return t
	}
	t := sql.TableStatus{
		Job: at.Job, Running: !hasEnded(at), Failed: at.State == "FAILED", Location: at.Location, Replacing: at.Replacing,
		Failing: at.Failing, Lag: time.Duration(at.Lag) * time.Millisecond, Size: at.Size,
	}
	t.Finished = at.State == "FINISHED" || at.State == "" && at.Stale == ""
	if at.Completed != 0 {
		t.Completed = time.UnixMilli(at.Completed)
	}
	if at.Filling != "" {
		t.Filling = c.fillingText(ctx, at)
	}
	if isStale(at) && (t.Filling == "" || !t.Running || t.Failing) {
		t.Stale = c.cause(ctx, at)
	}
	return t
}

// AwaitLSN implements sql.LSNWaiter.
func (c *Cluster) AwaitLSN(ctx context.Context, table, id string, lsn uint64) (visible uint64, _ error) {
	why := errors.New("the leader has not answered")
	pauses := backoff.Exponential{First: firstTablePause, Longest: lastTablePause}
	for {
		at, err := c.read(ctx, web.TableQuery{Table: table, ID: id, LSN: lsn}, func([]byte) error { return nil })
		complete := (at.Filling == "" || at.Failing) && at.Location != "" && at.Next == nil
		switch status := client.StatusOf(err); {
		case ctx.Err() != nil:
		case status == http.StatusConflict:
			return visible, sql.ErrTableChanged
		case err != nil && status != 0 && status != http.StatusServiceUnavailable:
			return visible, err
		case err != nil:
			why = err
		case complete && at.LSN == 0:
			return 0, errors.New("it must follow exactly one replication slot of PostgreSQL, and no table of another job")
		case complete && at.LSN >= lsn:
			return at.LSN, nil
		case hasEnded(at) && !at.Replacing:
			return at.LSN, fmt.Errorf("it is not being refreshed: %s", c.cause(ctx, at))
		default:
			visible, why = at.LSN, errors.New(cmp.Or(at.Filling, at.Stale, "its source has not read that far"))
		}
		if !pauses.Wait(ctx) {
			return visible, why
		}
	}
}

// DeleteTable implements sql.Materializer.
func (c *Cluster) DeleteTable(ctx context.Context, t sql.TableJob) error {
	return c.Client.DeleteTable(ctx, t.Job, t.Table)
}
