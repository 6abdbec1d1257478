package actors

import (
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
)

func TestFlushesPauseOnlyBeyondTheBudget(t *testing.T) {
	b, now := flushBudget{cores: 2}, time.Hour
	for range 100 {
		if now += 20 * time.Millisecond; b.charge(now, 32, 32) != 0 {
			t.Fatal("a flush within the budget is followed by a pause")
		}
	}
	flushes := 0
	for end := now + 16*time.Second; now < end; flushes++ {
		now += time.Microsecond + b.charge(now, 32, 32)
	}
	if flushes < 1000 || flushes > 1010 {
		t.Errorf("%d flushes of 32 frames in 16 s on two cores, want about 1,000", flushes)
	}
	if pause := b.charge(now, 100_000, 32); pause != maxFlushPause {
		t.Errorf("the pause after a huge flush is %v", pause)
	}
}

func TestOnlyABacklogMakesASubtaskBehind(t *testing.T) {
	const ms = int64(time.Millisecond)
	var source, consumer pacing
	out, now := newOutbox(func() {}, nil), int64(time.Hour)
	frame := &flow.Frame{Origin: out.connect(nil, 0)}
	// run has the source run out of input every so many milliseconds.
	run := func(every int) (behind int) {
		for i := range 1000 {
			now += ms
			source.polling = (i+1)%every != 0
			out.behind.Store(source.endTurn(now))
			if consumer.received(frame); consumer.endTurn(now) {
				behind++
			}
		}
		return behind
	}
	if n := run(40); n != 0 {
		t.Errorf("a source that keeps up puts its consumer behind for %d ms", n)
	}
	if n := run(1000); n != 950 {
		t.Errorf("a backlog of 1,000 ms puts the consumer behind for %d ms", n)
	}
	if n := run(40); n > int(2*behindFor/ms) {
		t.Errorf("the consumer stays behind for %d ms after the backlog", n)
	}
}
