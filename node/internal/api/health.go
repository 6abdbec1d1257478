package api

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

// sampleEvery is how often the leader looks at the sources of all jobs. It is the precision of the age of a backlog.
const sampleEvery = 2 * time.Second

// health collects the facts for web.Judge that no single reading has. It judges nothing.
type health struct {
	api *API

	mu     sync.Mutex
	inputs map[flow.JobID]*inputHistory // of the live jobs
	probed map[flow.JobID]probeResult
}

// jobsIf returns what the leader has recorded of the jobs that match, without their large fields. It returns none on another node.
func (h *health) jobsIf(match func(*metadata.Job) bool) (all []metadata.Job) {
	if h.api.jobs.meta.Term() == 0 {
		return nil
	}
	h.api.jobs.meta.Records.JobsIf(func(j *metadata.Job) bool {
		if match(j) {
			brief := metadata.Job{ID: j.ID, Restore: j.Restore, Ended: j.Ended}
			brief.Checkpoints = append(brief.Checkpoints, j.Checkpoints[max(0, len(j.Checkpoints)-1):]...)
			if !registry.IsPlanned(j.Name) {
				brief.Args = slices.Clone(j.Args)
			}
			all = append(all, brief)
		}
		return false
	})
	return all
}

// JobNotes implements web.HealthWatcher.
func (h *health) JobNotes() map[string]web.JobNotes {
	all := map[string]web.JobNotes{}
	for _, j := range h.jobsIf(func(*metadata.Job) bool { return true }) {
		n := web.JobNotes{Dismissed: j.Ended != 0 && h.api.jobs.meta.IsDismissed(j.ID), SourceWaits: h.sourceWaits(j.ID)}
		n.RestoredFrom, _, _ = strings.Cut(strings.TrimLeft(strings.TrimPrefix(j.Restore, h.api.Set.CheckpointDir), "./"), "/")
		args, _ := h.api.jobs.meta.ArgsOf(j) // the key of a job that has ended may be gone
		n.Parameters = metadata.Digest(strings.Join(slices.Sorted(slices.Values(args)), "\x00"))
		if len(j.Checkpoints) > 0 {
			n.Checkpointed = j.Checkpoints[0].Started
		}
		h.mu.Lock()
		if in := h.inputs[j.ID]; in != nil {
			n.UnreadSince, n.LateAt = in.unreadSince(), in.lateAt
		}
		n.SourceError, n.Slot = h.probed[j.ID].sourceError, h.probed[j.ID].slot
		h.mu.Unlock()
		all[string(j.ID)] = n
	}
	return all
}

func (h *health) sourceWaits(id flow.JobID) []string {
	if s := h.api.pipelines.known(id).Status; s != nil {
		return s.Waits
	}
	return nil
}

// TableFacts implements web.HealthWatcher.
func (h *health) TableFacts(ctx context.Context) []web.TableFacts { return sql.TableFacts(ctx, h.api) }

// Facts implements observe.Cluster.
func (h *health) Facts(ctx context.Context) (*web.Facts, error) {
	return web.GatherFacts(ctx, withBriefJobs{h.api}, h.api.Clock, nil)
}

// withBriefJobs omits the details of a job that are costly and have no bearing on its health. It neither plans nor reads the store.
type withBriefJobs struct{ *API }

// Job implements web.Jobs.
func (b withBriefJobs) Job(_ context.Context, id string) (web.Job, error) {
	a := b.jobs
	j, err := a.meta.Find(id)
	if err != nil {
		return web.Job{}, err
	}
	w := a.job(j)
	spec, _ := a.env.Jobs.Spec(j.ID)
	a.measurements(j, spec.Graph, &w)
	return w, nil
}

// watchHealth samples the sources of the live jobs, and keeps the records of the ended ones that need attention, until ctx ends.
func (h *health) watchHealth(ctx context.Context) {
	tick := time.NewTicker(sampleEvery)
	defer tick.Stop()
	for handled := flow.Time(0); ; {
		records, ended, last := h.api.jobs.meta.Records, 0, flow.Time(0)
		changed := records.Changed()
		h.jobsIf(func(j *metadata.Job) bool {
			if j.Ended != 0 {
				ended, last = ended+1, max(last, j.Ended)
			}
			return false
		})
		if ended > leader.CrowdedAt && last != handled {
			handled = last
			if err := h.keepUnresolved(ctx); err != nil {
				h.api.Log.Debug("old jobs cannot be removed", "error", err)
			}
		}
		select {
		case <-tick.C:
			h.sampleInputs()
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (h *health) sampleInputs() {
	next := map[flow.JobID]*inputHistory{}
	live := h.jobsIf(func(j *metadata.Job) bool { return j.Ended == 0 })
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, j := range live {
		in := h.inputs[j.ID]
		if in == nil {
			in = &inputHistory{}
		}
		in.sample(h.api.jobs.env.Stats.Read(j.ID), len(h.sourceWaits(j.ID)) > 0, h.api.Clock.Now())
		next[j.ID] = in
	}
	h.inputs = next
}

// keepUnresolved keeps the metadata from forgetting the ended jobs that still have a problem. Removing a job's record would also end its
// alert.
func (h *health) keepUnresolved(ctx context.Context) error {
	f, err := web.GatherFacts(ctx, h.api, h.api.Clock, &web.Job{})
	if err != nil {
		return err
	}
	keep, tables := map[flow.JobID]bool{}, h.tableJobs(ctx)
	for _, d := range web.Judge(f).Diagnoses {
		keep[flow.JobID(d.Job.ID)] = len(d.Health.Causes) > 0 || d.Job.State == "FAILED" && tables()[d.Job.ID] != ""
	}
	return h.api.jobs.meta.KeepEnded(keep)
}

// tableJobs returns a function that reads TableJobs on its first call.
func (h *health) tableJobs(ctx context.Context) func() map[string]string {
	return sync.OnceValue(func() map[string]string {
		objects, _ := h.api.Objects(ctx) // every SQL statement reports that failure
		return TableJobs(objects)
	})
}
