package soak

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

const (
	// shortAtOnce is how many short jobs may run at the same time.
	shortAtOnce = 4
	// A short job that ends by itself reads shortRows rows, at shortRate a second.
	shortRows, shortRate = 50, 200
	// shortLimit is how long a short job may take, on a machine that is busy with other work.
	shortLimit = 2 * time.Minute
	// shortPoll is the pause between looks at a short job that is starting or ending.
	shortPoll = 100 * time.Millisecond
)

// endings are the states in which short jobs end, in turn. Each takes its own path through the cleanup.
var endings = []web.JobState{"FINISHED", "CANCELLED", "STOPPED", "FAILED"}

// shortJob makes the n-th short job. Every ending meets both backends, and no two jobs have the same name or query.
func shortJob(n int) (s web.Submission, ending web.JobState) {
	ending = endings[n%len(endings)]
	backend := []string{heap, pebble}[n/len(endings)%2]
	rows, value := int64(endless), fmt.Sprintf("id + %d", n)
	switch ending {
	case "FINISHED":
		rows = shortRows
	case "FAILED":
		value = fmt.Sprintf("CAST(IF(id < %d, '%d', 'no number') AS BIGINT)", shortRows, n)
	}
	script := source("a", shortRate, rows) + blackhole + "INSERT INTO results SELECT k, SUM(" + value + ") FROM a GROUP BY k"
	s = sqlJob(fmt.Sprintf("short-%d", n), backend, script)
	if ending == "FAILED" {
		s.Settings["restart-strategy.type"] = "none"
	}
	return s, ending
}

// runShortJobs runs every shortAtOnce-th job from first on, each when it is due (I2).
func (r *run) runShortJobs(ctx context.Context, first int) {
	for n := first; n < r.Jobs; n += shortAtOnce {
		due := r.began.Add(r.Duration / time.Duration(r.Jobs) * time.Duration(n))
		if !pause(ctx, time.Until(due)) {
			return
		}
		if err := r.runShortJob(ctx, n); err != nil {
			if ctx.Err() == nil {
				r.problem("job short-%d: %v", n, err)
			}
			return
		}
		r.ended.Add(1)
	}
}

// runShortJob submits a job and ends it. Then it deletes what the cluster keeps for the user, as the user would.
func (r *run) runShortJob(ctx context.Context, n int) error {
	ctx, cancel := context.WithTimeout(ctx, shortLimit)
	defer cancel()
	s, ending := shortJob(n)
	id, err := r.client.Submit(ctx, s)
	if err != nil {
		return err
	}
	savepoint := ""
	if ending == "CANCELLED" || ending == "STOPPED" {
		if err := r.awaitRunning(ctx, id); err != nil {
			return err
		}
		if ending == "CANCELLED" {
			err = r.client.Cancel(ctx, id)
		} else {
			savepoint, err = r.client.Stop(ctx, id, web.Stop{})
		}
		if err != nil {
			return err
		}
	}
	j, err := r.client.Await(ctx, id, nil)
	if err != nil {
		return err
	}
	if j.State != ending {
		return fmt.Errorf("it is %s instead of %s: %s", j.State, ending, j.Reason)
	}
	if savepoint != "" {
		if err := r.removeSavepoint(ctx, savepoint); err != nil {
			return err
		}
	}
	return r.deleteKept(ctx, id)
}

// removeSavepoint tries again while the savepoint is in use. Each sample takes a backup, which holds the whole store meanwhile.
func (r *run) removeSavepoint(ctx context.Context, savepoint string) error {
	for {
		err := r.client.RemoveSavepoint(ctx, savepoint)
		if client.StatusOf(err) != http.StatusConflict || !pause(ctx, shortPoll) {
			return err
		}
	}
}

// deleteKept deletes a job's checkpoints only if the cluster lists them. Other files must go by themselves.
func (r *run) deleteKept(ctx context.Context, id string) error {
	for {
		kept, err := r.client.Kept(ctx)
		if err != nil || !slices.ContainsFunc(kept, func(k web.Kept) bool { return k.Job == id }) {
			return err
		}
		// Just after its end, a job may still hold its checkpoints, or be deleting them.
		err = r.client.DeleteKept(ctx, id)
		status := client.StatusOf(err)
		if status != http.StatusConflict && status != http.StatusNotFound || !pause(ctx, shortPoll) {
			return err
		}
	}
}

func (r *run) awaitRunning(ctx context.Context, id string) error {
	for {
		j, err := r.client.Job(ctx, id)
		switch {
		case err != nil:
			return err
		case j.State == "RUNNING":
			return nil
		case j.State.Terminal() || !pause(ctx, shortPoll):
			return fmt.Errorf("it is %s instead of RUNNING: %s", j.State, j.Reason)
		}
	}
}

// pause waits, and reports whether the context still lasts.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
