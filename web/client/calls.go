package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/weirstream/weir/web"
)

const root = "/weir/v1"

func jobPath(id string) string { return root + "/jobs/" + url.PathEscape(id) }

func (c *Client) get(ctx context.Context, path string, query url.Values, out any) error {
	return c.do(ctx, call{method: "GET", path: path, query: query, repeatable: true}, out)
}

// Health tells of the node that answers.
func (c *Client) Health(ctx context.Context) (web.Health, error) {
	var out web.Health
	err := c.get(ctx, root+"/health", nil, &out)
	return out, err
}

// Overview counts slots and jobs.
func (c *Client) Overview(ctx context.Context) (web.Overview, error) {
	var out web.Overview
	err := c.get(ctx, root+"/overview", nil, &out)
	return out, err
}

// Programs are the jobs built into the node that answers.
func (c *Client) Programs(ctx context.Context) ([]web.Program, error) {
	var out web.ProgramList
	err := c.get(ctx, root+"/programs", nil, &out)
	return out.Programs, err
}

// Graph is what a submission would run.
func (c *Client) Graph(ctx context.Context, s web.Submission) (web.Graph, error) {
	var out web.Graph
	err := c.do(ctx, call{method: "POST", path: root + "/graph", body: s, repeatable: true}, &out)
	return out, err
}

// Settings are those of the node that answers.
func (c *Client) Settings(ctx context.Context) ([]web.Setting, error) {
	var out web.SettingList
	err := c.get(ctx, root+"/settings", nil, &out)
	return out.Settings, err
}

// Jobs are all that the cluster remembers, the newest first.
func (c *Client) Jobs(ctx context.Context) ([]web.Job, error) {
	var out web.JobList
	err := c.get(ctx, root+"/jobs", nil, &out)
	return out.Jobs, err
}

// Job is one with all that there is.
func (c *Client) Job(ctx context.Context, id string) (web.Job, error) {
	var out web.Job
	err := c.get(ctx, jobPath(id), nil, &out)
	return out, err
}

// Cancel begins to end a job without a savepoint.
func (c *Client) Cancel(ctx context.Context, id string) error {
	return c.insist(ctx, call{method: "POST", path: jobPath(id) + "/cancel"}, nil)
}

// Checkpoints of a job.
func (c *Client) Checkpoints(ctx context.Context, id string) (web.Checkpoints, error) {
	var out web.Checkpoints
	err := c.get(ctx, jobPath(id)+"/checkpoints", nil, &out)
	return out, err
}

// Kept are the completed checkpoints that the store has of all jobs.
func (c *Client) Kept(ctx context.Context) ([]web.Kept, error) {
	var out web.KeptList
	err := c.get(ctx, root+"/checkpoints", nil, &out)
	return out.Checkpoints, err
}

// DeleteKept removes the checkpoints of a job that has ended.
func (c *Client) DeleteKept(ctx context.Context, job string) error {
	return c.insist(ctx, call{method: "DELETE", path: root + "/checkpoints/" + url.PathEscape(job)}, nil)
}

// RemoveSavepoint removes the savepoint at a path, as Savepoint and Stop have returned it.
func (c *Client) RemoveSavepoint(ctx context.Context, path string) error {
	return c.insist(ctx, call{method: "DELETE", path: root + "/savepoints", query: url.Values{"path": {path}}}, nil)
}

// JobLogs are recent lines about a job from all members; Errors names those that did not answer.
func (c *Client) JobLogs(ctx context.Context, id string, limit int) (web.LogList, error) {
	var out web.LogList
	err := c.get(ctx, jobPath(id)+"/logs", lines(limit), &out)
	return out, err
}

// MemberLogs are recent lines of one process.
func (c *Client) MemberLogs(ctx context.Context, member string, limit int) (web.LogList, error) {
	var out web.LogList
	err := c.get(ctx, root+"/members/"+url.PathEscape(member)+"/logs", lines(limit), &out)
	return out, err
}

// lines is the query of a limit; 0 leaves it to the server.
func lines(limit int) url.Values {
	if limit <= 0 {
		return nil
	}
	return url.Values{"limit": {strconv.Itoa(min(limit, web.MaxLogLines))}}
}

// TaskManagers are those that live.
func (c *Client) TaskManagers(ctx context.Context) ([]web.TaskManager, error) {
	var out web.TaskManagerList
	err := c.get(ctx, root+"/taskmanagers", nil, &out)
	return out.TaskManagers, err
}

// Members are all processes that the node that answers knows of.
func (c *Client) Members(ctx context.Context) ([]web.Member, error) {
	var out web.MemberList
	err := c.get(ctx, root+"/members", nil, &out)
	return out.Members, err
}

// Keys are the gossip keys.
func (c *Client) Keys(ctx context.Context) (web.Keyring, error) {
	var out web.Keyring
	err := c.get(ctx, root+"/keys", nil, &out)
	return out, err
}

// ChangeKey installs, uses or removes a gossip key. Errors in the result are those of members that did not do so.
func (c *Client) ChangeKey(ctx context.Context, change web.KeyChange) (web.Keyring, error) {
	var out web.Keyring
	err := c.do(ctx, call{method: "POST", path: root + "/keys", body: change, repeatable: true}, &out)
	return out, err
}

// Catalog is the tables, views and databases of SQL, as the texts of their definitions.
func (c *Client) Catalog(ctx context.Context) (map[string]string, error) {
	var out web.ObjectList
	err := c.do(ctx, call{method: "GET", path: root + "/catalog", repeatable: true, header: http.Header{web.SecretsHeader: {"include"}}}, &out)
	return out.Objects, err
}

// ChangeCatalog defines, changes or drops one of them, if it is as the change says.
func (c *Client) ChangeCatalog(ctx context.Context, change web.ObjectChange) error {
	var out web.ObjectList
	return c.do(ctx, call{method: "POST", path: root + "/catalog", body: change, repeatable: true}, &out)
}

// ActorQuery chooses actors; its zero value is all.
type ActorQuery struct {
	Job, Kind string
	Local     bool // of the node that answers only
}

// Actors is the tree over all nodes; Errors names those that did not answer.
func (c *Client) Actors(ctx context.Context, q ActorQuery) (web.ActorList, error) {
	query := url.Values{}
	if q.Job != "" {
		query.Set("job", q.Job)
	}
	if q.Kind != "" {
		query.Set("kind", q.Kind)
	}
	if q.Local {
		query.Set("local", "true")
	}
	var out web.ActorList
	err := c.get(ctx, root+"/actors", query, &out)
	return out, err
}

// Actor is one with its lanes, recent events and restarts.
func (c *Client) Actor(ctx context.Context, pid string) (web.ActorDetail, error) {
	var out web.ActorDetail
	err := c.get(ctx, root+"/actors/"+url.PathEscape(pid), nil, &out)
	return out, err
}

// KillActor breaks an actor on purpose.
func (c *Client) KillActor(ctx context.Context, pid string, k web.Kill) error {
	body := web.KillRequest{Mode: k.Mode}
	if k.For > 0 {
		body.For = k.For.Round(time.Millisecond).String()
	}
	return c.do(ctx, call{method: "POST", path: root + "/actors/" + url.PathEscape(pid) + "/kill", body: body}, nil)
}

// Diagnosis says what holds a job back, and what its steps wait for.
func (c *Client) Diagnosis(ctx context.Context, id string) (web.Diagnosis, error) {
	var out web.Diagnosis
	err := c.get(ctx, jobPath(id)+"/diagnosis", nil, &out)
	return out, err
}

// Traces asks for the spans of traced records, or for a record to be traced.
func (c *Client) Traces(ctx context.Context, q web.TraceQuery) (web.SpanList, error) {
	var out web.SpanList
	err := c.get(ctx, jobPath(q.Job)+"/traces", q.Values(), &out)
	return out, err
}
