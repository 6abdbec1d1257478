package leader

import (
	"context"
	"errors"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// Dispatcher starts jobs, and passes commands on to their masters. Any goroutine may use it.
type Dispatcher struct {
	*proc.Scope
	meta     *Metadata
	loader   *Loader
	recovery *Recovery
	sweeper  *Sweeper
	live     *LiveSettings
	events   *observe.Events
	env      *actors.Env
	root     *actors.Node
}

// NewDispatcher returns a Dispatcher.
func NewDispatcher(e *engine.Engine, recovery *Recovery, sweeper *Sweeper, live *LiveSettings, events *observe.Events) *Dispatcher {
	return &Dispatcher{
		Scope: e.Scope, meta: recovery.meta, loader: recovery.loader, recovery: recovery, sweeper: sweeper, live: live, events: events,
		env: e.Env, root: e.Root,
	}
}

// Cancel returns when the job is recorded as cancelling, or has ended.
func (d *Dispatcher) Cancel(ctx context.Context, id string) error {
	j, err := d.meta.Find(id)
	if err != nil {
		return err
	}
	return d.Poll(ctx, func() (bool, error) {
		r, ok := d.meta.Records.Job(j.ID)
		switch {
		case !ok, r.Ended != 0, r.State == scheduler.Cancelling.String():
			return true, nil
		case d.meta.Term() == 0:
			return true, d.meta.NotLeader()
		case d.recovery.waits(j.ID):
			if err := d.recovery.cancelPostponed(j.ID); err != nil {
				d.Log.Warn("the state of a job cannot be recorded", "job", j.ID, "error", err)
			}
		case d.env.Jobs.Status(j.ID).State < scheduler.Cancelling:
			d.root.Ask(actors.CancelJob{Job: j.ID}) // again and again: a job that is being recovered has nobody to hear it
		}
		return false, nil
	})
}

// Ask passes a request on to the job's master, and waits for its answer.
func (d *Dispatcher) Ask(ctx context.Context, id flow.JobID, request string, msg any) (answer actors.Answer, err error) {
	if d.meta.Term() != 0 && d.recovery.waits(id) {
		return answer, web.Conflictf("job %s is waiting to be recovered: see its status for the cause, or cancel it", id)
	}
	d.root.Ask(msg)
	err = d.Poll(ctx, func() (bool, error) {
		var ok bool
		answer, ok = d.env.Jobs.Answer(id, request)
		switch {
		case ok && answer.Err != "":
			return true, web.Conflictf("job %s: %s", id, answer.Err)
		case d.meta.Term() == 0:
			return true, web.Unavailablef("this node does not lead any more: ask again")
		}
		return ok, nil
	})
	return answer, err
}

// Rescale returns when the job runs with the new parallelism.
func (d *Dispatcher) Rescale(ctx context.Context, m actors.RescaleJob) (err error) {
	most := m.Parallelism
	for _, n := range m.Operators {
		most = max(most, n)
	}
	end := d.events.NoteRescale(m.Job, most)
	defer func() { end(err) }()
	m.Request = cluster.NewIncarnation()
	before := d.env.Jobs.Status(m.Job).Attempt
	if _, err = d.Ask(ctx, m.Job, m.Request, m); err != nil {
		return err
	}
	return d.Poll(ctx, func() (bool, error) {
		s := d.env.Jobs.Status(m.Job)
		switch {
		case s.State == scheduler.Failed || s.State == scheduler.Cancelled:
			return true, web.Conflictf("job %s did not resume with parallelism %d: it is %v: %s", m.Job, most, s.State, s.Reason)
		case d.meta.Term() == 0:
			return true, web.Unavailablef("this node does not lead any more; the next leader runs job %s with its new parallelism", m.Job)
		}
		return s.State == scheduler.Running && s.Attempt > before || s.State.Terminal(), nil
	})
}

// ChangeParam gives a job another value of a parameter that has no secret, and that its graph does not depend on. The job restarts from a
// new checkpoint with it. The value is recorded first, so that the next leader has it.
func (d *Dispatcher) ChangeParam(ctx context.Context, id flow.JobID, name, value string) error {
	var before map[string]string
	err := d.meta.change(d.meta.Term(), id, func(_ *metadata.Job, o *JobOptions) {
		before, o.Params = o.Params, overridden(o.Params, map[string]string{name: value})
	})
	if err != nil {
		return web.Conflictf("job %s: %v", id, err)
	}
	m := actors.RescaleJob{Job: id, Params: []actors.Param{{Name: name, Value: value}}, Request: cluster.NewIncarnation()}
	if _, err = d.Ask(ctx, id, m.Request, m); errors.As(err, new(*web.Conflict)) { // it was refused, and must not take effect later
		err = errors.Join(err, d.meta.change(d.meta.Term(), id, func(_ *metadata.Job, o *JobOptions) { o.Params = before }))
	}
	return err
}

// GraphOf is the graph as the job's master has it; of a job that was over before this node led it is built again.
func (d *Dispatcher) GraphOf(j metadata.Job) (*jobgraph.JobGraph, error) {
	if spec, ok := d.env.Jobs.Spec(j.ID); ok {
		return spec.Graph, nil
	}
	spec, err := d.loader.SpecOf(j)
	return spec.Graph, err
}
