package sqlengine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/weirstream/weir/cluster/metadata"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// ChangeTables implements sql.Materializer.
func (c *Cluster) ChangeTables(ctx context.Context, t sql.TableChange) (job string, warnings []string, _ error) {
	r, err := c.changeRequest(ctx, t)
	if err != nil {
		return "", nil, err
	}
	change, err := c.Client.BeginChange(ctx, r)
	if err == nil {
		change, err = c.Client.AwaitChange(ctx, change, func(now web.Change) { c.cancelIfInterrupted(ctx, t, now) })
	}
	switch {
	case errors.Is(err, client.ErrChangePending):
		return "", nil, fmt.Errorf("%w: %w", sql.ErrPending, err)
	case client.StatusOf(err) == http.StatusConflict:
		return "", nil, fmt.Errorf("%w: %w", sql.ErrOutdated, err)
	case client.StatusOf(err) == http.StatusForbidden:
		return "", nil, fmt.Errorf("%w: %w", sql.ErrNotPermitted, err)
	case err != nil:
		return "", nil, err
	case change.Phase == web.ChangeRolledBack:
		return "", change.Warnings, fmt.Errorf("%s; %w", change.Reason, sql.ErrRolledBack)
	case change.Phase == web.ChangeFailed:
		return "", nil, fmt.Errorf("%s; the tables of job %s are suspended: %w", change.Reason, change.Old, sql.ErrSuspended)
	}
	c.Client.Warn(change.JobWarnings)
	return change.Job, change.Warnings, nil
}

// cancelIfInterrupted undoes the bounded change of a cancelled statement.
func (c *Cluster) cancelIfInterrupted(ctx context.Context, t sql.TableChange, now web.Change) {
	select {
	case <-t.Interrupted:
		if t.Bounded && now.Reason == "" && now.Ended == 0 {
			_, _ = c.Client.CancelChange(ctx, cmp.Or(now.Job, now.Old)) // the next answer shows the effect, or leads to another attempt
		}
	default:
	}
}

func (c *Cluster) changeRequest(ctx context.Context, t sql.TableChange) (web.ChangeRequest, error) {
	text, err := json.Marshal(t.Change)
	r := web.ChangeRequest{Tables: string(text), Rescales: t.Rescales}
	for _, o := range t.Objects() {
		r.Objects = append(r.Objects, ChangedObject(o.Key, o.Stored, o.Draft))
	}
	if err != nil || t.Job == nil {
		return r, err
	}
	s, err := SubmissionOf(*t.Job)
	if err != nil {
		return r, err
	}
	// The state of members that have left is dropped. The session has checked that the others find theirs.
	s.FromSavepoint, s.AllowNonRestored, r.Next = "", s.AllowNonRestored || t.Next != nil, &s
	warnOfSettings(*t.Job, false)
	return r, UploadFiles(ctx, c.Client, *t.Job)
}

// ChangedObject replaces the text old of an object.
func ChangedObject(key, old, text string) web.ChangedObject {
	return web.ChangedObject{Key: key, Digest: metadata.Digest(old), Text: text}
}
