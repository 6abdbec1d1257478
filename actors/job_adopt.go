package actors

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// A new leader adopts a job whose slots all still run, so that records keep flowing through an election:
//
//  1. TaskManagers report the attempt that each slot runs, and the master checks that none was replaced.
//  2. The master gives each region a new attempt number, and records these in the journal.
//  3. Each slot switches to the new master and number. That makes it ignore a deposed master, and the files that it
//     writes from now on are those of the new term. Channels and sinks keep the number that they were deployed with.
//  4. Readers report their splits. The master restores the enumerators from the last checkpoint, and marks those splits
//     as assigned. The enumerators of a jar need none of this, because they run in a slot: see coordinatorhost.go.
//
// If any step fails, the job restarts from its last checkpoint. slot_adopt.go has the other side.

// adoption is an adoption that is under way.
type adoption struct {
	requests []adoptSlot // by slot
	slots    map[scheduler.SlotID]slotAdopted
	readers  map[flow.SubtaskID]readerAdopted
	// unadopted are the sources whose splits are not matched with their readers yet.
	unadopted []*sourceMaster
}

// beginAdoption says why the job cannot be adopted, or starts to adopt it.
func (j *job) beginAdoption(record jobRecord) error {
	if record.status.State == scheduler.Cancelling || j.lastKind() != flow.Periodic {
		return errors.New("it was ending")
	}
	plan, point, checkpointed := j.slotPlan(), j.restorePoint(), j.checkpointedAttempts()
	if err := plan.CheckAdoption(j.recovered.held, record.status.Attempt, checkpointed); err != nil {
		return err
	}
	a := &adoption{
		requests: make([]adoptSlot, len(plan.Slots)), slots: map[scheduler.SlotID]slotAdopted{}, readers: map[flow.SubtaskID]readerAdopted{},
	}
	if point.Manifest != nil {
		j.restored = point.ID
	}
	for _, v := range j.graph.Vertices {
		if v.Source == nil || j.graph.Coordination.Covers(v.Steps[0].UID) {
			continue
		}
		if err := j.openSource(v, point.Manifest); err != nil {
			return err
		}
		a.unadopted = append(a.unadopted, j.sources[v.Steps[0].UID])
	}
	floor, layout := max(record.status.Attempt, j.storeTerm.Floor()), layoutOf(j.graph)
	for _, h := range j.recovered.held {
		s := plan.Slots[h.Slot]
		a.requests[h.Slot] = adoptSlot{
			Term: j.term, Job: j.id, Master: j.ref, Slot: h.Slot, Place: h.Place, Run: j.spec.Run, Layout: layout,
			Attempt: h.Attempt, As: floor + 1 + flow.Attempt(s.Region),
			Checkpoint: j.restored, Wrote: checkpointed[s.Subtasks[0]] == h.Attempt,
		}
	}
	j.adoption = a
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) {
		r.inherited, r.status.State, r.status.Reason, r.status.Attempt = false, scheduler.Running, "", floor+flow.Attempt(plan.Regions)
	})
	j.save(func() { j.askSlots(a) })
	j.env.later(j.self, j.life, j.env.lease(), func() {
		if j.adoption == a {
			j.restartInstead("its slots or sources have not answered within heartbeat.timeout")
		}
	})
	return nil
}

// checkpointedAttempts are the attempts that wrote the restore point, if it is of this run.
func (j *job) checkpointedAttempts() map[flow.SubtaskID]flow.Attempt {
	attempts := map[flow.SubtaskID]flow.Attempt{}
	if m := j.restorePoint(); m.Manifest != nil && m.Run == j.spec.Run {
		for _, v := range m.Vertices {
			for _, t := range v.Subtasks {
				attempts[flow.SubtaskID{Vertex: v.ID, Index: t.Index}] = t.Attempt
			}
		}
	}
	return attempts
}

// askSlots repeats the requests until the adoption has ended.
func (j *job) askSlots(a *adoption) {
	if j.adoption != a {
		return
	}
	for _, m := range a.requests {
		j.env.send(taskManagerAt(m.Place), m)
	}
	j.env.later(j.self, j.life, askAgain, func() { j.askSlots(a) })
}

// whileAdopting takes what slots say during an adoption, and reports whether msg was of that kind.
func (j *job) whileAdopting(msg any) bool {
	a := j.adoption
	switch m := msg.(type) {
	case slotAdopted:
		if m.Refused != "" {
			j.restartInstead(fmt.Sprintf("slot %d %s", m.Slot, m.Refused))
			return true
		}
		a.slots[m.Slot] = m
	case readerAdopted:
		a.readers[flow.SubtaskID{Vertex: m.Vertex, Index: m.Subtask}] = m
	case slotFailed:
		j.restartInstead(m.Cause)
	case pullDeployment:
		j.restartInstead(cmp.Or(m.Cause, fmt.Sprintf("slot %d has restarted", m.Slot)))
	case workerFailed:
		j.restartInstead(m.Cause)
	default:
		return false
	}
	j.advanceAdoption()
	return true
}

// advanceAdoption finishes the adoption once all slots have answered and all splits are matched.
func (j *job) advanceAdoption() {
	a := j.adoption
	if a == nil || len(a.slots) < len(a.requests) {
		return
	}
	if j.graph.Coordination != nil && !j.slotSupports(hostSlot, a.requests[hostSlot].Place, hostExtension) {
		j.restartInstead("its coordinator ran on the previous leader")
		return
	}
	for len(a.unadopted) > 0 {
		adopted, err := a.unadopted[0].adopt(a.readers)
		if err != nil {
			j.restartInstead(err.Error())
		}
		if !adopted {
			return
		}
		a.unadopted = a.unadopted[1:]
	}
	j.finishAdoption(a)
}

// adopt matches the source's splits with its running readers. It reports false while a reader or the enumerator has not
// answered.
func (s *sourceMaster) adopt(reports map[flow.SubtaskID]readerAdopted) (bool, error) {
	readers := make([]scheduler.RunningReader, len(s.readers))
	for i := range readers {
		r, reported := reports[flow.SubtaskID{Vertex: s.vertex.ID, Index: i}]
		if !reported {
			return false, nil
		}
		readers[i] = r.RunningReader
	}
	if err := s.splits.Adopt(readers); err != nil {
		if s.looked || s.splits.Done() {
			return false, err
		}
		return false, nil
	}
	for i, r := range readers {
		had := reports[flow.SubtaskID{Vertex: s.vertex.ID, Index: i}].HadSplit
		s.readers[i] = readerProgress{attempt: r.Attempt, hadSplit: had}
		if had {
			s.dealt++
		}
	}
	s.countInput()
	return true, nil
}

func (j *job) finishAdoption(a *adoption) {
	j.adoption = nil
	adopted := scheduler.Adopted{Retained: j.startup.retained}
	firstAttempt, barrier := a.requests[0].As, flow.CheckpointID(0)
	for _, r := range a.requests {
		answer := a.slots[r.Slot]
		adopted.Slots = append(adopted.Slots, scheduler.HeldSlot{Slot: r.Slot, Place: r.Place, Incarnation: answer.Incarnation, Attempt: r.As})
		j.slots[r.Slot], j.actors[placedSlot{r.Slot, r.Place}] = r.Place, slotActor{answer.Incarnation, answer.At}
		for _, id := range j.slotPlan().Slots[r.Slot].Subtasks {
			j.attempts[id] = r.As
		}
		firstAttempt, barrier = min(firstAttempt, answer.Deployed), max(barrier, answer.Barrier)
	}
	j.startup.nextID = max(j.startup.nextID, barrier+1)
	if barrier > j.restored { // subtasks may be aligning a checkpoint of the previous master
		j.toSlots(func(as flow.Attempt) any { return checkpointAborted{as, barrier} })
	}
	if j.graph.Coordination != nil {
		j.coordinate(a.requests[hostSlot].As).deployed(hostSlot, j.slots[hostSlot])
	}
	j.noteInFlight(j.restorePoint())
	j.env.Log.Info("a running job is adopted", "job", j.id, "slots", len(a.requests))
	j.event(JobAdopted, "a new leader has adopted the running job", "")
	j.begin(firstAttempt, adopted)
	if j.machine != nil && j.checkpointing().Interval > 0 { // output has waited for a commit since before the election
		j.checkpointIfReady()
	}
}

// restartInstead gives the adoption up, and restarts the job from its last checkpoint.
func (j *job) restartInstead(why string) {
	j.adoption = nil
	j.closeSources()
	record, ok := j.env.Jobs.get(j.id)
	if !ok || !j.env.Jobs.InTerm(j.term) {
		return
	}
	if record.interrupted != "" {
		record.interrupted += "; the job could not keep running: " + why
	}
	j.deployAll(record)
}
