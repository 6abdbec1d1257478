package actors

import (
	"fmt"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// This file is the master's side of unaligned checkpoints. Every checkpoint starts aligned, with an ordinary barrier. The
// master switches it by telling all subtasks, so no clocks of different machines are compared.

// unalignedState is a master's state for unaligned checkpoints.
type unalignedState struct {
	// inFlight says that the newest completed or restored checkpoint has in-flight data.
	inFlight bool
	// drained has the ended splits that readers have waited for while inFlight was set, and whether their records are known
	// to be processed by now. undrained counts those that are not.
	drained   map[awaitedSplit]bool
	undrained int
	withheld  map[scheduler.SlotID]int // deployments in a row, for want of the slot's announcement
	warned    bool
}

type awaitedSplit struct{ source, id string }

// prepareOvertaking tells a slot that is about to start that checkpoints may be unaligned.
func (j *job) prepareOvertaking(e scheduler.Start) {
	if c := j.checkpointing(); c.Unaligned && j.slotSupports(e.Slot, e.Place, unalignedCheckpoints) {
		j.env.send(j.slotAt(e.Place, e.Slot), overtake{Attempt: e.Attempt, Forced: c.ForceUnaligned})
	}
}

// planOvertaking makes a checkpoint that is being triggered unaligned, now or after the aligned checkpoint timeout.
func (j *job) planOvertaking(b flow.Barrier) {
	c := j.checkpointing()
	switch {
	case !c.Unaligned || !j.coord.ForRecovery(b.Checkpoint) || j.unaligned.undrained > 0:
	case c.AlignedTimeout == 0:
		j.overtake(b)
	default:
		j.env.later(j.self, j.life, time.Duration(c.AlignedTimeout)*time.Millisecond, func() { j.overtake(b) })
	}
}

// overtake makes a checkpoint unaligned, and repeats that while it is pending.
func (j *job) overtake(b flow.Barrier) {
	if p, _, ok := j.coord.Pending(); !ok || p != b {
		return
	}
	if j.supports(unalignedCheckpoints) {
		sent := j.barrierToSend(b)
		j.toSlots(func(a flow.Attempt) any { return overtake{a, sent, j.spec.Checkpointing.ForceUnaligned} })
	} else if !j.unaligned.warned {
		j.unaligned.warned = true
		j.env.Log.Warn("checkpoints stay aligned, because the job runs on an earlier release of Weir: rebuild its program, "+
			"or finish upgrading the nodes", "job", j.id)
	}
	j.env.later(j.self, j.life, askAgain, func() { j.overtake(b) })
}

// maxWithheld is how many requests for a deployment may come without an announcement before that cannot be chance.
const maxWithheld = 20

// mayDeploy reports whether a slot can restore its checkpoint. An earlier release would skip the in-flight data.
func (j *job) mayDeploy(e scheduler.Deploy) bool {
	u := &j.unaligned
	m, known := j.manifests[e.Deployment.Checkpoint]
	if !known || m.InFlight() == 0 || j.slotSupports(e.Slot, e.Place, unalignedCheckpoints) {
		delete(u.withheld, e.Slot)
		return true
	}
	if u.withheld == nil {
		u.withheld = map[scheduler.SlotID]int{}
	}
	if u.withheld[e.Slot]++; u.withheld[e.Slot] == maxWithheld {
		delete(u.withheld, e.Slot)
		j.post(scheduler.MasterFailed{Cause: fmt.Sprintf("%v is unaligned, and the job runs on an earlier release of Weir that cannot "+
			"restore it: rebuild its program or upgrade the nodes, or start it from a savepoint", m.ID)})
	}
	return false
}

// noteInFlight records the checkpoint that was completed or restored last.
func (j *job) noteInFlight(m manifestAt) {
	u := &j.unaligned
	if u.inFlight = m.Manifest != nil && m.InFlight() > 0; u.inFlight || u.undrained == 0 {
		return
	}
	for s := range u.drained {
		u.drained[s] = true
	}
	u.undrained = 0
}

// forgetDrained is for a restore, after which records may be in flight again.
func (j *job) forgetDrained() { j.unaligned.drained, j.unaligned.undrained = nil, 0 }

// splitDrained reports whether all records of a split have been processed, given that a completed checkpoint has its end.
// That is what connectors.ReaderContext.Await promises. If it is not known, the next checkpoint stays aligned.
func (j *job) splitDrained(s awaitedSplit) bool {
	u := &j.unaligned
	drained, known := u.drained[s]
	if drained || !u.inFlight {
		return true
	}
	if !known {
		if u.drained == nil {
			u.drained = map[awaitedSplit]bool{}
		}
		u.drained[s] = false
		u.undrained++
	}
	j.checkpointIfReady()
	return false
}
