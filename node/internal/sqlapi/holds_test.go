package sqlapi

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
)

func TestReadsShareOneHold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		holds := readHolds{all: map[string]*readHold{}}
		var held atomic.Int32
		read := func() (done func()) {
			done, _ = holds.use("job/chk-1", func() (func(), error) { held.Add(1); return func() { held.Add(-1) }, nil })
			return done
		}
		expect := func(after time.Duration, want int32) {
			t.Helper()
			wait.Elapse(after) // in virtual time
			if got := held.Load(); got != want {
				t.Fatalf("%d holds, want %d", got, want)
			}
		}
		long := read()
		read()()
		holds.releaseJob("job")
		expect(time.Minute+time.Second, 1)
		long()
		expect(holdTime-time.Second, 1)
		expect(2*time.Second, 0)
		read()()
		holds.releaseJob("job")
		expect(0, 0)
		expect(time.Minute, 0)
	})
}
