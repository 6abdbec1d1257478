package workpool

import (
	"runtime"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
)

func TestCPUTimeOfALongTurn(t *testing.T) {
	const ms = int64(time.Millisecond)
	for name, c := range map[string]struct {
		turn func(f *fakeThreads, other *stopwatch)
		want int64
	}{
		"computes": {func(f *fakeThreads, _ *stopwatch) { f.cpu[0].Add(30 * ms) }, 30 * ms},
		"blocks, and another turn takes its thread": {func(f *fakeThreads, other *stopwatch) {
			f.cpu[0].Add(ms)
			other.begin(ms)
			f.cpu[0].Add(40 * ms)
		}, ms},
		"blocks, and wakes on a busy thread": {func(f *fakeThreads, _ *stopwatch) {
			f.cpu[0].Add(ms)
			f.cpu[1].Add(40 * ms)
			f.on.Store(1)
		}, ms},
		"computes, blocks, and wakes on a busy thread": {func(f *fakeThreads, _ *stopwatch) {
			f.cpu[0].Add(2 * ms)
			f.cpu[1].Add(1000 * ms)
			f.on.Store(1)
		}, 6 * ms},
		"is preempted, and continues on another thread": {func(f *fakeThreads, _ *stopwatch) {
			f.cpu[0].Add(10 * ms)
			f.on.Store(1)
			f.cpu[1].Add(20 * ms)
		}, 30 * ms},
	} {
		f := new(fakeThreads)
		all := &threads{clock: f}
		all.byID.Store(1, &thread{id: 1})
		watch := all.stopwatch()
		watch.begin(0)
		c.turn(f, all.stopwatch())
		if got := watch.end(0, 50*ms); got != c.want {
			t.Errorf("a turn that %s: %d ns, want %d", name, got, c.want)
		}
	}
}

func TestClockOfARealThread(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has one")
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	clock := systemThreads()
	before := clock.nanos(clock.current())
	wait.Until(t, "the thread's clock advances", func() bool { return clock.nanos(clock.current()) > before })
}
