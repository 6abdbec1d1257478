package iceberg

import (
	"bytes"
	"time"
)

// This file holds checkpoints back while commits are slower than they are. The changes of the delayed checkpoints then become one commit,
// where they would otherwise queue without bound.
//
// The gatherer queues the commit of each checkpoint (enqueue), and removes it when it has succeeded (Committed). A checkpoint that finds
// two or more commits in the queue waits for all but the last of them (Settle).

// commitPatience is the longest that a checkpoint waits for a commit. It is far below the default timeout of checkpoints, because a
// compaction may rightly take longer, and the commits of aborted checkpoints cannot begin before a later one completes.
const commitPatience = 30 * time.Second

// queuedCommit is the commit of one checkpoint of this attempt.
type queuedCommit struct {
	first   []byte // of its committables
	done    chan struct{}
	awaited bool
}

// enqueue notes the committables of a checkpoint, and whether that must wait. One commit may run while the next is prepared.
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

// Settle implements connectors.Settler.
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
