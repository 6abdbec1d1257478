package lifecycle

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// unknownState is Flink's name for the state of a job that its operator cannot see.
const unknownState = "RECONCILING"

// view is a job's latest status from its cluster.
type view struct {
	*api.Run
	cluster     Cluster
	job         web.Job
	checkpoints web.Checkpoints
	// newest is the checkpoint to resume from, with an absolute location. It is zero for none.
	newest web.Checkpoint
}

// observe brings run up to date. The view is nil if the job had ended before, is lost, or has not been submitted.
func (p *Pass) observe(ctx context.Context, run *api.Run) (*view, error) {
	if run.Terminal() {
		return nil, nil
	}
	home := p.Fleet.Cluster(run.Cluster)
	switch {
	case home == nil:
		p.ended(run, api.Lost, "its cluster "+run.Cluster+" is gone")
		return nil, nil
	case home.Phase == api.Stopping:
		return nil, givenUp(home, run)
	}
	c, err := p.Connect(run.Cluster)
	if err != nil {
		return nil, err
	}
	v := &view{Run: run, cluster: c}
	if v.job, err = c.Job(ctx, run.ID); client.StatusOf(err) == http.StatusNotFound || v.job.Lost {
		if run.State != "" {
			p.ended(run, api.Lost, "it has ended, and its cluster has forgotten it")
		}
		return nil, nil
	}
	if err == nil { // in this order, a job that has ended is seen with its last checkpoint
		v.checkpoints, err = c.Checkpoints(ctx, run.ID)
	}
	if err != nil {
		return nil, Failure("ClusterUnreachable", "cluster %s does not report on job %s: %v", run.Cluster, run.ID, err)
	}
	for _, k := range v.checkpoints.History {
		if k.Status != web.Completed || k.Savepoint && !k.Stops {
			continue
		}
		run.Checkpoint = max(run.Checkpoint, k.ID)
		if !k.Discarded && k.Location != "" && k.ID > v.newest.ID {
			v.newest = k
			v.newest.Location = absolute(home, k.Location)
		}
	}
	run.State, run.Reason = string(v.job.State), shorten(v.job.Reason)
	if run.Terminal() {
		if v.newest.ID == run.Checkpoint {
			run.Final = v.newest.Location
		}
		p.ended(run, run.State, run.Reason)
	}
	return v, nil
}

func givenUp(home *api.Cluster, run *api.Run) error {
	return Failure("ClusterLost", "cluster %s is given up: %s; job %s resumes when all its pods have terminated",
		home.ID, cmp.Or(home.Lost, "it is replaced"), run.ID)
}

// restartTimeout lets the readiness timeout count from now.
func (p *Pass) restartTimeout() { p.Status.ReconciliationStatus.ReconciliationTimestamp = p.now() }

func (p *Pass) ended(run *api.Run, state, reason string) {
	run.State, run.Reason = state, reason
	if run.Version != p.Plan.Version { // a long savepoint does not count against the new version
		p.restartTimeout()
	}
	text := strings.TrimSuffix(fmt.Sprintf("job %s is %s: %s", run.ID, state, reason), ": ")
	if run.Final != "" {
		text += "; its state is in " + run.Final
	}
	p.Event(state == "FAILED" || state == api.Lost, "JobEnded", text)
}

// absolute makes a location in a cluster's store valid on other clusters.
func absolute(c *api.Cluster, location string) string {
	if c.Store == "" || location == "" || strings.HasPrefix(location, "/") || strings.Contains(location, "://") {
		return location
	}
	return c.Store + "/" + location
}

// show copies what is known of the job to the status that users read.
func (p *Pass) show(v *view) {
	r, s := p.record(), &p.Status.JobStatus
	if r.Run == nil {
		return
	}
	run := r.Run
	if run.Changing() && run.Change.Next.State != "" {
		run = &run.Change.Next
	}
	s.JobID, s.State = run.ID, web.FlinkJobState(web.JobState(run.State))
	if run.State == "" || run.State == api.Lost {
		s.State = unknownState
	}
	if r.Run.Final != "" && r.Run.Ending != api.Stateless {
		s.UpgradeSavepointPath = r.Run.Final
	}
	if v == nil {
		return
	}
	if s.JobName = v.job.Name; v.newest.ID > 0 {
		s.CheckpointInfo.LastCheckpoint.Location, s.CheckpointInfo.LastCheckpoint.TimeStamp = v.newest.Location, int64(v.newest.Completed)
	}
}
