package iceberg

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/timeservice"
)

func TestCheckpointsWaitForSlowCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gatherer{clock: timeservice.Wall{}}
		commit := func(n byte) [][]byte { return [][]byte{{n}} }
		// waits prepares checkpoint n, and returns how long it is held back if something happens after a second.
		waits := func(n byte, meanwhile func()) time.Duration {
			g.enqueue(commit(n), false)
			wait, start := g.Settle(), time.Now()
			if wait != nil {
				defer time.AfterFunc(time.Second, meanwhile).Stop()
				check(t, wait())
				synctest.Wait()
			}
			return time.Since(start)
		}
		for i, c := range []struct {
			meanwhile func()
			want      time.Duration
		}{
			{nil, 0}, {nil, 0}, {func() { g.Committed(commit(0)) }, time.Second},
			{func() { g.Committed(commit(99)) }, commitPatience}, {nil, 0},
		} {
			if got := waits(byte(i), c.meanwhile); got != c.want {
				t.Errorf("checkpoint %d waits %v, and not %v", i, got, c.want)
			}
		}
		g.Committed(commit(1))
		if got := waits(5, func() { g.Close() }); got != time.Second {
			t.Errorf("Close ends the wait after %v", got)
		}
	})
}
