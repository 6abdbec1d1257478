package actors

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// ask requests a split, and again until the answer is there.
func (s *subtask) ask(request int64) {
	s.sendRequest(request)
	again := askAgain
	if s.more && !s.runner.Source().Wants() {
		again = askRarely
	}
	s.env.laterCoarse(s.self, s.life, again-timerSlack, func() {
		if s.answered < request && s.runner.Phase() == operators.Running {
			s.ask(request)
		}
	})
}

func (s *subtask) sendRequest(request int64) {
	s.env.send(s.job, requestSplits{
		Subtask: s.id, UID: s.graph.Vertices[s.id.Vertex].Steps[0].UID, Attempt: s.attempt(), Request: request,
		Watermark: s.runner.Watermark().Time,
	})
}

// reportWatermark tells the master the watermark again and again, until the reader asks for its next split.
func (s *subtask) reportWatermark(answered int64) {
	s.later(askAgain, func() {
		if s.request == answered && s.runner.Phase() == operators.Running {
			s.sendRequest(0)
			s.reportWatermark(answered)
		}
	})
}

// relayWatermark tells the watermark again and again to the masters of the sources that relay it: see operators.NewRelayedTimestamps. It
// speaks as one of their readers, which is of the same region and so of the same attempt.
func (s *subtask) relayWatermark() {
	if s.runner.Relays() == nil {
		return
	}
	s.later(askAgain, func() {
		w := s.runner.Watermark().Time
		if s.runner.Phase() != operators.Running || w == flow.MaxTime { // the other subtasks may still have input
			return
		}
		for _, v := range s.graph.Vertices {
			if uid := v.Steps[0].UID; slices.Contains(s.runner.Relays(), uid) && !v.Source.Bounded {
				reader := flow.SubtaskID{Vertex: v.ID, Index: s.id.Index * v.Parallelism / s.graph.Vertices[s.id.Vertex].Parallelism}
				s.env.send(s.job, requestSplits{Subtask: reader, UID: uid, Attempt: s.attempt(), Watermark: w})
			}
		}
		s.relayWatermark()
	})
}

// assign takes the answer to a request, or splits that were dealt out unasked.
func (s *subtask) assign(m assignSplits) {
	if m.Request == alignRequest {
		s.aligned(m.Watermark)
		return
	}
	if m.Request == awaitRequest {
		s.awaited(m)
		return
	}
	s.alignment.dealt = true
	if m.Request != 0 {
		if m.Request <= s.answered {
			return
		}
		if m.NoneYet {
			if s.runner.Phase() == operators.Running {
				s.runner.Source().NoneYet(flow.Watermark{Time: m.Watermark, Idle: m.Spare})
			}
			return
		}
		s.answered, s.asked, s.more = m.Request, false, m.More
		if m.Report {
			s.reportWatermark(m.Request)
		}
	}
	s.given.assigned(m)
	if err := s.runner.Source().Assign(m.Splits, m.NoMore); err != nil {
		s.Fail(err)
	}
	s.pollAt = flow.MinTime
}
