package observe

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/web"
)

// VertexID is the id of a vertex in the API.
func VertexID(id flow.VertexID) string { return strconv.Itoa(int(id)) }

// MemberOf is the name of the process that a TaskManager is in, which has no other: people and programs know it by
// that.
func MemberOf(id scheduler.TaskManagerID) string {
	name, _, _ := strings.Cut(string(id), "/")
	return name
}

// Within reports whether a graph has a subtask.
func Within(g *jobgraph.JobGraph, id flow.SubtaskID) bool { return slices.Contains(g.Subtasks(), id) }

// SubtaskOf converts a reading for the API. read is false if there is none yet.
func SubtaskOf(index int, r actors.Reading, read bool) web.Subtask {
	s := web.Subtask{Index: index, Watermark: flow.MinTime}
	if !read {
		return s
	}
	s.Attempt, s.Started, s.Ended = int64(r.Attempt), r.Started, r.Ended
	s.TaskManager, s.Host = MemberOf(r.Place.TaskManager), r.Place.Address
	if r.Actor != "" {
		s.PID = r.Place.Address + "/" + r.Actor
	}
	s.RecordsIn, s.RecordsOut = r.In, r.Out
	s.BytesIn, s.BytesOut = r.BytesIn, r.BytesOut
	s.PerSecond, s.Recent = web.Rates(r.PerSecond), web.Rates(r.Recent)
	s.Inbox, s.InboxLimit, s.Idle, s.MoreSplits = r.Inbox, r.InboxLimit, r.Idle, r.MoreSplits
	for _, x := range r.Splits {
		split := web.Split{ID: secret.Hide("", x.ID), Watermark: x.Watermark, Moved: x.Gave, Idle: x.Idle}
		if x.Measured {
			split.Lag = &web.Lag{Pending: max(x.Pending, -1), Unreachable: x.Pending == connectors.Unreachable, Records: x.Records,
				Bytes: x.Bytes, PerSecond: x.PerSecond, TypesUnchecked: x.Pending == cdcreport.TypesUnchecked,
				CreatesSlot: x.Pending == cdcreport.CreatesSlot}
		}
		s.Splits = append(s.Splits, split)
	}
	s.Busy, s.Backpressured = r.Busy, r.Backpressured
	s.BusyTime, s.BackpressuredTime = r.BusyNanos/1e6, r.BackpressuredNanos/1e6
	s.Watermark, s.LateDropped, s.Rejected = r.Watermark, r.LateDropped, r.Rejected
	for x, remote := range state.WithRemote(r.States) {
		s.KeyedStates = append(s.KeyedStates, web.KeyedState{
			Operator: x.Operator, State: x.State, Memory: x.Memory, Disk: x.Disk, Pending: x.Pending, Remote: remote,
			Lookups: x.Lookups, DiskReads: x.DiskReads,
		})
	}
	for _, k := range r.HotKeys {
		k.Key = secret.ScrubKnown(k.Key)
		s.HotKeys = append(s.HotKeys, web.HotKey(k))
	}
	s.RejectReason = secret.Scrub(r.RejectReason)
	return s
}

// CheckpointVertices converts the statistics of a checkpoint for the API.
func CheckpointVertices(s *checkpoint.Stats) []web.CheckpointVertex {
	var all []web.CheckpointVertex
	for _, v := range s.Vertices {
		w := web.CheckpointVertex{
			ID: VertexID(v.ID), Size: v.Bytes, Subtasks: v.Subtasks, Acked: v.Acked, LastAck: v.LastAck, InFlight: v.InFlight,
		}
		for _, p := range v.Parts {
			acked := max(0, int64(p.Acked-s.Started))
			w.Parts = append(w.Parts, web.CheckpointPart{
				Index: p.Index, Size: p.Bytes, Acked: acked, Barrier: max(0, acked-int64(p.Wrote)), Aligned: int64(p.Aligned), Wrote: int64(p.Wrote),
				Unaligned: p.Unaligned, InFlight: p.InFlight,
			})
		}
		all = append(all, w)
	}
	return all
}

// SubtaskNamed reads the last part of a subtask actor's name: <vertex>.<index>#<attempt>.
func SubtaskNamed(actor string) (id flow.SubtaskID, ok bool) {
	last := actor[strings.LastIndexByte(actor, '/')+1:]
	last, _, ok = strings.Cut(last, "#")
	vertex, index, dot := strings.Cut(last, ".")
	v, err1 := strconv.Atoi(vertex)
	i, err2 := strconv.Atoi(index)
	return flow.SubtaskID{Vertex: flow.VertexID(v), Index: i}, ok && dot && err1 == nil && err2 == nil
}
