package web

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

func init() {
	declareFlink(
		route{
			method: get, path: "/jobs/{jobid}/rescales/overview", leader: true, answer: ofRescales(flinkRescalesOverview),
			out: flinkRescaleOverview{},
			doc: "How many rescales the leader remembers, and the latest.",
		},
		route{
			method: get, path: "/jobs/{jobid}/rescales/summary", leader: true, answer: ofRescales(flinkRescalesSummary),
			out: flinkRescaleSummary{},
			doc: "How long they took.",
		},
		route{
			method: get, path: "/jobs/{jobid}/rescales/history", leader: true, answer: ofRescales(flinkRescalesHistory),
			out: flinkRescaleList{},
			doc: "The rescales that the leader remembers, the newest first.",
		},
		route{
			method: get, path: "/jobs/{jobid}/rescales/details/{rescaleuuid}", leader: true, answer: ofRescales(flinkRescaleDetails),
			out: flinkRescale{},
			doc: "One rescale.",
		},
		route{
			method: get, path: "/jobs/{jobid}/rescales/config", leader: true, answer: ofRescales(flinkRescalesConfig),
			out: flinkRescaleConfig{},
			doc: "How many rescales are remembered.",
		},
	)
}

// MaxRescales is how many rescales of a job are remembered.
const MaxRescales = 32

// RescaleHistory is a Cluster that remembers the rescales that its leader has made.
type RescaleHistory interface {
	// Rescales are those of a job, the oldest first.
	Rescales(job string) []Rescale
}

var optionalRescaleHistory = declareOptional[RescaleHistory]("")

// Rescale is one change of a job's parallelism.
type Rescale struct {
	// Number counts from 1.
	Number int64
	// Ended is 0 while it is under way.
	Started, Ended flow.Time
	// Parallelism is what was asked for.
	Parallelism int
	// Before and After are the vertices without their subtasks. After is nil unless the rescale has succeeded.
	Before, After []Vertex
	// Phases are the states that the job went through.
	Phases []Phase
	// Error says why it has failed.
	Error string
}

// Phase is a time that a job spent in one state.
type Phase struct {
	State    JobState
	From, To flow.Time
}

type flinkRescale struct {
	ID           string                         `json:"rescaleUuid"`
	Requirements string                         `json:"resourceRequirementsUuid"`
	Number       int64                          `json:"rescaleAttemptId"`
	Vertices     map[string]*flinkVertexRescale `json:"vertices"`
	Slots        map[string]*flinkSlotRescale   `json:"slots"`
	Phases       []flinkPhase                   `json:"schedulerStates"`
	Started      flow.Time                      `json:"startTimestampInMillis"`
	Ended        flow.Time                      `json:"endTimestampInMillis,omitempty"`
	State        string                         `json:"terminalState,omitempty"`
	Cause        string                         `json:"triggerCause"`
	Reason       string                         `json:"terminatedReason,omitempty"`
}

type flinkSlotGroup struct {
	GroupID string `json:"slotSharingGroupId"`
	Group   string `json:"slotSharingGroupName"`
}

type flinkVertexRescale struct {
	flinkSlotGroup
	ID         string `json:"jobVertexId"`
	Name       string `json:"jobVertexName"`
	Desired    int    `json:"desiredParallelism"`
	Sufficient int    `json:"sufficientParallelism"`
	Before     int    `json:"preRescaleParallelism"`
	After      int    `json:"postRescaleParallelism,omitempty"`
}

type flinkSlotRescale struct {
	flinkSlotGroup
	Desired int `json:"desiredSlots"`
	Least   int `json:"minimalRequiredSlots"`
	Before  int `json:"preRescaleSlots"`
	After   int `json:"postRescaleSlots,omitempty"`
}

type flinkPhase struct {
	State    JobState  `json:"state"`
	From     flow.Time `json:"enterTimestampInMillis"`
	To       flow.Time `json:"leaveTimestampInMillis"`
	Duration flow.Time `json:"durationInMillis"`
	Error    string    `json:"stringifiedException,omitempty"`
}

type flinkRescaleList []*flinkRescale

type flinkRescaleConfig map[string]int

type flinkRescaleOverview struct {
	Latest map[string]*flinkRescale `json:"latest" schema:"nullable"`
	Counts map[string]int           `json:"rescalesCounts"`
}

type flinkRescaleSummary struct {
	Completed flinkSpread    `json:"completedRescalesDurationStatsInMillis"`
	Failed    flinkSpread    `json:"failedRescalesDurationStatsInMillis"`
	Ignored   flinkSpread    `json:"ignoredRescalesDurationStatsInMillis"`
	Counts    map[string]int `json:"rescalesCounts"`
	All       flinkSpread    `json:"rescalesDurationStatsInMillis"`
}

func flinkRescaleOf(r *Rescale) *flinkRescale {
	id := hexID("rescale", fmt.Sprint(int64(r.Started), r.Number))
	out := &flinkRescale{
		ID: id, Requirements: id, Number: r.Number, Started: r.Started, Ended: r.Ended, Cause: "UPDATE_REQUIREMENT",
		Vertices: map[string]*flinkVertexRescale{}, Slots: map[string]*flinkSlotRescale{}, Phases: []flinkPhase{},
	}
	for i, p := range r.Phases {
		if out.Phases = append(out.Phases, flinkPhase{State: p.State, From: p.From, To: p.To, Duration: p.To - p.From}); i == len(r.Phases)-1 {
			out.Phases[i].Error = r.Error
		}
	}
	switch {
	case r.Error != "":
		out.State, out.Reason = "FAILED", "EXCEPTION_OCCURRED"
	case r.Ended != 0:
		out.State, out.Reason = "COMPLETED", "SUCCEEDED"
	}
	after := map[string]int{}
	for _, v := range r.After {
		after[v.ID] = v.Parallelism
	}
	for _, v := range r.Before {
		group, desired := flinkSlotGroup{hexID("group", v.Group), cmp.Or(v.Group, "default")}, cmp.Or(after[v.ID], r.Parallelism)
		out.Vertices[FlinkVertexID(v.ID)] = &flinkVertexRescale{group, FlinkVertexID(v.ID), v.Name, desired, desired, v.Parallelism, after[v.ID]}
		s := cmp.Or(out.Slots[group.GroupID], &flinkSlotRescale{})
		desired = max(desired, s.Desired)
		out.Slots[group.GroupID] = &flinkSlotRescale{group, desired, desired, max(s.Before, v.Parallelism), max(s.After, after[v.ID])}
	}
	return out
}

// ofRescales answers with what view makes of the rescales of the path's job, the newest first.
func ofRescales(view func(r *request, all []*flinkRescale) (reply, error)) func(*request) (reply, error) {
	return func(r *request) (reply, error) {
		j, err := r.job()
		if err != nil {
			return reply{}, err
		}
		all, hides := []*flinkRescale{}, r.errorFilter().hidesJob(j.ID)
		if h, ok := optionalRescaleHistory.lookup(r.server); ok {
			for _, one := range slices.Backward(h.Rescales(j.ID)) {
				if hides {
					hideText(&one.Error)
				}
				all = append(all, flinkRescaleOf(&one))
			}
		}
		return view(r, all)
	}
}

// rescaleTimes are the milliseconds that the rescales of a terminal state took.
func rescaleTimes(all []*flinkRescale, state string) (ms []int64) {
	for _, r := range all {
		if r.State == state {
			ms = append(ms, int64(r.Ended-r.Started))
		}
	}
	return ms
}

func rescaleCounts(all []*flinkRescale) map[string]int {
	completed, failed := len(rescaleTimes(all, "COMPLETED")), len(rescaleTimes(all, "FAILED"))
	return map[string]int{"completed": completed, "failed": failed, "inProgress": len(all) - completed - failed, "ignored": 0}
}

func flinkRescalesOverview(_ *request, all []*flinkRescale) (reply, error) {
	latest := map[string]*flinkRescale{}
	for _, r := range slices.Backward(all) {
		latest[r.State] = r
	}
	return ok(flinkRescaleOverview{
		Latest: map[string]*flinkRescale{"completed": latest["COMPLETED"], "failed": latest["FAILED"], "ignored": nil},
		Counts: rescaleCounts(all),
	})
}

func flinkRescalesSummary(_ *request, all []*flinkRescale) (reply, error) {
	completed, failed := rescaleTimes(all, "COMPLETED"), rescaleTimes(all, "FAILED")
	return ok(flinkRescaleSummary{
		Completed: spreadOf(completed), Failed: spreadOf(failed), Ignored: spreadOf(nil),
		Counts: rescaleCounts(all), All: spreadOf(slices.Concat(completed, failed)),
	})
}

func flinkRescalesHistory(_ *request, all []*flinkRescale) (reply, error) {
	return ok(flinkRescaleList(all))
}

func flinkRescaleDetails(r *request, all []*flinkRescale) (reply, error) {
	for _, one := range all {
		if one.ID == r.PathValue("rescaleuuid") {
			return ok(one)
		}
	}
	return reply{}, NotFoundf("there is no rescale %.64q: the leader remembers its last %d of a job", r.PathValue("rescaleuuid"), MaxRescales)
}

// flinkRescalesConfig has 0 for Flink's delays: a job is rescaled as soon as somebody asks.
func flinkRescalesConfig(*request, []*flinkRescale) (reply, error) {
	return ok(flinkRescaleConfig{
		"rescaleHistoryMax": MaxRescales, "submissionResourceStabilizationTimeoutInMillis": 0, "executingCooldownTimeoutInMillis": 0,
		"executingResourceStabilizationTimeoutInMillis": 0, "maximumDelayForTriggeringRescaleInMillis": 0,
	})
}
