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
	// polled says that Poll has not returned outcome yet, and stale that the source was woken since it was asked.
	polled, stale bool
	outcome       int
	onPolled      func(*body) // made once
}

func newSource(p *plan, index int) *source {
	s := &source{chain: newChain(p, index)}
	s.woken = func() { s.stale = true; s.ctx.Wake() }
	s.onPolled = func(reply *body) { s.polled, s.outcome, s.read = true, reply.int8(), reply.int64() }
	return s
}

func (s *source) Poll(most int) (next flow.Time, ended bool) {
	s.ready()
	if !s.polled && !s.busy() {
		s.stale = false
		s.call(s.request.begin(opPoll).int32(most), s.onPolled)
	}
	again := !s.polled || s.outcome == pollMore || s.outcome == pollIdle && s.stale
	s.polled = false
	if again {
		return flow.MinTime, false
	}
	return flow.MaxTime, s.outcome == pollEnded
}

// CoordinatorEvent implements operators.Coordinated. The event may bring splits.
func (s *source) CoordinatorEvent(event []byte) {
	s.stale = true
	s.chain.CoordinatorEvent(event)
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
