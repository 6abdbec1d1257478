package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/node/internal/peers"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// jobs answers about jobs, from the records and from what this leader's actors publish.
type jobs struct {
	*proc.Scope
	meta       *leader.Metadata
	dispatcher *leader.Dispatcher
	autoscaler *leader.Autoscaler
	events     *observe.Events
	peers      *peers.Peers
	env        *actors.Env
	pipelines  *pipelines
	ownerOfJob func(id, recorded string) string
	tableOfJob func(id, name string) []string
}

// Leading implements web.Node.
func (a *jobs) Leading() error { return a.meta.Leading() }

// Overview implements web.Node.
func (a *jobs) Overview(context.Context) (web.Overview, error) {
	var o web.Overview
	free, total, tms := a.env.Jobs.Slots()
	o.SlotsFree, o.SlotsTotal, o.TaskManagers = free, total, tms
	for _, j := range a.meta.Records.Jobs() {
		switch {
		case j.Ended == 0:
			o.JobsRunning++
		case j.State == scheduler.Failed.String():
			o.JobsFailed++
		case j.State == scheduler.Cancelled.String():
			o.JobsCancelled++
		default:
			o.JobsFinished++
		}
	}
	return o, nil
}

// Jobs implements web.Jobs.
func (a *jobs) Jobs(context.Context) ([]web.Job, error) {
	var all []web.Job
	for _, j := range a.meta.Records.Jobs() {
		all = append(all, a.job(j))
	}
	slices.SortStableFunc(all, func(x, y web.Job) int { return cmp.Compare(y.Started, x.Started) })
	markReplaced(all)
	return all, nil
}

// job is what the records and this leader's actors know of a job.
func (a *jobs) job(j metadata.Job) web.Job {
	o := leader.OptionsOf(j)
	w := web.Job{
		ID: string(j.ID), Name: registry.ShownName(j), State: web.JobState(j.State), Reason: j.Reason, Started: j.Submitted, Ended: j.Ended,
		Lost:        leader.IsLost(j),
		Parallelism: j.Parallelism, MaxParallelism: j.MaxParallelism, Attempt: int64(j.Attempt), Restarts: j.Restarts, Fingerprint: j.Fingerprint,
		Owner: a.ownerOfJob(string(j.ID), o.Owner), Author: o.Author, Origin: string(o.Origin), Version: o.Version,
	}
	change, _ := a.meta.Records.ChangeOf(j.ID)
	w.Change = change.ID
	if f := o.Fallback; f.Time != 0 {
		w.Fallback = &web.Fallback{Time: f.Time, Cause: f.Cause}
	}
	if s := a.env.Jobs.Status(j.ID); j.Ended == 0 && s.Attempt > 0 {
		w.State, w.Reason, w.Attempt, w.Restarts = web.JobState(s.State.String()), s.Reason, int64(s.Attempt), int64(s.Restarts)
	}
	w.Reason, w.StoppedTables = secret.Scrub(w.Reason), a.pipelines.stoppedTables(j.ID)
	w.Usage = usageOf(a.env, j.ID, w.State)
	return w
}

// Job implements web.Jobs.
func (a *jobs) Job(_ context.Context, id string) (web.Job, error) {
	j, err := a.meta.Find(id)
	if err != nil {
		return web.Job{}, err
	}
	w := a.job(j)
	a.details(j, &w)
	w.Table = a.tableOfJob(w.ID, w.Name)
	return w, nil
}

// Follow implements web.Jobs.
func (a *jobs) Follow(ctx context.Context, id string, after int64, emit func(web.Event) error) error {
	j, err := a.meta.Find(id)
	if err != nil {
		return err
	}
	over := func() (bool, <-chan struct{}) { // the end is recorded after the last event
		changed := a.meta.Records.Changed()
		r, ok := a.meta.Records.Job(j.ID)
		return !ok || r.Ended != 0, changed
	}
	return a.events.Follow(ctx, j.ID, after, over, emit)
}

// Warnings implements web.Warner.
func (a *jobs) Warnings(id string) []string {
	j, ok := a.meta.Records.Job(flow.JobID(id))
	if !ok {
		return nil
	}
	warnings := append(a.dispatcher.Warnings(j), a.pipelines.ignoredKeys(j)...)
	if spec, ok := a.env.Jobs.Spec(j.ID); ok && spec.Graph != nil {
		warnings = append(warnings, spec.Graph.Notes()...)
	}
	return warnings
}

// Requirements implements web.Scaler.
func (a *jobs) Requirements(_ context.Context, id string) (map[string]web.Bounds, error) {
	j, err := a.meta.Find(id)
	if err != nil {
		return nil, err
	}
	all, bounds := map[string]web.Bounds{}, leader.OptionsOf(j).Requirements
	if spec, ok := a.env.Jobs.Spec(j.ID); ok {
		for _, v := range spec.Graph.Vertices {
			if b, ok := bounds[v.Steps[0].UID]; ok {
				all[observe.VertexID(v.ID)] = b
			}
		}
	}
	return all, nil
}

// Scaling implements web.Scaler.
func (a *jobs) Scaling(_ context.Context, id string) (web.Scaling, error) {
	j, err := a.meta.Find(id)
	if err != nil {
		return web.Scaling{}, err
	}
	return a.autoscaler.View(j), nil
}

// Slots implements web.Scaler.
func (a *jobs) Slots(ctx context.Context) (web.Slots, error) { return a.autoscaler.Slots(ctx) }

// Rescales implements web.RescaleHistory.
func (a *jobs) Rescales(job string) []web.Rescale { return a.events.Rescales(job) }

// ListedJob is one entry of Jobs.
func (a *jobs) ListedJob(_ context.Context, id string) (web.Job, error) {
	j, err := a.meta.Find(id)
	if err != nil {
		return web.Job{}, err
	}
	return a.job(j), nil
}
