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

func get[T any](ctx context.Context, c *Client, path string, query url.Values) (T, error) {
	return Call[T](ctx, c, Request{Method: "GET", Path: path, Query: query, Repeatable: true})
}

// Health tells of the node that answers.
func (c *Client) Health(ctx context.Context) (web.Health, error) {
	return get[web.Health](ctx, c, root+"/health", nil)
}

// Overview counts slots and jobs.
func (c *Client) Overview(ctx context.Context) (web.Overview, error) {
	return get[web.Overview](ctx, c, root+"/overview", nil)
}

// Programs are the jobs built into the node that answers.
func (c *Client) Programs(ctx context.Context) ([]web.Program, error) {
	out, err := get[web.ProgramList](ctx, c, root+"/programs", nil)
	return out.Programs, err
}

// Graph is what a submission would run.
func (c *Client) Graph(ctx context.Context, s web.Submission) (web.Graph, error) {
	return Call[web.Graph](ctx, c, Request{Method: "POST", Path: root + "/graph", Body: s, Repeatable: true})
}

// Settings are those of the node that answers.
func (c *Client) Settings(ctx context.Context) ([]web.Setting, error) {
	out, err := get[web.SettingList](ctx, c, root+"/settings", nil)
	return out.Settings, err
}

// Jobs are all that the cluster remembers, the newest first.
func (c *Client) Jobs(ctx context.Context) ([]web.Job, error) {
	out, err := get[web.JobList](ctx, c, root+"/jobs", nil)
	return out.Jobs, err
}

// Job is one with all that there is.
func (c *Client) Job(ctx context.Context, id string) (web.Job, error) {
	return get[web.Job](ctx, c, jobPath(id), nil)
}

// Cancel begins to end a job without a savepoint.
func (c *Client) Cancel(ctx context.Context, id string) error {
	return c.insist(ctx, Request{Method: "POST", Path: jobPath(id) + "/cancel"}, nil)
}

// Checkpoints of a job.
func (c *Client) Checkpoints(ctx context.Context, id string) (web.Checkpoints, error) {
	return get[web.Checkpoints](ctx, c, jobPath(id)+"/checkpoints", nil)
}

// Kept are the completed checkpoints that the store has of all jobs.
func (c *Client) Kept(ctx context.Context) ([]web.Kept, error) {
	out, err := get[web.KeptList](ctx, c, root+"/checkpoints", nil)
	return out.Checkpoints, err
}

// DeleteKept removes the checkpoints of a job that has ended.
func (c *Client) DeleteKept(ctx context.Context, job string) error {
	return c.insist(ctx, Request{Method: "DELETE", Path: root + "/checkpoints/" + url.PathEscape(job)}, nil)
}

// RemoveSavepoint removes the savepoint at a path, as Savepoint and Stop have returned it.
func (c *Client) RemoveSavepoint(ctx context.Context, path string) error {
	return c.insist(ctx, Request{Method: "DELETE", Path: root + "/savepoints", Query: url.Values{"path": {path}}}, nil)
}

// JobLogs are recent lines about a job from all members; Errors names those that did not answer.
func (c *Client) JobLogs(ctx context.Context, id string, limit int) (web.LogList, error) {
	return get[web.LogList](ctx, c, jobPath(id)+"/logs", lines(limit))
}

// MemberLogs are recent lines of one process.
func (c *Client) MemberLogs(ctx context.Context, member string, limit int) (web.LogList, error) {
	return get[web.LogList](ctx, c, root+"/members/"+url.PathEscape(member)+"/logs", lines(limit))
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
	out, err := get[web.TaskManagerList](ctx, c, root+"/taskmanagers", nil)
	return out.TaskManagers, err
}

// Members are all processes that the node that answers knows of.
func (c *Client) Members(ctx context.Context) ([]web.Member, error) {
	out, err := get[web.MemberList](ctx, c, root+"/members", nil)
	return out.Members, err
}

// Keys are the gossip keys.
func (c *Client) Keys(ctx context.Context) (web.Keyring, error) {
	return get[web.Keyring](ctx, c, root+"/keys", nil)
}

// ChangeKey installs, uses or removes a gossip key. Errors in the result are those of members that did not do so.
func (c *Client) ChangeKey(ctx context.Context, change web.KeyChange) (web.Keyring, error) {
	return Call[web.Keyring](ctx, c, Request{Method: "POST", Path: root + "/keys", Body: change, Repeatable: true})
}

// Catalog is the tables, views and databases of SQL, as the texts of their definitions. It has at least those of
// web.Catalog.ObjectsUnder: a cluster of an earlier release returns all.
func (c *Client) Catalog(ctx context.Context, under string) (map[string]string, error) {
	header := http.Header{web.SecretsHeader: {"include"}, web.QueuedHeader: {"known"}}
	out, err := Call[web.ObjectList](ctx, c, Request{
		Method: "GET", Path: root + "/catalog", Query: objectsUnder(under), Repeatable: true, header: header,
	})
	return out.Objects, err
}

// objectsUnder is the query that limits an answer to the objects under a key.
func objectsUnder(key string) url.Values {
	const maxKey = 8 << 10 // bytes; escaped, a longer key may not fit into a request's header
	if key == "" || len(key) > maxKey {
		return nil
	}
	return url.Values{"under": {key}}
}

// ChangeCatalog defines, changes or drops one of them, if it is as the change says.
func (c *Client) ChangeCatalog(ctx context.Context, change web.ObjectChange) error {
	query := objectsUnder(change.Key)
	if change.Old == "" {
		query = url.Values{"under": query["under"], "renames": {change.Renames}}
	}
	_, err := Call[web.ObjectList](ctx, c, Request{
		Method: "POST", Path: root + "/catalog", Query: query, Body: change, Repeatable: true,
	})
	return err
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
	return get[web.ActorList](ctx, c, root+"/actors", query)
}

// Actor is one with its lanes, recent events and restarts.
func (c *Client) Actor(ctx context.Context, pid string) (web.ActorDetail, error) {
	return get[web.ActorDetail](ctx, c, root+"/actors/"+url.PathEscape(pid), nil)
}

// KillActor breaks an actor on purpose.
func (c *Client) KillActor(ctx context.Context, pid string, k web.Kill) error {
	body := web.KillRequest{Mode: k.Mode}
	if k.For > 0 {
		body.For = k.For.Round(time.Millisecond).String()
	}
	return c.do(ctx, Request{Method: "POST", Path: root + "/actors/" + url.PathEscape(pid) + "/kill", Body: body}, nil)
}

// ClusterHealth returns the status, the lag and the problems of each job and materialized table.
func (c *Client) ClusterHealth(ctx context.Context) (web.ClusterHealth, error) {
	return get[web.ClusterHealth](ctx, c, "/weir/v1/diagnosis", nil)
}

// Diagnosis says what holds a job back, and what its steps wait for.
func (c *Client) Diagnosis(ctx context.Context, id string) (web.Diagnosis, error) {
	return get[web.Diagnosis](ctx, c, jobPath(id)+"/diagnosis", nil)
}

// Traces asks for the spans of traced records, or for a record to be traced.
func (c *Client) Traces(ctx context.Context, q web.TraceQuery) (web.SpanList, error) {
	return get[web.SpanList](ctx, c, jobPath(q.Job)+"/traces", q.Values())
}
