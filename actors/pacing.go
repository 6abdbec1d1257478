package actors

import (
	"sync"
	"time"

	"github.com/weirstream/weir/flow"
)

// This file paces flushes. A flush ships a frame on each channel that has anything, so the frames of an exchange would grow with the
// square of the parallelism, while their rows become fewer. Subtasks that work off a backlog may therefore spend only a small share of
// their process's cores on such frames. Other subtasks wait only for waves (waves.go). Full batches, barriers and the end of
// input never wait.
//
// A source has a backlog if it does not run out of input for a while. It says so on its channels, and its consumers pass that on.

const (
	// pacedChannels is the number of output channels from which on a subtask's flushes are paced.
	pacedChannels = 5
	// flushedFrameTime is the time of one core in which a flush may ship one frame: some thirty times what the frame costs. A subtask with
	// fewer than fullPriceChannels is charged less in proportion, because its frames cannot become so many.
	flushedFrameTime, fullPriceChannels = time.Millisecond, 32
	// paidFrameRows is how many rows make a frame worth its cost.
	paidFrameRows = 256
	// flushBurst is how far a process may run ahead of its share.
	flushBurst = 50 * time.Millisecond
	// maxFlushPause is the longest time between two flushes. It equals Flink's default buffer timeout.
	maxFlushPause = 100 * time.Millisecond
	// watermarkPauses is for how many pauses a channel without rows waits for its watermark. After an aggregation most channels have none.
	watermarkPauses = 5
	// behindAfter is how long, in nanoseconds, a source must have had input without a break to be behind.
	behindAfter = int64(50 * time.Millisecond)
	// behindFor is how long, in nanoseconds, a subtask stays behind after the last sign of a backlog. It outlasts a producer's pause.
	behindFor = int64(2 * maxFlushPause)
)

// flushBudget is the account of a process's flushes.
type flushBudget struct {
	cores int

	mu    sync.Mutex
	spent time.Duration // the reading of the clock up to which the share is used up
}

// charge notes the frames of a flush, and returns how long its subtask, which has so many channels, must wait before the next one.
func (b *flushBudget) charge(now time.Duration, frames int64, channels int) time.Duration {
	price := flushedFrameTime * time.Duration(min(channels, fullPriceChannels)) / time.Duration(fullPriceChannels*b.cores)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.spent = min(max(b.spent, now-flushBurst)+time.Duration(frames)*price, now+maxFlushPause)
	return max(0, b.spent-now)
}

// pacing is the state of one subtask.
type pacing struct {
	until int64 // Clock.Nanos before which it does not flush
	rows  int64 // sent up to the last paced flush
	armed bool  // a timer will end the pause
	// watermarksAt is until for the channels that have only a new watermark.
	watermarksAt int64

	polling      bool  // its source has more input at once
	pollingSince int64 // 0 while it has not
	told         bool  // this turn's frame is from a producer that is behind
	behindUntil  int64
}

// received notes the frame of this turn.
func (p *pacing) received(f *flow.Frame) {
	o, ok := f.Origin.(BacklogOrigin)
	p.told = ok && o.Behind()
}

// endTurn reports whether the subtask is behind.
func (p *pacing) endTurn(now int64) bool {
	if !p.polling {
		p.pollingSince = 0
	} else if p.pollingSince == 0 {
		p.pollingSince = now
	}
	if p.told || p.pollsWithoutBreak(now) {
		p.behindUntil = now + behindFor
	}
	p.told = false
	return now < p.behindUntil
}

func (p *pacing) pollsWithoutBreak(now int64) bool {
	return p.polling && now-p.pollingSince >= behindAfter
}

// isBehind is the result of endTurn for the middle of a turn. Under backpressure, the previous one may have ended long ago.
func (p *pacing) isBehind(now int64) bool { return now < p.behindUntil || p.pollsWithoutBreak(now) }

// paced calls flush unless the subtask must pause. It reports whether that has left nothing to ship.
func (s *subtask) paced(flush func()) bool {
	if s.env.Workers == nil || len(s.outbox.channels) < pacedChannels || !s.outbox.behind.Load() {
		flush()
		return true
	}
	p, now, before := &s.pacing, s.env.Clock.Nanos(), s.outbox.shipped
	if now < p.until {
		return false
	}
	holds := now < p.watermarksAt
	s.runner.HoldWatermarks(holds)
	flush()
	s.runner.HoldWatermarks(false)
	if frames := s.outbox.shipped - before; frames > 0 {
		_, rows := s.runner.Records()
		if frames -= (rows - p.rows) / paidFrameRows; frames > 0 {
			p.until = now + int64(s.env.Workers.flushes.charge(time.Duration(now), frames, len(s.outbox.channels)))
		}
		p.rows = rows
	}
	if !holds {
		p.watermarksAt = now + watermarkPauses*max(0, p.until-now)
	}
	return !holds
}

// retryAfter returns when to try again after paced has left something to ship. Rows that come meanwhile may wait for the same timer.
func (p *pacing) retryAfter(now int64) time.Duration {
	if now < p.until {
		return time.Duration(p.until - now)
	}
	return min(time.Duration(max(0, p.watermarksAt-now)), maxFlushPause)
}

// idle is for a subtask that has run out of input. If it may not flush yet, a timer gives it another turn, which ends here again.
func (s *subtask) idle() {
	s.waves.busySince = 0
	switch p := &s.pacing; {
	case s.awaitsWave():
		s.keepForWave()
	case s.paced(s.runner.Idle):
		s.endWave()
	case s.runner.Rest() && !p.armed:
		p.armed = true
		s.later(p.retryAfter(s.env.Clock.Nanos()), func() { p.armed = false })
	}
	s.publish()
}
