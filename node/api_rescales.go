package node

import (
	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/web"
)

// Rescales implements web.RescaleHistory.
func (a *api) Rescales(job string) (all []web.Rescale) {
	a.p.events.with(flow.JobID(job), func(t *jobTrail) {
		for _, r := range t.rescales {
			all = append(all, *r)
		}
	})
	return all
}

// noteRescale remembers a rescale that begins now. end is called with its outcome, and sends its trace.
func (p *process) noteRescale(job flow.JobID, parallelism int) (end func(error)) {
	r := &web.Rescale{Number: 1, Started: p.clock.Now(), Parallelism: parallelism, Before: p.shapeOf(job)}
	phases, seen := []web.Phase{{From: r.Started}}, int64(0)
	p.events.with(job, func(t *jobTrail) {
		if n := len(t.rescales); n > 0 {
			r.Number = t.rescales[n-1].Number + 1
		}
		t.rescales = append(newestOf(t.rescales, web.MaxRescales-1), r)
		phases[0].State, seen = web.JobState(t.state.String()), t.events[len(t.events)-1].n
	})
	return func(err error) {
		p.traceRescale(job, parallelism, r.Started, err)
		events, _ := p.events.after(job, seen)
		for _, e := range events {
			if e.Kind == actors.JobChanged {
				phases[len(phases)-1].To = e.Time
				phases = append(phases, web.Phase{State: web.JobState(e.State.String()), From: e.Time})
			}
		}
		now, after := p.clock.Now(), p.shapeOf(job)
		phases[len(phases)-1].To = now
		p.events.with(job, func(*jobTrail) {
			if r.Ended, r.Phases, r.After = now, phases, after; err != nil {
				r.Error, r.After = secret.Scrub(err.Error()), nil
			}
		})
	}
}

// shapeOf is the vertices of a job as they are now, without subtasks.
func (p *process) shapeOf(job flow.JobID) (all []web.Vertex) {
	if spec, ok := p.env.Jobs.Spec(job); ok && spec.Graph != nil {
		for _, v := range spec.Graph.Vertices {
			all = append(all, web.Vertex{ID: vertexID(v.ID), Name: v.Name, Group: v.Group, Parallelism: v.Parallelism})
		}
	}
	return all
}
