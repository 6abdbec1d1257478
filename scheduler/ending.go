package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file has what ends on purpose: a job that is told to stop, a TaskManager that leaves, and a build that has too few slots left.

func (j *Job) onStopRequested(ev StopRequested) {
	refuse := func(why string) {
		if ev.Requester != "" {
			j.do(StopRefused{ev.Requester, why})
		}
	}
	switch {
	case ev.Requester != "" && ev.Requester == j.ending.Requester:
		// repeated
	case !j.state.live():
		refuse(fmt.Sprintf("the job is %v: there is nothing to stop", j.state))
	case j.state == Stopping || j.ending != (StopRequested{}):
		refuse("the job is being stopped already")
	case j.state == Committing || j.state == Draining && j.asked:
		refuse(fmt.Sprintf("the job is %v: it is about to end", j.state))
	case ev.Drain || j.state == Draining:
		// Only a requested drain may end the sources. If a job at the end of its input restarts, it must read to the end again.
		j.ending, j.drain = ev, ev.Drain
		for _, s := range j.slots {
			j.endInput(s)
		}
	default:
		j.ending = ev
		j.become(Stopping)
		j.asked, j.askAt = false, j.now
	}
}

// refuseStop answers who waits for the job to stop: it ends otherwise.
func (j *Job) refuseStop(why string) {
	if j.ending.Requester != "" {
		j.do(StopRefused{j.ending.Requester, why})
	}
	j.dropStop()
}

// dropStop forgets the request to stop, which has been answered.
func (j *Job) dropStop() { j.ending, j.drain, j.forwarded = StopRequested{}, false, false }

// endInput tells a running slot to end its sources, if the job is to be drained and something of the slot's region is not.
func (j *Job) endInput(s *slot) {
	if j.drain && j.finalKind == flow.Periodic && s.state == slotRunning && len(s.region.drained) < len(s.region.subtasks) {
		j.do(EndInput{s.ID, s.share.place, s.region.attempt})
	}
}

// onTaskManagerLeaving lets what runs there go on until a checkpoint is complete, so that little is done again, and moves
// it then. Where no checkpoint can come there is nothing to wait for.
func (j *Job) onTaskManagerLeaving(ev TaskManagerLeaving) {
	if !j.state.live() || j.leaving[ev.TaskManager] {
		return
	}
	there := slices.ContainsFunc(j.shares, func(sh *share) bool { return sh.place.TaskManager == ev.TaskManager })
	j.leaving[ev.TaskManager] = true
	if !there {
		return
	}
	if j.moveBy == 0 {
		j.moveBy = j.now.Add(j.cfg.LeaveTimeout)
	}
	switch j.state {
	case Running:
		j.do(TriggerCheckpoint{Kind: flow.Periodic})
	case Stopping, Draining, Committing:
		// the job's last checkpoint comes, or has come
	default:
		j.move()
	}
}

// move takes all regions away from the TaskManagers that leave. The restart strategy is not asked: nothing has failed.
func (j *Job) move() {
	if !j.state.live() || j.moveBy == 0 || j.state == Committing && j.now < j.moveBy {
		return
	}
	j.moveBy = 0
	seen := map[*region]bool{}
	var moved []*region
	var from TaskManagerID
	for _, sh := range j.shares {
		if !j.leaving[sh.place.TaskManager] {
			continue
		}
		from = cmp.Or(from, sh.place.TaskManager)
		for _, s := range sh.slots {
			if s.region.state != regionClosed && !seen[s.region] {
				seen[s.region] = true
				moved = append(moved, s.region)
			}
		}
	}
	slices.SortFunc(moved, func(a, b *region) int { return cmp.Compare(a.id, b.id) })
	if len(moved) > 0 {
		j.restartRegions(moved, failure{slot: -1, at: from, cause: fmt.Sprintf("TaskManager %s is leaving: what ran there moves", from)}, 0)
	}
}

// onSlotsElsewhere gives all places back, to begin anew where there is room for the whole job. It lacks some now, so that what
// is lost is the work of regions that went on without them, since the last checkpoint.
func (j *Job) onSlotsElsewhere() {
	if !j.state.live() || len(j.requested) == 0 || j.state == Committing || j.staging != nil {
		return
	}
	for _, sh := range j.shares {
		sh.vacate = sh.place != (Place{})
	}
	j.restartRegions(j.regions, failure{slot: -1, cause: "the job moves to TaskManagers of another build, which have room for all of it"}, 0)
}
