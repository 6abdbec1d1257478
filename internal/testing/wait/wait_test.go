package wait

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// probe records a failure in place of the test.
type probe struct {
	testing.TB
	failure string
}

func (p *probe) Fatalf(format string, args ...any) {
	p.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

type job chan struct{}

func (j job) Done() <-chan struct{} { return j }
func (job) Status() string          { return "FAILED" }

func TestWithinReturnsTheLastErrorAndRestsAfterSlowPolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		polls := 0
		err := Within(10*time.Second, func() error {
			polls++
			time.Sleep(time.Second)
			return fmt.Errorf("poll %d", polls)
		})
		if err == nil || err.Error() != "poll 6" {
			t.Error(err)
		}
	})
}

func TestWaiting(t *testing.T) {
	for _, c := range []struct {
		holdsAfter, endsAfter, takes time.Duration
		failure                      string
	}{
		{time.Second, time.Hour, time.Second, ""},
		{time.Second, time.Second, time.Second, ""},
		{time.Hour, time.Second, time.Second, "the job has ended while waiting until it holds: FAILED"},
		{time.Hour, time.Hour, Patience, "timed out waiting until it holds"},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, j, start, over := &probe{TB: t}, make(job), time.Now(), make(chan struct{})
			defer time.AfterFunc(c.endsAfter, func() { close(j) }).Stop()
			go func() {
				defer close(over)
				During(p, j, "it holds", func() bool { return time.Since(start) >= c.holdsAfter })
			}()
			<-over
			if took := time.Since(start); p.failure != c.failure || took < c.takes || took > c.takes+c.takes/19 {
				t.Errorf("%+v: after %v: %q", c, took, p.failure)
			}
		})
	}
}
