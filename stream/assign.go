package stream

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
)

// noWatermarks is the generator of NoWatermarks.
type noWatermarks[T any] struct{}

func (noWatermarks[T]) OnRecord(*T, flow.Time) (flow.Time, bool) { return flow.MinTime, false }
func (noWatermarks[T]) OnPeriodic() flow.Time                    { return flow.MinTime }

func isNoWatermarks[T any](w WatermarkStrategy[T]) (is bool) {
	if w.New != nil {
		_, is = w.New().(noWatermarks[T])
	}
	return is
}

// passingKinds are the kinds of operators that have no timers, unless their input is keyed.
var passingKinds = []string{"map", "flatmap", "filter", "async", "process"}

// relaysOf returns the UIDs of the sources upstream of an operator, if their watermarks can carry that operator's event
// time. That requires that the sources generate no watermarks themselves, and that no other operator depends on them.
// Otherwise it returns nil. See operators.NewRelayedTimestamps.
func (j *Job) relaysOf(step int) (uids []string) {
	for _, in := range j.graph.Edges {
		if in.To != step {
			continue
		}
		from := j.graph.Nodes[in.From]
		shared := slices.ContainsFunc(j.graph.Edges, func(e *jobgraph.Edge) bool {
			rejects := from.Source != nil && e.Output == 1
			return e.From == in.From && e != in && !rejects
		})
		var own []string
		switch {
		case shared || in.Strategy == operators.Hash:
		case slices.Contains(j.timeless, from):
			own = []string{from.UID}
		case slices.Contains(passingKinds, from.Kind):
			own = j.relaysOf(in.From)
		}
		if own == nil {
			return nil
		}
		uids = append(uids, own...)
	}
	return uids
}
