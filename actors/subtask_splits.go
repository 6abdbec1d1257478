package actors

import (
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
	s.later(again, func() {
		if s.answered < request && s.runner.Phase() == operators.Running {
			s.ask(request)
		}
	})
}

func (s *subtask) sendRequest(request int64) {
	s.env.send(s.job, requestSplits{
		Subtask: s.id, UID: s.graph.Vertices[s.id.Vertex].Steps[0].UID, Attempt: s.deploy.Attempt, Request: request, Watermark: s.runner.Watermark().Time,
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

// assign takes the answer to a request, or splits that were dealt out unasked.
func (s *subtask) assign(m assignSplits) {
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
	if err := s.runner.Source().Assign(m.Splits, m.NoMore); err != nil {
		s.Fail(err)
	}
	s.pollAt = flow.MinTime
}
