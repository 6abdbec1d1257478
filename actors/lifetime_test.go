package actors

import (
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

func TestLifetime(t *testing.T) {
	clock, life, came := timeservice.NewManual(0), newLifetime(), 0
	life.after(clock, time.Second, func() { came++ })
	life.after(clock, time.Minute, func() { came++ })
	clock.Set(1_000)
	if came != 1 {
		t.Errorf("%d alarms after a second, want 1", came)
	}
	done := life.unless(func() { came++ })
	done()
	life.end()
	life.end()
	done()
	life.after(clock, time.Second, func() { came++ })
	clock.Set(100_000)
	if came != 2 {
		t.Errorf("%d calls, want those two from before the end", came)
	}
}

// An alarm that is far away must not keep what belongs to an actor that has ended.
func TestLifetimeLetsGo(t *testing.T) {
	life := newLifetime()
	hold := func() weak.Pointer[[1 << 20]byte] {
		state := new([1 << 20]byte)
		life.after(timeservice.Wall{}, time.Hour, func() { state[0]++ })
		return weak.Make(state)
	}
	held := hold()
	runtime.GC()
	if held.Value() == nil {
		t.Fatal("the alarm does not hold what it needs: the test shows nothing")
	}
	life.end()
	wait.Until(t, "the alarm of a life that is over frees its memory", func() bool {
		runtime.GC()
		return held.Value() == nil
	})
}
