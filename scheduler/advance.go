package scheduler

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// advance does what has become possible, whatever the event was. It ends every Handle. The order matters:
//
//  1. Enumerators go back to the checkpoint before any region is deployed from it.
//  2. Regions are deployed and closed, which changes how many slots the job needs.
//  3. The missing slots are asked for. This may give up a job that has waited for too long.
//  4. The job's state follows from its regions and from what it waits for; the last checkpoint follows from the state.
//  5. Slots that nobody needs are given back. What was asked for before may have changed by that, so it is asked again.
//  6. A job that has nothing left ends; timers and the report to the outside show the result of all of it.
func (j *Job) advance() {
	if j.yielding {
		j.advanceYielding()
		return
	}
	if j.state.live() {
		j.tryRewind()
		j.tryDelayed()
		j.lookAt(func(r *region) {
			j.tryDeploy(r)
			j.tryClose(r)
		})
	}
	j.allocate()
	if j.state.live() {
		j.derive()
		j.askLast()
	}
	j.freePlaces()
	if j.census.recheckSlots {
		j.allocate()
	}
	j.tryEnd()
	j.setTimers()
	j.report()
}

// tryRewind starts the enumerators anew once no region runs and no checkpoint is open.
func (j *Job) tryRewind() {
	if !j.rewind {
		return
	}
	for _, r := range j.regions {
		if r.state == regionClosed && j.staging != nil {
			continue
		}
		if r.state != regionRestoring || r.settled != r.attempt || j.rewindLater && j.now < r.notBefore {
			return
		}
	}
	j.rewind, j.rewindLater, j.census.all = false, false, true
	j.do(Rewound{j.newest()})
}

// tryClose releases the slots of a region that has nothing left to do.
func (j *Job) tryClose(r *region) {
	if r.state != regionRunning || len(r.closed) < len(r.subtasks) {
		return
	}
	j.setRegion(r, regionClosed)
	for _, s := range r.slots {
		j.release(s)
	}
}

// needs reports whether a share must have a place.
func (j *Job) needs(sh *share) bool {
	return j.state.live() && sh.open > 0
}

// allocate asks for the places that are missing, when they are others than last time.
func (j *Job) allocate() {
	if j.staging != nil {
		j.allocateStages()
		return
	}
	wants := j.requested
	if j.census.recheckSlots {
		wants = nil
		for _, sh := range j.shares {
			if sh.place == (Place{}) && j.needs(sh) {
				wants = append(wants, Want{sh.Share, sh.had, sh.badDisk})
			}
		}
	}
	same := !j.census.recheckSlots || slices.Equal(wants, j.requested)
	j.census.recheckSlots = false
	if same {
		if len(wants) > 0 && j.now >= j.slotsBy {
			j.giveUp(fmt.Sprintf("%s for %g s: start TaskManagers with more slots, lower the parallelism, or raise slot.request.timeout", j.waiting(), float64(j.cfg.SlotTimeout)/1000))
			j.allocate()
		}
		return
	}
	if len(j.requested) == 0 {
		j.slotsBy, j.lacking = j.slotDeadline(), nil
	}
	j.requested = wants
	j.do(AllocateSlots{wants})
}

// slotDeadline is when a wait for slots that begins now ends. The limit is for requests that can never be met: a job that
// has run before has lost a node, which may take any time to come back.
func (j *Job) slotDeadline() flow.Time {
	if j.hasRun {
		return WaitForever
	}
	return j.now.Add(j.cfg.SlotTimeout)
}

// waiting says what the job lacks.
func (j *Job) waiting() string {
	l := j.lacking
	if l == nil {
		return fmt.Sprintf("asking for %d slots", len(j.requested))
	}
	return fmt.Sprintf("waiting for %d slots: %d of %d are free on %d TaskManagers%s", len(j.requested), l.Free, l.Total, l.TaskManagers, l.Others)
}

// derive finds the state of a job that nobody told to end from the states of its regions.
func (j *Job) derive() {
	if j.state == Stopping || j.state == Committing {
		return
	}
	to := Running
	switch {
	case j.starved():
		to = WaitingForSlots
	case j.staging != nil:
		to = j.stagedState()
	case j.census.broken > 0:
		to = Restarting
	case j.census.regions[regionRunning] < len(j.regions):
		to = Deploying
	case j.census.drained == j.census.subtasks:
		to = Draining
	}
	if to == Draining && j.state != Draining {
		j.askAt = j.now
	}
	j.become(to)
}

// askLast asks for the job's last checkpoint, once it is time and all regions can take part.
func (j *Job) askLast() {
	if j.asked || j.now < j.askAt || j.state != Draining && j.state != Stopping {
		return
	}
	if j.census.regions[regionRunning]+j.census.regions[regionClosed] < len(j.regions) {
		return
	}
	j.asked, j.forwarded = true, j.state == Stopping || j.ending != StopRequested{}
	kind := flow.Final
	if j.state == Stopping {
		kind = flow.Stop
	}
	j.do(TriggerCheckpoint{Kind: kind, Savepoint: j.ending.Savepoint, Requester: j.ending.Requester})
}

// freePlaces gives back the places in which nothing is left, unless something is about to come there.
func (j *Job) freePlaces() {
	var free []Place
	j.lookAtShares(func(sh *share) {
		leaves := j.leaving[sh.place.TaskManager] || sh.vacate
		if j.staging != nil || sh.place == (Place{}) || j.needs(sh) && !leaves || sh.busy > 0 {
			return
		}
		if free = append(free, sh.place); leaves {
			sh.had = ""
		}
		j.setPlace(sh, Place{})
	})
	if len(free) > 0 {
		j.do(FreeSlots{free})
	}
}

// tryEnd ends a job that has no place any more (I6).
func (j *Job) tryEnd() {
	if j.census.placed > 0 {
		return
	}
	switch j.state {
	case Cancelling:
		j.become(Cancelled)
	case Failing:
		j.become(Failed)
	case Committing:
		if j.census.regions[regionClosed] < len(j.regions) {
			return
		}
		if j.finalKind == flow.Stop {
			j.become(Stopped)
		} else {
			j.become(Finished)
		}
	}
}

// setTimers asks for the alarms that are needed and not set.
func (j *Job) setTimers() {
	var want [timers]flow.Time
	if len(j.requested) > 0 && j.slotsBy != WaitForever {
		want[SlotTimer] = j.slotsBy
	}
	want[CancelTimer] = j.tryFence()
	if j.state.live() {
		if j.census.deployAt > j.now {
			want[RestartTimer] = j.census.deployAt
		}
		want[MoveTimer] = j.moveBy
		if (j.state == Draining || j.state == Stopping) && !j.asked && j.askAt > j.now {
			want[CheckpointTimer] = j.askAt
		}
	}
	if want[RepeatTimer] = j.alarms[RepeatTimer]; want[RepeatTimer] == 0 && j.unanswered() {
		want[RepeatTimer] = j.now.Add(RepeatInterval)
	}
	for t, at := range want {
		if at != 0 && at != j.alarms[t] {
			j.alarms[t] = at
			j.do(SetTimer{Timer(t), at})
		}
	}
}

// unanswered reports whether repeat has something to do.
func (j *Job) unanswered() bool {
	n := j.census.slots
	return n[slotStarting]+n[slotStopping]+n[slotReleasing] > 0 || n[slotRunning] > 0 && (j.state == Committing || j.drain && j.census.drained < j.census.subtasks)
}

// report tells of a change of state or reason.
func (j *Job) report() {
	st := JobStatus{State: j.state, Reason: j.reason}
	if j.state.live() && j.starved() {
		st.Reason = j.waiting()
	}
	if st != j.reported {
		j.reported = st
		j.do(st)
	}
}
