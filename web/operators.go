package web

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
)

// Operator is one operator of a vertex, over its running subtasks. Times are 0 for never since the last restart, and
// exact to a few seconds.
type Operator struct {
	Name string `json:"name"`
	// Title is what people call it. Unlike Name, it may change between releases.
	Title string `json:"title,omitempty"`
	// UID identifies its state.
	UID string `json:"uid,omitempty"`
	// Last says that nothing is downstream of it.
	Last bool `json:"last,omitempty"`
	// Received and Emitted are when it last took and gave a record.
	Received flow.Time `json:"received,omitempty"`
	Emitted  flow.Time `json:"emitted,omitempty"` // when it last emitted a record
	// Share is its part of the vertex's busy time, 0 to 1. It is 0 for all operators of a vertex that is too fast to be timed.
	Share float64 `json:"share,omitempty"`
	// Sink is nil for other operators.
	Sink *SinkInfo `json:"sink,omitempty"`
}

// SinkInfo says where the output of a sink goes, and when it becomes visible.
type SinkInfo struct {
	Destination string `json:"destination,omitempty"`
	// Commits says that output becomes visible with checkpoints.
	Commits bool `json:"commits,omitempty"`
	// HeldUntil is when its oldest open file rolls; 0 for none.
	HeldUntil flow.Time `json:"held-until,omitempty"`
}

// InputProgress is how far a job with only bounded sources has read its input.
type InputProgress struct {
	// Done is the share that the slowest source has read, 0 to 1.
	Done float64 `json:"done"`
	// Left is the estimated time until all is read, in milliseconds; -1 while there is no estimate.
	Left int64 `json:"left"`
}

// Latency is the time from the sources to the slowest sink. A checkpoint barrier measures it, because it queues with the records. As with
// Flink's latency markers, the time that a window or a join keeps a record is not included. In a job of materialized tables it
// ends when the checkpoint is complete.
type Latency struct {
	Millis int64 `json:"millis"`
	// At is when the barrier left the sources.
	At flow.Time `json:"at"`
	// Committed is set if Millis counts from the last commit of a captured database, and is the time of that commit.
	Committed flow.Time `json:"committed,omitempty"`
}

const (
	// dominantShare is the part of a vertex's busy time from which one operator is named as the bottleneck.
	dominantShare = 0.6
	// quietAfter is for how many milliseconds an operator has emitted nothing before that is reported.
	quietAfter = flow.Time(10_000)
	// warmUp is for how many milliseconds a vertex runs before anything is concluded from missing output.
	warmUp = flow.Time(3000)
)

// blameOperator narrows a finding about a busy vertex down to the operator that takes the time.
func blameOperator(f *Finding, v *Vertex, busy float64) {
	at := slices.IndexFunc(v.Operators, func(o Operator) bool { return o.Share >= dominantShare })
	if at < 0 {
		return
	}
	o := &v.Operators[at]
	f.Subject = o.Name
	if len(v.Operators) > 1 {
		f.More = fmt.Sprintf("It takes %.0f%% of the time of its vertex. ", 100*o.Share) + f.More
	}
	if o.Sink == nil || o.Sink.Destination == "" {
		return
	}
	seconds, written := 0.0, 0.0
	for i := range v.Subtasks {
		if s := &v.Subtasks[i]; s.State == "RUNNING" {
			seconds, written = seconds+share(s.Busy)*o.Share, written+s.WrittenPerSecond
		}
	}
	f.Text = fmt.Sprintf("%s: it waits for %s.", isBottleneck, o.Sink.Destination)
	if written > 0 {
		f.Text = fmt.Sprintf("%s: writing to %s takes %s per record.", isBottleneck, o.Sink.Destination, shortText(seconds/written))
	}
	f.More = fmt.Sprintf("It is busy %.0f%% of the time. ", 100*busy*o.Share)
}

// runningSince is when the newest running subtask of a vertex started; 0 if none runs.
func runningSince(v *Vertex) (since flow.Time) {
	for i := range v.Subtasks {
		if s := &v.Subtasks[i]; s.State == "RUNNING" {
			since = max(since, s.Started)
		}
	}
	return since
}

// deadEnds lists the operators that have received records and emitted none for a while, upstream first. Those whose results wait for event
// time are left to eventTimeWaits.
func deadEnds(j *Job, waits []Wait, now flow.Time) (all []Finding) {
	g, pending := topologyOf(j), map[[2]string]bool{}
	for _, w := range waits {
		pending[[2]string{w.Vertex, w.Step}] = w.Next != nil
	}
	for i := range j.Vertices {
		v := &j.Vertices[i]
		since := runningSince(v)
		if since == 0 || now-since < warmUp {
			continue
		}
		for k, o := range v.Operators {
			due := pending[[2]string{v.ID, o.Name}]
			if o.Last || due || o.Received == 0 || o.Emitted != 0 && o.Received-o.Emitted < quietAfter || stillWorking(v) {
				continue
			}
			f := Finding{Kind: calm, Vertex: v.ID, Subject: o.Name, Since: max(since, o.Emitted), Page: "why"}
			verb, advice := deadEndWords(g, v, k)
			if f.Text = fmt.Sprintf("has %s records but emitted none since it started %s ago.", verb, spanText(int64(now-since))); o.Emitted != 0 {
				f.Text = fmt.Sprintf("has %s records but emitted none for %s.", verb, spanText(int64(now-o.Emitted)))
			}
			f.More = advice
			all = append(all, f)
		}
	}
	return all
}

// stillWorking reports whether a vertex waits for its outputs or for asynchronous calls, so that missing output says nothing.
func stillWorking(v *Vertex) bool { return loadOf(v).blocked >= limitShare }

// deadEndWords says how operator k of v gets its records, and what to check.
func deadEndWords(g *topology, v *Vertex, k int) (verb, advice string) {
	var inputs []string
	for _, from := range g.ordered(g.inputs[v.ID]) {
		sent := int64(0)
		for n := range from.Subtasks {
			sent += from.Subtasks[n].RecordsOut
		}
		inputs = append(inputs, fmt.Sprintf("%s from %s", units.Count(sent), from.Name))
	}
	switch {
	case k == 0 && len(inputs) == 0:
		return "read", "The filter that was pushed into the source drops them all: check the WHERE condition."
	case k == 0 && len(inputs) > 1:
		return "received", "Records sent so far: " + strings.Join(inputs, ", ") +
			". If it is a join, no records match: check its condition and keys."
	}
	return "received", "It drops them, or keeps them in state: check its condition, or when its window or timer fires."
}

// heldOutputs says for each sink that has been written to when that becomes visible, if it is not at once.
func heldOutputs(j *Job, now flow.Time) (all []Finding) {
	for i := range j.Vertices {
		v := &j.Vertices[i]
		for _, o := range v.Operators {
			if o.Sink == nil || !o.Sink.Commits || o.Received == 0 {
				continue
			}
			f := Finding{Kind: calm, Vertex: v.ID, Subject: o.Name, Page: "why", Text: "commits its output with each checkpoint."}
			if at := o.Sink.HeldUntil; at != 0 {
				if f.Text = "is writing a file that becomes visible with the next checkpoint."; at > now {
					f.Text = fmt.Sprintf("is writing a file that rolls in %s and becomes visible with the checkpoint after that.", spanText(int64(at-now)))
				}
				f.More = "To see output sooner, use files.RollAge or files.RollOnCheckpoint."
				if j.Config.Program == "sql" {
					f.More = "To see output sooner, lower the table option 'sink.rolling-policy.rollover-interval'."
				}
				all = slices.Insert(all, 0, f)
				continue
			}
			all = append(all, f)
		}
	}
	return all
}

// writes reports whether a sink has taken a record lately.
func writes(j *Job, now flow.Time) bool {
	return slices.ContainsFunc(j.Vertices, func(v Vertex) bool {
		return slices.ContainsFunc(v.Operators, func(o Operator) bool { return o.Last && o.Received != 0 && now-o.Received < quietAfter })
	})
}
