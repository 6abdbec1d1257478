package leader

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/node/internal/proc"
)

// Admission keeps out nodes whose checkpoint store is not the cluster's, because they would break each job that gets a
// slot there. Each taskmanager leaves a mark in its store, and the leader looks for that mark in its own.
type Admission struct {
	*proc.Scope
	storage *proc.Storage
	nodeID  string
}

// NewAdmission returns the Admission of a node.
func NewAdmission(storage *proc.Storage, nodeID string) *Admission {
	return &Admission{Scope: storage.Scope, storage: storage, nodeID: nodeID}
}

// MembersDir has the marks, by the names of the members.
const MembersDir = "members"

const (
	// markAgain is after how long a mark that could not be written is tried again.
	markAgain = time.Second
	// renewMark is how often a node restores its mark, which a cluster of an earlier release in the same store deletes.
	renewMark = time.Minute
)

// Mark keeps the mark of this node in the store, in the background. The end of the process takes it away.
func (a *Admission) Mark() {
	if !a.Set.Roles.Has(cluster.TaskManager) {
		return
	}
	name := path.Join(MembersDir, a.Name)
	a.StartLoop(proc.Loop{Name: "store-mark", Run: func(ctx context.Context) { a.keepMark(ctx, name) }})
	a.Closing(func() { _ = a.storage.Store.Delete(name) }) // the next start, or the leader, removes what is left
}

func (a *Admission) keepMark(ctx context.Context, name string) {
	for first := true; ; {
		pause := renewMark
		if err := a.storage.Store.CreateIfAbsent(name, []byte(a.Name)); err != nil && !errors.Is(err, checkpoint.ErrExists) {
			if first {
				pause = markAgain
				a.Log.Warn("the checkpoint store cannot be written: this node offers "+
					"no slots to jobs", "store", a.Set.CheckpointDir, "error", err)
			}
		} else if first {
			first = false
			a.RemoveOwnOldMarks()
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// RemoveOwnOldMarks removes the marks of this node's earlier processes. They have ended, because this one has the data
// directory.
func (a *Admission) RemoveOwnOldMarks() {
	all, _ := a.storage.Store.List(MembersDir) // a mark that stays does no harm
	for _, i := range all {
		if name := path.Base(i.Name); name != a.Name && strings.Contains(name, cluster.NodeInName(a.nodeID)) {
			_ = a.storage.Store.Delete(i.Name) // a mark that stays does no harm
		}
	}
}

// Admit looks for the mark of a member: actors.Env.Admit.
func (a *Admission) Admit(member string) error {
	err := a.admitKeys(path.Join(MembersDir, member))
	if errors.Is(err, checkpoint.ErrNotFound) {
		return fmt.Errorf("its execution.checkpointing.dir is not the store that this cluster uses, %s on %s: set it to a location "+
			"shared by all nodes", a.Set.CheckpointDir, a.Name)
	}
	return err
}

// admitKeys refuses a member that does not encrypt as this node does. mark is the name of its mark in the store.
func (a *Admission) admitKeys(mark string) error {
	switch encrypted, err := checkpoint.IsEncrypted(a.storage.Store, mark); {
	case err != nil:
		return err
	case encrypted != (a.storage.Keys != nil):
		return fmt.Errorf("only one of it and the leader, %s, encrypts data at rest: give all nodes the same weir.encryption.*", a.Name)
	}
	f, err := a.storage.Store.Open(mark)
	if err != nil {
		return err
	}
	return f.Close()
}
