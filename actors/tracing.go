package actors

import (
	"math/rand/v2"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/metrics/spancontext"
	"github.com/weirstream/weir/operators"
)

// Tracing is who follows single records through a process. Subtasks call it from their goroutines: it must not block.
type Tracing interface {
	// Sampling says which records the sources of a job begin to follow. It is asked once a poll.
	Sampling(job flow.JobID) operators.Sampling
	// Report takes a step of a record's way that is over.
	Report(flow.Span)
	// Wall is the time in nanoseconds since 1970.
	Wall() int64
}

// Sampler is a Tracing that also samples the records on edges.
type Sampler interface {
	// Sample is operators.Tracer.Sample for one subtask.
	Sample(job flow.JobID, at flow.SubtaskID, input int) func(text string)
}

// tracer is what the subtask's operators have of it.
func (s *subtask) tracer() *operators.Tracer {
	t := s.env.Tracing
	if t == nil {
		return nil
	}
	var sample func(input int) func(string)
	if sampler, ok := t.(Sampler); ok {
		sample = func(input int) func(string) { return sampler.Sample(s.jobID, s.id, input) }
	}
	return &operators.Tracer{
		Wall: t.Wall, Random: rand.Uint64, Report: t.Report, Wanted: func() operators.Sampling { return t.Sampling(s.jobID) },
		WithSpan: spancontext.With, Sample: sample,
		About: flow.Span{Job: s.jobID, Vertex: s.id.Vertex, Subtask: s.id.Index, Place: s.self.Address},
	}
}
