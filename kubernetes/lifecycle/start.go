package lifecycle

import (
	"bytes"
	"cmp"
	"compress/flate"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc64"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// submitWindow is how long a leader may still accept a submission whose sender has died. It verifies the whole savepoint first.
const submitWindow = 2 * time.Minute

// start submits the successor of a job that has ended, or the first one.
func (p *Pass) start(ctx context.Context) error {
	r := p.record()
	if run := r.Run; !p.resumes(run) {
		switch {
		case p.Halted(), run.State == "FINISHED":
			return nil
		case run.State == "FAILED":
			return Failure("JobFailed", "job %s has failed: %s", run.ID, run.Reason)
		}
		return Failure("JobEnded", "job %s was ended outside the operator: change spec.restartNonce to resume it", run.ID)
	}
	if err := p.inherit(ctx); err != nil {
		return err
	}
	if r.Retry != nil && r.Retry.Reason == overlapRefused { // no job is left to overlap with
		r.Retry = nil
	}
	return p.submit(&r.Run, r.Restore)
}

// discards reports whether the state that a version has written is not to be used.
func (p *Pass) discards(version string) bool {
	return p.Plan.UpgradeMode == api.Stateless && (version != p.Plan.Version || p.Plan.Suspended)
}

// inherit replaces the record of a job that has ended by the state that it has left (I4).
func (p *Pass) inherit(ctx context.Context) error {
	r := p.record()
	run, empty := r.Run, &api.Restore{Version: p.Plan.Version}
	if err := p.noticeRedeployment(ctx, run); err != nil {
		return err
	}
	switch {
	case p.redeploys():
		r.Restore, r.RedeployNonce = nil, p.Plan.RedeployNonce
	case run == nil:
		if r.Restore != nil && p.discards(r.Restore.Version) {
			r.Restore = empty
		}
	case run.Ending == api.Stateless, p.discards(run.Version), p.stranded(run) && p.Plan.UpgradeMode == api.Stateless,
		run.Suspended && p.Plan.UpgradeMode == api.Stateless:
		// A lost change may have started a version whose own state is kept.
		heirs := slices.DeleteFunc(slices.Clone(run.Heirs), func(heir api.Run) bool {
			return p.discards(heir.Version) || run.Suspended && p.Plan.UpgradeMode == api.Stateless
		})
		newest, err := p.newestRestore(ctx, heirs)
		if err != nil {
			return err
		}
		if run.Checkpoint > 0 || r.Restore != nil || newest != nil { // until then, initialSavepointPath applies
			r.Restore = cmp.Or(newest, empty)
		}
	default:
		newest, err := p.newestRestore(ctx, append(slices.Clone(run.Heirs), *run))
		if err != nil {
			return err
		}
		r.Restore = cmp.Or(newest, r.Restore)
	}
	if run != nil && run.State == "FAILED" && run.Version == p.Plan.Version {
		p.retryLater("JobFailed", fmt.Sprintf("job %s has failed, and will be resumed: %s", run.ID, run.Reason))
	}
	if run != nil {
		r.Previous = &api.EndedJob{ID: run.ID, Cluster: run.Cluster}
	}
	r.Run = nil
	return nil
}

// noticeRedeployment marks savepointRedeployNonce as served if a lost change of run has started a job for it, which has left a checkpoint.
func (p *Pass) noticeRedeployment(ctx context.Context, run *api.Run) error {
	if run == nil || !p.redeploys() {
		return nil
	}
	heirs := slices.DeleteFunc(slices.Clone(run.Heirs), func(heir api.Run) bool { return triggered(p.Plan.RedeployNonce, heir.Redeploy) })
	newest, err := p.newestRestore(ctx, heirs)
	if newest != nil {
		p.record().Restore, p.record().RedeployNonce = newest, p.Plan.RedeployNonce
	}
	return err
}

// stranded reports whether a job's checkpoints are inside a pod that its successor does not run in.
func (p *Pass) stranded(run *api.Run) bool {
	return run.Directory == "" && run.Cluster != p.Fleet.Target
}

const missingAdvice = "restore the files; or set spec.job.initialSavepointPath and a new savepointRedeployNonce; or, to start " +
	"without state, set upgradeMode to stateless and a new restartNonce"

// newestState finds what to resume from after run. It is "" if that job has never completed a checkpoint.
func (p *Pass) newestState(ctx context.Context, run *api.Run) (string, error) {
	switch {
	case p.stranded(run) && run.Checkpoint > 0:
		return "", Failure("StateMissing", "the checkpoints of job %s were inside its pod: %s", run.ID, missingAdvice)
	case run.Final != "", run.Directory == "":
		return run.Final, nil
	}
	c, target, err := p.target()
	if err != nil {
		return "", err
	}
	newest, err := c.NewestCheckpoint(ctx, []string{run.Directory, run.StopDirectory})
	switch {
	case err != nil:
		return "", Failure("StateMissing", "cannot read the checkpoints of job %s in %s: %v", run.ID, run.Directory, err)
	case newest.ID < run.Checkpoint:
		return "", Failure("StateMissing", "checkpoint %d of job %s is not in %s: %s", run.Checkpoint, run.ID, run.Directory, missingAdvice)
	}
	return absolute(target, newest.Location), nil
}

func (p *Pass) target() (Cluster, *api.Cluster, error) {
	target := p.Fleet.Cluster(p.Fleet.Target)
	if target == nil || target.Phase != api.Running {
		return nil, nil, Waiting("ClusterStarting", "waiting for the cluster to start")
	}
	if target.Store == "" && p.Plan.UpgradeMode != api.Stateless {
		return nil, nil, Failure("InvalidSpec", "upgradeMode %s needs a session cluster with execution.checkpointing.dir", p.Plan.UpgradeMode)
	}
	c, err := p.Connect(target.ID)
	return c, target, err
}

// prepare has the target cluster read the job, and compare it with the state in from, which may be nil. It returns the name of the
// task that keeps the result. A job that overlaps with its predecessor is refused if one of its sinks commits.
func (p *Pass) prepare(c Cluster, from *api.Restore, overlaps bool) (web.Prepared, string, error) {
	source := p.Plan.Job.Source
	source.FindCommitters = overlaps
	source.Submission.AllowNonRestored, source.Submission.FromSavepoint = p.Plan.AllowNonRestored, p.Plan.InitialSavepoint
	var graph []byte
	if from != nil {
		source.Submission.FromSavepoint, graph = from.Path, from.Graph
	}
	if len(graph) > 0 {
		if err := json.NewDecoder(flate.NewReader(bytes.NewReader(graph))).Decode(&source.Previous); err != nil {
			return web.Prepared{}, "", Failure("JobRefused", "the job graph in the status is damaged: %v", err)
		}
	}
	// All checkpoints of one job compare alike, so the name has no path. A result that was compared with none does not serve for them.
	name := fmt.Sprint("prepare ", p.Fleet.Target, p.Plan.Version, p.Plan.AllowNonRestored, overlaps, p.Plan.InitialSavepoint,
		source.Submission.FromSavepoint != "", crc64.Checksum(graph, crc64.MakeTable(crc64.ISO)))
	out, err := Do(p.Tasks, p.Now, name, func(ctx context.Context) (web.Prepared, error) {
		out, err := c.Prepare(ctx, source)
		if err == nil && !out.Submission.AllowNonRestored {
			err = refuseDrops(out.Restore)
		}
		return out, err
	})
	switch {
	case errors.Is(err, ErrPending):
		return out, name, Waiting("Preparing", "the cluster is reading the job")
	case err != nil:
		return out, name, Failure("JobRefused", "the job cannot be started: %v", err)
	case len(out.Committers) > 0:
		return out, name, p.refuseOverlap(out.Committers[0], "the new version")
	}
	return out, name, nil
}

func refuseDrops(preview *web.RestorePreview) error {
	for _, c := range cmp.Or(preview, &web.RestorePreview{}).Changed {
		if len(c.Dropped) > 0 {
			return fmt.Errorf("it would drop %s from state %s of %s: keep these fields, or set spec.job.allowNonRestoredState",
				strings.Join(c.Dropped, ", "), c.Name, c.Operator)
		}
	}
	return nil
}

// pack keeps what a later version needs of a graph, in little space.
func pack(d *jobgraph.Description) []byte {
	if d == nil {
		return nil
	}
	stateful := slices.DeleteFunc(slices.Clone(d.Nodes), func(n jobgraph.NodeDescription) bool { return n.State == "" })
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.BestSpeed) // neither this level nor a buffer fails
	_, _ = w.Write(api.JSON(jobgraph.Description{Job: d.Job, Nodes: stateful}))
	_ = w.Close()
	return packed.Bytes()
}

// submit records a job in *slot and submits it (I1). If *slot has one that is not confirmed, it repeats that submission.
func (p *Pass) submit(slot **api.Run, from *api.Restore) error {
	if err := p.delayed(); err != nil && *slot == nil {
		return err
	}
	c, target, err := p.target()
	if err != nil {
		return err
	}
	prepared, preparation, err := p.prepare(c, from, slot == &p.record().Other)
	if err != nil {
		return err
	}
	s := prepared.Submission
	if s.FromSavepoint = cmp.Or(p.Plan.InitialSavepoint, s.FromSavepoint); from != nil {
		s.FromSavepoint = from.Path
	}
	s.AllowNonRestored, s.Detached = s.AllowNonRestored && s.FromSavepoint != "", true
	if *slot == nil {
		*slot = p.newRun(target, prepared, client.NewKey())
		if slot == &p.record().Other {
			(*slot).From = from
		}
		p.Status.JobStatus.UpgradeSavepointPath = s.FromSavepoint
		p.Event(false, "Submit", fmt.Sprintf("starting job %s from %s", (*slot).ID, cmp.Or(s.FromSavepoint, "empty state")))
		for _, note := range prepared.Notes {
			p.Event(false, "SpecNote", note)
		}
	}
	run := *slot
	if s.Key = run.Key; web.JobID(s.Program, s.Key) != run.ID { // the file has changed meanwhile
		return p.abandon(slot)
	}
	if p.Elapsed(run.Sent, submitWindow/2) {
		run.Sent = p.now()
	}
	if err := p.Save(); err != nil {
		return err
	}
	previous := p.predecessorOf(run)
	_, err = Do(p.Tasks, p.Now, "submit "+run.Key, func(ctx context.Context) (any, error) { return nil, resume(ctx, c, previous, s) })
	switch status := client.StatusOf(err); {
	case err == nil:
		run.State = "CREATED"
		p.show(nil)
		return Waiting("JobStarting", "job %s is submitted", run.ID)
	case errors.Is(err, ErrPending):
		return Waiting("JobStarting", "submitting job %s", run.ID)
	case status == http.StatusNotFound: // the executable was removed together with the previous job
		p.Tasks.Forget(preparation)
		p.Tasks.Forget("submit " + run.Key)
		return Waiting("Preparing", "uploading the job again")
	case status == http.StatusBadRequest || status == http.StatusForbidden:
		*slot = nil
		p.Tasks.Forget(preparation)
		p.retryLater("JobRefused", fmt.Sprintf("the job cannot be started: %v", err))
		return p.delayed()
	}
	return Failure("SubmitFailed", "job %s may not have been submitted, which is tried again: %v", run.ID, err)
}

// predecessorOf returns the ID of the job that has ended before run on the same cluster; "" if there is none.
func (p *Pass) predecessorOf(run *api.Run) string {
	r := p.record()
	if run != r.Run || r.Previous == nil || r.Previous.Cluster != run.Cluster {
		return ""
	}
	return r.Previous.ID
}

// resume has the leader start s as the next version of the job previous. If the leader refuses that, as when it has forgotten that job, s
// is submitted as a new job. Its key gives it the same ID either way.
func resume(ctx context.Context, c Cluster, previous string, s web.Submission) error {
	if previous != "" && s.FromSavepoint != "" {
		_, err := c.BeginChange(ctx, web.ChangeRequest{Key: s.Key, Job: previous, Next: &s, Resets: true})
		status := client.StatusOf(err)
		if !errors.Is(err, client.ErrOldCluster) && (status < http.StatusBadRequest || status >= http.StatusInternalServerError) {
			return err
		}
	}
	_, err := c.Submit(ctx, s)
	return err
}

// stopSuffix follows the id of a job in its StopDirectory.
const stopSuffix = "-stop"

func (p *Pass) newRun(target *api.Cluster, prepared web.Prepared, key string) *api.Run {
	run := &api.Run{Key: key, Cluster: target.ID, Version: p.Plan.Version, Sent: p.now(), Graph: pack(prepared.Description)}
	run.ID = web.JobID(prepared.Submission.Program, run.Key)
	run.StopDirectory = absolute(target, cmp.Or(target.Savepoints, "savepoints")) + "/" + run.ID + stopSuffix
	if target.Store != "" {
		run.Directory = absolute(target, run.ID)
	}
	return run
}

// abandon forgets a submission that the cluster has not confirmed, once it can no longer arrive (I2).
func (p *Pass) abandon(slot **api.Run) error {
	run := *slot
	if !p.Elapsed(run.Sent, submitWindow) || p.Tasks.Running("submit "+run.Key) {
		return Waiting("JobStarting", "waiting up to %v to be sure that job %s was not submitted", submitWindow, run.ID)
	}
	*slot = nil
	return Waiting("JobStarting", "job %s was not submitted", run.ID)
}

// retryLater delays the next submission of this version, for longer each time.
func (p *Pass) retryLater(reason, message string) {
	r, count := p.record(), int64(0)
	if r.Retry != nil && r.Retry.Version == p.Plan.Version && !p.Elapsed(r.Retry.At, forgetAfter) {
		count = r.Retry.Count
	}
	r.Retry = &api.Retry{
		Version: p.Plan.Version, At: p.Now.Add(backoff(count)).UnixMilli(), Count: count + 1, Reason: reason, Message: shorten(message),
	}
}

// delayed returns the last failure of this version while its next submission has to wait.
func (p *Pass) delayed() error {
	if r := p.record().Retry; r != nil && r.Version == p.Plan.Version && p.now() < r.At {
		return Failure(r.Reason, "%s", r.Message)
	}
	return nil
}
