package timerwake

import (
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
)

func TestPrompt(t *testing.T) {
	now := int64(1)
	if In(now, time.Millisecond); next.Load() != 0 {
		t.Error("a timer was set before Start")
	}
	Start()
	Start()
	for n := range int64(3) {
		now += int64(time.Second)
		In(now, time.Millisecond)
		wait.Until(t, "the kernel's timer goes off", func() bool { return gone.Load() != n })
	}
	before := next.Load()
	if In(now, time.Minute); next.Load() != before {
		t.Error("it goes off for a timer that is far away")
	}
	now += int64(time.Second)
	In(now, longest)
	if In(now, longest/2); next.Load() != now+int64(longest/2) {
		t.Error("an earlier timer does not count")
	}
	if In(now, longest); next.Load() != now+int64(longest/2) {
		t.Error("a later timer counts")
	}
	if n := testing.AllocsPerRun(100, func() { now++; In(now, time.Millisecond) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
