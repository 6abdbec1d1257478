package leader

import (
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/scheduler/autoscale"
	"github.com/weirstream/weir/web"
)

const (
	// staleHeartbeats is how many heartbeats a TaskManager may miss before its subtasks' counters are out of date.
	staleHeartbeats = 3
	// sinkShare is the part of a vertex's busy time from which a sink counts as its bottleneck.
	sinkShare = 0.6
)

// autoscale feeds a job's policy, and carries out what it decides.
func (s *Autoscaler) autoscale(u *subject) {
	g, cfg, now := u.spec.Graph, &u.set.Autoscaler, s.time.Now()
	switch {
	case g.Bounded:
		u.status = "the autoscaler leaves a job with bounded input as it is"
		return
	case cfg.Apply && !g.CanScaleOperators():
		u.status = "the program was built with an earlier release of Weir, which cannot rescale single operators: build it again " +
			"with this release"
		return
	case u.busy:
		return
	}
	defer func() {
		if u.status = u.policy.Status(now, cfg); len(unknownExclusions(g, cfg.Exclude)) > 0 {
			u.status += fmt.Sprintf("; job.autoscaler.vertex.exclude.ids has no match for %q", unknownExclusions(g, cfg.Exclude))
		}
	}()
	running := u.state.State == scheduler.Running && u.state.Rescale == ""
	if running && !u.policy.Due(now, cfg) {
		return
	}
	units := g.Units()
	snapshot := autoscale.Snapshot{Epoch: int64(u.state.Attempt), Running: running}
	if running {
		snapshot = s.snapshotOf(u, units)
	}
	d := u.policy.Observe(now, cfg, snapshot)
	if latest := u.policy.Latest(); latest != nil && cfg.Apply {
		u.wanted = latest.Slots
	}
	if d == nil {
		return
	}
	u.decisions = append(observe.NewestOf(u.decisions, maxDecisions-1), d)
	s.events.Add(actors.Event{Kind: actors.JobRescaled, Time: s.Clock.Now(), Job: u.spec.ID, Text: "autoscaler: " + d.String()})
	if d.Action != autoscale.Rescale {
		return
	}
	parallelism := make([]int, len(units))
	for i, unit := range units {
		parallelism[i] = d.Vertices[unit.Vertices[0].ID].To
	}
	if m, err := rescaleOfUnits(g, units, parallelism); err != nil {
		d.Error = err.Error()
	} else {
		s.start(u, m, d)
	}
}

// excludes reports whether an entry of job.autoscaler.vertex.exclude.ids means v.
func excludes(name string, v *jobgraph.Vertex) bool {
	id := observe.VertexID(v.ID)
	return name == id || name == web.FlinkVertexID(id) || name == v.Name || name == v.PlanName ||
		slices.ContainsFunc(v.Steps, func(s operators.Step) bool { return name == s.UID || name == s.Name || name == s.PlanName })
}

func unknownExclusions(g *jobgraph.JobGraph, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return slices.ContainsFunc(g.Vertices, func(v *jobgraph.Vertex) bool { return excludes(name, v) })
	})
}

// snapshotOf reads the counters of a running job.
func (s *Autoscaler) snapshotOf(u *subject, units []*jobgraph.Unit) autoscale.Snapshot {
	g, id := u.spec.Graph, u.spec.ID
	shot := autoscale.Snapshot{Epoch: int64(u.state.Attempt), Running: true, Room: u.slots.Room}
	shot.Vertices = make([]autoscale.Vertex, len(g.Vertices))
	for i, unit := range units {
		b := boundsOf(unit, u.required)
		one := autoscale.Unit{Key: unit.UIDs[0], Lower: b.Lower, Upper: b.Upper}
		for _, v := range unit.Vertices {
			if shot.Vertices[v.ID].Unit = i; slices.ContainsFunc(u.set.Autoscaler.Exclude, func(name string) bool { return excludes(name, v) }) {
				one.Fixed = "job.autoscaler.vertex.exclude.ids has " + v.Name
			}
		}
		if unit.Fixed {
			one.Fixed = fmt.Sprintf("it must run with parallelism %d", unit.Vertices[0].Parallelism)
		}
		shot.Units = append(shot.Units, one)
	}
	heard := map[scheduler.TaskManagerID]bool{}
	for _, tm := range s.env.Jobs.TaskManagers() {
		heard[tm.ID] = s.Clock.Now()-tm.HeardAt <= flow.Duration(staleHeartbeats*s.Set.HeartbeatInterval)
	}
	readings := map[flow.SubtaskID]actors.Reading{}
	for _, r := range s.env.Stats.Read(id) {
		readings[r.Subtask] = r
	}
	insights := s.env.Stats.Insights(id)
	for _, v := range g.Vertices {
		out := &shot.Vertices[v.ID]
		out.Name, out.Group, out.Backlog = v.Name, v.Group, -1
		for _, k := range v.In {
			if g.Edges[k].Feedback {
				continue
			}
			if out.Inputs = append(out.Inputs, int(g.Edges[k].From)); g.Edges[k].Strategy == operators.Hash {
				out.Shards = v.MaxParallelism
			}
		}
		var all []actors.Reading
		for i := range v.Parallelism {
			r, read := readings[flow.SubtaskID{Vertex: v.ID, Index: i}]
			shot.Stale = shot.Stale || !read || r.Ended != 0 || r.Attempt < u.state.FirstAttempt || !heard[r.Place.TaskManager]
			all, out.Subtasks = append(all, r), append(out.Subtasks, countersOf(&r))
		}
		if out.Sink = dominantSink(v, all, insights); v.Source != nil {
			out.Backlog, out.Shards = backlogOf(all, s.env.Jobs.AssignsAllSplits(id, v.Steps[0].UID))
		}
	}
	return shot
}

func countersOf(r *actors.Reading) autoscale.Subtask {
	s := autoscale.Subtask{In: r.In + r.Read, Out: r.Out, Busy: time.Duration(r.BusyNanos), Backpressured: time.Duration(r.BackpressuredNanos)}
	if len(r.HotKeys) > 0 {
		s.HotShare = r.HotKeys[0].Share
	}
	return s
}

// backlogOf sums up the readers of a source. Its splits limit its parallelism only if they are all assigned at once, as
// partitions are.
func backlogOf(readers []actors.Reading, partitioned bool) (backlog int64, partitions int) {
	known := true
	for i := range readers {
		r := &readers[i]
		if splits := len(r.Splits) + r.MoreSplits; splits > 0 {
			backlog, partitions, known = backlog+r.Pending, partitions+splits, known && r.Pending >= 0
		}
	}
	if !partitioned { // the splits that no reader has yet are part of the backlog
		return -1, 0
	}
	if !known {
		backlog = -1
	}
	return backlog, partitions
}

// dominantSink names the sink in which the subtasks of a vertex spend most of their busy time, if there is one.
func dominantSink(v *jobgraph.Vertex, subtasks []actors.Reading, insights map[flow.SubtaskID]actors.Insight) string {
	for k, step := range v.Steps {
		inSink, busy, name := 0.0, 0.0, step.Name
		for i := range subtasks {
			r := &subtasks[i]
			busy += r.Busy
			if steps := insights[r.Subtask].Steps; k < len(steps) && steps[k].Sink {
				if inSink += r.Busy * steps[k].Share; steps[k].Destination != "" {
					name = fmt.Sprintf("%s (%s)", step.Name, secret.Scrub(steps[k].Destination))
				}
			}
		}
		if busy > 0 && inSink >= sinkShare*busy {
			return name
		}
	}
	return ""
}
