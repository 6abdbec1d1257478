package change

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// modelLeader performs actions as package leader does.
type modelLeader struct {
	term            flow.Term
	change          string
	phase           metadata.ChangePhase
	since, failedAt time.Duration
	failure         Failure
}

// elect replaces the leader. The commands of the old one are fenced.
func (w *world) elect() {
	w.leader, w.decided = &modelLeader{term: w.leader.term + 1}, nil
	w.check(w.apply(w.leader.term, &metadata.Lead{NodeID: "0123456789abcdef0123456789abcdef"}) == nil, "no leader")
	snapshot, err := w.store.Snapshot()
	w.store = metadata.NewStore()
	w.check(errors.Join(err, w.store.Restore(snapshot)) == nil, "no snapshot")
	w.newest().Loaded, w.side().Loaded = true, true
	w.interrupt()
}

// lead decides an action, or performs the one that it has decided. The world moves on in between.
func (w *world) lead() {
	open, l := w.store.OpenChanges(), w.leader
	w.check(len(open) < 2, "two changes of one job are open")
	if w.decided != nil {
		w.decided()
		w.decided = nil
		return
	} else if len(open) == 0 {
		return
	}
	c := open[0]
	if c.ID != l.change {
		*l = modelLeader{term: l.term, change: c.ID}
	}
	if c.Phase != l.phase {
		l.phase, l.since = c.Phase, w.now
	}
	o := Observation{Jobs: map[flow.JobID]Job{}, Now: flow.Duration(w.now), Elapsed: w.now - l.since, Failure: l.failure}
	o.Failure.For = w.now - l.failedAt
	for _, j := range slices.Concat(w.jobs, w.sideJobs) {
		j.Loaded = j.Loaded || !w.chance(0.5)
		o.Jobs[j.id] = j.Job
	}
	a := Decide(c, o)
	w.decided = func() { w.perform(a) }
	if a.Op == Finish && w.chance(0.3) { // an earlier attempt, or a deposed leader, may clean up at any later time
		w.delayed = append(w.delayed, func() { w.cleanUp(a.To) })
	}
}

func (w *world) failed(op Op, refusals int) {
	l := w.leader
	if l.failure.Op != op {
		l.failure, l.failedAt = Failure{Op: op, Cause: "injected"}, w.now
	}
	l.failure.Refusals += refusals
}

func (w *world) perform(a Action) {
	switch {
	case a.Op == Wait || a.Op == Checkpoint:
	case w.chance(0.2):
		w.failed(a.Op, 0)
	case a.Op == Start && w.flaws[a.To.ID] == "refused":
		w.slots[a.To.ID] = true // the check of the new version has created it
		w.failed(a.Op, 1)
	case a.Op == Restart && w.kind == metadata.ChangeUpgrade && w.chance(0.1): // its program is gone
		w.failed(a.Op, restartAttempts)
	case a.Op >= Record:
		w.propose(a)
	case !w.job(a.Job).live() || !w.job(a.Job).Loaded || w.job(a.Job).State == scheduler.Cancelling:
	case a.Op == Cancel:
		w.job(a.Job).State = scheduler.Cancelling
	case w.job(a.Job).StoppedAt == "" && w.chance(0.3): // its savepoint fails
		w.interrupt()
		w.failed(a.Op, 1)
	default:
		w.job(a.Job).State = scheduler.Stopping
	}
}

func (w *world) propose(a Action) {
	c, term, subject := &metadata.PutChange{Change: a.To}, w.leader.term, w.newest()
	if a.Op == Start || a.Op == Restart {
		from := w.job(cmp.Or(a.Job, a.To.Old[0].Job))
		w.check(!from.deleted, "I6: the checkpoints of %s were deleted", from.id)
		subject = &modelJob{Job: Job{Recorded: true}, id: cmp.Or(a.As, a.To.Next), version: from.version, position: from.position}
		c.Add = &metadata.Job{ID: subject.id}
	}
	switch {
	case a.Op == Start:
		subject.version = a.To.ID
		if a.To.Mode == metadata.LastState {
			c.Change.From = strconv.Itoa(subject.position)
		}
	case a.Op == Restart && subject.version == sideKey:
		c.Write = []metadata.Setting{{Key: sideKey, Value: w.entry(subject)}}
	case a.Op == Restart && w.kind == metadata.ChangeTables:
		c.Write = []metadata.Setting{{Key: tableKey, Value: w.entry(subject)}}
	case a.Op == Finish:
		w.cleanUp(a.To)
	}
	if a.Commits {
		w.commit(c, subject)
	}
	deliver := func() { w.deliver(term, c, a.Commits, subject) }
	if w.chance(0.3) {
		w.delayed = append(w.delayed, deliver, deliver)
	}
	if a.Op == Finish && w.chance(0.1) { // the leader is lost after it has cleaned up
		w.elect()
	}
	// The log keeps the order of one leader's commands, and a leader acts again only when it knows the fate of the last.
	deliver()
	w.leader.failure = Failure{}
}

// commit adds what makes the version of a job final to a command.
func (w *world) commit(c *metadata.PutChange, final *modelJob) {
	c.Write = []metadata.Setting{{Key: tableKey, Value: w.entry(final)}}
	if len(c.Change.Old) > 1 {
		c.Write = append(c.Write, metadata.Setting{Key: sideKey})
	}
	for _, old := range c.Change.Old {
		if w.kind == metadata.ChangeTables {
			c.Change.Unused = append(c.Change.Unused, metadata.Setting{Key: string(old.Job)})
		}
	}
}

func (w *world) deliver(term flow.Term, c *metadata.PutChange, commits bool, added *modelJob) {
	if w.apply(term, c) != nil {
		return
	}
	w.final[c.Change.ID] = w.final[c.Change.ID] || commits
	if c.Add != nil {
		w.check(len(c.Change.Old) < 2 || added.version != c.Change.ID || !w.side().live(), "I1: %s starts beside the second job", added.id)
		w.add(added)
	}
}

// cleanUp deletes what the outcome of a change of tables makes unnecessary.
func (w *world) cleanUp(c metadata.Change) {
	for _, unused := range c.Unused {
		w.job(flow.JobID(unused.Key)).deleted = true
	}
	switch {
	case c.Kind != metadata.ChangeTables:
	case c.Phase == metadata.PhaseDone:
		delete(w.slots, w.job(c.Old[0].Job).version)
	case c.Phase == metadata.PhaseRolledBack:
		delete(w.slots, c.ID)
	}
}
