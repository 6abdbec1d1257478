package actors

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// do carries out one effect of the job's state machine.
func (j *job) do(fx scheduler.Effect) {
	send := j.env.send
	switch e := fx.(type) {
	case scheduler.AllocateSlots:
		send(j.jobManager, requestSlots{j.id, e.Wants})
	case scheduler.FreeSlots:
		send(j.jobManager, freeSlots{j.id, e.Places})
	case scheduler.StartSlot:
		send(taskManagerAt(e.Place), startSlot{Term: j.term, Job: j.id, Master: j.ref, Slot: e.Slot, Place: e.Place, Program: j.spec.Code.Program})
	case scheduler.RestartSlot:
		send(taskManagerAt(e.Place), restartSlot{Term: j.term, Job: j.id, Master: j.ref, Slot: e.Slot, Place: e.Place, Incarnation: e.Incarnation})
	case scheduler.ReleaseSlot:
		send(taskManagerAt(e.Place), releaseSlot{Term: j.term, Job: j.id, Master: j.ref, Slot: e.Slot, Place: e.Place})
	case scheduler.Deploy:
		if !j.withholds(e) && j.mayDeploy(e) {
			j.deploy(e)
		}
	case scheduler.Start:
		j.prepareOvertaking(e)
		send(j.slotAt(e.Place, e.Slot), start{e.Attempt})
	case scheduler.CloseSlot:
		send(j.slotAt(e.Place, e.Slot), closeSlot{e.Attempt, e.Checkpoint})
	case scheduler.Rewound:
		j.rewind(e.Checkpoint)
	case scheduler.FellBack:
		j.noteFallback(e.Cause)
		j.post(checkpoint.FallBack{To: e.To})
	case scheduler.RegionFailed:
		j.regionFailed(e)
	case scheduler.RegionRestored:
		for _, s := range e.Subtasks {
			j.attempts[s] = e.Attempt
		}
		j.restored, j.savepoint = e.Checkpoint, nil
		j.noteRestored(e.Checkpoint)
		j.forgetDrained()
		j.noteInFlight(j.manifests[e.Checkpoint])
		j.rewindReaders(e)
		j.startCoordination(e)
	case scheduler.RegionRunning:
		j.regionRunning(e)
	case scheduler.TriggerCheckpoint:
		j.requestCheckpoint(checkpoint.Trigger{Kind: e.Kind, Target: e.Savepoint, Requester: e.Requester})
	case scheduler.SealStage:
		j.sealStage(e)
	case scheduler.Yielded:
		j.post(e) // after the suspend
	case scheduler.EndInput:
		send(j.slotAt(e.Place, e.Slot), endInput{e.Attempt})
	case scheduler.StopRefused:
		j.env.Jobs.answer(j.id, Answer{Request: e.Requester, Err: e.Why})
	case scheduler.Fence:
		send(taskManagerAt(e.Place), fence{j.term, j.id, e.Place, fmt.Sprintf("job %s: %v", j.id, e)})
	case scheduler.SetTimer:
		j.setTimer(e)
	case scheduler.JobStatus:
		if e.State.Terminal() {
			j.removeShuffles(func() { j.conclude(e) })
			return
		}
		j.status(e.State, e.Reason)
		if worthSaving(e.State) {
			j.save(nil)
		}
	default:
		panic(fmt.Sprintf("job: unknown effect %T", fx))
	}
}

// placedSlot is a slot at one of the places that it has had: one that was given up may still pull.
type placedSlot struct {
	scheduler.SlotID
	scheduler.Place
}

// slotActor is the newest incarnation of a slot at a place that was heard of.
type slotActor struct {
	incarnation int64
	at          Ref
}

// pulled notes where a slot's actor is, and answers it.
func (j *job) pulled(m pullDeployment) {
	k := placedSlot{m.Slot, m.Place}
	if m.At != (Ref{}) && j.actors[k].incarnation <= m.Incarnation {
		j.actors[k] = slotActor{m.Incarnation, m.At}
	}
	j.post(m.PullDeployment)
}

func (j *job) slotAt(p scheduler.Place, id scheduler.SlotID) Ref {
	if a, ok := j.actors[placedSlot{id, p}]; ok {
		return a.at
	}
	return taskManagerAt(p).child(slotName(j.id, id))
}

// deploy sends a slot its deployment. A checkpoint that cannot be assigned fails the job: another attempt would find the same.
func (j *job) deploy(e scheduler.Deploy) {
	d, err := j.deployment(e)
	if err != nil {
		j.post(scheduler.MasterFailed{Cause: err.Error(), Permanent: true})
		return
	}
	j.sendSuspects(e)
	j.env.send(j.slotAt(e.Place, e.Slot), j.withWaves(e, d))
	j.coordination.deployed(e.Slot, e.Place)
}

func (j *job) deployment(e scheduler.Deploy) (deploy, error) {
	d := deploy{Incarnation: e.Incarnation, Master: j.ref, Code: j.spec.Code, Run: j.spec.Run, Dir: j.dir, Deployment: e.Deployment}
	d.CheckpointInterval = j.checkpointing().Interval
	if old := j.slots[e.Slot]; old != e.Place {
		delete(j.actors, placedSlot{e.Slot, old})
		delete(j.understood, placedSlot{e.Slot, old}.key())
		j.slots[e.Slot] = e.Place
	}
	d.Peers = j.near(e.Deployment)
	for _, p := range d.Peers {
		d.Slots = append(d.Slots, j.slotAt(p.Place, p.Slot))
	}
	d.AllowNonRestored, d.Backend = j.spec.AllowNonRestored, j.backendFor(j.slotSupports(e.Slot, e.Place, moveExtension))
	if e.Deployment.Checkpoint == 0 {
		return d, nil
	}
	d.Restore = make([]checkpoint.Part, len(e.Deployment.Subtasks))
	parts, err := j.assignment(e.Deployment.Checkpoint)
	if err != nil {
		return d, err
	}
	for i, s := range e.Deployment.Subtasks {
		d.Restore[i] = parts.Part(s)
	}
	return d, nil
}

// near are those slots of the region that a slot has channels from or to. A large region has many slots; if each were told of
// all, a deployment would grow with the square of their number.
func (j *job) near(d scheduler.Deployment) []scheduler.Peer {
	if j.slotPlan(); j.graph.Staged {
		return nil
	}
	seen := map[scheduler.SlotID]bool{}
	for _, s := range d.Subtasks {
		for _, l := range j.graph.Lanes(s) {
			seen[j.slotOf[l.From]] = true
		}
		for _, channels := range j.graph.Channels(s) {
			for _, ch := range channels {
				seen[j.slotOf[ch.To]] = true
			}
		}
	}
	var peers []scheduler.Peer
	for _, id := range slices.Sorted(maps.Keys(seen)) {
		i, _ := slices.BinarySearchFunc(d.Peers, id, func(p scheduler.Peer, id scheduler.SlotID) int { return cmp.Compare(p.Slot, id) })
		peers = append(peers, d.Peers[i])
	}
	return peers
}

// assignment says who reads what of a checkpoint.
func (j *job) assignment(id flow.CheckpointID) (*checkpoint.Assignment, error) {
	if f := j.spec.Restore; f != nil && f.Manifest.ID == id && j.spec.Assigned != nil {
		return j.spec.Assigned, nil
	}
	a := j.assigned[id]
	if a == nil {
		m, ok := j.manifests[id]
		if !ok {
			return nil, fmt.Errorf("job %s: %v is not there any more", j.id, id)
		}
		// What would be dropped was refused, or allowed, when the job was submitted.
		var err error
		if a, err = checkpoint.Assign(m.Manifest, m.at, j.graph, nil, true); err != nil {
			return nil, fmt.Errorf("job %s: %w", j.id, err)
		}
		j.assigned[id] = a
	}
	return a, nil
}

func (j *job) setTimer(e scheduler.SetTimer) {
	j.timers[e.Timer] = e.At
	j.after(e.At, func() {
		if j.timers[e.Timer] == e.At {
			delete(j.timers, e.Timer)
			j.post(scheduler.TimerFired{Timer: e.Timer})
		}
	})
}

func (j *job) regionFailed(e scheduler.RegionFailed) {
	delete(j.running, e.Region)
	j.stopCoordination()
	maps.DeleteFunc(j.journal.withheld, func(_ scheduler.SlotID, d scheduler.Deploy) bool { return d.Deployment.Region == e.Region })
	if e.Next != e.Attempt { // otherwise the job is given up
		j.newRestarts++
	}
	told := Event{Kind: RegionFailed, Region: int(e.Region), Text: e.String(), Attempt: e.Attempt, Cause: e.Cause, TaskManager: e.At}
	if f := j.lastFailure; f.Slot == e.Slot && f.Attempt == e.Attempt {
		told.Stack, told.Subtask = f.Stack, f.Subtask
	}
	j.tell(told)
	j.settleFor = max(j.settleFor, e.Next)
	j.post(suspend{e.Cause})
}

// suspend is queued between the events of both state machines, so that a checkpoint that was completed is told first.
type suspend struct{ cause string }

// settle answers RegionFailed as soon as the coordinator knows which checkpoint is the last.
func (j *job) settle() {
	if j.settleFor == 0 {
		return
	}
	if j.coord.State() != checkpoint.Created {
		if _, settled := j.coord.Restore(); !settled {
			return // the effect Settled will come
		}
	}
	next := j.settleFor
	j.settleFor = 0
	j.post(scheduler.CheckpointsSettled{Attempt: next})
}

func (j *job) regionRunning(e scheduler.RegionRunning) {
	j.tell(Event{Kind: RegionRunning, Region: int(e.Region), Text: e.String(), Checkpoint: j.restored})
	if j.takesCheckpoints(e.Region) {
		j.running[e.Region] = true
		j.allRunning()
	}
}

// allRunning starts checkpointing, or goes on with it, when all regions run.
func (j *job) allRunning() {
	if len(j.running) < j.checkpointedRegions() {
		return
	}
	switch j.coord.State() {
	case checkpoint.Created:
		j.startCoordinator()
	case checkpoint.Stopping: // the final checkpoint is complete: the regions were restarted only to commit it
	default:
		j.post(checkpoint.Resume{Plan: j.plan(), Ended: j.machine.State() == scheduler.Committing})
	}
}

// plan is what the coordinator is told of the running job.
func (j *job) plan() checkpoint.Plan {
	p := checkpoint.Plan{Fingerprint: j.graph.Fingerprint}
	for _, v := range j.checkpointedVertices() {
		pv := checkpoint.PlanVertex{ID: v.ID, Name: v.Name, UIDs: v.StateUIDs(), Titles: v.StepNames(), MaxParallelism: v.MaxParallelism}
		for i := range v.Parallelism {
			pv.Attempts = append(pv.Attempts, j.attempts[flow.SubtaskID{Vertex: v.ID, Index: i}])
		}
		p.Vertices = append(p.Vertices, pv)
		if v.Source != nil && !j.graph.Coordination.Covers(v.Steps[0].UID) {
			p.Sources = append(p.Sources, v.Steps[0].UID)
		}
	}
	if c := j.graph.Coordination; c != nil {
		p.Sources = append(p.Sources, c.UIDs...)
	}
	return p
}

// end reports the end of the job to the JobManager, which stops this actor.
func (j *job) end(s scheduler.State) {
	how := checkpoint.Failed
	switch s {
	case scheduler.Finished:
		how = checkpoint.Finished
	case scheduler.Cancelled:
		how = checkpoint.Cancelled
	case scheduler.Stopped:
		how = checkpoint.Moved // its last checkpoint is what it goes on from
	}
	j.post(checkpoint.Close{How: how})
	j.env.send(j.jobManager, jobEnded{j.id})
}
