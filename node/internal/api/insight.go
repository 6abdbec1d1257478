package api

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/web"
)

// operatorsOf sums up the operators of a vertex over its running subtasks. It is nil if none of them reports on its
// operators.
func operatorsOf(g *jobgraph.JobGraph, v *jobgraph.Vertex, subtasks []web.Subtask,
	insights map[flow.SubtaskID]actors.Insight) []web.Operator {
	var all []web.Operator
	busy := 0.0
	for i := range subtasks {
		s, steps := &subtasks[i], insights[flow.SubtaskID{Vertex: v.ID, Index: i}].Steps
		if s.State != "RUNNING" || len(steps) != len(v.Steps) {
			continue
		}
		if all == nil {
			all = operatorList(g, v)
		}
		busy += s.Busy
		for k, x := range steps {
			o := &all[k]
			o.Received, o.Emitted, o.Share = max(o.Received, x.Received), max(o.Emitted, x.Emitted), o.Share+x.Share*s.Busy
			if !x.Sink {
				continue
			}
			o.Sink = cmp.Or(o.Sink, &web.SinkInfo{Destination: secret.Scrub(x.Destination), Commits: x.Commits})
			if x.HeldUntil != 0 && (o.Sink.HeldUntil == 0 || x.HeldUntil < o.Sink.HeldUntil) {
				o.Sink.HeldUntil = x.HeldUntil
			}
		}
	}
	for k := 0; k < len(all) && busy > 0; k++ {
		all[k].Share /= busy
	}
	return all
}

func costlyKeysOf(v *jobgraph.Vertex, in actors.Insight) (all []web.CostlyKey) {
	for i := range v.Steps {
		if k := in.CostlyKeys[i]; k != nil {
			all = append(all, web.CostlyKey{Operator: v.Steps[i].PlanName, Key: secret.ScrubKnown(k.Key), Rows: k.Rows, At: k.At})
		}
	}
	return all
}

func operatorList(g *jobgraph.JobGraph, v *jobgraph.Vertex) []web.Operator {
	all := make([]web.Operator, len(v.Steps))
	for k, step := range v.Steps {
		chained := slices.ContainsFunc(v.Steps, func(s operators.Step) bool {
			return slices.ContainsFunc(s.Inputs, func(l operators.Link) bool { return l.From == k })
		})
		exits := slices.ContainsFunc(v.Out, func(e int) bool { return g.Edges[e].Step == k })
		all[k] = web.Operator{Name: step.PlanName, Title: step.Name, UID: step.UID, Last: !chained && !exits}
	}
	return all
}

// progress is nil for a job that is not bounded, has ended, or cannot tell.
func (a *jobs) progress(id flow.JobID, state web.JobState) *web.InputProgress {
	p, ok := a.env.Progress(id)
	if !ok || state.Terminal() {
		return nil
	}
	if p.Left < 0 {
		return &web.InputProgress{Done: p.Done, Left: -1}
	}
	return &web.InputProgress{Done: p.Done, Left: p.Left.Milliseconds()}
}

// latency is how long the barrier of the last completed checkpoint took to pass the last vertices; nil before the
// first.
func (a *jobs) latency(id flow.JobID, g *jobgraph.JobGraph) (l *web.Latency) {
	for _, s := range slices.Backward(a.env.Jobs.Checkpoints(id).Newest) {
		if !s.Completed {
			continue
		}
		for _, v := range s.Vertices {
			if int(v.ID) >= len(g.Vertices) || len(g.Vertices[v.ID].Out) > 0 {
				continue
			}
			for _, p := range v.Parts {
				l = cmp.Or(l, &web.Latency{At: s.Started})
				l.Millis = max(l.Millis, int64(p.Acked-s.Started)-int64(p.Wrote))
			}
		}
		break
	}
	return l
}

var subtaskNumber = regexp.MustCompile(`\b(\d+)\.(\d+)\b`)

// withSubtaskNames replaces the numbers of subtasks in a text, such as 1.0, by their names.
func withSubtaskNames(text string, g *jobgraph.JobGraph) string {
	return subtaskNumber.ReplaceAllStringFunc(text, func(s string) string {
		m := subtaskNumber.FindStringSubmatch(s)
		vertex, err1 := strconv.Atoi(m[1])
		index, err2 := strconv.Atoi(m[2])
		if id := (flow.SubtaskID{Vertex: flow.VertexID(vertex), Index: index}); err1 == nil && err2 == nil && observe.Within(g, id) {
			return s + ", " + actors.SubtaskTitle(g, id)
		}
		return s
	})
}
