package web

import (
	"context"
	"maps"
	"slices"

	"github.com/weirstream/weir/scheduler/autoscale"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/autoscaler", leader: true, answer: getScaling, out: Scaling{},
			doc: "How a job adapts its parallelism, with the decisions of the autoscaler.",
		},
		route{
			method: get, path: "/weir/v1/slots", leader: true, answer: getSlots, out: Slots{},
			doc: "How many slots there are, and how many the jobs lack.",
		},
	)
}

// Scaler is a Cluster that can change the parallelism of single operators, and does so by itself. Leader only.
type Scaler interface {
	// RescaleOperators is Commands.Rescale for operators by name, as jobgraph.JobGraph.Select reads it. Unless parallelism
	// is 0, all others get that.
	RescaleOperators(ctx context.Context, id string, parallelism int, operators map[string]int) error
	// Requirements are the bounds that were set, by Vertex.ID.
	Requirements(ctx context.Context, id string) (map[string]Bounds, error)
	// Require sets the bounds of all vertices, and returns as soon as the cluster will not forget them.
	Require(ctx context.Context, id string, bounds map[string]Bounds) error
	// Scaling says how a job adapts its parallelism.
	Scaling(ctx context.Context, id string) (Scaling, error)
	// Slots says how many slots there are, and how many are missing.
	Slots(ctx context.Context) (Slots, error)
}

var optionalScaler = declareOptional[Scaler]("this cluster rescales only whole jobs")

// Bounds are the parallelism that a vertex may have.
type Bounds struct {
	Lower int `json:"lowerBound"`
	Upper int `json:"upperBound"`
}

// The values of Scaling.Mode.
const (
	ScalingOff          = "off"
	ScalingAdvice       = "advice"
	ScalingAutomatic    = "autoscaler"
	ScalingReactive     = "reactive"
	ScalingRequirements = "requirements"
)

// Scaling is the answer to GET /weir/v1/jobs/{jobid}/autoscaler.
type Scaling struct {
	Mode string `json:"mode" enum:"off,advice,autoscaler,reactive,requirements"`
	// Status says what it is doing, for people.
	Status string `json:"status"`
	// Latest is the newest evaluation since the last restart, also if it has changed nothing.
	Latest *autoscale.Decision `json:"latest,omitempty"`
	// Decisions are those of this leader, the newest first.
	Decisions []autoscale.Decision `json:"decisions"`
}

// Slots is the answer to GET /weir/v1/slots.
type Slots struct {
	Total int `json:"total"`
	Free  int `json:"free"`
	// Required is how many slots the jobs have or want, and Missing by how many that exceeds Total.
	Required int `json:"required"`
	Missing  int `json:"missing"` // by how many that exceeds the total
	// Jobs are those that want more slots than they have.
	Jobs []JobSlots `json:"jobs"`
}

// JobSlots are the slots of one job.
type JobSlots struct {
	Job      string `json:"job"`
	Held     int    `json:"held"`
	Required int    `json:"required"`
}

func (r *request) beginOperatorRescale(b *RescaleRequest) (string, error) {
	s, err := optionalScaler.require(r)
	if err != nil {
		return "", err
	}
	if b.Parallelism < 0 || b.Parallelism > MaxParallelism {
		return "", Invalidf("parallelism %d: it must be from 1 to %d", b.Parallelism, MaxParallelism)
	}
	for _, name := range slices.Sorted(maps.Keys(b.Operators)) {
		if n := b.Operators[name]; n < 1 || n > MaxParallelism {
			return "", Invalidf("operator %.80q: parallelism %d: it must be from 1 to %d", name, n, MaxParallelism)
		}
	}
	return r.begin(b.Trigger, rescaleTrigger, func(ctx context.Context, job string) (string, error) {
		return "", s.RescaleOperators(ctx, job, b.Parallelism, b.Operators)
	})
}

func getScaling(r *request) (reply, error) {
	s, err := optionalScaler.require(r)
	if err != nil {
		return reply{}, err
	}
	id, err := r.jobID()
	if err != nil {
		return reply{}, err
	}
	out, err := s.Scaling(r.Context(), id)
	if err != nil {
		return reply{}, err
	}
	if r.errorFilter().hidesJob(id) {
		hide := func(d *autoscale.Decision) { hideText(&d.Error) }
		out.Latest, out.Decisions = edited(out.Latest, hide), allEdited(out.Decisions, hide)
	}
	out.Decisions = append([]autoscale.Decision{}, out.Decisions...)
	return ok(out)
}

func getSlots(r *request) (reply, error) {
	s, err := optionalScaler.require(r)
	if err != nil {
		return reply{}, err
	}
	out, err := s.Slots(r.Context())
	if err != nil {
		return reply{}, err
	}
	out.Jobs = append([]JobSlots{}, out.Jobs...)
	return ok(out)
}
