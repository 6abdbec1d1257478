package bubble

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/internal/network"
)

// linger is the time that goroutines have to end after a test's cleanups. Proto.Actor, memberlist and Raft each leave
// some that only wait for a timer.
const linger = 10 * time.Second

// fabrics has the *fabric of each test that is in a bubble.
var fabrics sync.Map

// Test runs test in a bubble, in parallel with other tests. A goroutine that outlives it is a failure. Like any function
// in a bubble, test must not call t.Run or t.Parallel.
//
// The clock starts at the real time, so that it agrees with certificates and the modification times of files.
func Test(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	t.Parallel()
	Alone(t, test)
}

// Alone is Test without other tests beside it. It is for a test that computes for tens of seconds: a bubble never waits, so several of
// those leave the tests on the real clock too little of the process to meet their deadlines.
func Alone(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	now := time.Now().Round(0)
	var inner *testing.T
	synctest.Test(t, func(t *testing.T) {
		inner = t
		time.Sleep(time.Until(now))
		fabrics.Store(t, newFabric())
		t.Cleanup(func() {
			fabrics.Delete(t)
			time.Sleep(linger)
		})
		test(t)
	})
	if inner.Skipped() { // synctest reports a pass, after which the long tests would leave this one out
		t.SkipNow()
	}
}

// Run is t.Run for a subtest that has a bubble of its own.
func Run(t *testing.T, name string, test func(t *testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { Test(t, test) })
}

// Inside reports whether Test has started t.
func Inside(t testing.TB) bool {
	_, ok := fabrics.Load(t)
	return ok
}

// Network is a new Host if Test has started t, and otherwise the real network. It is for rigs that serve both kinds of
// tests.
func Network(t testing.TB) network.Network {
	f, ok := fabrics.Load(t)
	if !ok {
		return network.System{}
	}
	return &Host{fabric: f.(*fabric)}
}
