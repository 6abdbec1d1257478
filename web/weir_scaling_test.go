package web

import (
	"context"

	"github.com/weirstream/weir/scheduler/autoscale"
)

func (f *fakeCluster) RescaleOperators(ctx context.Context, id string, parallelism int, operators map[string]int) error {
	f.tell("rescale %s %d %v", id, parallelism, operators)
	return f.wait(ctx)
}

func (f *fakeCluster) Requirements(context.Context, string) (map[string]Bounds, error) {
	return nil, nil
}

func (f *fakeCluster) Require(_ context.Context, id string, bounds map[string]Bounds) error {
	f.tell("require %s %v", id, bounds)
	return nil
}

func (f *fakeCluster) Scaling(context.Context, string) (Scaling, error) {
	d := autoscale.Decision{Time: 100, Action: autoscale.Rescale, Slots: 6, Error: "a node is lost", Vertices: []autoscale.VertexDecision{
		{Name: "bids", From: 1, To: 4, Rate: 10, Demand: 40.5, Capacity: 10, Utilization: 4.05, Limit: autoscale.BySlots, Reason: "too few"},
	}}
	return Scaling{Mode: ScalingAutomatic, Status: "watching", Latest: &d, Decisions: []autoscale.Decision{d}}, nil
}

func (f *fakeCluster) Slots(context.Context) (Slots, error) {
	return Slots{Total: 4, Required: 6, Missing: 2, Jobs: []JobSlots{{"auction-1", 4, 6}}}, nil
}
