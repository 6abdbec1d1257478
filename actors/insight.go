package actors

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Insight is what a subtask reports beside its Reading. It travels as JSON, so it may gain fields without a change of Protocol.
type Insight struct {
	// Written counts the records that its sinks have taken, over all attempts.
	Written          int64   `json:"w,omitempty"`
	WrittenPerSecond float64 `json:"wps,omitempty"`
	// Steps has one entry for each operator; none in a process without Tracing.
	Steps []operators.StepInsight `json:"steps,omitempty"`
	// Input is nil but for bounded sources.
	Input *operators.InputLeft `json:"input,omitempty"`
	// Deliveries has those that are not empty, by step. Unlike Steps, they are current while the subtask is blocked or has failed.
	Deliveries map[int]operators.DeliveryReading `json:"deliveries,omitempty"`
	// CostlyKeys has the keys that operators have reported, by step. Like Deliveries, they are current.
	CostlyKeys map[int]*operators.CostlyKey `json:"costly,omitempty"`
	// Usage is zero in programs that were built with release 0.5.
	Usage SubtaskUsage `json:"usage,omitzero"`
}

// insightStep marks the entry of Reading.Waits whose Kind has the Insight on the wire. Readers that do not know it
// skip it, because no chain has such a step.
const insightStep = math.MaxInt32

// maxSinkError is how many bytes of a sink's error each report has. The log has all of it.
const maxSinkError = 1000

// stalledAfter is how long one call of an operator lasts before it counts as all of the subtask's time.
const stalledAfter = 2 * time.Second

func (s *SubtaskStats) insight() Insight {
	in := Insight{Written: s.pastWritten.Load() + s.written.Load(), Usage: s.usage()}
	for step, c := range s.steps {
		if r := c.Delivery.Read(); r != (operators.DeliveryReading{}) {
			if in.Deliveries == nil {
				in.Deliveries = map[int]operators.DeliveryReading{}
			}
			r.Error = shorten(r.Error, maxSinkError)
			in.Deliveries[step] = r
		}
		if k := c.CostlyKey.Load(); k != nil {
			if in.CostlyKeys == nil {
				in.CostlyKeys = map[int]*operators.CostlyKey{}
			}
			in.CostlyKeys[step] = k
		}
	}
	m, d := s.meter.Load(), s.details.Load()
	if m == nil || d == nil {
		return in
	}
	now := m.clock.Nanos()
	_, recent := s.writeRates.read(totals{at: now, out: in.Written})
	in.WrittenPerSecond, in.Steps, in.Input = recent.RecordsOut, d.steps, d.input
	if d.running == nil {
		return in
	}
	if step, since, ok := d.running(); ok && time.Duration(now-since) >= stalledAfter { // the subtask cannot say so itself
		in.Steps = slices.Clone(in.Steps)
		for i := range in.Steps {
			if in.Steps[i].Share = 0; i == step {
				in.Steps[i].Share = 1
			}
		}
	}
	return in
}

// feedRates gives the rate meters a sample, so that the first person who looks gets a rate too.
func (s *SubtaskStats) feedRates(now int64) {
	s.rates.read(totals{
		at: now, in: s.pastIn.Load() + s.in.Load(), out: s.pastOut.Load() + s.out.Load(), read: s.pastSourced.Load() + s.sourced.Load(),
		bytesIn: s.pastBytesIn.Load() + s.bytesIn.Load(), bytesOut: s.pastBytesOut.Load() + s.bytesOut.Load(),
	})
	s.writeRates.read(totals{at: now, out: s.pastWritten.Load() + s.written.Load()})
	s.readTurnRates(now)
}

// Insights are those of the subtasks that Read returns. A program that was built before there were any reports none.
func (s *Stats) Insights(job flow.JobID) map[flow.SubtaskID]Insight {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[flow.SubtaskID]Insight{}
	maps.Copy(all, s.foreignInsights[job])
	for id, st := range s.subtasks[job] {
		if flow.Attempt(st.attempt.Load()) >= s.foreign[job][id].Attempt {
			all[id] = st.insight()
		}
	}
	return all
}

// export is Read for another process: each Reading carries its Insight.
func (s *Stats) export(job flow.JobID) JobReadings {
	readings, insights := s.Read(job), s.Insights(job)
	for i := range readings {
		r := &readings[i]
		if text, err := json.Marshal(insights[r.Subtask]); err == nil && string(text) != "{}" { // it is only shown in the web UI
			r.Waits = append(slices.Clip(r.Waits), operators.Waits{Step: insightStep, Kind: string(text)})
		}
	}
	return JobReadings{job, readings}
}

// cutInsight undoes export.
func cutInsight(r Reading) (Reading, Insight) {
	var in Insight
	if last := len(r.Waits) - 1; last >= 0 && r.Waits[last].Step == insightStep {
		if json.Unmarshal([]byte(r.Waits[last].Kind), &in) != nil {
			in = Insight{}
		}
		r.Waits = r.Waits[:last:last]
	}
	return r, in
}
