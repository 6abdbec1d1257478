package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/weirstream/weir/web"
)

// MemberList returns the members together with the quorum, which nodes of earlier releases leave out.
func (c *Client) MemberList(ctx context.Context) (web.MemberList, error) {
	return get[web.MemberList](ctx, c, root+"/members", nil)
}

// RemoveMember takes the seat of a jobmanager that is not running, given by its node ID or its last member name.
func (c *Client) RemoveMember(ctx context.Context, ref string) error {
	return c.do(ctx, Request{Method: "DELETE", Path: root + "/members/" + url.PathEscape(ref)}, nil)
}

// LeaveCluster makes a running member give up its seat and shut down.
func (c *Client) LeaveCluster(ctx context.Context, member string) error {
	return c.do(ctx, Request{Method: "POST", Path: root + "/members/" + url.PathEscape(member) + "/leave"}, nil)
}

// Backup returns the content of a backup file with the cluster's metadata.
func (c *Client) Backup(ctx context.Context) ([]byte, error) {
	return Call[[]byte](ctx, c, Request{Method: "POST", Path: root + "/backup", Repeatable: true})
}

// TentativeBackup is Backup, but the earlier backups keep their checkpoints. Call ReleaseBackups when this one is saved.
func (c *Client) TentativeBackup(ctx context.Context) ([]byte, error) {
	return Call[[]byte](ctx, c, Request{Method: "POST", Path: root + "/backup", Query: url.Values{"keep": {"true"}}, Repeatable: true})
}

// ReleaseBackups frees what only the backups from before a time need, in milliseconds since 1970.
func (c *Client) ReleaseBackups(ctx context.Context, before int64) error {
	query := url.Values{"before": {strconv.FormatInt(before, 10)}}
	err := c.do(ctx, Request{Method: "DELETE", Path: root + "/backup", Query: query, Repeatable: true}, nil)
	if status := StatusOf(err); status == http.StatusNotFound || status == http.StatusMethodNotAllowed {
		return nil // a leader of release 0.4 keeps nothing for backups
	}
	return err
}
