package actors

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// TestWorkersRunAll: every pass runs once, whoever schedules it, also from within passes.
func TestWorkersRunAll(t *testing.T) {
	ws := NewWorkers(timeservice.Wall{})
	const posters, each = 8, 2000
	var done sync.WaitGroup
	var ran [posters * each]atomic.Int32
	done.Add(2 * posters * each)
	for p := range posters {
		go func() {
			for i := range each {
				at, again := p*each+i, ws.For(p+i%3, 1)
				ws.For(p, flow.VertexID(i%2)).Schedule(func() {
					ran[at].Add(1)
					again.Schedule(func() { ran[at].Add(1); done.Done() })
					done.Done()
				})
			}
		}()
	}
	done.Wait()
	for i := range ran {
		if n := ran[i].Load(); n != 2 {
			t.Fatalf("pass %d ran %d times of 2", i, n)
		}
	}
	wait.Until(t, "all workers rest", func() bool { return ws.resting.Load() == int32(len(ws.all)) })
}

// TestWorkersStuck: what waits behind a pass that does not end runs all the same, on every worker.
func TestWorkersStuck(t *testing.T) {
	ws := NewWorkers(timeservice.Wall{})
	release, began := make(chan struct{}), make(chan struct{})
	for range 3 { // three times as many as there are workers
		for i := range ws.all {
			ws.For(i, 0).Schedule(func() { began <- struct{}{}; <-release })
		}
		for range ws.all {
			<-began
		}
	}
	ran := make(chan struct{})
	ws.For(0, 0).Schedule(func() { ran <- struct{}{} })
	<-ran
	close(release)
	ws.For(0, 0).Schedule(func() { ran <- struct{}{} })
	<-ran
}

// TestWorkersGoexit: a function of the user's may end its goroutine.
func TestWorkersGoexit(t *testing.T) {
	ws := NewWorkers(timeservice.Wall{})
	ran := make(chan struct{})
	for i := range ws.all {
		ws.For(i, 0).Schedule(runtime.Goexit)
		ws.For(i, 0).Schedule(func() { ran <- struct{}{} })
	}
	for range ws.all {
		<-ran
	}
}

// TestWorkersHome: while the others are busy, what has one home runs there in order.
func TestWorkersHome(t *testing.T) {
	ws := NewWorkers(timeservice.Wall{})
	busy, release := make(chan struct{}), make(chan struct{})
	for i := range ws.all[1:] {
		ws.For(i+1, 0).Schedule(func() { busy <- struct{}{}; <-release })
		<-busy
	}
	ran := make(chan int, 100)
	for n := range 100 {
		ws.For(0, 0).Schedule(func() { ran <- n })
	}
	for n := range 100 {
		if got := <-ran; got != n {
			t.Fatalf("pass %d ran as number %d", got, n)
		}
	}
	close(release)
}
