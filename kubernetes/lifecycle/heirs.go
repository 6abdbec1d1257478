package lifecycle

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file finds the job and the state that a change has left, also without the leader's record of it (I4).
//
// The heirs of a job are the three jobs that its change may start: the new version, a restart of the new version, and a restart of the old
// version in a rollback. Their ids follow from the id of the change, so the operator can look for these jobs and their checkpoints by
// itself.

func hasID(id string) func(api.Run) bool { return func(run api.Run) bool { return run.ID == id } }

// programOf returns the program's name from the id of a job, which web.JobID has built from that name and a key.
func programOf(run *api.Run) string { return run.ID[:max(0, strings.LastIndex(run.ID, "-"))] }

// renamed returns the record of another job of the same version, on the same cluster.
func renamed(run *api.Run, id string) api.Run {
	next := api.Run{
		ID: id, Key: id, Cluster: run.Cluster, Version: run.Version, Graph: run.Graph,
		StopDirectory: strings.TrimSuffix(run.StopDirectory, run.ID+stopSuffix) + id + stopSuffix,
	}
	if run.Directory != "" {
		next.Directory = strings.TrimSuffix(run.Directory, run.ID) + id
	}
	return next
}

// heirsOf lists the jobs that the change of run may start, the latest first: the restarted old version, the restarted
// new version, and the new version. It derives their ids from that of the change, as the leader does.
func heirsOf(run *api.Run) []api.Run {
	restarted := func(r *api.Run) api.Run {
		return renamed(r, web.JobID(programOf(r), web.RestartKey(run.Change.ID, r.ID)))
	}
	return []api.Run{restarted(run), restarted(&run.Change.Next), run.Change.Next}
}

// succeed replaces the job in *slot by the job with the given id, which its change has started.
//
// It also records the state that this job has started from, together with the version that wrote that state. If the job
// ends without a checkpoint of its own, the next one resumes from there (I4). The second job of a blue/green upgrade
// keeps that state in Run.From, and the resource's main job in the record's Restore.
func (p *Pass) succeed(ctx context.Context, c Cluster, slot **api.Run, id string) error {
	run := *slot
	job, err := c.Job(ctx, id)
	if err != nil && client.StatusOf(err) != http.StatusNotFound {
		return Failure("ClusterUnreachable", "cluster %s does not report on job %s: %v", run.Cluster, id, err)
	}
	heirs, writer := heirsOf(run), run
	next := renamed(&run.Change.Next, id)
	at := slices.IndexFunc(heirs, hasID(id))
	if at >= 0 {
		next = heirs[at]
	}
	if next.Version != run.Version && id != run.Change.Next.ID { // the new version was restarted from its own checkpoint
		writer = &next
	}
	if !run.Change.Own && len(run.Graph) > 0 && job.Config.Program != "" { // a user's version may have other queries than the spec
		s := web.Submission{Program: job.Config.Program, Executable: job.Config.Executable, Params: job.Config.Params}
		g, err := c.Graph(ctx, s)
		if err != nil {
			return Failure("ClusterUnreachable", "cluster %s does not describe job %s: %v", run.Cluster, id, err)
		}
		next.Graph = pack(g.Description)
	}
	next.State = "CREATED"
	from := &api.Restore{Path: absolute(p.Fleet.Cluster(run.Cluster), job.Config.FromSavepoint), Version: writer.Version, Graph: writer.Graph}
	switch before := p.record().Restore; {
	case err != nil || job.Lost: // its start is unknown, so only a checkpoint of its own can be resumed from
		next.Checkpoint = max(next.Checkpoint, 1)
	case from.Path == "":
		from = &api.Restore{Version: next.Version}
	case before != nil && before.Path == from.Path: // the old job has completed no checkpoint
		from = before
	}
	*slot = &next
	if slot == &p.record().Other {
		next.From, next.Ending = from, run.Ending
		return nil
	}
	r, change := p.record(), run.Change
	redeployed := change.Redeploy != nil && next.Version == change.Next.Version
	if redeployed {
		r.RedeployNonce = change.Redeploy
	}
	p.Status.JobStatus.UpgradeSavepointPath = from.Path
	if redeployed && id == change.Next.ID || change.Initial != nil && r.Restore == nil && !wroteIt(from.Path, run, &change.Next) {
		from = nil // initialSavepointPath applies until a job has a checkpoint
	}
	r.Restore = from
	p.show(nil)
	return nil
}

// wroteIt reports whether a location is among the checkpoints of some jobs.
func wroteIt(location string, jobs ...*api.Run) bool {
	return slices.ContainsFunc(jobs, func(run *api.Run) bool { return strings.Contains(location, run.ID+"/") })
}

// findHeir handles a job that has ended, and whose change the leader has forgotten or has never recorded. It asks the
// cluster for each heir, and puts the latest that exists in *slot. If there is none, the change is lost.
func (p *Pass) findHeir(ctx context.Context, c Cluster, slot **api.Run) error {
	for _, heir := range heirsOf(*slot) {
		_, err := c.Job(ctx, heir.ID)
		if err == nil {
			return p.succeed(ctx, c, slot, heir.ID)
		} else if client.StatusOf(err) != http.StatusNotFound {
			return Failure("ClusterUnreachable", "cluster %s does not report on job %s: %v", heir.Cluster, heir.ID, err)
		}
	}
	if err := p.mayArrive((*slot).Change); err != nil { // the leader also upgrades a job that has ended meanwhile
		return err
	}
	loseChange(*slot)
	return nil
}

// loseChange ends a change whose outcome is unknown, and none of whose jobs runs. It keeps the heirs in run, because
// they may have left checkpoints that are newer than those of run (see newestRestore).
func loseChange(run *api.Run) {
	run.Heirs = heirsOf(run)
	for i, heir := range run.Heirs {
		if heir.Version == run.Change.Next.Version {
			run.Heirs[i].Redeploy = run.Change.Redeploy
		}
	}
	if run.Change.Mode == api.Stateless {
		run.Ending = api.Stateless
	}
	run.Change, run.State = nil, api.Lost
}

// newestRestore returns the state of the first of some jobs that has completed a checkpoint, or nil if none has.
func (p *Pass) newestRestore(ctx context.Context, jobs []api.Run) (newest *api.Restore, _ error) {
	for _, candidate := range jobs {
		path, err := p.newestState(ctx, &candidate)
		if err != nil {
			return nil, err
		}
		if path != "" {
			newest = &api.Restore{Path: path, Version: candidate.Version, Graph: candidate.Graph}
			break
		}
	}
	return newest, nil
}
