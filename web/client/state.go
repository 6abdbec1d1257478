package client

import (
	"context"
	"net/url"
	"strconv"

	"github.com/weirstream/weir/web"
)

// ReadState lists the states of a job, or reads entries of one, as of the job's last completed checkpoint. The job goes on.
func (c *Client) ReadState(ctx context.Context, id string, q web.StateQuery) (web.StateView, error) {
	query := url.Values{"operator": {q.Operator}, "state": {q.State}}
	if q.Key != nil {
		query.Set("key", *q.Key)
	}
	if q.Limit != 0 {
		query.Set("limit", strconv.Itoa(q.Limit))
	}
	var out web.StateView
	err := c.get(ctx, jobPath(id)+"/state", query, &out)
	return out, err
}

// Checkpoint has a running job take a checkpoint now, and waits for it.
func (c *Client) Checkpoint(ctx context.Context, id string) error {
	trigger := NewKey()
	_, err := c.trigger(ctx, call{method: "POST", path: "/jobs/" + url.PathEscape(id) + "/checkpoints", body: map[string]any{"triggerId": trigger}}, id, trigger)
	return err
}
