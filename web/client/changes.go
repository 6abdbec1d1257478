package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/web"
)

var (
	// ErrOldCluster is wrapped by the error of BeginChange if a node has a release that cannot take part in a change.
	ErrOldCluster = errors.New("a node of release 0.5 or earlier cannot take part in this change: upgrade all nodes first, or use a " +
		"client of their release")
	// ErrChangePending is wrapped by the errors after which a change may still be in progress.
	ErrChangePending = errors.New("the leader completes or undoes the change by itself: see node changes")
)

// BeginChange has the leader replace a job. It gives r a Key if there is none, and repeats it while the cluster changes its leader.
func (c *Client) BeginChange(ctx context.Context, r web.ChangeRequest) (begun web.Change, _ error) {
	r.Key = cmp.Or(r.Key, NewKey())
	err := c.insist(ctx, Request{Method: "POST", Path: root + "/changes", Body: r}, &begun)
	switch status := StatusOf(err); {
	case err == nil:
	case status == http.StatusNotFound || status == http.StatusMethodNotAllowed:
		err = fmt.Errorf("%w (%w)", ErrOldCluster, err)
	case status == 0 || status >= http.StatusInternalServerError:
		err = fmt.Errorf("%w; if the request has been recorded, %w", err, ErrChangePending)
	}
	return begun, err
}

// AwaitChange waits until a change has ended, and returns it. seen, if not nil, is called with each answer.
func (c *Client) AwaitChange(ctx context.Context, last web.Change, seen func(web.Change)) (web.Change, error) {
	c.learn(ctx)
	for answered := time.Now(); last.Ended == 0; {
		now, err := get[web.Change](ctx, c, root+"/changes/"+url.PathEscape(last.ID), url.Values{"after": {strconv.Itoa(last.Step)}})
		switch status := StatusOf(err); {
		case err == nil:
			last, answered = now, time.Now()
			if seen != nil {
				seen(now)
			}
		case status != 0 && status < http.StatusInternalServerError, time.Since(answered) > patience, !backoff.Sleep(ctx, lastPoll):
			return last, fmt.Errorf("%w; %w", err, ErrChangePending)
		}
	}
	return last, nil
}

// Changes lists the changes of jobs, the newest first.
func (c *Client) Changes(ctx context.Context) ([]web.Change, error) {
	list, err := get[web.ChangeList](ctx, c, root+"/changes", nil)
	return list.Changes, err
}

// CancelChange has the change of a job undone. It does not wait for that.
func (c *Client) CancelChange(ctx context.Context, job string) (web.Change, error) {
	return Call[web.Change](ctx, c, Request{Method: "DELETE", Path: jobPath(job) + "/change", Repeatable: true})
}

// Warn passes the warnings of a job that has been started to Config.Warn.
func (c *Client) Warn(warnings []string) {
	for _, w := range warnings {
		if c.warn != nil {
			c.warn(w)
		}
	}
}
