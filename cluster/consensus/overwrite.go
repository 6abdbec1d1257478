package consensus

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Raft assumes that no server forgets what it has acknowledged. One that starts with an older copy of its directory does,
// and can help to elect a leader that lacks committed entries. hashicorp/raft then replaces those entries on the other
// servers, but not their effects, so a server that has applied them would differ from the rest for good (I8).

// ErrOverwritten is wrapped by the error of a server that has applied entries which its leader does not have.
var ErrOverwritten = errors.New("the cluster has lost committed changes of its metadata")

// guardedLog stops the server instead of replacing entries that it has applied.
type guardedLog struct {
	raft.LogStore
	n *Node
}

// DeleteRange implements raft.LogStore. Compaction keeps the newest entries, so a range that includes them is a conflict.
func (g guardedLog) DeleteRange(from, to uint64) error {
	last, err := g.LastIndex()
	if err != nil {
		return err
	}
	if to < last {
		return g.LogStore.DeleteRange(from, to)
	}
	if !g.n.started.Load() {
		return errors.New("the server is still starting") // the leader tries again
	}
	if applied := g.n.raft.AppliedIndex(); from <= applied {
		err := fmt.Errorf("%w: the leader lacks entries %d to %d, which this node has applied. Another jobmanager was probably started "+
			"with an older copy of its data directory. Check that no recent job or table is missing. Then start this node again, and with "+
			"an empty data directory if this error repeats", ErrOverwritten, from, applied)
		g.n.breakOff(err)
		return err
	}
	return g.LogStore.DeleteRange(from, to)
}
