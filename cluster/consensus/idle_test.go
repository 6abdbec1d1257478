package consensus

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

type countingClock struct {
	timeservice.Wall
	timers atomic.Int64
}

func (c *countingClock) AfterFunc(d time.Duration, f func()) timeservice.Alarm {
	c.timers.Add(1)
	return c.Wall.AfterFunc(d, f)
}

func TestAnIdleLeaderSetsFewTimers(t *testing.T) { bubble.Test(t, testAnIdleLeaderSetsFewTimers) }

func testAnIdleLeaderSetsFewTimers(t *testing.T) {
	cfg, clock := config(t, "a", 1), new(countingClock)
	cfg.Clock = clock
	s := start(t, cfg)
	acquaint(s)
	leader(t, s)
	before := clock.timers.Load()
	wait.Elapse(10 * time.Second) // nothing happens
	if n := clock.timers.Load() - before; n > 50 {
		t.Errorf("%d timers in 10 s", n)
	}
}
