package observe

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/web"
)

// Limits of the samples of edges in one process. A sample ends searchTime after the last request for it.
const (
	maxSamples     = 16 // at a time
	sampleLength   = 20 // the newest records of each
	sampleInterval = 250 * time.Millisecond
)

// edgeSamples keeps some records of the inputs that somebody is watching. They go to no collector.
type edgeSamples struct {
	active  atomic.Bool // byInput is not empty
	guard   sync.Mutex  // of byInput and its values
	byInput map[sampledInput]*edgeSample
}

type sampledInput struct {
	job    flow.JobID
	vertex flow.VertexID
	input  int
}

type edgeSample struct {
	due, until time.Time
	records    []web.Span
}

// Sample implements actors.Sampler. While nobody watches, it is one atomic load.
func (e *edgeSamples) Sample(job flow.JobID, at flow.SubtaskID, input int) func(text string) {
	if !e.active.Load() {
		return nil
	}
	e.guard.Lock()
	defer e.guard.Unlock()
	now := time.Now()
	e.endUnwatched(now)
	s := e.byInput[sampledInput{job, at.Vertex, input}]
	if s == nil || now.Before(s.due) {
		return nil
	}
	s.due = now.Add(sampleInterval)
	return func(text string) {
		record := web.Span{Start: now.UnixMicro(), End: now.UnixMicro(), In: secret.ScrubKnown(text)}
		record.Job, record.Vertex, record.Subtask = string(job), VertexID(at.Vertex), at.Index
		e.guard.Lock()
		defer e.guard.Unlock()
		s.records = append(s.records[max(0, len(s.records)+1-sampleLength):], record)
	}
}

// endUnwatched is called with guard held.
func (e *edgeSamples) endUnwatched(now time.Time) {
	maps.DeleteFunc(e.byInput, func(_ sampledInput, s *edgeSample) bool { return now.After(s.until) })
	e.active.Store(len(e.byInput) > 0)
}

// watch begins or prolongs a sample, and returns its records so far.
func (e *edgeSamples) watch(q web.TraceQuery) ([]web.Span, error) {
	key := sampledInput{job: flow.JobID(q.Job)}
	if _, err := fmt.Sscanf(q.Sample+"\n", "%d.%d\n", &key.vertex, &key.input); err != nil {
		return nil, web.Invalidf("sample=%.64q: write a vertex and one of its inputs, such as 2.0", q.Sample)
	}
	e.guard.Lock()
	defer e.guard.Unlock()
	now := time.Now()
	e.endUnwatched(now)
	if e.byInput[key] == nil && len(e.byInput) == maxSamples {
		return nil, web.Conflictf("%d edges are already being sampled, which is the limit: retry in a few seconds", maxSamples)
	}
	if e.byInput == nil {
		e.byInput = map[sampledInput]*edgeSample{}
	}
	s := cmp.Or(e.byInput[key], new(edgeSample))
	e.byInput[key], s.until = s, now.Add(searchTime)
	e.active.Store(true)
	return slices.Clone(s.records), nil
}
