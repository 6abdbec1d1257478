package jars

import (
	"errors"
	"strconv"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// source is a chain whose head is a source. It implements operators.SourceHead, but has none of Weir's splits: Flink's
// come as events from the coordinator, and are operator state.
type source struct {
	*chain
	read  int64
	needs operators.ReaderNeeds
}

func newSource(p *plan, index int) *source {
	s := &source{chain: newChain(p, index)}
	s.woken = func() { s.ctx.Wake() }
	return s
}

func (s *source) Poll(most int) (next flow.Time, ended bool) {
	s.ready()
	reply := s.call(s.request.begin(opPoll).int32(most))
	outcome := reply.int8()
	s.read = reply.int64()
	if s.must(reply.err); outcome == pollMore {
		return flow.MinTime, false
	}
	return flow.MaxTime, outcome == pollEnded
}

// Positions has one split with a checksum of the source's state, by which the master sees whether the job advances.
func (s *source) Positions(flow.CheckpointID) operators.Positions {
	return operators.Positions{Splits: []connectors.Split{{ID: strconv.Itoa(s.ctx.Subtask), State: s.position, Watermark: flow.MinTime}}}
}

func (s *source) Assign([]connectors.Split, bool) error { return errCoordinated }
func (s *source) Wants() bool                           { return false }
func (s *source) NoneYet(flow.Watermark)                {}
func (s *source) Splits() []operators.SplitView         { return nil }
func (s *source) Needs() *operators.ReaderNeeds         { return &s.needs }
func (s *source) Read() int64                           { return s.read }

var errCoordinated = errors.New("the source of a jar gets its splits from the job's coordinator")
