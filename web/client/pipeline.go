package client

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"

	"github.com/weirstream/weir/web"
)

// Pipeline describes the tables of a pipeline's job.
func (c *Client) Pipeline(ctx context.Context, id string) (web.Pipeline, error) {
	return get[web.Pipeline](ctx, c, jobPath(id)+"/pipeline", nil)
}

// ReloadTable has a pipeline copy a table again, and waits until the copy has begun.
func (c *Client) ReloadTable(ctx context.Context, id, table string) error {
	trigger, path := NewKey(), jobPath(id)+"/pipeline/tables/"+url.PathEscape(table)+"/reload"
	_, err := c.trigger(ctx, Request{Method: "POST", Path: path, Body: web.ReloadRequest{Trigger: trigger}}, id, trigger)
	return err
}

// CompareTables has the leader compare some tables of a pipeline with their targets, or all if none is named.
func (c *Client) CompareTables(
	ctx context.Context, id string, tables []string, progress func(web.ComparisonProgress),
) ([]web.TableComparison, error) {
	r := Request{Method: "POST", Path: jobPath(id) + "/pipeline/verify", Body: web.ComparisonRequest{Tables: tables}, Repeatable: true}
	a, err := c.open(ctx, r, 0)
	if err != nil {
		return nil, err
	}
	defer a.close()
	for lines := json.NewDecoder(a.body); ; {
		var m web.ComparisonMessage
		switch err := lines.Decode(&m); {
		case err != nil:
			return nil, fmt.Errorf("the answer from %s broke off: %w", a.address, err)
		case m.Error != "":
			return nil, &Error{Status: m.Status, Address: a.address, Errors: []string{m.Error}}
		case m.Result != nil:
			return m.Result, nil
		case m.Progress != nil:
			progress(*m.Progress)
		}
	}
}
