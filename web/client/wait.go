package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/web"
)

// Polling of work that takes long: soon at first, so that short work seems immediate, then rarely.
const (
	firstPoll = 20 * time.Millisecond
	lastPoll  = time.Second
	// patience is how long the cluster may be without a leader, or its nodes out of reach, before waiting is given up.
	patience = 30 * time.Second
)

// NewKey makes what has a request safe to repeat (I1): a Submission's Key, or the id of a trigger.
func NewKey() string {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails
	return hex.EncodeToString(b)
}

// Submit starts a job and returns its id. It gives s a Key if there is none, and repeats it while the cluster changes its leader:
// the job is started once. An error that is no *Error, or one of status 503, leaves open whether it was: who has set s.Key may
// submit it again.
func (c *Client) Submit(ctx context.Context, s web.Submission) (string, error) {
	s.Key = cmp.Or(s.Key, NewKey())
	var out web.Submitted
	err := c.insist(ctx, Request{Method: "POST", Path: root + "/jobs", Body: s}, &out)
	c.Warn(out.Warnings)
	return out.ID, err
}

// insist does k, which is safe to repeat, again and again while the cluster changes its leader.
func (c *Client) insist(ctx context.Context, k Request, out any) error {
	k.Repeatable = true
	c.learn(ctx)
	began := time.Now()
	pauses := backoff.Exponential{First: firstPoll, Longest: lastPoll}
	for open := false; ; {
		err := c.do(ctx, k, out)
		if err == nil {
			return nil
		}
		now := uncertain(err)
		open = open || now
		if !open || StatusOf(err) != 0 && !now || time.Since(began) > patience || !pauses.Wait(ctx) {
			return err
		}
	}
}

// uncertain reports whether a node has got the request, and has not said what became of it.
func uncertain(err error) bool {
	if all := (*Unreachable)(nil); errors.As(err, &all) {
		return slices.ContainsFunc(all.Tries, uncertain)
	}
	op := (*net.OpError)(nil)
	broken := errors.As(err, &op) && (op.Op == "read" || op.Op == "write")
	return broken || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || StatusOf(err) == http.StatusServiceUnavailable
}

// Savepoint makes one under directory ("" is the configured one), waits for it and returns where it is.
func (c *Client) Savepoint(ctx context.Context, id, directory string) (string, error) {
	trigger := NewKey()
	body := map[string]any{"triggerId": trigger}
	if directory != "" {
		body["target-directory"] = directory
	}
	return c.trigger(ctx, Request{Method: "POST", Path: "/jobs/" + url.PathEscape(id) + "/savepoints", Body: body}, id, trigger)
}

// Stop ends a job with a savepoint, waits for it and returns where that is.
func (c *Client) Stop(ctx context.Context, id string, s web.Stop) (string, error) {
	trigger := NewKey()
	body := map[string]any{"triggerId": trigger, "drain": s.Drain}
	if s.Directory != "" {
		body["targetDirectory"] = s.Directory
	}
	at, err := c.trigger(ctx, Request{Method: "POST", Path: "/jobs/" + url.PathEscape(id) + "/stop", Body: body}, id, trigger)
	if !errors.Is(err, errLostSight) {
		return at, err
	}
	// The job has stopped all the same, or goes on as if nobody had asked.
	at, stopped, looked := c.stopped(ctx, id)
	if looked != nil {
		return "", errors.Join(err, looked)
	}
	if !stopped {
		return c.Stop(ctx, id, s)
	}
	return at, nil
}

// errLostSight says that the leader has ended that ran an operation.
var errLostSight = errors.New("the leader has changed while the operation ran, and its outcome is unknown: check the job")

// stopped waits until a job that was told to stop has done so, and returns its savepoint; or until it runs as before.
func (c *Client) stopped(ctx context.Context, id string) (savepoint string, stopped bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	runs := false
	j, err := c.Await(ctx, id, func(j web.Job) {
		if j.State == "RUNNING" {
			runs = true
			cancel()
		}
	})
	switch {
	case runs:
		return "", false, nil
	case err != nil:
		return "", false, err
	case j.State != "STOPPED" && j.State != "FINISHED":
		return "", false, fmt.Errorf("job %s is %s: %s", id, j.State, j.Reason)
	}
	k, err := c.Checkpoints(ctx, id)
	if at := stoppedWith(k); err == nil && at != "" {
		return at, true, nil
	}
	return "", false, errors.Join(err, fmt.Errorf("job %s is %s, and the location of its savepoint is unknown", id, j.State))
}

// stoppedWith is where a job that was told to stop can be gone on from: the savepoint, or the checkpoint that it was made of, which is kept
// where the leader had no time to make one. An earlier savepoint will not do: the job has gone on since.
func stoppedWith(k web.Checkpoints) string {
	if s := k.Savepoint; s != nil && s.Stops {
		return s.Location
	}
	for _, c := range k.History {
		if c.Stops && !c.Discarded && c.Location != "" {
			return c.Location
		}
	}
	return ""
}

// Rescale gives a job another parallelism and waits until it runs with it.
func (c *Client) Rescale(ctx context.Context, id string, parallelism int) error {
	return c.RescaleOperators(ctx, id, parallelism, nil)
}

// trigger begins work and waits for its end.
func (c *Client) trigger(ctx context.Context, k Request, job, id string) (string, error) {
	if err := c.insist(ctx, k, nil); err != nil {
		return "", err
	}
	began := time.Now()
	pauses := backoff.Exponential{First: firstPoll, Longest: lastPoll}
	for {
		p, err := get[web.Progress](ctx, c, jobPath(job)+"/triggers/"+id, nil)
		switch {
		case err == nil && p.Done && p.Error != "":
			return "", &Error{Status: p.Status, Errors: []string{p.Error}}
		case err == nil && p.Done:
			return p.Location, nil
		case err == nil:
			began = time.Now()
		case ctx.Err() != nil:
			return "", fmt.Errorf("gave up waiting for the operation %s, which is still running: %w", id, ctx.Err())
		case StatusOf(err) == http.StatusNotFound:
			return "", fmt.Errorf("%w: %w", errLostSight, err)
		case StatusOf(err) != 0 && StatusOf(err) < 500, time.Since(began) > patience:
			return "", err
		}
		if !pauses.Wait(ctx) {
			return "", fmt.Errorf("gave up waiting for the operation %s, which is still running: %w", id, ctx.Err())
		}
	}
}

// Await waits until the job has ended and returns it. seen, if not nil, is called with each state that differs from the one
// before.
func (c *Client) Await(ctx context.Context, id string, seen func(web.Job)) (web.Job, error) {
	last := web.JobState("")
	c.learn(ctx)
	began := time.Now()
	pauses := backoff.Exponential{First: firstPoll, Longest: lastPoll}
	for {
		j, err := c.Job(ctx, id)
		switch {
		case err == nil:
			began = time.Now()
			if j.State != last && seen != nil {
				seen(j)
			}
			last = j.State
			if j.State.Terminal() {
				return j, nil
			}
		case ctx.Err() != nil, StatusOf(err) != 0 && StatusOf(err) < 500, time.Since(began) > patience:
			return j, err
		}
		if !pauses.Wait(ctx) {
			return j, ctx.Err()
		}
	}
}
