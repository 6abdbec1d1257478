package client

import (
	"context"

	"github.com/weirstream/weir/web"
)

// RescaleOperators gives operators another parallelism, by name or UID, and waits until the job runs with it. Unless
// parallelism is 0, all other operators get that.
func (c *Client) RescaleOperators(ctx context.Context, id string, parallelism int, operators map[string]int) error {
	trigger := NewKey()
	body := web.RescaleRequest{Parallelism: parallelism, Operators: operators, Trigger: trigger}
	_, err := c.trigger(ctx, call{method: "POST", path: jobPath(id) + "/rescale", body: body}, id, trigger)
	return err
}

// Scaling says how a job adapts its parallelism, with the autoscaler's decisions.
func (c *Client) Scaling(ctx context.Context, id string) (out web.Scaling, err error) {
	err = c.get(ctx, jobPath(id)+"/autoscaler", nil, &out)
	return out, err
}

// Slots says how many slots the cluster has, and how many its jobs lack.
func (c *Client) Slots(ctx context.Context) (out web.Slots, err error) {
	err = c.get(ctx, "/weir/v1/slots", nil, &out)
	return out, err
}
