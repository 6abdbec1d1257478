package client

import (
	"context"
	"net/url"

	"github.com/weirstream/weir/web"
)

// Overrides returns the settings that were changed for the whole cluster or, unless job is empty, those of one job.
func (c *Client) Overrides(ctx context.Context, job string) (out web.SettingValues, err error) {
	err = c.do(ctx, call{method: "GET", path: root + "/overrides", query: url.Values{"job": {job}}, repeatable: true}, &out)
	return out, err
}

// Override changes settings without a restart, and returns all overrides of the cluster or job.
func (c *Client) Override(ctx context.Context, change web.SettingValues) (out web.SettingValues, err error) {
	err = c.do(ctx, call{method: "POST", path: root + "/overrides", body: change, repeatable: true}, &out)
	return out, err
}
