package node

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster"
)

// A node whose checkpoint store is another one than that of the rest would break each job that gets a slot there. So each taskmanager leaves
// a mark in its store, and the leader looks for it in its own before it counts on the slots.

// membersDir has the marks, by the names of the members.
const membersDir = "members"

// markAgain is after how long a mark that could not be written is tried again.
const markAgain = time.Second

// mark leaves the mark of this node, in the background. The end of the process takes it away.
func (p *process) mark() {
	if !p.set.Roles.Has(cluster.TaskManager) {
		return
	}
	name := path.Join(membersDir, p.name)
	done := make(chan struct{})
	go func() { // ends when the mark is there, or with the process
		defer close(done)
		for {
			err := p.store.CreateIfAbsent(name, []byte(p.name))
			if err == nil || errors.Is(err, checkpoint.ErrExists) {
				return
			}
			p.log.Warn("the checkpoint store cannot be written: this node offers "+
				"no slots to jobs", "store", p.set.CheckpointDir, "error", err)
			select {
			case <-time.After(markAgain):
			case <-p.ctx.Done():
				return
			}
		}
	}()
	p.closing(func() {
		<-done
		_ = p.store.Delete(name) // the leader sweeps up what is left
	})
}

// admit looks for the mark of a member: actors.Env.Admit.
func (p *process) admit(member string) error {
	err := p.admitKeys(path.Join(membersDir, member))
	if errors.Is(err, checkpoint.ErrNotFound) {
		return fmt.Errorf("its execution.checkpointing.dir is not the store that this cluster uses, %s on %s: set it to a location "+
			"shared by all nodes", p.set.CheckpointDir, p.name)
	}
	return err
}

// sweepMarks removes the marks of members that are gone.
func (p *process) sweepMarks() {
	all, err := p.store.List(membersDir)
	if err != nil || p.gossip == nil {
		return
	}
	live := p.gossip.Members()
	for _, i := range all {
		if !slices.ContainsFunc(live, func(m cluster.Member) bool { return m.Name == path.Base(i.Name) }) {
			_ = p.store.Delete(i.Name) // the next sweep tries again
		}
	}
}

// workingDir is where this process was started; "" if that is not known any more.
func workingDir() string {
	dir, err := os.Getwd()
	if err != nil {
		return ""
	}
	return dir
}
