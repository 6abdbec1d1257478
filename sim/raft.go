package sim

import (
	"errors"
	"slices"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// Times of elections and gossip, virtual.
const (
	electionTime = 700 * time.Millisecond
	zombieTime   = 3 * time.Second // an old leader may not know for so long that there is another
	gossipTime   = 1600 * time.Millisecond
	slowGossip   = 400 * time.Millisecond
)

// raft is what a majority of leaders-to-be would agree on: who leads, and what it has recorded.
type raft struct {
	term   flow.Term
	leader *process
	record actors.JobRecord
	// committed is the newest checkpoint that was ever recorded. behind says that the record is from a backup, and may lack it.
	committed flow.CheckpointID
	behind    bool
}

var (
	errTermOver = errors.New("another node leads")
	errUnknown  = errors.New("it is not known whether the command was applied")
)

// lostAnswers is one in how many writes to the journal succeed, but report an error.
const lostAnswers = 40

// journal is the raft as a process' actors see it.
type journal struct {
	raft *raft
	net  *network
	at   *process
	// operator is nil in a run without one.
	operator *operator
}

func (j *journal) check(term flow.Term) error {
	if j.raft.term != term {
		return errTermOver
	}
	return nil
}

// Complete implements actors.Journal.
func (j *journal) Complete(term flow.Term, _ flow.JobID, m *checkpoint.Manifest, _ string) error {
	if err := j.check(term); err != nil {
		j.at.trace.note("fenced", "%s with checkpoint %d of term %d", j.at.name, m.ID, term)
		return err
	}
	j.raft.record.Completed = append(j.raft.record.Completed, m.ID)
	j.raft.committed, j.raft.behind = max(j.raft.committed, m.ID), false
	if j.operator != nil {
		j.operator.completed(m.ID)
	}
	return j.answer()
}

// DeleteUnused implements actors.DeletionGuard. As with leader.Owners, a job owns what it resumes from until it has a checkpoint.
func (j *journal) DeleteUnused(place string, remove func() error) error {
	if o := j.operator; o != nil && o.recorded == 0 && place == o.origin {
		return checkpoint.ErrInUse
	}
	return remove()
}

// answer is what the caller hears of a command that was applied.
func (j *journal) answer() error {
	if j.at.disturbed && j.at.one(lostAnswers) {
		return errUnknown
	}
	return nil
}

// Confirm implements actors.TermConfirmer.
func (j *journal) Confirm(term flow.Term) error { return j.check(term) }

// Rescale implements actors.Journal.
func (j *journal) Rescale(term flow.Term, _ flow.JobID, code actors.Code) error {
	if err := j.check(term); err != nil {
		return err
	}
	g, err := code.Rescaled(j.raft.record.Spec.Graph)
	if err == nil {
		spec := &j.raft.record.Spec
		spec.Graph, spec.Code, spec.Assigned = g, code, nil // Assigned was made for the old graph
	}
	return err
}

// Save implements actors.Journal.
func (j *journal) Save(term flow.Term, _ flow.JobID, s actors.Status, savepoints []checkpoint.Stats) error {
	if err := j.check(term); err != nil {
		return err
	}
	j.raft.record.Status = s
	if j.operator != nil {
		j.operator.saved(s, savepoints)
	}
	return j.answer()
}

// elect makes a live process the leader of the next term. The one before hears of it after a while, if it lives.
func (c *cluster) elect() {
	var able []*process
	for _, p := range c.processes {
		if p != nil && !p.dead && p.nanos >= p.resumes {
			able = append(able, p)
		}
	}
	if len(able) == 0 {
		c.world.after(electionTime, entry{"elect", c.elect})
		return
	}
	old := c.raft.leader
	p := able[c.world.rand.IntN(len(able))]
	c.raft.term++
	c.raft.leader = p
	term := c.raft.term
	c.world.trace.note("elect", "%s for term %d", p.name, term)
	if old != nil && old != p {
		c.world.after(c.world.upTo(zombieTime), old.own(entry{"follow", func() {
			if c.raft.leader != old {
				old.node.Follow()
				old.env.Jobs.Begin(0)
			}
		}}))
	}
	c.world.after(c.world.upTo(slowGossip), p.own(entry{"lead", func() {
		if c.raft.term != term {
			return
		}
		p.env.Jobs.Begin(term)
		if record := c.raft.record; record.Spec.ID != "" {
			record.Completed = slices.Clone(record.Completed)
			if len(record.Completed) > 0 { // as leader.Loader does: what it started from may be gone
				record.Spec.Restore, record.Spec.Assigned = nil, nil
			}
			if record.Status.State == scheduler.Running {
				record.Interrupted = "another node leads"
			}
			if _, err := p.env.Jobs.Load(record); err != nil {
				panic(err)
			}
		}
		p.node.Lead(term)
	}}))
}

// members are the TaskManagers that a process knows of: of all that live, as far as gossip has got about.
func (c *cluster) members(at *process) []actors.Ref {
	var refs []actors.Ref
	for _, p := range c.processes {
		if p != nil && !p.dead && !c.net.cut(p.address, at.address) {
			refs = append(refs, actors.TaskManagersOf(p.address, p.name, p.tms)...)
		}
	}
	return refs
}

// lost makes gossip tell the leader of a process that is dead or cut off.
func (c *cluster) lost(p *process, gone func() bool) {
	c.world.after(gossipTime+c.world.upTo(slowGossip), entry{"gossip", func() {
		if l := c.raft.leader; l != nil && l != p && gone() {
			tell := l.node.MemberSilent
			if p.dead { // its port refuses connections
				tell = l.node.MemberLost
			}
			l.own(entry{"gossip", func() { tell(p.address, p.name, "gossip says it is dead") }}).run()
		}
	}})
}

// joined makes gossip tell the leader of a process that is there, or there again.
func (c *cluster) joined(p *process) {
	c.world.after(c.world.upTo(slowGossip), entry{"gossip", func() {
		if l := c.raft.leader; l != nil && !p.dead {
			l.own(entry{"gossip", func() { l.node.MemberJoined(actors.TaskManagersOf(p.address, p.name, p.tms)) }}).run()
		}
	}})
}
