package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/spec"
	"github.com/weirstream/weir/web"
)

// startGreen starts the new version from a savepoint of the old one, which keeps running.
func (p *Pass) startGreen(blue *view) error {
	if err := p.delayed(); err != nil {
		return err
	}
	if err := p.checkSinks(blue); err != nil {
		return err
	}
	from := &api.Restore{Version: p.Plan.Version}
	name := "blue/green " + blue.Key + p.Plan.Version
	if !p.discards(blue.Version) {
		location, err := p.savepoint(blue, name)
		if err != nil {
			return err
		}
		from = &api.Restore{Path: location, Version: blue.Version, Graph: blue.Graph}
	}
	return p.submit(&p.record().Other, from)
}

// checkSinks refuses a running job whose results would be committed by both versions. prepare has checked the new version before its
// start, but a sink of the user's may decide otherwise in a real subtask.
func (p *Pass) checkSinks(v *view) error {
	if len(v.job.Vertices) == 0 {
		return Waiting("CatchingUp", "waiting for job %s to report on its sinks", v.ID)
	}
	for _, vertex := range v.job.Vertices {
		if len(vertex.Operators) == 0 {
			return Waiting("CatchingUp", "waiting for job %s to report on its sinks", v.ID)
		}
		for _, o := range vertex.Operators {
			if o.Sink != nil && o.Sink.Commits {
				return p.refuseOverlap(o.Name, "job "+v.ID)
			}
		}
	}
	return nil
}

const overlapRefused = "BlueGreenRefused"

// refuseOverlap holds the new version back until the spec changes or the old version ends.
func (p *Pass) refuseOverlap(sink, job string) error {
	why := fmt.Sprintf("sink %s of %s commits its output with checkpoints, so two versions side by side would commit the same results "+
		"twice: remove spec.job.blueGreen", sink, job)
	p.record().Retry = &api.Retry{Version: p.Plan.Version, At: math.MaxInt64, Reason: overlapRefused, Message: shorten(why)}
	return p.delayed()
}

// overlap takes the next step while there are two jobs. blue is the view of the record's Run.
func (p *Pass) overlap(ctx context.Context, blue *view) error {
	r := p.record()
	green, err := p.track(ctx, &r.Other)
	if err != nil {
		return err
	}
	switch other := r.Other; {
	case other.Ending != "":
	case other.State == "FINISHED" && p.wanted(other):
		return p.promote()
	case other.Ended() && p.wanted(other):
		r.Other = nil
		p.retryLater("JobFailed", fmt.Sprintf("job %s is %s: %s", other.ID, other.State, other.Reason))
		return p.delayed()
	case !p.wanted(other), p.Plan.BlueGreen == nil, r.Run.Ended():
	case other.State == "":
		return p.submit(&r.Other, other.From)
	default:
		err := p.checkSinks(green)
		if err != nil && ProblemOf(err).Waiting {
			return cmp.Or(p.serve(green), err)
		}
		if err != nil {
			break
		}
		if err := cmp.Or(p.serve(green), behind(blue.job, green.job, p.Plan.BlueGreen)); err != nil {
			return err
		}
		return p.promote()
	}
	r.Other.Ending = api.Stateless
	switch {
	case r.Other.Ended():
		r.Other = nil
		return Waiting("JobStopping", "the second job has ended")
	case r.Other.State == "":
		return p.abandon(&r.Other)
	}
	if err := p.Save(); err != nil {
		return err
	}
	err = p.cancel(green, false)
	return cmp.Or(p.delayed(), err)
}

// promote makes the new version the job. The old one is cancelled next.
func (p *Pass) promote() error {
	r := p.record()
	r.Run, r.Other = r.Other, r.Run
	r.Restore, r.Run.From, r.Other.Ending = r.Run.From, nil, api.Stateless
	p.Event(false, "Promote", fmt.Sprintf("job %s has caught up, and replaces job %s", r.Run.ID, r.Other.ID))
	return Waiting("JobStopping", "job %s is being cancelled", r.Other.ID)
}

// saturated is the share of time for which a source that has not caught up is busy or backpressured.
const saturated = 0.9

// progress is how far the sources of a job have read.
type progress struct {
	pending   int64 // records; -1 if no source reports them
	unknown   bool  // a split that reports them does not know them now
	watermark flow.Time
	saturated bool
}

func progressOf(j web.Job) progress {
	fed := map[string]bool{}
	for _, e := range j.Edges {
		fed[e.To] = true
	}
	at := progress{pending: -1, watermark: flow.MaxTime}
	for _, v := range j.Vertices {
		for _, s := range v.Subtasks {
			if fed[v.ID] {
				continue
			}
			at.saturated = at.saturated || s.Busy+s.Backpressured >= saturated
			if !s.Idle {
				at.watermark = min(at.watermark, s.Watermark)
			}
			for _, split := range s.Splits {
				if lag := split.Lag; lag != nil {
					at.pending, at.unknown = max(at.pending, 0)+max(lag.Pending, 0), at.unknown || lag.Pending < 0 || lag.Unreachable
				}
			}
		}
	}
	return at
}

// behind says by which measure the new version has not caught up, or returns nil.
func behind(blue, green web.Job, limits *spec.BlueGreen) error {
	old, now := progressOf(blue), progressOf(green)
	counted := old.pending >= 0 && !old.unknown
	timed := old.watermark > flow.MinTime && old.watermark < flow.MaxTime
	var why error
	switch {
	case counted && (now.pending < 0 || now.unknown):
		why = errors.New("it does not know yet how many records are pending")
	case counted && now.pending-old.pending > limits.MaxPending:
		why = fmt.Errorf("%d records are pending, against %d for the old version", now.pending, old.pending)
	case timed && now.watermark < old.watermark-flow.Time(limits.MaxLag.Milliseconds()):
		why = fmt.Errorf("its watermark is more than %v behind that of the old version", limits.MaxLag)
	case !counted && !timed && now.saturated:
		why = errors.New("its sources are never idle")
	default:
		return nil
	}
	return Waiting("CatchingUp", "job %s has not caught up: %v", green.ID, why)
}
