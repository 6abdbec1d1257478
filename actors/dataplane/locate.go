package dataplane

import (
	"errors"
	"fmt"
	"time"
)

// A leader may deploy a job to a member that has just joined, before gossip has told every other member of it. So a link to a Peer
// without an address waits for one, for at most Limits.HelloTimeout.

// locateEvery is the pause between two calls of Options.Locate.
const locateEvery = 20 * time.Millisecond

// locate returns the address of the link's peer. It waits until that is known, or the link has failed.
func (l *link) locate() (string, error) {
	switch {
	case l.peer.Address != "":
		return l.peer.Address, nil
	case l.opt.Locate == nil:
		return "", errors.New("it has no address")
	}
	l.failAfterHelloTimeout("gossip has not told its address", "; see whether `weir members` lists it, and whether the nodes reach each other")
	for {
		if address, known := l.opt.Locate(l.peer.Member); known {
			return address, nil
		}
		due := make(chan struct{})
		alarm := l.opt.Clock.AfterFunc(locateEvery, func() { close(due) })
		select {
		case <-due:
		case <-l.dead:
			alarm.Stop()
			return "", errDead
		}
	}
}

// failAfterHelloTimeout sets the deadline for a step of the link's setup, in place of the last one. advice ends the error.
func (l *link) failAfterHelloTimeout(what, advice string) {
	l.after(l.opt.Limits.HelloTimeout, func() { l.fail(fmt.Errorf("%s within %v%s", what, l.opt.Limits.HelloTimeout, advice)) })
}
