package sqlapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"

	"github.com/weirstream/weir/node/internal/tables"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file has all that a query of this node needs from the cluster: rows, definitions, and why a job has stopped. Each is a call
// on the leader, and one request to the leader elsewhere.

// ReadTable implements web.TableReader. All reads of sessions, jobs and HTTP come here. The caller checks the user's rights.
func (a *Cluster) ReadTable(ctx context.Context, q web.TableQuery, send func(web.TableMessage) error) error {
	return a.Access.HTTP.OnLeader(ctx, func(url string) error {
		if url == "" {
			return a.readAsLeader(ctx, q, send)
		}
		remote := func(ctx context.Context, q web.TableQuery, send func(web.TableMessage) error) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			defer context.AfterFunc(a.Ctx, cancel)() // a request that reads share ends with none of them
			return a.askLeader(a.Ctx, url, func(c *client.Client) error { return c.StreamTable(ctx, q, send) })
		}
		return a.tables.Follow(ctx, tables.Leader{URL: url, Read: remote}, a.ReadTable, q, send)
	})
}

// askLeader calls the leader at url for the user of a session. Its error has the status of the leader's answer, or else 503.
func (a *Cluster) askLeader(session context.Context, url string, call func(*client.Client) error) error {
	c, err := client.New(client.Config{Addresses: []string{url}, Transport: a.Access.HTTP.PeerTransport()})
	if err != nil {
		return err
	}
	if u, known := security.UserOf(session); known {
		c = c.With(security.UserHeader, u.Encode())
	}
	err = call(c)
	if refused, ok := errors.AsType[*client.Error](err); ok {
		return web.WithStatus(refused.Status, refused.Error())
	} else if err != nil {
		return fmt.Errorf("%w: %w", web.Unavailablef("the leader (%s) does not answer", url), err)
	}
	return nil
}

// asAnswered returns an error as a client of HTTP would get it. Sessions decide by its status, wherever they run.
func (a *Cluster) asAnswered(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	m := web.TableFailure(err)
	return &client.Error{Status: m.Status, Address: a.Access.Address, Errors: []string{m.Error}}
}

type readFunc = func(ctx context.Context, q web.TableQuery, rows func([]byte) error) (web.TableCheckpoint, error)

// tableReader reads for the user of a session, who needs an action on each table. Refusals, scans and changes are audited. A
// lookup has only the line of its statement.
func (a *Cluster) tableReader(session context.Context, needs security.Action) readFunc {
	u, known := security.UserOf(session)
	return func(ctx context.Context, q web.TableQuery, rows func([]byte) error) (at web.TableCheckpoint, err error) {
		e := security.Event{User: u.Name, Method: u.Method, From: a.Access.Address, Request: "SQL scan", Status: http.StatusOK}
		e.Permission = security.Permission{Action: needs, Kind: security.Table, Name: q.Table}
		if known {
			if err := a.Access.Guard.Authorize(u, e.Permission, nil); errors.As(err, new(*security.Denied)) {
				e.Status, e.Reason = http.StatusForbidden, err.Error()
				a.Access.Guard.Record(e)
				return at, a.asAnswered(ctx, &web.Forbidden{Text: e.Reason})
			} else if err != nil {
				return at, a.asAnswered(ctx, err)
			}
		}
		var refused error // by rows
		gotRows := false
		err = a.ReadTable(ctx, q, func(m web.TableMessage) error {
			refused, gotRows = m.Apply(&at, rows), gotRows || len(m.Rows) > 0
			return refused
		})
		if known && q.Keys == nil && (gotRows || q.HasFilter() && err == nil) {
			a.Access.Guard.Record(e)
		}
		if at.ErrorOf != "" || at.Next != nil { // also for a job, whose own errors would repeat it to its owner
			a.Access.HTTP.ErrorFilter(ctx, u).Table(&at)
		}
		return at, cmp.Or(refused, a.asAnswered(ctx, err))
	}
}

// leadersJob returns a job as the leader knows it.
func (a *Cluster) leadersJob(ctx context.Context, id string) (j web.Job, err error) {
	err = a.Access.HTTP.OnLeader(ctx, func(url string) (err error) {
		if url == "" {
			j, err = a.API.Job(ctx, id)
			return err
		}
		return a.askLeader(a.Ctx, url, func(c *client.Client) (err error) {
			j, err = c.Job(ctx, id)
			return err
		})
	})
	return j, err
}

// jobReader returns the jobs that the user of a session may view. It remembers the last one that had ended: each read of a
// suspended table asks for that, which costs as much as many lookups.
func (a *Cluster) jobReader(session context.Context) func(ctx context.Context, id string) (web.Job, error) {
	u, known := security.UserOf(session)
	var ended atomic.Pointer[web.Job]
	return func(ctx context.Context, id string) (j web.Job, err error) {
		if last := ended.Load(); last != nil && last.ID == id {
			j = *last
		} else if j, err = a.leadersJob(ctx, id); err == nil && j.State.Terminal() {
			ended.Store(new(j))
		}
		if err == nil && known {
			view := security.Permission{Action: security.View, Kind: security.Job, Name: j.ID}
			err = a.Access.Guard.Authorize(u, view, func() (string, error) { return j.Owner, nil })
			a.Access.HTTP.ErrorFilter(ctx, u).Job(&j)
		}
		if err != nil {
			return web.Job{}, err
		}
		return j, nil
	}
}

// sessionCatalog is the catalog as the user of ctx sees it. Changes go to the embedded Store.
type sessionCatalog struct {
	catalog.Store
	ctx  context.Context
	node *Cluster
}

// Load implements catalog.Store.
func (s sessionCatalog) Load(under string) (objects map[string]string, err error) {
	access := s.node.Access
	err = access.HTTP.OnLeader(s.ctx, func(url string) (err error) {
		if url == "" {
			objects, err = access.HTTP.ReadCatalog(s.ctx, under, access.Address)
			return err
		}
		return s.node.askLeader(s.ctx, url, func(c *client.Client) (err error) {
			objects, err = c.Catalog(s.ctx, under)
			return err
		})
	})
	return objects, s.node.asAnswered(s.ctx, err)
}
