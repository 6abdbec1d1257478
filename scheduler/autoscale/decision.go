package autoscale

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/flow"
)

// Action is what a Decision asks for.
type Action string

// The actions.
const (
	// Rescale asks for the parallelism in VertexDecision.To.
	Rescale Action = "rescale"
	// Advise is Rescale in a job whose decisions are not applied.
	Advise Action = "advise"
	// Hold changes nothing. Some vertex may be overloaded for a reason that more subtasks do not remove.
	Hold Action = "hold"
)

// Limit names what keeps a vertex from the parallelism that its load asks for.
type Limit string

// The limits.
const (
	ByHotKey      Limit = "hot-key"
	BySink        Limit = "sink"
	ByIneffective Limit = "ineffective"
	ByShards      Limit = "partitions"
	ByBounds      Limit = "bounds"
	ByFixed       Limit = "fixed"
	ByBottleneck  Limit = "bottleneck"
	BySlots       Limit = "slots"
)

// Decision is one evaluation of a job, with the numbers that it rests on.
type Decision struct {
	Time     flow.Time        `json:"time"`
	Action   Action           `json:"action"`
	Vertices []VertexDecision `json:"vertices"`
	// Slots is how many the job would have if the cluster had enough.
	Slots int `json:"slots"`
	// Error says why the rescale has failed. The owner of the Policy fills it in.
	Error string `json:"error,omitempty"`
}

// VertexDecision is the part of a Decision about one vertex. Rates are records per second.
type VertexDecision struct {
	Name string `json:"name"`
	From int    `json:"from"`
	To   int    `json:"to"`
	// Rate is what it has processed, and Demand what it should, including its share of the backlog.
	Rate   float64 `json:"rate"`
	Demand float64 `json:"demand"`
	// Capacity is its true processing rate; 0 if it was too idle to tell.
	Capacity float64 `json:"capacity"`
	// Utilization is the share of time for which the demand would keep its busiest subtask busy. Above 1 it falls behind.
	Utilization float64 `json:"utilization"`
	// Backlog is that of a source, in records; -1 if that is not known, or it is no source.
	Backlog int64  `json:"backlog"`
	Limit   Limit  `json:"limit,omitempty"`
	Reason  string `json:"reason,omitempty"`
}

// String describes the vertices that change or are held back, in one line.
func (d *Decision) String() string {
	var parts []string
	for _, v := range d.Vertices {
		if v.From == v.To && v.Limit == "" {
			continue
		}
		change := fmt.Sprintf("%d → %d", v.From, v.To)
		if v.From == v.To {
			change = fmt.Sprintf("stays at %d", v.From)
		}
		parts = append(parts, fmt.Sprintf("%s %s (demand %.0f/s, capacity %.0f/s, utilization %.0f%%): %s",
			v.Name, change, v.Demand, v.Capacity, 100*v.Utilization, v.Reason))
	}
	if len(parts) == 0 {
		return string(d.Action)
	}
	return fmt.Sprintf("%s: %s", d.Action, strings.Join(parts, "; "))
}

// outcome is the same for two decisions that say the same, whatever their numbers. It is "" if there is nothing to say.
func (d *Decision) outcome() string {
	var b strings.Builder
	for i, v := range d.Vertices {
		if v.From != v.To || v.Limit != "" && v.Limit != ByBottleneck {
			fmt.Fprintf(&b, "%d %d %s,", i, v.To, v.Limit)
		}
	}
	return b.String()
}
