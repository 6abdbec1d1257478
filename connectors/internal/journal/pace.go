package journal

import (
	"fmt"
	"sync"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/timeservice"
)

const (
	defaultBacklog  = 64 << 20
	defaultPatience = 10 * time.Second
	// A writer with a backlog waits after each pausesPerBacklog-th of one, and fails with maxBacklogs of them.
	pausesPerBacklog, maxBacklogs = 16, 128
)

// runningCommits has a *runningCommit for each attempt whose committer is at work. The engine gives a writer no way to its committer.
var runningCommits sync.Map

type runningCommit struct {
	written int64 // see commit
	ended   chan struct{}
}

// announceCommit tells the writer of an attempt that a commit is running, until end is called.
func announceCommit(attempt string, written int64) (end func()) {
	c := &runningCommit{written, make(chan struct{})}
	runningCommits.Store(attempt, c)
	return func() {
		runningCommits.CompareAndDelete(attempt, c)
		close(c.ended)
	}
}

// pacer is a writer's state of backpressure.
type pacer struct {
	clock    timeservice.Clock
	backlog  int64
	patience time.Duration
	waited   int64          // state.Written at the last wait
	warned   *runningCommit // the last that has outlasted a wait
}

// pace waits for the running commit if too many rows follow it (I5). The wait has a limit, because it also holds up checkpoints and
// the job's end, and a commit that rewrites a table may rightly take hours. No wait helps a commit whose checkpoint does not complete.
func (w *writer) pace() error {
	p, written := &w.pacer, w.state.Written
	if written-p.waited < p.backlog/pausesPerBacklog {
		return nil
	}
	found, _ := runningCommits.Load(w.id)
	running, ok := found.(*runningCommit)
	limit := maxBacklogs * p.backlog
	switch {
	case !ok && len(w.pending) > 0 && written-w.pending[0].written > limit:
		return connectors.Permanent(fmt.Errorf("more than %d MB of rows wait in %s, because checkpoints or their commits do not complete; "+
			"see why in the log, and resume from the last checkpoint", limit>>20, Table))
	case !ok || written-running.written <= p.backlog:
		return nil
	case written-max(running.written, w.state.Inherited) > limit: // without what an earlier submission has left, so that it can resume
		return connectors.Permanent(fmt.Errorf("more than %d MB of rows wait in %s, because %v is too slow or stuck; look for locks and "+
			"long statements there, and resume from the last checkpoint", limit>>20, Table, w.server))
	}
	p.waited = written
	late := make(chan struct{})
	defer p.clock.AfterFunc(p.patience, func() { close(late) }).Stop()
	select {
	case <-running.ended:
	case <-late:
		if p.warned != running {
			w.warn(fmt.Sprintf("the source is slowed, because %d MB of rows wait behind a long commit", (written-running.written)>>20))
		}
		p.warned = running
	}
	return nil
}
