package sqlapi

import (
	"cmp"
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/weirstream/weir/node/internal/tables"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file decides who reads a materialized table for a session or a job of this node.

type readFunc = func(ctx context.Context, q web.TableQuery, rows func([]byte) error) (web.TableCheckpoint, error)

func noRows([]byte) error { return nil }

// isAudited reports whether a permitted read gets a line in the audit log, beside that of its statement.
func isAudited(q web.TableQuery, gotRows bool) bool {
	return q.Keys == nil && (q.Filter != "" || gotRows)
}

// tableReader is own.ReadTable for the user of a session. The leader does all its reads itself, and other nodes their scans. HTTP
// forwards the rest, and reports and audits a read that is denied or cannot begin.
func (a *Cluster) tableReader(session context.Context, own *client.Client) readFunc {
	u, known := security.UserOf(session)
	return func(ctx context.Context, q web.TableQuery, rows func([]byte) error) (at web.TableCheckpoint, err error) {
		use := security.Permission{Action: security.Use, Kind: security.Table, Name: q.Table}
		if known && a.Access.Guard.Authorize(u, use, nil) != nil {
			return own.ReadTable(ctx, q, rows)
		}
		var refused error // by rows
		gotRows := false
		send := func(m web.TableMessage) error {
			refused, gotRows = m.Apply(&at, rows), gotRows || len(m.Rows) > 0
			return refused
		}
		err = a.ReadTable(ctx, q, send)
		switch {
		case at.Job == "":
			var began bool
			if began, err = a.scanHere(ctx, own, q, send); !began {
				return own.ReadTable(ctx, q, rows)
			}
		case known && isAudited(q, gotRows):
			a.Access.Guard.Record(security.Event{
				User: u.Name, Method: u.Method, From: a.Access.Address, Request: "SQL scan", Status: http.StatusOK, Permission: use,
			})
		}
		if err != nil && ctx.Err() == nil {
			m := web.TableFailure(err)
			err = &client.Error{Status: m.Status, Address: a.Access.Address, Errors: []string{m.Error}}
		}
		return at, cmp.Or(refused, err)
	}
}

// scanHere scans a table on a node that does not lead. Unless it began to send rows, the leader must answer the query.
func (a *Cluster) scanHere(ctx context.Context, own *client.Client, q web.TableQuery, send func(web.TableMessage) error) (
	began bool, _ error) {
	if !tables.IsScan(q) {
		return false, nil
	}
	ask := web.TableQuery{Table: q.Table, ID: q.ID, At: q.At}
	at, err := own.ReadTable(ctx, ask, noRows)
	if err == nil && at.Layout != nil && ask.At == "" { // the leader holds a checkpoint that is asked for by name
		ask.At = at.Location
		_, err = own.ReadTable(ctx, ask, noRows)
	}
	if err != nil || at.Layout == nil {
		return false, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var holder sync.WaitGroup
	holder.Go(func() { renewHold(ctx, own, ask) }) // cancel ends it
	defer holder.Wait()
	defer cancel()
	err = a.tables.ScanAt(ctx, q, at, func(m web.TableMessage) error {
		if !began {
			m.Checkpoint, began = &at, true
		}
		return send(m)
	})
	return began, err
}

// renewHold keeps the checkpoint of a query from being deleted, until ctx ends.
func renewHold(ctx context.Context, own *client.Client, q web.TableQuery) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(holdTime / 4):
			_, _ = own.ReadTable(ctx, q, noRows) // if the checkpoint is lost, the next read says so
		}
	}
}
