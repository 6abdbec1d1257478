package api

import (
	"cmp"
	"maps"
	"slices"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/web"
)

// deliveryOf returns nil for a job that has ended, and for one that has nothing to report.
func deliveryOf(env *actors.Env, id flow.JobID, state web.JobState, now flow.Time) *web.Delivery {
	spec, ok := env.Jobs.Spec(id)
	if !ok || spec.Graph == nil || state.Terminal() {
		return nil
	}
	return sumDeliveries(spec.Graph, env.Stats.Insights(id), now)
}

// sumDeliveries includes the subtasks that are being restarted, and leaves out those that a rescale has removed.
func sumDeliveries(g *jobgraph.JobGraph, insights map[flow.SubtaskID]actors.Insight, now flow.Time) *web.Delivery {
	var d web.Delivery
	for _, v := range g.Vertices {
		for i := range v.Parallelism {
			all := insights[flow.SubtaskID{Vertex: v.ID, Index: i}].Deliveries
			for _, step := range slices.Sorted(maps.Keys(all)) {
				if step >= len(v.Steps) {
					continue
				}
				r := all[step]
				if r.Oldest != 0 {
					d.CommitLag = max(d.CommitLag, int64(now-r.Oldest), 1)
				}
				if r.Retained != nil && (d.RetainedLog == nil || *r.Retained > *d.RetainedLog) {
					d.RetainedLog = r.Retained
				}
				if d.SinkError == "" && (r.Error != "" || r.Due != 0 && r.Due < cmp.Or(d.CommitDue, flow.MaxTime)) {
					d.Sink, d.SinkError, d.CommitDue = v.Steps[step].Name, secret.Scrub(r.Error), r.Due
				}
			}
		}
	}
	if d == (web.Delivery{}) {
		return nil
	}
	return &d
}
