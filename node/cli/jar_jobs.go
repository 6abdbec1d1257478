package cli

import (
	"context"
	"errors"
	"net/url"

	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file implements jars.Running, on a cluster and in this process.

// followedJob is the outcome of a goroutine that follows a job to its end.
type followedJob struct {
	done chan struct{}
	err  error
	seen bool // by the program
}

func followJob(follow func() error) *followedJob {
	j := &followedJob{done: make(chan struct{})}
	go func() { // runJar waits for it
		defer close(j.done)
		j.err = follow()
	}()
	return j
}

func (j *followedJob) Done() <-chan struct{} { return j.done }

func (j *followedJob) Err() error {
	j.seen = true
	return j.err
}

type clusterJarJob struct {
	*followedJob
	client *client.Client
	id     string
}

func (j clusterJarJob) FlinkID() string                  { return web.FlinkJobID(j.id) }
func (j clusterJarJob) Cancel(ctx context.Context) error { return j.client.Cancel(ctx, j.id) }

func (j clusterJarJob) State(ctx context.Context) (string, error) {
	job, err := j.client.Job(ctx, j.id)
	return string(job.State), err
}

func (j clusterJarJob) Savepoint(ctx context.Context, dir string, stop, drain bool) (string, error) {
	if stop {
		return j.client.Stop(ctx, j.id, web.Stop{Drain: drain, Directory: dir})
	}
	return j.client.Savepoint(ctx, j.id, dir)
}

func (j clusterJarJob) AskCoordinator(ctx context.Context, request []byte) ([]byte, error) {
	answer, err := client.Call[web.CoordinatorMessage](ctx, j.client, client.Request{
		Method: "POST", Path: "/weir/v1/jobs/" + url.PathEscape(j.id) + "/coordinator", Body: web.CoordinatorMessage{Data: request},
		Repeatable: true,
	})
	return answer.Data, err
}

type localJarJob struct {
	*followedJob
	x *local.Execution
}

func (j localJarJob) FlinkID() string                       { return "" }
func (j localJarJob) State(context.Context) (string, error) { return j.x.Status().State.String(), nil }

func (j localJarJob) Cancel(context.Context) error {
	j.seen = true
	j.x.Cancel()
	return nil
}

func (j localJarJob) Savepoint(context.Context, string, bool, bool) (string, error) {
	return "", errors.New("a savepoint needs a cluster: leave out --local")
}

func (j localJarJob) AskCoordinator(ctx context.Context, request []byte) ([]byte, error) {
	return j.x.AskCoordinator(ctx, request)
}
