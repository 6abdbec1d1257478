package iceberg

import (
	"bytes"
	"time"
)

// This file delays checkpoints while commits take longer than the checkpoint interval. The changes of a delayed
// checkpoint and of those that would have followed then become one commit. Otherwise the commits would queue without
// bound.
//
// The gatherer queues the commit of each checkpoint (enqueue), and removes it when it has succeeded (Committed). A
// checkpoint that finds two or more commits in the queue waits for all but the last of them (Settle). For example, if
// the commits of checkpoints 1 and 2 are still queued, checkpoint 3 is not acknowledged until the first has succeeded,
// or commitPatience has passed.

// commitPatience is the longest that a checkpoint waits for a commit. It is far below the default timeout of checkpoints, because a
// compaction may rightly take longer, and the commits of aborted checkpoints cannot begin before a later one completes.
const commitPatience = 30 * time.Second

// queuedCommit is the commit of one checkpoint of this attempt.
type queuedCommit struct {
	first   []byte        // the first of its committables, by which Committed recognizes it
	done    chan struct{} // closed when it has succeeded, or the gatherer is closed
	awaited bool          // a checkpoint has been told to wait while this commit was the oldest
}

// enqueue queues the commit of a checkpoint's committables. It sets g.await to the channel that this checkpoint must
// wait for, or to nil. The newest commit in the queue is not waited for, so that one commit may run while the next is
// prepared. Only the sink of a pipeline is paced, and not an IndexedSink (g.only).
func (g *gatherer) enqueue(committables [][]byte, last bool) {
	g.await = nil
	if len(committables) == 0 || g.only.Name != "" {
		return
	}
	if n := len(g.queue); n > 1 && !last && !g.queue[0].awaited { // a commit that has outlasted one wait delays no other checkpoint
		g.queue[0].awaited, g.await = true, g.queue[n-2].done
	}
	g.queue = append(g.queue, &queuedCommit{first: committables[0], done: make(chan struct{})})
}

// Settle implements connectors.Settler. Its function waits for the commit that enqueue has chosen, for at most
// commitPatience.
func (g *gatherer) Settle() func() error {
	done := g.await
	if done == nil {
		return nil
	}
	return func() error {
		late := make(chan struct{})
		defer g.clock.AfterFunc(commitPatience, func() { close(late) }).Stop()
		select {
		case <-done:
		case <-late:
		}
		return nil
	}
}

// Committed implements connectors.CommitHearer.
func (g *gatherer) Committed(committables [][]byte) {
	for _, c := range committables {
		if len(g.queue) > 0 && bytes.Equal(g.queue[0].first, c) { // the first ones may be postponed, or those of an earlier attempt
			close(g.queue[0].done)
			g.queue = g.queue[1:]
		}
	}
}

func (g *gatherer) Close() error {
	for _, c := range g.queue {
		close(c.done)
	}
	g.queue = nil
	return nil
}
