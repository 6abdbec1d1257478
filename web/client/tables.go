package client

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/weirstream/weir/web"
)

// ReadTable reads a materialized table from the last completed checkpoint of its job, and returns that checkpoint. It
// calls rows for each part of them. After an error they are incomplete. It gives up on a node that sends nothing for
// Config.Timeout, or in a scan for web.ScanTime more.
func (c *Client) ReadTable(ctx context.Context, q web.TableQuery, rows func([]byte) error) (at web.TableCheckpoint, err error) {
	err = c.StreamTable(ctx, q, func(m web.TableMessage) error { return m.Apply(&at, rows) })
	return at, err
}

// StreamTable is ReadTable that passes each message on, except for the last one with the end or the error.
func (c *Client) StreamTable(ctx context.Context, q web.TableQuery, send func(web.TableMessage) error) error {
	if q.Decoded != nil {
		filter, err := json.Marshal(q.Decoded)
		if err != nil {
			return err
		}
		q.Filter = string(filter)
	}
	query := url.Values{"id": {q.ID}, "filter": {q.Filter}}
	if q.At != "" {
		query.Set("at", q.At)
	}
	if q.Hold {
		query.Set("hold", "true")
	}
	if q.Log {
		query.Set("after", q.After)
	}
	if q.LSN != 0 {
		query.Set("lsn", strconv.FormatUint(q.LSN, 10))
	}
	for _, key := range q.Keys {
		query.Add("key", base64.RawURLEncoding.EncodeToString(key))
	}
	r := Request{Method: "GET", Path: "/weir/v1/tables/" + url.PathEscape(q.Table), Query: query, Repeatable: true}
	if len(query.Encode()) > web.MaxQuery { // releases up to 0.4 have only GET
		r.Method, r.Query, r.Body = "POST", nil, web.TableSelection{ID: q.ID, Filter: q.Filter, Keys: q.Keys, At: q.At, Hold: q.Hold}
	}
	silence := c.timeout
	if q.Filter != "" {
		silence += web.ScanTime
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(silence, func() {
		c.last.Add(1) // the next call begins with another node
		cancel(fmt.Errorf("the node has sent nothing for %v", silence))
	})
	defer watchdog.Stop()
	a, err := c.open(ctx, r, 0)
	if err != nil {
		return err
	}
	defer a.close()
	for lines := json.NewDecoder(a.body); err == nil; {
		var m web.TableMessage
		switch err = lines.Decode(&m); {
		case err != nil:
			return fmt.Errorf("the rows from %s broke off: %w", a.address, err)
		case m.Error != "":
			return &Error{Status: m.Status, Address: a.address, Errors: []string{m.Error}}
		case m.End:
			_ = lines.More() // reads to the end, so that the connection is used again
			return nil
		default:
			watchdog.Stop() // send may wait for a slow consumer
			err = send(m)
			watchdog.Reset(silence)
		}
	}
	return err
}

// DeleteTable deletes the checkpoints of a materialized table's job, which must have ended.
func (c *Client) DeleteTable(ctx context.Context, job, table string) error {
	return c.insist(ctx, Request{Method: "DELETE", Path: jobPath(job) + "/tables/" + url.PathEscape(table)}, nil)
}
