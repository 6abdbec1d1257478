package heapgoal

import (
	"fmt"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
)

func TestHugePagesFollowTheLoad(t *testing.T) {
	var got string
	now := time.Unix(0, 0)
	p := hugePages{last: now, advise: func(huge bool) { got = fmt.Sprint(huge) }}
	for _, step := range []struct {
		name     string
		after    time.Duration
		mb       uint64
		budgeted bool
		want     string
	}{
		{"small", time.Second, 10, false, ""},
		{"at once near the limit", time.Second, 900, false, "false"},
		{"still near it", time.Second, 900, false, ""},
		{"busy", time.Second, 100, false, "true"},
		{"unchanged", time.Second, 100, false, ""},
		{"grown", time.Second, 200, false, "true"},
		{"idle", 2 * time.Minute, 200, false, "false"},
		{"busy again", time.Second, 200, false, "true"},
		{"under a budget", time.Second, 200, true, "false"},
		{"budget released", time.Second, 200, false, "true"},
		{"near the limit", time.Second, 900, false, "false"},
	} {
		got, now = "", now.Add(step.after)
		if p.collected(now, step.mb<<20, 1000<<20, step.budgeted); got != step.want {
			t.Errorf("%s: advice %q, want %q", step.name, got, step.want)
		}
	}
}

func TestRegionAround(t *testing.T) {
	const maps = `1000-2000 rw-p 0 fd:00 7 /bin/weir
2000-3000 rw-p 0 00:00 0
5000-6000 rw-p 0 00:00 0
6000-8000 rw-p 0 00:00 0 [anon: Go: heap]
8000-9000 ---p 0 00:00 0
9000-a000 rw-p 0 00:00 0
`
	for address, want := range map[uintptr][2]uintptr{0x5001: {0x5000, 0x8000}, 0x7000: {0x5000, 0x8000}, 0x1001: {}, 0x8001: {}} {
		if from, to := regionAround(maps, address); [2]uintptr{from, to} != want {
			t.Errorf("%x: got %x-%x, want %x", address, from, to, want)
		}
	}
}

func TestCollapserRestsUntilTheNextCollection(t *testing.T) {
	const passes = 9
	for answer, pages := range map[error]int64{nil: floor/hugePage - 1, syscall.EAGAIN: floor/hugePage - 1, syscall.ENOMEM: 1} {
		synctest.Test(t, func(t *testing.T) {
			var calls atomic.Int64
			c := &collapser{
				heap:      func() (from, to uintptr) { return 1, floor + 1 },
				collapse:  func(uintptr) error { calls.Add(1); return answer },
				collected: make(chan struct{}, 1),
				cpuTime:   cpuAt(1),
			}
			go c.run()
			defer close(c.collected)
			for range 2 {
				c.wake()
				wait.Elapse(time.Hour) // far beyond the last pass
				if got := calls.Swap(0); got != passes*pages {
					t.Errorf("%d calls that return %v, want %d", got, answer, passes*pages)
				}
			}
		})
	}
}

func cpuAt(cores float64) func() time.Duration {
	start := time.Now()
	return func() time.Duration { return time.Duration(cores * float64(time.Since(start))) }
}

func TestCollapserSparesAMostlyIdleProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &collapser{
			heap:      func() (from, to uintptr) { return 1, floor + 1 },
			collapse:  func(uintptr) error { t.Error("a page is collapsed"); return syscall.ENOMEM },
			collected: make(chan struct{}, 1),
			cpuTime:   cpuAt(0.1),
		}
		go c.run()
		defer close(c.collected)
		c.wake()
		wait.Elapse(time.Hour) // far beyond the last pass
	})
}
